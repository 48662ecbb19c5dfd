import type { HttpWords } from '../protocols/http-calls.ts';

type Text = string | number | boolean;
type Policy = 'no' | 'on-failure' | 'always' | 'unless-stopped';

/** What a scenario says about a program. scenario/program-words.ts describes the keys. */
export interface ProgramOptions {
  readonly args?: readonly Text[];
  readonly env?: Readonly<Record<string, Text>>;
  readonly files?: readonly string[];
  readonly properties?: string;
  readonly kinds?: readonly string[];
  readonly http?: HttpWords;
  readonly restart?: Policy | { readonly policy: Policy; readonly backOff?: string; readonly crashLoopAfter?: string };
  readonly hostAliases?: Readonly<Record<string, string>>;
}

/** A program with all of its packages. Nothing in it depends on where the project lies. */
export interface Bundle {
  /** The program's first file, as the program sees it. */
  readonly main: string;
  /** A script whose value is an async function of `require`. */
  readonly code: string;
  /** Set if the first file is CommonJS. The function is not async then. */
  readonly isCommonJs?: true;
  /** The source map of `code`, as JSON. */
  readonly map: string;
  /** The files that a disk begins with: base64, by absolute path. */
  readonly files?: Readonly<Record<string, string>>;
}

export interface Program {
  readonly bundle: Bundle;
  readonly options: ProgramOptions;
}

/** The folder in which a program finds itself, and its working directory. */
export const programFolder = '/app';
