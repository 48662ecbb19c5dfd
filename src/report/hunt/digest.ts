/**
 * The summary of one scenario in a hunt of seeds or a guided hunt. The hunt's text, page, JUnit file and annotations
 * are all made from it.
 */
import type { FailureSketch } from '../../analysis/results/story.ts';
import type { SearchTally } from '../../analysis/search/types.ts';
import { builtInInvariants } from '../../judge/built-in-invariants.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { listSetFlags } from '../../platform/masking.ts';
import { shellWord } from '../../platform/user-shell.ts';
import { scenarioArgument } from '../../scenario/project-name.ts';
import type { SourceNode } from '../../scenario/text/source.ts';

export interface ScenarioDigest {
  readonly name: string;
  readonly source: ScenarioSource;
  /** A hunt is `unfinished` if it found nothing before it was interrupted, or before `--first` ended it. */
  readonly verdict: 'found' | 'clean' | 'vacuous' | 'unfinished' | 'aborted';
  /** One sentence on the result and the effort. */
  readonly headline: string;
  readonly failures: readonly DigestFailure[];
  /** The runs that were aborted, by cause. Each message ends with a remedy. */
  readonly aborted?: readonly DigestAbort[];
  /** What makes the hunt vacuous: what never held, never hit, or was never judged. */
  readonly unmet: readonly string[];
  /** Short facts about the hunt. They are few, so that the text of a hunt without a failure fits on one screen. */
  readonly facts: readonly DigestFact[];
  /** What to do after a hunt without a failure. */
  readonly next: string;
  /** Whether the hunt had no faults to draw. `next` then suggests a search with faults, and is printed first. */
  readonly lacksFaults?: boolean;
  /** The path of the hunt's page, if a page is written. */
  readonly page: string | undefined;
  readonly tables: readonly DigestTable[];
  readonly curve: SearchTally['curve'];
  readonly wallSeconds: number;
}

export interface ScenarioSource {
  readonly file: string;
  readonly root: SourceNode;
  /** Absolute paths. */
  readonly roleFiles: readonly string[];
}

export interface DigestFailure {
  readonly verdict: string;
  /** The violated property; empty if the failure concerns no property. */
  readonly property: string;
  readonly shape: string;
  readonly message: string;
  /** How the failure was found, such as `3 runs, first with seed 7`. */
  readonly origin: string;
  readonly commands: readonly string[];
  /** Shorter commands that a terminal shows in place of long `commands`. */
  readonly briefCommands?: readonly string[];
  readonly sketch?: FailureSketch | undefined;
  /**
   * One line each for the values that the failed run varied, its attack on learning, and the results of the control
   * runs.
   */
  readonly controls?: readonly string[];
}

/** The aborted runs of one cause. */
export type DigestAbort = Pick<DigestFailure, 'origin' | 'message' | 'commands'>;

/** One labelled line of text. It shows as many of `parts` as fit, so the most important parts come first. */
export interface DigestFact {
  readonly label: string;
  readonly parts: readonly string[];
  /** Whether each part takes a line of its own. */
  readonly isList?: boolean;
  /** Whether a terminal shows all parts of such a list in full, since they end with remedies. */
  readonly isWhole?: boolean;
  /**
   * Whether the fact is an assumption that the hunt made. A failure may depend on it, so it is printed in full beside
   * failures.
   */
  readonly isAssumed?: boolean;
  /** Whether a terminal shows the fact even if the hunt has found a failure. */
  readonly isShownBesideFailures?: boolean;
}

export interface DigestTable {
  readonly title: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | number)[])[];
}

/** `fail: ids are unique` */
export function failureTitle({ verdict, property }: DigestFailure): string {
  return property === '' ? verdict : `${verdict}: ${property}`;
}

/** `41,250 runs` */
export function amount(count: number, noun: string): string {
  return `${groupDigits(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** A command to paste into a POSIX shell. */
export function commandLine(words: readonly string[], overrides: readonly string[] = []): string {
  return ['npx', 'orrery', ...words.map(scenarioArgument), ...listSetFlags(overrides)].map(shellWord).join(' ');
}

/** Removes the built-in invariants. They check the simulator, so a protocol's test has no gap if they never applied. */
export function withoutBuiltIn(properties: readonly string[]): string[] {
  return properties.filter((property) => !builtInInvariants.some(({ name }) => name === property));
}

export const vacuousAdvice = 'hunt longer, or change the scenario so that what it expects can happen';

/**
 * The message of a project's failure. For a stall it drops the first line, and so begins with what the app waits for.
 */
export function describeProjectFailure({ verdict, message }: Pick<DigestFailure, 'verdict' | 'message'>): string {
  return verdict === 'stalled' ? message.slice(message.indexOf('\n') + 1) : message;
}
