/**
 * The types of a supervised *machine*, which is the set of nodes that one process runs, and of those nodes, its
 * *members*.
 *
 * A `MemberHandle` lets the code that carries out a steward's orders (authoring/protocols/roster/supervision.ts) run a
 * member in one scenario after another.
 */
import type { WorkDefinition } from '../../../authoring/actors/system.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import type { NodeConfiguration } from '../configuration/node-configuration.ts';
import type { LoadedScenario } from '../data/node-needs.ts';
import type { StewardService } from '../membership/supervise-steward.ts';
import type { LinkLog } from '../monitoring/log-watcher.ts';
import type { NodeLog } from '../monitoring/node-log.ts';
import type { NodeEnd } from '../node-end.ts';
import type { LoadedNode } from '../start/load-node.ts';
import type { Play } from './play.ts';

/** One node of a machine, ready to run. */
export interface LoadedMember {
  readonly configuration: NodeConfiguration;
  readonly loaded: LoadedNode;
  /**
   * Set if the node's steward decides which scenarios the node runs. Its first scenario must not wait for other
   * members.
   */
  readonly openService?: (member: MemberHandle) => Promise<StewardService>;
  /** The work of the node's network. By default it comes from the scenario of `loaded`. */
  readonly work?: WorkDefinition;
}

/** The nodes of one process. A lone node is a machine of one. */
export interface LoadedMachine {
  /** In id order. */
  readonly members: readonly LoadedMember[];
  /** The machine's folder, which has a subfolder for each member. A lone node has only its own folder. */
  readonly folder?: string;
  /** The members that only forward the frames of other nodes. */
  readonly carriers?: ReadonlySet<NodeId>;
}

/** The outcome of reading a machine's files. */
export type MachineLoaded =
  | { readonly kind: 'loaded'; readonly machine: LoadedMachine }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** The outcome of reading the files of one member of a machine. */
export type MemberLoaded =
  | { readonly kind: 'loaded'; readonly member: LoadedMember }
  | Extract<MachineLoaded, { kind: 'refused' }>;

/**
 * Loads one member. `scenario` is the scenario that the node's configuration names, which a site may lack. `layout` is
 * the scenario that has the network's `machines` and `carry`. The two differ only at a site whose invitation has a
 * route.
 */
export type LoadMember = (
  configuration: NodeConfiguration,
  scenario: LoadedScenario | undefined,
  layout?: LoadedScenario,
) => Promise<MemberLoaded>;

/** What a `StewardService` adds to one *play*, which is a node's run in one scenario. */
export interface PlayOptions {
  readonly linkLog?: LinkLog | undefined;
  /** Gets the play before its first incarnation begins. */
  readonly prepared?: (play: Play) => void;
}

/** The supervisor's handle on one member. */
export interface MemberHandle extends Pick<LoadedMember, 'configuration' | 'loaded'> {
  readonly log: NodeLog;
  /** Runs the node in one scenario until it ends or the signal fires. Plays must not overlap. Throws `NodeRefused`. */
  play(loaded: LoadedNode, signal: AbortSignal, options?: PlayOptions): Promise<NodeEnd>;
  /** Puts a question to a peer over the current incarnation's transport. Undefined unless the peer answers. */
  ask(peer: NodeId, name: string, question: Value, signal?: AbortSignal): Promise<Value | undefined>;
  /**
   * Adds operations to the control API, from the next play on. A later operation replaces an earlier one of the same
   * name.
   */
  addOperations(operations: ServedOperations): void;
}
