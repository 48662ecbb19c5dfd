/** Stand-ins for the addons of bcrypt and argon2. They give the same hashes, and take no virtual time. */
import { isUtf8 } from 'node:buffer';
import crypto from 'node:crypto';
import { encodeBase64, hashSync } from 'bcryptjs';
import { runOutsideStep } from '../../../host/tripwires.ts';
import { programLimits } from '../../limits.ts';
import type { Runtime } from '../../runtime/runtime.ts';

type Callback = (error: unknown, result?: unknown) => void;
type Work = (...given: never[]) => unknown;

const hashes = new Map<string, string>();

/** A hash is slow by design. Each login, and each run of a shrink, asks for an earlier one again. */
function hashOnce(inputs: unknown, compute: () => string): string {
  const key = crypto.hash('sha256', JSON.stringify(inputs));
  if (hashes.size >= programLimits.cachedHashesMax) hashes.clear();
  // bcryptjs reads the real clock, only to divide its work.
  if (!hashes.has(key)) hashes.set(key, runOutsideStep(compute));
  return hashes.get(key)!;
}

/** Does `work` now, and gives its outcome to `callback` in the next turn of the loop. */
function answerLater({ loop, realm }: Runtime, work: () => unknown, callback: Callback): void {
  try {
    const result = realm.adopt(work());
    loop.post(() => callback(undefined, result));
  } catch (error) {
    loop.post(() => callback(realm.adopt(error)));
  }
}

const saltPattern = /^\$2[ab]?\$(?:0[4-9]|[12]\d|3[01])\$[./A-Za-z\d]{22}/u;
const bcryptRounds = { min: 4, max: 31 } as const;

function makeSalt(minor: string, rounds: number, seed: Uint8Array): string {
  const bounded = Math.min(Math.max(rounds & 0xff, bcryptRounds.min), bcryptRounds.max);
  return `$2${minor}$${String(bounded).padStart(2, '0')}$${encodeBase64(seed, seed.length)}`;
}

function readRounds(hash: string): number {
  const rounds = Number(/^\$[^$]{1,2}\$(\d+)/u.exec(hash)?.[1] ?? 0);
  if (rounds === 0) throw new Error('invalid hash provided');
  return rounds;
}

/** The addon of bcrypt 5 and 6. */
export function makeBcryptAddon(runtime: Runtime): object {
  const { realm } = runtime;
  const encrypt = (data: string | Uint8Array, saltOrHash: string): string => {
    const [salt] = saltPattern.exec(saltOrHash) ?? [];
    if (salt === undefined) {
      throw new Error('Invalid salt. Salt must be in the form of: $Vers$log2(NumRounds)$saltvalue');
    }
    const bytes = Buffer.from(data);
    if (!isUtf8(bytes)) runtime.refuse('bcrypt of bytes that are not UTF-8', 'encode them, for example in base64');
    return hashOnce([bytes, salt], () => hashSync(bytes.toString(), salt));
  };
  const compare = (data: string | Uint8Array, hash: string): boolean =>
    saltPattern.test(hash) && encrypt(data, hash) === hash;

  const addon: Record<string, unknown> = { get_rounds: realm.lend(readRounds) };
  for (const [name, work] of Object.entries<Work>({ gen_salt: makeSalt, encrypt, compare })) {
    addon[`${name}_sync`] = realm.lend(work);
    addon[name] = realm.own((...given: never[]) => answerLater(runtime, () => work(...given), given.at(-1)!));
  }
  return realm.adopt(addon);
}

const argon2Types = ['argon2d', 'argon2i', 'argon2id'] as const;
const argon2Version = 0x13;

type Argon2Options = Readonly<Record<string, unknown>>;

/** Version 0.40 of the package has shortened the names of the options. */
function hashArgon2(runtime: Runtime, options: Argon2Options): Buffer {
  // The addon converts its numbers, and takes nothing but bytes for the rest.
  if (options['secret'] !== undefined && !ArrayBuffer.isView(options['secret'])) throw new Error('Invalid argument');
  if (Number(options['version']) !== argon2Version) runtime.refuse('Argon2 before version 19', 'leave out `version`');
  const type = argon2Types[options['type'] as number]!;
  const parameters = {
    message: options['password'],
    nonce: options['salt'],
    secret: options['secret'],
    tagLength: Number(options['hashLength']),
    associatedData: options['data'] ?? options['associatedData'],
    memory: Number(options['m'] ?? options['memoryCost']),
    passes: Number(options['t'] ?? options['timeCost']),
    parallelism: Number(options['p'] ?? options['parallelism']),
  } as crypto.Argon2Parameters;
  const hex = hashOnce([type, parameters], () => crypto.argon2Sync(type, parameters).toString('hex'));
  // `Buffer.from` would share its memory with Orrery's own buffers.
  return Buffer.alloc(hex.length / 2, hex, 'hex');
}

/** The addon of argon2. Before version 0.40 it takes a callback, and from then on it gives a promise. */
export function makeArgon2Addon(runtime: Runtime): object {
  const hash = (first: Argon2Options, salt?: unknown, options?: Argon2Options, callback?: Callback): unknown => {
    if (callback !== undefined) {
      return answerLater(runtime, () => hashArgon2(runtime, { ...options, password: first, salt }), callback);
    }
    const { promise, resolve, reject } = runtime.library.primordials.Promise.withResolvers();
    const settle: Callback = (error, result) => (error === undefined ? resolve(result) : reject(error));
    answerLater(runtime, () => hashArgon2(runtime, first), settle);
    return promise;
  };
  return runtime.realm.adopt({ hash: runtime.realm.own(hash) });
}
