/**
 * What a kind of fault is. One file in kinds/ defines each kind, registry.ts lists them, and everything that handles
 * faults asks the definition: the scenario reader, the fault engine, reports, the shrinker, chaos and live runs.
 */
import type * as Schema from 'effect/Schema';
import type { ProtocolDefinition } from '../authoring/protocols/define.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { DnsFault } from '../kernel/user-code/program-chart.ts';
import type { Attacker, AttackerWorld } from './attacker.ts';
import type { DeviceFault } from './device-model.ts';
import type { DrawnKind } from './drawn-kind.ts';
import type { ComputeFault, DiskFault, FrameVerdict, LinkFault, RestoreFault, Selection } from './faults.ts';
import type { Flood } from './kinds/flood.ts';
import type { SelectorWords } from './selector-words.ts';

/** Fields common to all effects: the kind and an optional duration. */
export interface BasicEffect {
  readonly kind: string;
  /** Until the end of the run by default. */
  readonly forUs?: Micros;
  /** Nodes that it stops start again after this time, or never. */
  readonly restartAfterUs?: Micros;
}

/** The fields of an effect that are its own: its kind and how long it lasts are added to them. */
export type FieldsOf<Effect> = Omit<Effect, keyof BasicEffect>;

/** One kind of fault, from its scenario syntax to its weaker forms. */
export interface FaultKind<Effect extends BasicEffect, Words> {
  /** Its key in a scenario, and the kind of its effect. */
  readonly name: Effect['kind'];
  schema(selectors: SelectorSchemas): Schema.Codec<Words, unknown>;
  /** Converts the scenario value to an effect, ignoring sibling keys. */
  read(words: Words, reader: FaultReader): NoInfer<FieldsOf<Effect>>;
  /** Converts an effect back to its scenario value. */
  write(effect: Effect): NoInfer<Words>;
  /** The names of the effect's fields that select the nodes which the fault concerns, such as `['who']`. */
  readonly concerns: readonly string[];
  /** Lists the nodes that the effect names outside its selections. The effect is meaningless without these nodes. */
  names?(effect: Effect): readonly NodeId[];
  /**
   * How long the fault lasts:
   * - `none`: it is over once it has struck.
   * - `restart`: it stops nodes, and a key such as `restart: 2s` beside it starts them again.
   * - `for`: it lasts as long as its key `for` says.
   * - `open`: it lasts as long as `for` says, or without that key until the end of the run.
   */
  readonly lasts: 'none' | 'restart' | 'for' | 'open';
  /** Whether this effect is over once it has struck, although its kind may last. */
  isOver?(effect: Effect): boolean;
  /**
   * Set if the fault watches from the start of the run for what it names. It then needs no `at`, and may strike
   * nothing.
   */
  readonly fromStart?: true;

  // What it does: something to each node that it concerns, or something to frames.

  /** Strikes one node. Returns whether that is a hit; a world reports hits that come later. */
  strike?(effect: Effect, node: NodeId, nodes: NodeFaults, fault: string): boolean;
  /** For a kind that lasts `none`: the time from one node to the next. By default it strikes all at once. */
  betweenNodesUs?(effect: Effect): Micros | undefined;
  /** Ends the fault on one node. A kind that leaves nothing to undo omits this. */
  relieve?(effect: Effect, node: NodeId, nodes: NodeFaults, fault: string): void;
  /**
   * Set if the fault strikes only the selected nodes. By default it strikes all that share a machine with one of them.
   */
  readonly sparesMates?: true;
  /** A hit ends the node's incarnation. */
  readonly endsLives?: true;
  /** Returns what the fault does to frames while it lasts. */
  frames?(effect: Effect): FrameFault;
  /** Makes the fault's attacker, once for each simulated world. */
  attacker?(effect: Effect, world: AttackerWorld): Attacker;

  // Descriptions.

  /** Describes the effect for reports, by default in the form `kill worker-03`. `who` describes a selection. */
  tell?(effect: Effect, who: (selection: Selection) => string): string;
  /** A suggested name for an unnamed fault. */
  nameFor?(effect: Effect): string;
  /** The state in which charts show a node that it hits. */
  readonly nodeState?: 'paused' | 'slow';

