/**
 * How a protocol brings laws: invariants that hold only for some of its users, so that a hunt must learn from runs
 * without faults which of them apply. Types only.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation, Property } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { ContentsWatch } from './model-contents.ts';

/** Whom a fault may disturb, and for how long. */
export interface Disturbance {
  /** How long the fault lasts from its first hit. Infinity if the fault never ends. */
  readonly lengthUs: Micros;
  /**
   * The nodes that the fault affects, or the groups that it separates. A group is empty if its nodes are chosen only
   * during the run.
   */
  readonly groups: readonly (readonly NodeId[])[];
}

/** What the laws know of one scenario. */
export interface LawSetting {
  /** The protocol's section: prepared when a whole run is judged, and otherwise only decoded. */
  readonly section: ValueMap;
  /** By role, the nodes that no adversary wraps and that are there from the start. */
  readonly honestNodes: ReadonlyMap<string, readonly NodeId[]>;
  readonly hasAdversaries: boolean;
  /** Whether the nodes run in real time. A crash may then lose the last observations of a node. */
  readonly isLive: boolean;
  /** The roles that can act without having received a message. */
  readonly rolesWithTimers: ReadonlySet<string>;
  /** The disturbance of each fault, by the fault's id. */
  readonly disturbances: ReadonlyMap<string, Disturbance>;
  /** The names of the laws that the scenario states under `expect`. */
  readonly stated: ReadonlySet<string>;
}

/** A law that a run has broken without failing. */
export interface LawWarning {
  readonly name: string;
  /** What happened the first time, and what the user can do. */
  readonly because: string;
}

/** Follows one run for the laws that only warn. */
export interface LawWatch {
  observe(observation: Observation): void;
  /** Call it once, after the last observation. */
  listWarnings(): LawWarning[];
}

/** What runs without faults have shown. */
export interface LearnedLaws {
  /** The YAML to write under `ProtocolLaws.key`. */
  readonly value: string;
  /** Which laws are in force, and why the other laws are off. */
  readonly notes: readonly string[];
}

/** The laws of one protocol. */
export interface ProtocolLaws {
  /** The key of the protocol's section that holds the learned laws. */
  readonly key: string;
  /** The value of that key, in YAML, for the runs from which a hunt learns. */
  readonly valueWhileLearning: (setting: LawSetting) => string;
  readonly names: readonly string[];
  /** The kinds of observation that the laws read. */
  readonly watches: readonly string[];
  /** The laws that fail a run of this scenario. They share one state, so one evaluation must get all of them. */
  readonly listProperties: (setting: LawSetting) => Property[];
  /** Undefined if the scenario turns the laws off. */
  readonly watch: (setting: LawSetting) => LawWatch | undefined;
  /** Follows a run that `why` explains. */
  readonly watchContents: (setting: LawSetting) => ContentsWatch;
  /** `runs` has the observations of each run without faults. */
  readonly learn: (runs: readonly (readonly Observation[])[], setting: LawSetting) => LearnedLaws;
}
