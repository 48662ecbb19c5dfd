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
  /** The nodes that the fault stops start again after this time. Without it, they stay down. */
  readonly restartAfterUs?: Micros;
}

/** The fields that are specific to one kind of effect, without the common fields of `BasicEffect`. */
export type FieldsOf<Effect> = Omit<Effect, keyof BasicEffect>;

/** One kind of fault, from its scenario syntax to its weaker forms. */
export interface FaultKind<Effect extends BasicEffect, Words> {
  /** The fault's key in a scenario, which is also the `kind` of its effect. */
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
   * Set if the fault waits from the start of the run for its target, such as one frame. It then needs no `at`, and may
   * never hit.
   */
  readonly fromStart?: true;

  // The fault's action, either on each node that it concerns or on frames.

  /** Applies the fault to one node. Returns whether it had an effect at once; the world reports later hits itself. */
  strike?(effect: Effect, node: NodeId, nodes: NodeFaults, fault: string): boolean;
  /** For `lasts: 'none'`: the delay between striking one node and the next. By default all nodes are struck at once. */
  betweenNodesUs?(effect: Effect): Micros | undefined;
  /** Ends the fault on one node. A kind that leaves nothing to undo omits this. */
  relieve?(effect: Effect, node: NodeId, nodes: NodeFaults, fault: string): void;
  /** Set if the fault strikes only the selected nodes. By default it also strikes the other nodes on their machines. */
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
  /** The state in which charts show a node that the fault has hit. */
  readonly nodeState?: 'paused' | 'slow';

  // Hooks for other tools.

  /** The milder versions of an effect that the shrinker tries in its place. */
  readonly weaker?: WeakerForms<NoInfer<Effect>>;
  /** How chaos draws random faults of this kind. */
  readonly drawn?: readonly DrawnKind<NoInfer<Effect>>[];
  /**
   * How far the effect shifts a node's clock or slows the node, so that a scenario's faults can be checked against
   * limits.
   */
  load?(effect: Effect): NodeLoad;
  /** Why a live world cannot inject the effect; undefined if it can. */
  liveRefusal?(effect: Effect, world: string): string | undefined;
  /** Set if a live node must run in its own process for this fault to strike it. */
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

/** The schemas of node selectors, for the roles of the scenario. */
export interface SelectorSchemas {
  readonly who: Schema.Codec<SelectorWords, unknown>;
  /** The selector of one side among several, which may also be `rest`. */
  readonly side: Schema.Codec<SelectorWords, unknown>;
}

type Keys = readonly (string | number)[];

/** Scenario lookups available while a fault is parsed. Key paths are relative to the fault's value. */
export interface FaultReader {
  /**
   * Resolves a selector to nodes. If a fault has several selectors, each needs its own `name`, which keys its random
   * draws. Nodes in `taken` are not drawn.
   */
  select(words: SelectorWords, keys?: Keys, name?: string, taken?: ReadonlySet<NodeId>): Selection;
  /** Returns `nodes` and the other nodes on their machines. */
  withMates(nodes: readonly NodeId[]): readonly NodeId[];
  /** The transport of the named messages, or of all messages if none are named. */
  transportsOf(messages: readonly string[] | undefined, keys: Keys): ReadonlySet<Transport>;
  /** The transport of the frame with this identity; undefined if no such frame can exist. */
  transportOfFrame(identity: string, keys: Keys): Transport | undefined;
  readonly report: (keys: Keys, message: string) => void;
}

type Transport = ProtocolDefinition['transport'];

/**
 * What faults can do to nodes. The simulator and the fault injector of live nodes implement this interface. A method
 * that returns a boolean says whether it had an effect.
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
  /** Begins a fault of a node's disk, which hits whenever it affects a save or a restart; null ends it. */
  faultDisk(node: NodeId, fault: string, disk: DiskFault | null): void;
  /** Begins a fault of a program's name look-ups; null ends it. Only the simulator supports this. */
  faultDns?(node: NodeId, fault: string, dns: DnsFault | null): void;
  /** Begins a fault of a node's simulated device; null ends it. */
  faultDevice?(node: NodeId, fault: string, device: DeviceFault | null): boolean;
  /** Copies a node's storage, if its role can be restored. */
  backUpNode?(node: NodeId, fault: string, restore: RestoreFault): void;
  /** Kills the node, and restarts it from the copy that `backUpNode` made. This counts as the fault's hit. */
  restoreNode?(node: NodeId, fault: string, restore: RestoreFault): void;
  /** Begins hostile load on a node; null ends it. Only the simulator supports this. */
  flood?(node: NodeId, fault: string, flood: Flood | null): boolean;
  /** Lets the fault's attacker strike a node. Only the simulator supports this. */
  attack?(node: NodeId, fault: string): boolean;
  readonly members?: MemberFaults;
}

/** Changes which nodes belong to the network, and which code they run. Each change returns whether it had an effect. */
export interface MemberFaults {
  join(node: NodeId, fault: string): boolean;
  leave(node: NodeId, restartAfterUs: Micros | undefined): boolean;
  /** `enrol` is a join, and `remove` a permanent leave, that also changes the roster. */
  enrol(node: NodeId, fault: string): boolean;
  remove(node: NodeId): boolean;
  upgrade(node: NodeId, version: string, downUs: Micros): boolean;
  isAbsent(node: NodeId): boolean;
}

/** What a fault does to frames while it lasts. */
export type FrameFault =
  /** Sides that cannot reach each other. */
  | { readonly on: 'cut'; readonly sides: readonly Selection[] }
  /**
   * A rule for the frames from the nodes `from` to the nodes `to`. `messages` restricts it to some kinds of message.
   */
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
  /**
   * Simpler effects. If the effect ends, the simpler effects must end too, so `mayStayDead` is always false.
   */
  plainer?(effect: Effect, mayStayDead: boolean): readonly Effect[];
  /** The numbers of the effect that the shrinker may reduce, always in the same order. */
  amounts?(effect: Effect): readonly Amount<Effect>[];
  /** Variants of the effect that each affect only one kind of message. */
  ofOneMessage?(effect: Effect, messages: readonly string[]): readonly Effect[];
  /** The effect without its random parts. It is null if nothing else is left, and undefined if no part is random. */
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

/**
 * The amounts that accumulate when several faults strike one node. Drifts and jumps are added, and factors multiplied.
 */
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
    (omittedName) => Object.fromEntries(Object.entries(settings).filter(([name]) => name !== omittedName)) as Settings,
  );
}
