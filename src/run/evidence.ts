/**
 * The types of a run's *evidence*, on which its verdict rests: the expectations that were judged, and how the calls
 * ended.
 */
import type { LawWarning } from '../authoring/protocols/laws.ts';
import type { Judgement } from '../judge/evaluate.ts';
import type { ExitCounts } from '../judge/tally.ts';
import type { OperationCounts } from './call-outcomes.ts';

/** An attack that fell short of its definition for one cause, so that a rule may look stronger than it is. */
export interface WeakenedAttack {
  readonly attack: string;
  readonly cause: string;
  /** How often an attacker has noted this cause. */
  readonly times: number;
  /** The first of these notes, with its round and its node. */
  readonly example: string;
}

/** The final value of a measure that the scenario bounds. */
export interface BoundedValue {
  readonly measure: string;
  /** The side on which values miss the bound. */
  readonly worse: 'lower' | 'higher';
  /** Null if the run has no such figure. */
  readonly value: number | null;
  readonly isMissed: boolean;
}

/** An attack on learning in one run. */
export interface TriedAttack {
  readonly as: string;
  /** The attack's name with its strength. */
  readonly words: string;
  /** How good the run's last model is; null if the run has no such figure. */
  readonly quality: number | null;
  /** In the order of the scenario's bounds. */
  readonly bounded?: readonly BoundedValue[];
  /** The rule that the scenario names, if no role has applied it. */
  readonly unusedRule?: string;
}

/** The evidence of one run. */
export interface RunEvidence {
  /** The lines under `expect`, the `expect` of calls, and the `always` properties of programs. */
  readonly expectations: readonly Judgement[];
  /** The requirements that the calls did not meet, such as that a workload gets an answer. */
  readonly shortfalls: readonly { readonly name: string; readonly because: string }[];
  /**
   * The expectations that still required progress when the first fault hit; null if no fault hit. The empty name means
   * the requirement that nodes finish.
   */
  readonly dueAfterFault: readonly string[] | null;
  readonly operations: OperationCounts;
  /** Why written calls without `expect` were declined, and why operations never worked, in words. */
  readonly refusals?: readonly string[] | undefined;
  /** Present if a program has a restart policy. */
  readonly exits?: readonly ExitCounts[];
  /** Behaviour that the simulation could not explore, if any. */
  readonly unexplored?: readonly string[];
  /** Present if the scenario has attacks on learning. */
  readonly attacks?: readonly TriedAttack[];
  /** Present if an attack fell short of its definition. */
  readonly weakened?: readonly WeakenedAttack[];
  /** Present if the run has broken laws that only warn. */
  readonly brokenLaws?: readonly LawWarning[];
  /** A description of the calls that a service kept failing until the end of the run. */
  readonly outage?: string;
}
