/**
 * The file in which a run folder holds a program: a line of JSON that describes it, and one with the bundle and the
 * texts of its own files.
 */
import { hash } from 'node:crypto';
import { readFileSync, statSync } from 'node:fs';
import * as Schema from 'effect/Schema';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { programLimits } from '../limits.ts';
import { digestOfBundle, type FoundBundle } from './cache.ts';

/** The format that is written. Each earlier format is a subset of it, and is read in the same way. */
const format = 4;

const Head = Schema.Struct({
  orrery: Schema.Literal('program'),
  format: Schema.Int,
  /** The program's first file, as seen from the folder of this one. */
  source: Schema.String,
  /** The SHA-256 of the file's second line. */
  sha256: Schema.String,
});

const Body = Schema.Struct({
  bundle: Schema.Struct({
    main: Schema.String,
    code: Schema.String,
    map: Schema.String,
    withheld: Schema.optionalKey(
      Schema.Struct({
        files: Schema.Array(Schema.String),
        kinds: Schema.Array(Schema.String),
        wholeDigest: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u)),
      }),
    ),
  }),
  texts: Schema.Record(Schema.String, Schema.String),
});

export type StoredBundle = FoundBundle & { readonly source: string };

/**
 * Encodes a bundle as a line with its head and a line with its body. Returns undefined if that exceeds the size limit.
 */
export function storedBytesOf({ bundle, texts, source }: StoredBundle): Uint8Array | undefined {
  const body = JSON.stringify({ bundle, texts });
  const head: typeof Head.Type = { orrery: 'program', format, source, sha256: hash('sha256', body, 'hex') };
  const bytes = Buffer.from(`${JSON.stringify(head)}\n${body}\n`);
  return bytes.length > programLimits.storedBundleBytesMax ? undefined : bytes;
}

/** The bundle in a file, or what is wrong with the file, as the end of a sentence. */
export function readStoredBundle(path: string): StoredBundle | string {
  const advice = "copy the run folder again, or run the project's scenario";
  const status = statSync(path, { throwIfNoEntry: false });
  if (status?.isFile() !== true) return `does not exist: ${advice}`;
  if (status.size > programLimits.storedBundleBytesMax) {
    return `has over ${programLimits.storedBundleBytesMax / 2 ** 20} MiB, so Orrery did not write it: ${advice}`;
  }
  // Git and editors may change line ends, or add a byte order mark.
  const [first = '', second = '', ...rest] = readFileSync(path, 'utf8')
    .trim()
    .split(/[\r\n]+/u);
  const head = parseJson(first);
  const written = Number((head as { format?: unknown } | null | undefined)?.format);
  if (written > format) {
    return `was written by a later Orrery, in format ${written}, and this one reads format ${format}: upgrade Orrery`;
  }
  if (!Schema.is(Head)(head)) return `is not a program that Orrery has stored: ${advice}`;
  const isWhole = rest.length === 0 && hash('sha256', second.trim(), 'hex') === head.sha256;
  const body = isWhole ? parseJson(second) : undefined;
  if (!Schema.is(Body)(body)) return `is damaged or was edited: ${advice}`;
  const digest = body.bundle.withheld?.wholeDigest ?? digestOfBundle(body.bundle);
  return { bundle: body.bundle, texts: body.texts, digest, source: head.source };
}
