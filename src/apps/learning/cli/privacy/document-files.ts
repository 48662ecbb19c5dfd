/**
 * Reads and writes the files of artifacts and consent manifests: one JSON document, a list of them, or one on each
 * line.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { printable, printableJson } from '../../../../kernel/text/plain-words.ts';
import { requireText } from '../../../../kernel/text/text-encoding.ts';
import { joinLines } from '../../../../ml/data/table/text.ts';
import { keepFileOutOfGit } from '../../../../platform/git-ignore.ts';
import { primitivesNode } from '../../../../platform/primitives.ts';
import { orRefuse } from '../../../../platform/refused.ts';
import { createFile, createFileOfPieces } from '../../../../platform/whole-file.ts';
import {
  Consent,
  consentSchemaId,
  SignedConsent,
  signedConsentSchemaId,
  type AnyConsent,
} from '../../../../protocols/personal-data/consent.ts';
import { hasOwnHash, timestampOf } from '../../../../protocols/personal-data/documents.ts';
import { hasWrongSignature } from '../../../../protocols/personal-data/signatures.ts';
import { decodeStrictly } from '../../../../scenario/text/schema-problems.ts';
import type { LooseSchema } from '../../../../scenario/words.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';
import type { Terminal } from '../../../../terminal/terminal.ts';

/** A value from a file, with its place for messages. */
export type Found<Value = unknown> = { readonly where: string; readonly value: Value };

const mebibyte = 1_048_576;

export const now = (): string => timestampOf(Date.now() * 1_000);

/** Reads a regular file of limited size. Throws `CommandRefused` or `FolderRefused`. */
export function readBytes(file: string, mebibytesMax: number): Uint8Array {
  const found = orRefuse('read', file, () => statSync(file));
  if (!found.isFile()) throw new CommandRefused(`${file} is not a regular file: name one`);
  if (found.size > mebibytesMax * mebibyte) {
    throw new CommandRefused(`${file} is larger than the ${mebibytesMax} MiB that can be read`);
  }
  return new Uint8Array(orRefuse('read', file, () => readFileSync(file)));
}

/**
 * Readers disagree on which of two equal keys counts, so a hash would not fix what a document says. `json` is valid.
 */
function repeatedKey(json: string): string | undefined {
  const open: Set<string>[] = [];
  for (const [token, text, colon] of json.matchAll(/[{}]|("[^"\\]*(?:\\.[^"\\]*)*")\s*(:)?/gu)) {
    if (token === '{') open.push(new Set());
    if (token === '}') open.pop();
    if (colon === undefined) continue;
    const key = JSON.parse(text!) as string;
    if (open.at(-1)!.has(key)) return key;
    open.at(-1)!.add(key);
  }
  return undefined;
}

/** The value of a text, or the parser's error. */
function parseJson(where: string, json: string): unknown {
  let value: unknown;
  try {
    value = JSON.parse(json);
  } catch (error) {
    return error;
  }
  const key = repeatedKey(json);
  if (key !== undefined) {
    throw new CommandRefused(`${where} has the key ${printableJson(key.slice(0, 40))} twice: get an unchanged copy`);
  }
  return value;
}

/** At least one. Throws `CommandRefused` or `FolderRefused`. */
export function readDocuments(file: string): Found[] {
  const content = requireText(file, readBytes(file, 32), CommandRefused);
  const lines = content
    .split(/\r\n?|\n/u)
    .map((text, index) => ({ where: `${file}:${index + 1}`, text: text.trim() }))
    .filter(({ text }) => text !== '');
  const whole = lines.length === 0 ? [] : parseJson(file, content);
  const hasLines = whole instanceof Error && lines.length > 1 && !(parseJson(file, lines[0]!.text) instanceof Error);
  const found = hasLines
    ? lines.map(({ where, text }) => ({ where, value: parseJson(where, text) }))
    : Array.isArray(whole)
      ? whole.map((value: unknown, index) => ({ where: `${file}, item ${index + 1}`, value }))
      : [{ where: file, value: whole }];
  if (found.length === 0) throw new CommandRefused(`${file} is empty: expected an artifact or consent manifests`);
  for (const { where, value } of found) {
    if (value instanceof Error) throw new CommandRefused(`${where} is not JSON: ${printable(value.message)}`);
  }
  return found;
}

export const schemaIdOf = ({ value }: Found): unknown => (value as { readonly schema?: unknown } | null)?.schema;

/** The document, if it has this schema and its own hash. Throws `CommandRefused`. */
export function checked<Document extends { readonly hash: string }>(
  found: Found,
  id: string,
  schema: LooseSchema,
  what: string,
): Document {
  const { where, value } = found;
  const given = schemaIdOf(found);
  if (given !== id) {
    const isOtherVersion = typeof given === 'string' && given.startsWith(id.replace(/\d+$/u, ''));
    throw new CommandRefused(
      isOtherVersion
        ? `${where} has the schema ${printable(given.slice(0, 60))}, and this Orrery reads ${id}: use the one that wrote it`
        : `${where} is not ${what}: its "schema" must be "${id}"`,
    );
  }
  const decoded = decodeStrictly(schema, value);
  if (decoded.kind === 'refused') {
    const problems = decoded.problems
      .slice(0, 5)
      .map(({ path, message }) => printable(`${path.join('.')}: ${message}`.slice(0, 200)));
    throw new CommandRefused(`${where} does not follow the schema of ${what}: ${problems.join('; ')}`);
  }
  if (hasOwnHash(value as Document)) return value as Document;
  throw new CommandRefused(
    `${where} does not match its hash, so it was changed after it was written: get an unchanged copy`,
  );
}

/** The manifest, if its schema, hash and signatures are right. Throws `CommandRefused`. */
export function checkedConsent(found: Found): Found<AnyConsent> {
  const { where } = found;
  const value =
    schemaIdOf(found) === signedConsentSchemaId
      ? checked<AnyConsent>(found, signedConsentSchemaId, SignedConsent, 'a signed consent')
      : checked<AnyConsent>(found, consentSchemaId, Consent, 'a consent manifest');
  if (!hasWrongSignature(primitivesNode, value)) return { where, value };
  throw new CommandRefused(`${where} has a wrong signature: get a new manifest from ${value.subject}`);
}

/** The only manifest of a file, checked. Throws `CommandRefused`. */
export function readOneConsent(file: string): AnyConsent {
  const found = readDocuments(file);
  if (found.length > 1) throw new CommandRefused(`${file} has ${found.length} documents: give a file with one`);
  return checkedConsent(found[0]!).value;
}

/** Writes a new file that only its owner can read, and that git ignores. */
export function writePrivately(file: string, text: string): void {
  if (!existsSync(file)) orRefuse('write', file, () => keepFileOutOfGit(file));
  createFile(file, text, { mode: 0o600 });
}

/** Into a new file, or else to standard output. */
export function writeLines(lines: Iterable<string>, out: string | undefined, terminal: Terminal): void {
  if (out !== undefined) return createFileOfPieces(out, joinLines(lines));
  for (const line of lines) terminal.result(line);
}
