/** Refuses what the real modules have and the WebAssembly build lacks, so that it is not taken for a program's bug. */
import type { Runtime } from '../runtime/runtime.ts';

const fileHeader = 'SQLite format 3\0';
/** The header's byte that names the encoding of texts. UTF-16 is 2 or 3. */
const encodingOffset = 59;

/** Refuses a database in UTF-16. */
export const refuseUtf16 = (runtime: Runtime): never =>
  runtime.refuse('SQLite databases in UTF-16', 'use a database in UTF-8');

/** Checks the first bytes of a database. */
export function refuseUtf16File(runtime: Runtime, bytes: Uint8Array): void {
  if (bytes[encodingOffset] !== 2 && bytes[encodingOffset] !== 3) return;
  if (String.fromCharCode(...bytes.subarray(0, fileHeader.length)) === fileHeader) refuseUtf16(runtime);
}

/** Refuses to load an extension. */
export const refuseExtension = (runtime: Runtime): never =>
  runtime.refuse('extensions of SQLite', 'define the functions with `function` or `aggregate` when under test');

/** A feature that the build lacks, which is recognized by the error of a statement that uses it. */
export interface MissingFeature {
  readonly message: RegExp;
  readonly sql?: RegExp;
  readonly what: string;
  readonly advice: string;
}

/** What node:sqlite is compiled with. */
export const missingOfNode: readonly MissingFeature[] = [
  { message: /no such module: fts[34]/iu, what: "SQLite's FTS3 and FTS4", advice: 'use FTS5' },
  { message: /no such (?:module|function): geopoly/iu, what: "SQLite's Geopoly", advice: 'use an R*Tree' },
];

/** What better-sqlite3 is compiled with. */
export const missingOfBetter: readonly MissingFeature[] = [
  ...missingOfNode,
  { message: /no such function: soundex/iu, what: "SQLite's soundex()", advice: 'define it with `function`' },
  {
    message: /near "(?:limit|order)": syntax error/iu,
    sql: /^(?=.*\b(?:update|delete)\b).*\blimit\s*[\d?:@$(]/is,
    what: 'LIMIT in an UPDATE or DELETE of SQLite',
    advice: 'write WHERE rowid IN (SELECT rowid FROM … LIMIT …)',
  },
];
