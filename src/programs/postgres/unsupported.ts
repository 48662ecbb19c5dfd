/** What this PostgreSQL refuses, or answers otherwise than a real one. */

/** Thrown for what cannot be simulated. The message is a noun, and `advice` says what to do. */
export class Unsupported extends Error {
  readonly advice: string;

  constructor(what: string, advice: string) {
    super(what);
    this.advice = advice;
  }
}

/** Refuses a function of C that a library needs, and that PGlite lacks. */
export function refuseSymbol(name: string): never {
  if (/utf|mic|local2|encoding|untranslatable/iu.test(name)) {
    throw new Unsupported('this conversion between encodings', 'use UTF8, and convert in the program');
  }
  throw new Unsupported(`a library that calls ${name}`, 'do without it under test');
}

/** PGlite has only the root locale of ICU, and ignores its options. */
const icuPattern =
  /^create\s+collation\b[^]*\bprovider\s*=\s*'?icu|\bcollate\s+(?:pg_catalog\.)?"(?!und-x)[\w-]+-x-icu"/i;

/** Refuses a statement that makes or names an ICU collation other than the root. */
export function refuseCollations(statement: string): void {
  if (!icuPattern.test(statement)) return;
  throw new Unsupported('ICU collations with a language or options', 'use COLLATE "unicode", or the type citext');
}

const differences = [
  [/\bpg_(?:locks|stat_activity)\b/i, 'pg_locks and pg_stat_activity show no other connections, and no advisory locks'],
  [/\bcollate\s+(?:pg_catalog\.)?"en_US/i, 'the collation en_US sorts by code point here: use COLLATE "unicode"'],
] as const;

/** How the answer to a statement may differ from that of real PostgreSQL. */
export function listDifferences(statement: string): string[] {
  return differences.filter(([pattern]) => pattern.test(statement)).map(([, text]) => text);
}
