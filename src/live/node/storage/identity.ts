/**
 * A node's Ed25519 key: a PKCS#8 PEM file that only its owner may read.
 *
 * A key is made once and never overwritten: peers would reject a node with a different key. The operator gets an error
 * with an explanation if the key file is missing although the node has run before, is readable by other users, or holds
 * an unexpected key.
 */
import { createPrivateKey, randomBytes } from 'node:crypto';
import { closeSync, existsSync, fstatSync, openSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { ed25519Pure } from '../../../crypto/ed25519.ts';
import { secretBytes } from '../../../crypto/identity.ts';
import { assert } from '../../../kernel/assert.ts';
import { concatBytes, equalBytes, fromHex, toHex } from '../../../kernel/encoding/bytes.ts';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';
import { createFile, syncFolder } from '../../../platform/whole-file.ts';
import { IdentityRefused, OtherIdentity } from './refused.ts';

export const identityFileName = 'identity.pem';

export interface IdentityOptions {
  /** A seed from a supervisor, 32 bytes; a new key file is made from it, and an existing one must match it. */
  readonly secret?: Uint8Array;
  /** The public key by which other nodes know this one, 32 bytes. Without `secret`, no new key is made then. */
  readonly publicKey?: Uint8Array;
}

/** The DER bytes before the 32 bytes of a secret (RFC 8410 §7). */
const secretHead = fromHex('302e020100300506032b657004220420');

/** Size limit; a larger file cannot be a key file. */
const fileBytesMax = 4_096;

/**
 * The secret seed of the folder's key. Where there is no key file it makes one, unless the node `hasLived`
 * here or its public key is already known. Throws `IdentityRefused`.
 */
export function openIdentity(
  folder: string,
  { secret, publicKey }: IdentityOptions,
  { hasLived }: { readonly hasLived: boolean },
): Uint8Array {
  assert(secret === undefined || secret.length === secretBytes, `an Ed25519 secret has ${secretBytes} bytes`);
  const path = join(folder, identityFileName);
  if (secret !== undefined) expectKey(secret, publicKey, 'the secret that was given', path);
  if (existsSync(path)) {
    const found = readKey(path);
    expectKey(found, publicKey, path, path);
    if (secret === undefined || equalBytes(secret, found)) return found;
    const advice = 'it stays as it is: give the folder of this secret, or no secret';
    throw new IdentityRefused(`${path} holds a different key from the secret that was given; ${advice}`, path);
  }
  if (secret === undefined) refuseLostKey(path, publicKey, hasLived);
  const made = secret ?? new Uint8Array(randomBytes(secretBytes));
  orRefuseAs(IdentityRefused, 'write', path, () => writeKey(folder, path, made));
  return made;
}

/** Other nodes know the old key and would reject a new one. */
function refuseLostKey(path: string, publicKey: Uint8Array | undefined, hasLived: boolean): void {
  if (publicKey === undefined && !hasLived) return;
  const known =
    publicKey === undefined
      ? 'the node has run here before'
      : `others know the node by the public key ${toHex(publicKey)}`;
  const advice =
    'restore the file from a backup, or give its secret; for a new key begin with an empty folder and tell the others. ' +
    'A site keeps its folder, with its privacy account, and runs orrery node join --leave with a new invitation';
  throw new IdentityRefused(`${path} is missing, but ${known}: ${advice}`, path);
}

function expectKey(secret: Uint8Array, publicKey: Uint8Array | undefined, what: string, path: string): void {
  if (publicKey === undefined) return;
  const own = ed25519Pure.signerOf(secret).publicKey;
  if (equalBytes(own, publicKey)) return;
  const words = `${what} has the public key ${toHex(own)}, but others know this node by ${toHex(publicKey)}`;
  const advice = 'give the folder of that node, or correct its key where the nodes are listed';
  throw new OtherIdentity(`${words}; nothing was changed: ${advice}`, path);
}

/**
 * Restores the lines of a PEM text. A key that was kept in a password manager or a note may come back indented, on one
 * line, or with other line ends, which OpenSSL refuses.
 */
function restorePemLines(text: string): string {
  const [, begin, body, end] = /(-----BEGIN PRIVATE KEY-----)([^-]*)(-----END PRIVATE KEY-----)/u.exec(text) ?? [];
  return body === undefined ? text : [begin, body.replaceAll(/\s/gu, ''), end].join('\n');
}

/** The secret seed in a key file. Throws `IdentityRefused`. */
export function readKey(path: string): Uint8Array {
  const text = orRefuseAs(IdentityRefused, 'read', path, () => readPrivately(path));
  try {
    const key = createPrivateKey(restorePemLines(text));
    if (key.asymmetricKeyType === 'ed25519') {
      return new Uint8Array(Buffer.from(key.export({ format: 'jwk' }).d!, 'base64url'));
    }
  } catch {
    // OpenSSL's message for such a file does not help a user; the sentence below does.
  }
  throw new IdentityRefused(
    `${path} holds no Ed25519 key as PKCS#8 PEM; it stays as it is: restore the file from a backup`,
    path,
  );
}

/**
 * The text of a file that only its owner may read. Mode and text come from one open file, even if the path
 * changes meanwhile.
 */
function readPrivately(path: string): string {
  const file = openSync(path, 'r');
  try {
    const { mode, size } = fstatSync(file);
    // Windows has no such permission bits and reports all of them as set.
    if (process.platform !== 'win32' && (mode & 0o077) !== 0) {
      const bits = (mode & 0o777).toString(8);
      const advice = `run chmod 600 ${path}, and make a new key if another user may have read this one`;
      throw new IdentityRefused(
        `${path} holds a secret, but other users can access it (mode ${bits}): ${advice}`,
        path,
      );
    }
    if (size > fileBytesMax) return '';
    return decodeText(readFileSync(file)).text;
  } finally {
    closeSync(file);
  }
}

/** The text of a key file. */
export function pemOfSecret(secret: Uint8Array): string {
  const key = createPrivateKey({ key: Buffer.from(concatBytes(secretHead, secret)), format: 'der', type: 'pkcs8' });
  return key.export({ format: 'pem', type: 'pkcs8' }).toString();
}

/** The key file is never incomplete and never overwritten. */
function writeKey(folder: string, path: string, secret: Uint8Array): void {
  rmSync(`${path}.unfinished`, { force: true }); // The draft of an earlier version that was killed.
  createFile(path, pemOfSecret(secret), { mode: 0o600, flush: true });
  syncFolder(folder);
}
