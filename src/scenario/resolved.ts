/**
 * A scenario after all its words have been understood: pure data, ready to run.
 *
 * Everything that decides a run is here; the trace header carries its canonical bytes.
 */
import type { OptionValues } from '../authoring/actors/adversaries/options.ts';
import type { SiteRules } from '../authoring/protocols/sections/sites.ts';
import type { CallPlan } from '../faults/calls/plan.ts';
import type { Environment } from '../faults/environment.ts';
import type { Fault, Reseed } from '../faults/faults.ts';
import type { MeasureBound } from '../judge/measures.ts';
import type { ValueMap } from '../kernel/codec.ts';
import type { Edition, firstEdition } from '../kernel/editions.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { CarryRule, MachineNodes } from '../kernel/network/machines.ts';
import type { PropertyKind } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import type { LinearizableWords } from './properties/linearizable.ts';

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
  /** Of a named measure: the last part of its name. */
  readonly entry?: string;
};

/** Nodes of a role that one kind of adversary wraps. */
export interface Wrap {
  /** Its name among the faults of the scenario: `wrap.worker`, `wrap.worker.2`. */
  readonly id: string;
  readonly role: string;
  readonly as: string;
  /** In id order; empty where a file says 0. */
  readonly nodes: readonly NodeId[];
  readonly options: OptionValues;
  /** The first round of an attack on learning; left out where that is round 1. */
  readonly fromRound?: number;
  /** Set if the data are dealt among the other nodes of the role. */
  readonly holdsData?: false;
  /** The measure that the options of this entry define. Such an entry has an effect even without nodes. */
  readonly measure?: string;
}

/** The entries of `wrap` for a control run without the attackers of some. A measure that these define stays. */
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
 * The seed that a run begins with. It decides what stays for the whole run: keys, clocks, devices, regions,
 * adversaries.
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
  /**
   * The edition, under the name that trace headers and ids have. It is left out for the first edition, so that those
   * are the same as in runs that named none.
   */
  readonly draws?: Exclude<Edition, typeof firstEdition>;
  /** Left out where it is `protected` by default. */
  readonly siteRules?: SiteRules;
  /** Left out for a cold run. */
  readonly warm?: WarmStart;
  readonly world: WorldName;
  /** Indices of the nodes of each role, in order; shrinking leaves gaps. */
  readonly nodes: Readonly<Record<string, readonly number[]>>;
  /**
   * The user's code, as paths from the scenario file: roles by name, then the modules that sections name, by what they
   * write.
   */
  readonly roles: Readonly<Record<string, string>>;
  /** Decoded sections of protocols and roles, by key. */
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** Stored in the headers of traces under this name. */
  readonly weather: Environment;
  /** Left out where every node has a machine to itself. */
  readonly machines?: readonly MachineNodes[];
  /** Left out where no frame is carried. */
  readonly carry?: readonly CarryRule[];
  /** How default time-outs follow from the network; left out before edition 5, and where no section has any. */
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
   * Where data files are looked for besides the scenario's own folder, relative to it; left out where nothing is said.
   */
  readonly dataFolder?: string;
  /** Where the command of its program is run, as seen from the scenario file. */
  readonly programFolder?: string;
  /** The model that the calls of operations are judged by; left out where the file names none. */
  readonly linearizable?: LinearizableWords;
  /** The files of properties, by their names under `roles`; left out where there are none. */
  readonly properties?: readonly string[];
  readonly expect: readonly Expectation[];
  /** The run ends here even when its nodes have more to do. */
  readonly virtualTimeMaxUs: Micros;
  readonly eventsMax: number;
  /** It ends, too, where nothing new has happened for this long and nodes have yet to finish; null for never. */
  readonly stalledAfterUs: Micros | null;
  /** Set if it ends instead once a role knows that its wait cannot end (`RoleDefinition.stalledAfter`). */
  readonly stallsWhenCertain?: true;
}
