/**
 * Declares a system of actors for the checker: its nodes, its network, and how often each kind of fault may happen.
 *
 * The roles are the same definitions that the simulator runs. Because the checker tries every outcome, it also needs
 * finite lists of the possible random values and task results.
 */
import * as Schema from 'effect/Schema';
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import type { FrameStatement } from '../../authoring/protocols/signed-frames.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import { makeNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Property, PropertyKind } from '../../kernel/properties.ts';
import { editDistance } from '../../kernel/text/misspelt.ts';
import { warnOnce } from '../../kernel/user-code/user-calls.ts';
import type { ModelChoice } from '../history/choose-model.ts';
import type { UniformValues } from './choices.ts';

/** One node: an unmodified role, and its configuration. */
export interface CheckedNode {
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
}

/**
 * How frames travel. A frame may be delayed without limit, so it may never arrive even if no action loses it.
 *
 * - `unordered`: in any order, each at most once.
 * - `unordered-duplicating`: in any order, and any number of times.
 * - `ordered`: the frames from one incarnation of a sender to one receiver arrive in the order of sending.
 */
export type NetworkKind = 'unordered' | 'unordered-duplicating' | 'ordered';

/** How often each event may happen on one path, summed over all nodes. The default is 0, except for `firings`. */
export interface Budgets {
  /** A frame is removed from the network. This only adds states that lack the frame, since no frame has to arrive. */
  readonly losses?: number;
  /** A frame is delivered and stays in the network. */
  readonly duplications?: number;
  /**
   * A node of `crashing` stops, and its disk keeps any prefix of its unanswered saves. The node may restart at any
   * time.
   */
  readonly crashes?: number;
  /** The network splits into two sides, until the partition heals. */
  readonly partitions?: number;
  /** A timer fires. By default, armed timers fire without a bound. */
  readonly firings?: number;
  /** A client calls an operation, with an input that `calls` lists. */
  readonly calls?: number;
}

export type BudgetName = keyof Budgets;

/** One answer that a task may give. */
export type PlainTaskAnswer = { readonly result: Value } | { readonly failed: string };
/** For a role of handlers, the result may hold Maps, Sets, BigInts and typed arrays. */
export type RichTaskAnswer = PlainTaskAnswer | { readonly result: bigint | object };

/** A frame as a state shows it. */
export interface FrameInFlight {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly message: Message;
}

/** A state as predicates see it. */
export interface SystemView {
  /** The chart's state value and context; undefined while the node is down. */
  chart(node: NodeId): { readonly value: Value; readonly context: ValueMap } | undefined;
  /** What the node has on its disk. */
  records(node: NodeId): ValueMap;
  frames(): readonly FrameInFlight[];
}

/** A property of single states. Properties of histories are in kernel/properties. */
export interface StatePredicate {
  readonly name: string;
  readonly kind: PropertyKind;
  holds(view: SystemView): boolean;
  because?(view: SystemView): string;
}

/**
 * What a scenario needs besides the nodes, so that `orrery run` can replay a path. The scenario imports the roles from
 * the model's file, which must export them.
 */
export interface ScenarioFrame {
  readonly name: string;
  /** Roles that are not taken from the model's file, because every scenario has them. */
  readonly builtIn?: readonly string[];
  /** Sections as a scenario file writes them, by key. */
  readonly sections?: Readonly<Record<string, ValueMap>>;
  /** A `sometimes` property that holds on the path. It is needed because a scenario must state at least one. */
  readonly sometimes: string;
}

/** What the clients of a checked system may ask. */
export interface CheckedCalls {
  /** For each operation, a list of representative inputs. Each input may be used any number of times. */
  readonly inputs: Readonly<Record<string, readonly object[]>>;
  /** The nodes that may be called. By default these are all nodes whose role has the operation. */
  readonly nodes?: readonly NodeId[];
  /** How many calls may be under way at once; any number when left out. */
  readonly clients?: number;
}