  // Hooks for other tools.

  /** The milder versions of an effect that the shrinker tries in its place. */
  readonly weaker?: WeakerForms<NoInfer<Effect>>;
  /** How chaos draws random faults of this kind. */
  readonly drawn?: readonly DrawnKind<NoInfer<Effect>>[];
  /** How much of a node's limits it uses, for the bounds of a scenario. */
  load?(effect: Effect): NodeLoad;
  /** Why a live world cannot carry it out; undefined where it can. */
  liveRefusal?(effect: Effect, world: string): string | undefined;
  /** A live node that it strikes needs a process of its own. */
  readonly needsOwnProcess?: true;
}

/**
 * Defines a kind of fault: its syntax in a scenario, and its effect. Pass the result to `addFaultKind`.
 *
 * @example
 * ```ts
 * import { defineFault, Schema, selectorWordsOf, type Selection } from 'orrery';
 *
 * type Overheat = { kind: 'overheat'; who: Selection; factor: number };
 *
 * export const overheat = defineFault({
 *   name: 'overheat',
 *   schema: ({ who }) => Schema.Struct({ nodes: who, factor: Schema.Finite }),
 *   read: ({ nodes, factor }, reader) => ({ who: reader.select(nodes, ['nodes']), factor }),
 *   write: ({ who, factor }: Overheat) => ({ nodes: selectorWordsOf(who), factor }),
 *   concerns: ['who'],
 *   lasts: 'for',
 *   strike: ({ factor }, node, nodes, fault) => nodes.slowNode(node, fault, factor),
 *   relieve: (_effect, node, nodes, fault) => void nodes.slowNode(node, fault, 1),
 * });
 * ```
 */
export function defineFault<Effect extends BasicEffect, Words>(
  kind: FaultKind<Effect, Words> & { readonly concerns: readonly SelectionField<Effect>[] },
): FaultKind<Effect, Words> {
  return kind;
}

type SelectionField<Effect> = {
  [Field in keyof Effect]-?: Effect[Field] extends Selection | readonly Selection[] ? Field : never;
}[keyof Effect] &
  string;

/** Schemas of selectors for the roles that there are. */
export interface SelectorSchemas {
  readonly who: Schema.Codec<SelectorWords, unknown>;
  /** The selector of one side among several, which may also be `rest`. */
  readonly side: Schema.Codec<SelectorWords, unknown>;
}

type Keys = readonly (string | number)[];

/** Scenario lookups available while a fault is parsed. Key paths are relative to the fault's value. */
export interface FaultReader {
  /**
   * The nodes that a selector means. Where a fault has several, each has a `name` by which its nodes are drawn, and
   * draws none that are `taken`.
   */
  select(words: SelectorWords, keys?: Keys, name?: string, taken?: ReadonlySet<NodeId>): Selection;
  /** The nodes, and all that share a machine with one of them. */
  withMates(nodes: readonly NodeId[]): readonly NodeId[];
  /** The transport of the named messages, or of all messages if none are named. */
  transportsOf(messages: readonly string[] | undefined, keys: Keys): ReadonlySet<Transport>;
  /** How the frame of an identity travels; undefined where there can be none. */
  transportOfFrame(identity: string, keys: Keys): Transport | undefined;
  readonly report: (keys: Keys, message: string) => void;
}

type Transport = ProtocolDefinition['transport'];

/**
 * What faults do to nodes. The simulator and the fault injector of live nodes carry it out; each call returns whether
 * it struck.
 */
