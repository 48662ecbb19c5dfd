/**
 * The mistakes of a scenario as data: their position, their key, and a suggested correction.
 *
 * Problems are collected, not thrown, so that one pass reports all of them. `file` is the scenario file's name as the
 * user wrote it, or the flag whose value is wrong.
 */

import { printable } from '../kernel/text/plain-words.ts';

/** A place in a file; line and column count from 1. A flag has neither. */
export interface Position {
  readonly file: string;
  readonly line?: number;
  readonly column?: number;
}

/** Keys and list indices from the root of the file. */
export type KeyPath = readonly (string | number)[];

export interface Problem {
  readonly at: Position;
  /** The key path as text: `faults.massacre.kill`; empty for the file as a whole. */
  readonly path: string;
  /** One sentence without a full stop at its end. */
  readonly message: string;
  /** The most similar valid word, if any. */
  readonly nearest?: string;
  /** A suggested replacement, in the syntax of the file. */
  readonly write?: string;
  /** The last lines that a user's program printed, which are shown below the message. */
  readonly output?: readonly string[];
}

/** Adds a problem at a key path. */
export type ReportProblem = (path: KeyPath, message: string, nearest?: string) => void;

/** `scenarios/a.yaml:12:3: faults.massacre: unknown key "kil"; did you mean "kill"?` */
export function problemText(problem: Problem): string {
  const { file, line, column } = problem.at;
  const place = line === undefined ? file : `${file}:${line}:${column}`;
  // A folder of scripts has no scenario file, and is named after the key `flower.project`.
  const path = problem.path === '' || problem.path === place ? '' : `${problem.path}: `;
  const nearest = problem.nearest === undefined ? '' : `; did you mean "${problem.nearest}"?`;
  const write = problem.write === undefined ? '' : `; write ${problem.write}`;
  const lines = [`${place}: ${path}${problem.message}${nearest}${write}`, ...(problem.output ?? [])];
  return lines.map(printable).join('\n  ');
}

/** Sorts problems by line and column. Problems without a line, such as mistakes in flags, come last. */
export function inOrderOfPlace(problems: readonly Problem[]): Problem[] {
  const line = (problem: Problem): number => problem.at.line ?? Number.MAX_SAFE_INTEGER;
  return [...problems].sort((a, b) => line(a) - line(b) || (a.at.column ?? 0) - (b.at.column ?? 0));
}
