/** How a system says what it learns from a run without faults (run/baseline.ts). Types only. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';

/** Values of a scenario, by the paths that `--set` takes. They never replace a value that the user has written. */
export type SettingsByPath = ValueMap;

/** A finished run, as a learner sees it. */
export interface ObservedRun {
  /** The run's observations of the kinds that the learner watches. */
  readonly observations: readonly Observation[];
  readonly sections: Readonly<Record<string, ValueMap>>;
  /** Whether the user's file or flags have a value at this path. */
  readonly isWritten: (path: string) => boolean;
}

/** The baseline run of a hunt. */
export interface ObservedBaseline extends ObservedRun {
  /** The properties that the run did not meet. A crash or stall that concerns no property has an empty name. */
  readonly failed: readonly string[];
  /** The observations of the further runs, if the learner asks for several. */
  readonly otherRuns?: readonly (readonly Observation[])[];
  readonly virtualUs: Micros;
  readonly virtualTimeMaxUs: Micros;
}

/** Settings, and the sentences that tell the user of them. */
export interface Adjustment {
  readonly settings: SettingsByPath;
  readonly notes: readonly string[];
}

/** What the runs of a hunt take from its baseline run. */
export interface LearnedSettings extends Adjustment {
  /** Further settings, which only judge a run. They also replace the criteria in the files of earlier finds. */
  readonly criteria: SettingsByPath;
  /** The rounds of a project's run. The hunt reports the rounds that no fault has reached. */
  readonly rounds?: readonly number[];
}

/** Learns from the baseline run, which a hunt makes once. */
export interface BaselineLearner {
  /** The settings of the baseline run itself. */
  readonly settings: SettingsByPath;
  /** The kinds of observation that the learner reads. */
  readonly watches: readonly string[];
  /** The most runs that the learner reads, each with a different seed; 1 if left out. */
  readonly runs?: number;
  /** Corrects a default that did not fit a run, which is then repeated. `orrery run` calls this too. */
  readonly adjust?: (run: ObservedRun) => Adjustment | undefined;
  /** If this returns `failed`, the findings of the baseline run are the hunt's result. */
  readonly learn: (run: ObservedBaseline) => LearnedSettings | 'failed';
}
