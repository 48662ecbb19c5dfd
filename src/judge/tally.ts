/** The types of what the judge (evaluate.ts) counts during a run, and of what it is told at the run's end. */
import type { Fact, Observation, Property } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import type { Finding } from './verdict.ts';

/** A fault that the scenario declares. Faults drawn at random are judged over a whole hunt, not in one run. */
export interface DeclaredFault {
  readonly id: string;
  readonly drawn: boolean;
}

/** The state of one property so far. */
export interface PropertyTally {
  readonly property: Property;
  /** The scenario states it, so it must be exercised. */
  readonly stated: boolean;
  readonly breaks: boolean;
  /** How often its antecedent fired. */
  readonly applied: number;
  /** How often it held when it applied. */
  readonly held: number;
  /** An `eventually` whose bound passed before it held. */
  readonly expired: boolean;
  /** The first violation or the expiry; null while there is none. */
  readonly finding: Finding | null;
  /** Why an `eventually` was not fulfilled, or an `always` did not apply; null when it gave no reason. */
  readonly standing: Standing | null;
}

/** Progress towards a property, in words and with its facts. */
export type Standing = {
  readonly because: string;
  readonly facts: readonly Fact[];
  readonly isInconclusive?: boolean;
  /** Whether `because` says what a property that holds had to let pass. */
  readonly isExcuse?: true;
};

/** The end of a run; `complete` is false when it was interrupted, so that a missing observation proves nothing. */
export interface RunEnd {
  readonly sequence: number;
  readonly at: Micros;
  readonly complete: boolean;
  /** Why it ended, as the end of a sentence: `every node had finished`. */
  readonly because: string;
  /** What ended the work of its nodes early, where something did. */
  readonly stopped?: Fact;
  /** Whether a user asked for that stop. */
  readonly isStopRequested?: boolean;
  /** The nodes whose end the run awaited in vain. */
  readonly unfinished?: readonly string[];
}

/** How often the program of a node with a restart policy has ended. */
export interface ExitCounts {
  readonly node: string;
  readonly crashes: number;
  readonly restarts: number;
  /** The first line of the last crash; empty if there was none. */
  readonly lastError: string;
  /** Whether it had not recovered when the run ended. */
  readonly isFailing: boolean;
}

/** Judges the programs that have a restart policy (programs/restarts). */
export interface ExitJudge {
  /** The crash loops so far. */
  readonly loops: readonly Finding[];
  observe(observation: Observation): void;
  /** The findings on programs that are failing at the end of a complete run. In a quiet one, no event is left. */
  judgeEnd(at: Micros, event: number, isQuiet: boolean): Finding[];
  count(): ExitCounts[];
}