/** The argument of `actorModel`: nodes, their network, and how much may go wrong. */
export interface CheckedSystem {
  readonly nodes: readonly CheckedNode[];
  readonly network: NetworkKind;
  readonly budgets?: Budgets;
  /** Nodes that may crash; all when left out. */
  readonly crashing?: readonly NodeId[];
  /** Calls of operations as actions; `budgets.calls` bounds their number. */
  readonly calls?: CheckedCalls;
  /** The model by which the calls are judged, as in a scenario. `true` infers it from the operations. */
  readonly linearizable?: boolean | NonNullable<ModelChoice['model']> | ModelChoice;
  /** Properties of observations, as in a run. By default these are the `always` properties of the roles' protocols. */
  readonly properties?: readonly Property[];
  readonly predicates?: readonly StatePredicate[];
  /** States outside the bounds are not counted, checked or expanded. */
  readonly within?: (view: SystemView) => boolean;
  /** For each task by name, a finite list of representative answers. */
  readonly computes?: Readonly<Record<string, (input: Value, node: NodeId) => readonly RichTaskAnswer[]>>;
  /**
   * Representative values of `uniform`, by purpose. If a value stretches a delay, list the value that gives the
   * shortest delay.
   */
  readonly uniforms?: UniformValues;
  /** Groups of interchangeable nodes. The nodes of a group have the same role. */
  readonly interchangeable?: readonly (readonly NodeId[])[];
  /**
   * The fields of contexts, messages, records and properties that hold a set of nodes as a list in id order. A renaming
   * of nodes sorts these lists again, while the lists in other fields keep their order.
   */
  readonly setsOfNodes?: readonly string[];
  /** The signature of a frame of a signed kind: 128 hexadecimal digits. */
  readonly sign?: (statement: FrameStatement) => string;
  readonly scenario?: ScenarioFrame;
}

/** A role, and the number of its nodes. */
export interface Population {
  readonly role: RoleDefinition;
  readonly count: number;
}

/**
 * The nodes of some roles, configured as a run configures them: `counts`, `known`, and the sections of their protocols
 * and roles. `sections` must be decoded, as actors see them (see `decodedSections`).
 *
 * @example
 * ```ts
 * import { nodesOf } from 'orrery/checker';
 * import { ponger } from './ping.ts';
 *
 * nodesOf([{ role: ponger, count: 2 }]).map(({ id }) => id); // => ['ponger-00', 'ponger-01']
 * ```
 */
export function nodesOf(
  populations: readonly Population[],
  sections: Readonly<Record<string, ValueMap>> = {},
): CheckedNode[] {
  const counts = Object.fromEntries(populations.map(({ role, count }) => [role.name, count]));
  const nodeIdsOf = (role: string) => Array.from({ length: counts[role] ?? 0 }, (_, index) => makeNodeId(role, index));
  return populations.flatMap(({ role }) => {
    const known = Object.fromEntries(role.knows.map((name) => [name, nodeIdsOf(name)]));
    for (const name of role.knows.filter((other) => !(other in counts))) {
      const similarName = Object.keys(counts).find((other) => editDistance(name, other) <= 2);
      if (similarName !== undefined) {
        warnOnce(`the role ${role.name} knows "${name}", which has no nodes: did you mean "${similarName}"?`);
      }
    }
    const keys = [...role.protocols, role].flatMap(({ section }) => (section === undefined ? [] : [section.key]));
    for (const key of keys) assert(key in sections, `the nodes of ${role.name} need the section "${key}"`);
    const config = { counts, known, ...Object.fromEntries(keys.map((key) => [key, sections[key]!])) };
    return nodeIdsOf(role.name).map((id) => ({ id, role, config }));
  });
}

/**
 * Decodes sections as a scenario file writes them, and adds their defaults, for `nodesOf`. A section's `prepare` is not
 * run.
 */
export function decodedSections(
  populations: readonly Population[],
  words: Readonly<Record<string, ValueMap>>,
): Record<string, ValueMap> {
  const sections = populations.flatMap(({ role }) => [...role.protocols, role].flatMap(({ section }) => section ?? []));
  return Object.fromEntries(
    sections.map(({ key, schema }) => [
      key,
      Schema.decodeUnknownSync(schema)(words[key] ?? {}, { onExcessProperty: 'error' }) as ValueMap,
    ]),
  );
}
