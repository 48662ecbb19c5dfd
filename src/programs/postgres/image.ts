/**
 * The files with which a PostgreSQL node begins: an empty cluster, in which the scenario's SQL has run.
 *
 * An image is made with a fixed clock and fixed random bytes, so it is the same on every machine. That is why traces and
 * run folders need only the SQL.
 */
import { hash } from 'node:crypto';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { deserialize, serialize } from 'node:v8';
import { remembered } from '../../platform/code-cache/store.ts';
import { programLimits } from '../limits.ts';
import { RandomStream } from '../machine/random.ts';
import { Backend, BackendExit } from './backend.ts';
import { dataFolder, pgliteVersion, type Surroundings } from './emscripten.ts';
import { makeEmptyImage } from './initdb.ts';
import type { Image } from './memory-files.ts';
import { runScript, ScriptError } from './script.ts';
import { Unsupported } from './unsupported.ts';

/** One second before a run begins. */
const madeAtUs = Date.UTC(2029, 11, 31, 23, 59, 59) * 1_000;

/** The clock and the random bytes with which an image is made. */
function fixedSurroundings(seed: string): Surroundings {
  const random = new RandomStream(seed);
  let readings = 0;
  return { wallUs: () => madeAtUs + readings++, randomBytes: (count) => random.bytes(count), print: () => {} };
}

/** Makes an image from the empty one. Throws a `ScriptError`. */
function makeImage(empty: Image, sql: string): Image {
  let backend: Backend;
  try {
    backend = runScript(() => new Backend(fixedSurroundings('script'), empty), sql);
  } catch (error) {
    if (error instanceof Unsupported) {
      throw new ScriptError(`needs ${error.message}, which Orrery does not simulate: ${error.advice}`);
    }
    throw error instanceof BackendExit ? new ScriptError(`has ended PostgreSQL: ${error.message}`) : error;
  }
  backend.shutDown();
  return new Map([...[...empty].filter(([path]) => !path.startsWith(dataFolder)), ...backend.readDataFolder()]);
}

/** The three databases of a cluster have most files in common. V8 writes an object that occurs twice only once. */
function encodeImage(image: Image): Uint8Array {
  const known = new Map<string, Uint8Array>();
  const share = (bytes: Uint8Array): Uint8Array => {
    const digest = hash('sha256', bytes);
    if (!known.has(digest)) known.set(digest, bytes);
    return known.get(digest)!;
  };
  return serialize(new Map([...image].map(([path, bytes]) => [path, bytes && share(bytes)])));
}

/** The image for a script, from the cache if it is there. Throws a `ScriptError`. */
export function findImage(sql: string): Image {
  const code = readdirSync(import.meta.dirname).map((name) => readFileSync(join(import.meta.dirname, name)));
  const stamp = `${pgliteVersion} ${hash('sha256', Buffer.concat(code))}`;
  const find = (key: string, digest: string, make: () => Image): Image =>
    deserialize(remembered(`postgres ${key}`, `${stamp} ${digest}`, () => encodeImage(make()))) as Image;

  const findEmpty = (): Image => find('empty', '', () => makeEmptyImage(fixedSurroundings('initdb')));
  if (sql === '') return findEmpty();
  const digest = hash('sha256', sql, 'buffer');
  const slot = digest[0]! % programLimits.cachedImagesMax;
  return find(String(slot), digest.toString('hex'), () => makeImage(findEmpty(), sql));
}
