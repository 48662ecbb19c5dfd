/**
 * The type of a scenario after parsing, validation and defaults: pure data, ready to run. It holds everything that
 * decides a run, and the trace header carries its canonical bytes.
 */
import type { OptionValues } from '../authoring/actors/adversaries/options.ts';
import type { CallPlan } from '../faults/calls/plan.ts';
import type { Environment } from '../faults/environment.ts';
import type { Fault, Reseed } from '../faults/faults.ts';
import type { TaskLimit } from '../host/task-runner.ts';
import type { MeasureBound } from '../judge/measures.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { CarryRule, MachineNodes } from '../kernel/network/machines.ts';
import type { PropertyKind } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import type { DecodedLinearizable } from './properties/linearizable.ts';

export type Comparison = '>=' | '>' | '<=' | '<' | '==' | '!=';

/** One line under `expect`. */
export type Expectation =
  /** `with` has the options of a ready property. */
  | { readonly kind: PropertyKind; readonly phrase: string; readonly with?: ValueMap }
  | MeasureExpectation
  /** The run must break this property; anything else is a failure. */
  | { readonly kind: 'breaks'; readonly phrase: string; readonly with?: ValueMap };

/** A bound on a measure. */
export type MeasureExpectation = MeasureBound & {
  readonly measure: string;
  /** For a named measure: the last part of its name. */
  readonly entry?: string;
};

/** Nodes of a role that one kind of adversary wraps. */
export interface Wrap {
  /** The entry's name among the faults of the scenario, such as `wrap.worker` or `wrap.worker.2`. */
  readonly id: string;
  readonly role: string;
  readonly as: string;
  /** The wrapped nodes in id order. The list is empty if the file asks for 0 nodes. */
  readonly nodes: readonly NodeId[];
  readonly options: OptionValues;
  /** The first round of an attack on learning; left out where that is round 1. */
  readonly fromRound?: number;
  /** Set to false if the attackers get no data, so that the data are split among the other nodes of the role. */
  readonly holdsData?: false;
  /** The measure that the options of this entry define. Such an entry has an effect even without nodes. */
  readonly measure?: string;
}

/**
 * The entries of `wrap` for a control run, without the attackers of the entries that `isRemoved` selects. An entry that
 * defines a measure stays, without nodes.
 */
export function withoutAttackers(wraps: readonly Wrap[], isRemoved: (wrap: Wrap) => boolean = () => true): Wrap[] {
  return wraps.flatMap((wrap) => {
    if (!isRemoved(wrap)) return [wrap];
    return wrap.measure === undefined ? [] : [{ ...wrap, nodes: [] }];
  });
}

/** The attackers that hold no data. */
export const listWithoutData = ({ wrap }: Pick<ResolvedScenario, 'wrap'>): NodeId[] =>
  wrap.flatMap(({ nodes, holdsData }) => (holdsData === false ? nodes : []));

/** The attackers that may lie about their rows. */
export const listRowClaimers = ({ wrap }: Pick<ResolvedScenario, 'wrap'>): NodeId[] =>
  wrap.flatMap(({ nodes, options }) => (options.rowsFactor === undefined ? [] : nodes));

/** The start that a run shares with other seeds: until `untilUs` it draws from this seed. */
export interface WarmStart {
  readonly untilUs: Micros;
  readonly seed: number;
}

/**
 * The seed that a run begins with. It decides the values that stay fixed for the whole run: keys, clocks, devices,
 * regions and adversaries.
 */
export const startSeedOf = ({ seed, warm }: Pick<ResolvedScenario, 'seed' | 'warm'>): number => warm?.seed ?? seed;

/** The worlds that a scenario can name. */
export const worldNames = ['sim', 'direct', 'memory', 'tcp'] as const;
export type WorldName = (typeof worldNames)[number];

/** Whether the nodes of a world run in real time, so that its runs do not repeat. */
export const isLiveWorld = (world: string): boolean => world === 'memory' || world === 'tcp';

export interface ResolvedScenario {
  readonly name: string;
  readonly about: string;
  readonly seed: number;
  readonly salt: number;
  /** Left out for a cold run. */
  readonly warm?: WarmStart;
  readonly world: WorldName;
  /** Indices of the nodes of each role, in order; shrinking leaves gaps. */
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  /**
   * The user's code, as paths relative to the scenario file: first the roles by name, then the modules that sections
   * name, keyed by the text in the section.
   */
  readonly roles: Readonly<Record<string, string>>;
  /** Decoded sections of protocols and roles, by key. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** The simulated environment. Trace headers store it under the name `weather`. */
  readonly weather: Environment;
  /** Left out where every node has a machine to itself. */
  readonly machines?: readonly MachineNodes[];
  /** Left out where no frame is carried. */
  readonly carry?: readonly CarryRule[];
  /** How default time-outs follow from the network. It is left out if no section has such time-outs. */
  readonly lines?: { readonly keepTimeouts: readonly string[]; readonly assumeSlow?: boolean };
  /** The roles whose nodes join by invitation; left out where the roster is not signed. */
  readonly invite?: readonly string[];
  readonly wrap: readonly Wrap[];
  readonly faults: readonly Fault[];
  /** What `operate`, `workload` and `finally` say; left out where the scenario has none of them. */
  readonly calls?: CallPlan;
  readonly reseed: readonly Reseed[];
  /** The share of buggify points that are enabled, above 0 (see kernel/node/buggify); left out where none are. */
  readonly buggify?: number;
  /** Left out where simulated vaults may use stand-ins. */
  readonly cryptography?: 'real';
  /**
   * The recording of a live run that is re-created, by its path relative to the scenario file; left out where there is
   * none.
   */
  readonly recording?: string;
  /**
   * A further folder in which data files are looked for, relative to the scenario's folder. It is left out by default.
   */
  readonly dataFolder?: string;
  /** The day by which the dates of consents are judged, if the scenario states one. Today counts otherwise. */
  readonly consentDate?: string;
  /** The working directory of the program's command, relative to the scenario file. */
  readonly programFolder?: string;
  /** The model that the calls of operations are judged by; left out where the file names none. */
  readonly linearizable?: DecodedLinearizable;
  /** The files of properties, by their names under `roles`; left out where there are none. */
  readonly properties?: readonly string[];
  readonly expect: readonly Expectation[];
  /** The run ends here even when its nodes have more to do. */
  readonly virtualTimeMaxUs: Micros;
  readonly eventsMax: number;
  /**
   * The run also ends if nothing new has happened for this long while nodes have yet to finish. Null disables this
   * limit.
   */
  readonly stalledAfterUs: Micros | null;
  /** Set if the run ends instead as soon as a role knows that its wait cannot end (`RoleDefinition.stalledAfter`). */
  readonly stallsWhenCertain?: true;
  /** The real time that one task may take; left out where it follows from the size of the task. */
  readonly taskTimeoutUs?: Micros;
}

/** What decides how much real time the scenario's tasks may take. */
export function taskLimitOf({ taskTimeoutUs, roles }: ResolvedScenario): TaskLimit {
  return { timeoutUs: taskTimeoutUs, hasOwnCode: Object.keys(roles).length > 0 };
}