export interface NodeFaults {
  killNode(node: NodeId, how: 'kill' | 'powerOff', restartAfterUs: Micros | undefined): boolean;
  restartNode(node: NodeId): boolean;
  pauseNode(node: NodeId, fault: string): boolean;
  resumeNode(node: NodeId, fault: string): void;
  /** A factor of 1 ends the fault. */
  slowNode(node: NodeId, fault: string, factor: number): boolean;
  /** Begins a fault of a node's computation, which hits whenever a task ends; null ends it. */
  faultCompute(node: NodeId, fault: string, compute: ComputeFault | null): void;
  turnClock(node: NodeId, jumpUs: number, driftPpm: number): boolean;
  /** Begins a fault of a node's disk, which hits whenever a save or a restart meets it; null ends it. */
  faultDisk(node: NodeId, fault: string, disk: DiskFault | null): void;
  /** Begins a fault of a program's name look-ups; null ends it. Only the simulator can. */
  faultDns?(node: NodeId, fault: string, dns: DnsFault | null): void;
  /** Begins a fault of a node's simulated device; null ends it. */
  faultDevice?(node: NodeId, fault: string, device: DeviceFault | null): boolean;
  /** Copies a node's storage, if its role can be restored. */
  backUpNode?(node: NodeId, fault: string, restore: RestoreFault): void;
  /** Kills the node, and starts it again from that copy, which is the hit. */
  restoreNode?(node: NodeId, fault: string, restore: RestoreFault): void;
  /** Begins hostile load on a node; null ends it. Only the simulator can. */
  flood?(node: NodeId, fault: string, flood: Flood | null): boolean;
  /** Lets the fault's attacker strike a node; only the simulator can. */
  attack?(node: NodeId, fault: string): boolean;
  readonly members?: MemberFaults;
}

/** Changes which nodes belong to the network, and which code they run. Each change returns whether it struck. */
export interface MemberFaults {
  join(node: NodeId, fault: string): boolean;
  leave(node: NodeId, restartAfterUs: Micros | undefined): boolean;
  /** A join, and a leave for good, that also change the roster. */
  enrol(node: NodeId, fault: string): boolean;
  remove(node: NodeId): boolean;
  upgrade(node: NodeId, version: string, downUs: Micros): boolean;
  isAbsent(node: NodeId): boolean;
}

/** What a fault does to frames while it lasts. */
export type FrameFault =
  /** Sides that cannot reach each other. */
  | { readonly on: 'cut'; readonly sides: readonly Selection[] }
  /** A rule for frames from some nodes to others, of some kinds of messages or of all. */
  | {
      readonly on: 'link';
      readonly from: Selection;
      readonly to: Selection;
      readonly link: LinkFault;
      readonly messages?: readonly string[];
    }
  /** What happens to a single frame, by its identity. */
  | { readonly on: 'frame'; readonly frame: string; readonly verdict: FrameVerdict; readonly delayUs: Micros };

/** Replacements that the shrinker may try for an effect. Shorter durations and fewer nodes need not be declared. */
export interface WeakerForms<Effect extends BasicEffect> {
  /** Simpler effects. If the effect ends, the simpler ones must end too, so `mayStayDead` is always false. */
  plainer?(effect: Effect, mayStayDead: boolean): readonly Effect[];
  /** Numbers that may be smaller, always in the same order. */
  amounts?(effect: Effect): readonly Amount<Effect>[];
  /** Effects on one kind of message each. */
  ofOneMessage?(effect: Effect, messages: readonly string[]): readonly Effect[];
  /** The effect without its random parts: null if nothing is left, undefined if it has none. */
  withoutChance?(effect: Effect): Effect | null | undefined;
}

/** A number in an effect that the shrinker may reduce, such as a delay. */
export interface Amount<Effect> {
  /** The number's present value. */
  readonly size: number;
  /** The smallest value that the shrinker tries. */
  readonly least: number;
  /** Returns a copy of the effect in which the number is `size`. */
  readonly put: (size: number) => Effect;
}

/** What adds up where several faults strike one node: drifts and jumps as sums, factors as products. */
export interface NodeLoad {
  readonly driftPpm?: number;
  readonly jumpUs?: number;
  readonly slowFactor?: number;
  readonly slowDiskFactor?: number;
}

/** Returns copies of `settings` that each lack one setting, for the shrinker. A single setting gives no copies. */
export function partsOf<Settings extends object>(settings: Settings): Settings[] {
  const names = Object.keys(settings);
  if (names.length < 2) return [];
  return names.map(
    (left) => Object.fromEntries(Object.entries(settings).filter(([name]) => name !== left)) as Settings,
  );
}
