/** Searches the files that a command has written for credentials, so that it can name those that hold one. */
import { createReadStream, existsSync, readdirSync, statSync } from 'node:fs';
import { join, relative, resolve } from 'node:path';
import { pipeline } from 'node:stream';
import { createGunzip } from 'node:zlib';
import { counted, printable } from '../kernel/text/plain-words.ts';
import { collectCredentials } from './masking.ts';

/** In these results, a short password such as `pass` is a word of Orrery's own. */
const resultPattern = /(?:(?:verdict|hunt)\.json|\.(?:html|svg|csv|sqlite(?:-wal)?|segments))$/u;
/** The files that a long run has compressed. */
const compressedPattern = /[/\\](?:trace|observations|events|journal\.jsonl)\.gz$/u;
/** More files of one subfolder are only counted. */
const namesPerFolderMax = 5;
/** Only the beginning of a longer credential is sought, since a file may have it cut short. */
const soughtLengthMax = 32;
const chunkBytes = 1024 * 1024;

/** A text in hexadecimal, and in base64 at each of its three alignments, without the letters that neighbours change. */
function listEncodings(text: string): string[] {
  const bytes = Buffer.from(text);
  const inBase64 = [0, 1, 2].map((skipped) => {
    const rest = bytes.subarray(skipped);
    return rest.toString('base64').slice(0, Math.floor((rest.length * 4) / 3));
  });
  return [bytes.toString('hex'), ...inBase64];
}

function readPlainBytes(path: string): AsyncIterable<unknown> {
  const stored = createReadStream(path, { highWaterMark: chunkBytes });
  if (!compressedPattern.test(path)) return stored;
  // An error of either stream reaches the reader through the last one, so the callback has nothing to do.
  return pipeline(stored, createGunzip({ chunkSize: chunkBytes }), () => {});
}

async function holdsAny(path: string, texts: readonly string[]): Promise<boolean> {
  const overlapBytes = Math.max(1, ...texts.map((text) => Buffer.byteLength(text)));
  let window = Buffer.alloc(0);
  for await (const chunk of readPlainBytes(path)) {
    window = Buffer.concat([window.subarray(-overlapBytes), chunk as Buffer]);
    if (texts.some((text) => window.includes(text))) return true;
  }
  return false;
}

function listFiles(place: string): string[] {
  if (statSync(place).isFile()) return [resolve(place)];
  const entries = readdirSync(place, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  return entries.map(({ parentPath, name }) => resolve(parentPath, name)).sort();
}

function describe(place: string, holders: readonly string[]): string {
  const start = 'A replay needs credentials, so they are not masked in';
  if (holders[0] === resolve(place)) return `${start} ${place}.`;

  const names = holders.map((path) => relative(place, path));
  const shown = [...Map.groupBy(names, (name) => join(name, '../'))].flatMap(([folder, files]) =>
    folder.startsWith('.') || files.length <= namesPerFolderMax
      ? files
      : `${counted(files.length, 'file')} in ${folder}`,
  );
  return `${start} these files of ${place}: ${shown.join(', ')}.`;
}

/** A sentence for each of these files and folders that holds a credential of this command. */
export async function describeCredentialFiles(places: readonly string[]): Promise<string[]> {
  const credentials = collectCredentials();
  if (credentials === undefined) return [];

  const shorten = (text: string): string => text.slice(0, soughtLengthMax);
  const all = credentials.listSpellings('all').map(shorten);
  const distinct = credentials.listSpellings('distinct').map(shorten);
  const inRecords = [...all, ...distinct.flatMap(listEncodings)];
  const searched = new Set<string>();
  const sentences: string[] = [];
  for (const place of places.filter((path) => existsSync(path))) {
    const holders: string[] = [];
    try {
      for (const path of listFiles(place).filter((file) => !searched.has(file) && !file.endsWith('.safetensors'))) {
        searched.add(path);
        if (await holdsAny(path, resultPattern.test(path) ? distinct : inRecords)) holders.push(path);
      }
    } catch (error) {
      sentences.push(`${place} may hold credentials, and could not be searched: ${(error as Error).message}.`);
    }
    if (holders.length > 0) sentences.push(describe(place, holders));
  }
  return sentences.map(printable);
}
