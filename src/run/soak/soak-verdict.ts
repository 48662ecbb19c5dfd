/** The verdict of a soak, as verdict.json holds it. */
import { exitCodes } from '../../judge/verdict.ts';
import type { Trend } from './trend.ts';

/** The classes with their exit codes, strongest first. */
export const soakExitCodes = {
  crash: exitCodes.crash,
  fail: exitCodes.fail,
  stalled: exitCodes.stalled,
  grows: exitCodes.fail,
  vacuous: exitCodes.vacuous,
  inconclusive: exitCodes.bounded,
  flat: exitCodes.pass,
} as const;

export type SoakClass = keyof typeof soakExitCodes;

export interface SoakFinding {
  readonly class: Exclude<SoakClass, 'flat'>;
  /** Empty where it concerns the whole soak. */
  readonly network: string;
  readonly message: string;
}

export interface JudgedTrend extends Trend {
  readonly network: string;
  /** A node, or a kind of work. */
  readonly subject: string;
  readonly measure: string;
  readonly unit: string;
}

export interface SoakedSummary {
  readonly name: string;
  /** A digest of each file of the user's code, as it was when the soak began. */
  readonly ownCode: readonly string[];
  readonly nodes: number;
  /** Drawn faults that changed something. */
  readonly faults: number;
  readonly kills: number;
  readonly observations: number;
  /** Properties that were exercised. */
  readonly properties: number;
  readonly work: readonly { readonly kind: string; readonly count: number; readonly longestGapSeconds: number }[];
}

export interface SoakVerdict {
  readonly format: 1;
  readonly kind: 'soak';
  /** The version of Orrery that was soaked, which may be earlier than the one that judged. */
  readonly orrery: string;
  readonly verdict: SoakClass;
  readonly seed: number;
  /** Names the version of the code that was soaked. */
  readonly code: string;
  /** In ISO 8601. */
  readonly startedAt: string;
  readonly plannedSeconds: number;
  /** How long it ran. */
  readonly seconds: number;
  /** Strongest first. */
  readonly findings: readonly SoakFinding[];
  readonly networks: readonly SoakedSummary[];
  readonly trends: readonly JudgedTrend[];
}

/** A time of a soak for people: `45 s`, `12.5 min`. */
export function timeWords(us: number): string {
  return us < 120_000_000 ? `${Math.round(us / 1e6)} s` : `${Number((us / 6e7).toFixed(1))} min`;
}

/** Three significant digits, or a whole number. */
export function figureWords(value: number): string {
  return String(Math.abs(value) >= 100 ? Math.round(value) : Number(value.toPrecision(3)));
}
