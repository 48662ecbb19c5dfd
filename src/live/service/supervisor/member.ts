/** The members of a supervised machine, and what a steward may do with its member. */
import type { WorkDefinition } from '../../../actors/system.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Problem } from '../../../scenario/problems.ts';
import type { ServedOperations } from '../../node/control/operation-requests.ts';
import type { NodeWatcher } from '../../node/host/watcher.ts';
import type { LoadedNode } from '../load-node.ts';
import type { LinkLog } from '../log-watcher.ts';
import type { NodeConfiguration } from '../node-configuration.ts';
import type { NodeEnd } from '../node-end.ts';
import type { NodeLog } from '../node-log.ts';
import type { Play } from './play.ts';

/** One node of a machine, ready to run. */
export interface LoadedMember {
  readonly configuration: NodeConfiguration;
  readonly loaded: LoadedNode;
  /** `playOnce` by default. */
  readonly steward?: Steward;
  /** The work of its network; by default that of the scenario of `loaded`. */
  readonly work?: WorkDefinition;
}

/** The nodes of one process. A lone node is a machine of one. */
export interface LoadedMachine {
  /** In id order. */
  readonly members: readonly LoadedMember[];
  /** It has a folder for each member. A lone node has none besides its own. */
  readonly folder?: string;
  /** The members that only carry the frames of others. */
  readonly carriers?: ReadonlySet<NodeId>;
}

/** The outcome of reading a machine's files. */
export type MachineLoaded =
  | { readonly kind: 'loaded'; readonly machine: LoadedMachine }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/**
 * Decides which scenarios a member plays, until `signal` fires. Its end is the member's, and if it rejects, the machine
 * ends. It must begin its first play without waiting for other members, because they all start together.
 */
export type Steward = (member: MemberHandle, signal: AbortSignal) => Promise<NodeEnd>;

/** What a steward adds to one play. */
export interface PlayOptions {
  readonly watcher?: NodeWatcher | undefined;
  readonly linkLog?: LinkLog | undefined;
  /** Gets the play before its first incarnation begins. */
  readonly prepared?: (play: Play) => void;
}

/** A steward's handle on its member. */
export interface MemberHandle extends Pick<LoadedMember, 'configuration' | 'loaded'> {
  readonly log: NodeLog;
  /** Runs the node in one scenario until it ends or the signal fires; one at a time. Throws `NodeRefused`. */
  play(loaded: LoadedNode, signal: AbortSignal, options?: PlayOptions): Promise<NodeEnd>;
  /** Adds operations to the control API, from the next play on. Of two with one name, the later counts. */
  addOperations(operations: ServedOperations): void;
}

/** The steward of a member that has no other. */
export const playOnce: Steward = (member, signal) => member.play(member.loaded, signal);
