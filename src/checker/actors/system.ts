/**
 * What a system of actors is to the checker: its nodes, its network, and what may go wrong how often.
 *
 * These are declarations only. Roles are the same definitions that the simulator runs; what a checker
 * has to be told beyond them is where chance and computation come from, since it tries every outcome.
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

/** One node: a role, unaltered, and what it is configured with. */
export interface CheckedNode {
  readonly id: NodeId;
  readonly role: RoleDefinition;
  readonly config: ValueMap;
}

/**
 * How frames travel. Each may take as long as it likes and so may never arrive; no action is needed for
 * that.
 * - `unordered`: in any order, each at most once.
 * - `unordered-duplicating`: in any order, and again and again.
 * - `ordered`: those of one incarnation of a sender to one receiver in the order of sending.
 */
export type NetworkKind = 'unordered' | 'unordered-duplicating' | 'ordered';

/** How often something may happen on one path, over all nodes together; what is left out never does. */
export interface Budgets {
  /** A frame is taken out of the network. Only states without it differ: see `NetworkKind`. */
  readonly losses?: number;
  /** A frame is delivered and stays in the network. */
  readonly duplications?: number;
  /**
   * A node of `crashing` stops, with any prefix of its unanswered saves on its disk. It may start again at any time.
   */
  readonly crashes?: number;
  /** The network falls into two sides, until it heals. */
  readonly partitions?: number;
  /** A timer fires. Left out, armed timers fire without a bound. */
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
 * What a scenario needs to know besides the nodes, so that a path can be replayed by `orrery run`. The
 * file of the model exports the roles of its nodes, which the scenario takes from there.
 */
export interface ScenarioFrame {
  readonly name: string;
  /** Roles that are not taken from the model's file, because every scenario has them. */
  readonly builtIn?: readonly string[];
  /** Sections in the words of a scenario file, by key. */
  readonly sections?: Readonly<Record<string, ValueMap>>;
  /** A `sometimes` that the path fulfils: a scenario states at least one. */
  readonly sometimes: string;
}

/** What the clients of a checked system may ask. */
export interface CheckedCalls {
  /** By operation, the inputs that stand for all. Each may be used any number of times. */
  readonly inputs: Readonly<Record<string, readonly object[]>>;
  /** Nodes that may be called; when left out, all whose role has the operation. */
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
  /** Folds over observations, as in a run. Left out: what the roles' protocols promise `always`. */
  readonly properties?: readonly Property[];
  readonly predicates?: readonly StatePredicate[];
  /** States outside the bounds are not counted, checked or expanded. */
  readonly within?: (view: SystemView) => boolean;
  /** What a task may answer, by its name: a finite list that stands for everything it might. */
  readonly computes?: Readonly<Record<string, (input: Value, node: NodeId) => readonly RichTaskAnswer[]>>;
  /**
   * Values that stand for all of `uniform`, by purpose. Where one stretches a delay, the shortest is the one to name.
   */
  readonly uniforms?: UniformValues;
  /** Nodes of one role that are interchangeable. */
  readonly interchangeable?: readonly (readonly NodeId[])[];
  /**
   * Fields of contexts, messages, records and properties whose lists of nodes are sets, written in id
   * order: there a renaming sorts them again. Lists of other fields keep their order.
   */
  readonly setsOfNodes?: readonly string[];
  /** The signature of a frame of a signed kind: 128 hexadecimal digits. */
  readonly sign?: (statement: FrameStatement) => string;
  readonly scenario?: ScenarioFrame;
}

/** How many nodes of a role. */
export interface Population {
  readonly role: RoleDefinition;
  readonly count: number;
}

/**
 * The nodes of some roles, configured as a run configures them: `counts`, `known`, and the sections of their protocols
 * and roles. Sections are decoded ones, in the form in which actors see them.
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
  const ids = (role: string) => Array.from({ length: counts[role] ?? 0 }, (_, index) => makeNodeId(role, index));
  return populations.flatMap(({ role }) => {
    const known = Object.fromEntries(role.knows.map((name) => [name, ids(name)]));
    for (const name of role.knows.filter((other) => !(other in counts))) {
      const meant = Object.keys(counts).find((other) => editDistance(name, other) <= 2);
      if (meant !== undefined) {
        warnOnce(`the role ${role.name} knows "${name}", which has no nodes: did you mean "${meant}"?`);
      }
    }
    const keys = [...role.protocols, role].flatMap(({ section }) => (section === undefined ? [] : [section.key]));
    for (const key of keys) assert(key in sections, `the nodes of ${role.name} need the section "${key}"`);
    const config = { counts, known, ...Object.fromEntries(keys.map((key) => [key, sections[key]!])) };
    return ids(role.name).map((id) => ({ id, role, config }));
  });
}

/**
 * For `nodesOf`: sections in the words of a scenario, decoded and with their defaults. A section's `prepare` is not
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
