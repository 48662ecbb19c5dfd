/** How a system says what it learns from a run without faults (run/baseline.ts). Types only. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { Observation } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';

/** Values of a scenario by the paths that `--set` takes. None replaces a value that the user has written. */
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
  /** The properties that it did not meet. A crash or stall that concerns none has an empty name. */
  readonly failed: readonly string[];
  /** The observations of the further runs, if the learner asks for several. */
  readonly otherRuns?: readonly (readonly Observation[])[];
  readonly virtualUs: Micros;
  readonly virtualTimeMaxUs: Micros;
  /** The edition that the hunt follows, which is the newest for a project that names none; the first if left out. */
  readonly edition?: number;
}

/** Settings, and the sentences that tell the user of them. */
export interface Adjustment {
  readonly settings: SettingsByPath;
  readonly notes: readonly string[];
}

/** What the runs of a hunt take from its baseline run. */
export interface LearnedSettings extends Adjustment {
  /** Further settings, which only judge a run. They also replace those in the files of earlier finds. */
  readonly criteria: SettingsByPath;
  /** The rounds of a project's run. The hunt names those that no fault has reached. */
  readonly rounds?: readonly number[];
}

/** Learns from the baseline run, which a hunt makes once. */
export interface BaselineLearner {
  /** The settings of the baseline run itself. */
  readonly settings: SettingsByPath;
  /** The kinds of observation that it reads. */
  readonly watches: readonly string[];
  /** How many runs it reads at most, each with another seed; 1 if left out. */
  readonly runs?: number;
  /** Whether what it learns changes no verdict. Hunts before edition 5 then ask it too. */
  readonly onlyWarns?: boolean;
  /** Corrects a default that did not fit a run, which is then made again. `orrery run` asks too. */
  readonly adjust?: (run: ObservedRun) => Adjustment | undefined;
  /** With `failed`, the findings of the baseline run are the hunt's result. */
  readonly learn: (run: ObservedBaseline) => LearnedSettings | 'failed';
}
