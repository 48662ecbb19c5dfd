/** The types of what the judge (evaluate.ts) counts during a run, and of what it is given at the run's end. */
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
  /** Whether the scenario names the property, which must then be exercised. */
  readonly stated: boolean;
  /** Whether the scenario expects the run to violate the property. */
  readonly breaks: boolean;
  /** How often the property applied, that is, how often its precondition was true. */
  readonly applied: number;
  /** How often the property held when it applied. */
  readonly held: number;
  /** Whether the property is an `eventually` whose deadline passed before it held. */
  readonly expired: boolean;
  /** The first violation or the expiry; null until either happens. */
  readonly finding: Finding | null;
  /** Why an `eventually` was not fulfilled, or an `always` did not apply; null if the property gave no reason. */
  readonly standing: Standing | null;
}

/** Progress towards a property, in words and with its facts. */
export type Standing = {
  readonly because: string;
  readonly facts: readonly Fact[];
  readonly isInconclusive?: boolean;
  /** Set if the property holds, and `because` describes an exception that it had to tolerate. */
  readonly isExcuse?: true;
};

/** The end of a run; `complete` is false when it was interrupted, so that a missing observation proves nothing. */
export interface RunEnd {
  readonly sequence: number;
  readonly at: Micros;
  readonly complete: boolean;
  /** Why the run ended, as the end of a sentence, such as `every node had finished`. */
  readonly because: string;
  /** The event that stopped the nodes' work early, if any. */
  readonly stopped?: Fact;
  /** Whether a user asked for that stop. */
  readonly isStopRequested?: boolean;
  /** The nodes that should have finished, but had not. */
  readonly unfinished?: readonly string[];
}

/** How often the program of a node with a restart policy has ended. */
export interface ExitCounts {
  readonly node: string;
  readonly crashes: number;
  readonly restarts: number;
  /** The first line of the last crash's error; empty if the program never crashed. */
  readonly lastError: string;
  /** Whether the program had not recovered when the run ended. */
  readonly isFailing: boolean;
}

/** Judges the programs that have a restart policy (programs/restarts). */
export interface ExitJudge {
  /** The crash loops so far. */
  readonly loops: readonly Finding[];
  observe(observation: Observation): void;
  /** The findings on programs that are failing at the end of a complete run. `isQuiet` means that no event was left. */
  judgeEnd(at: Micros, event: number, isQuiet: boolean): Finding[];
  count(): ExitCounts[];
}
