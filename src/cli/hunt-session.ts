/** What verbs/hunt/hunt gives a hunt of seeds or a guided one, and what it gets back. Types only. */
import type { SubjectRequest } from '../analysis/explain/subject.ts';
import type { HuntSettings } from '../analysis/hunt/conduct.ts';
import type { Planned } from '../analysis/hunt/plan.ts';
import type { HuntPlan } from '../analysis/hunt/work.ts';
import type { QueueLink } from '../analysis/queue/link.ts';
import type { ServingOptions } from '../analysis/queue/served-work.ts';
import type { SystemDefinition } from '../authoring/actors/system.ts';
import type { ScenarioDigest } from '../report/hunt/digest.ts';
import type { PacedLines } from './paced-lines.ts';

/** A hunt that is planned and ready to run. */
export interface HuntSession {
  readonly plan: HuntPlan;
  readonly planned: readonly Planned[];
  readonly settings: HuntSettings;
  readonly systems: readonly SystemDefinition[];
  /** Prints a sentence on standard error, unless the hunt is quiet. */
  readonly tell: (sentence: string) => void;
  readonly progressLines: PacedLines;
  /** Present if other machines help. */
  readonly queue?: {
    readonly link: QueueLink;
    readonly serving: ServingOptions;
    readonly takeOverAfterSeconds: number;
    readonly tell: (sentence: string) => void;
  };
}

/** How a hunt has ended. */
export interface HuntReport {
  readonly result: 'clean' | 'found' | 'vacuous' | 'nondeterministic' | 'aborted' | 'interrupted';
  readonly digests: readonly ScenarioDigest[];
  /** For each digest, the runs that show its failures, in their order. */
  readonly failedRuns: readonly (readonly Pick<SubjectRequest, 'path' | 'seed' | 'overrides'>[])[];
  readonly lines: () => readonly string[];
  readonly json: () => unknown;
}

/** What differs between the two kinds of hunts. */
export interface HuntKind {
  readonly seeds: readonly number[];
  /** Infinity for no limit. */
  readonly minutes: number;
  /** What becomes of results while a queue cannot be reached, as the end of a sentence. */
  readonly duringOutage: string;
  /** The beginning of the hunt's first line, for the names of its scenarios. */
  readonly describe: (names: string) => string;
  /** Makes the runs, and writes the files of this kind. Throws the refusals that main.ts reports. */
  readonly conduct: (session: HuntSession) => Promise<HuntReport>;
}
