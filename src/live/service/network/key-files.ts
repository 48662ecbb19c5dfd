/**
 * The secret keys of a whole network, one file for each node, made before the network is deployed.
 *
 * A file is PKCS#8 in PEM (RFC 8410), and only its owner may read it. An existing file is never overwritten:
 * the other nodes know the old key and would reject a new one, and a network that grows keeps the keys of its
 * nodes.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes, type KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { publicKeyBytes } from '../../../crypto/identity.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { keepFolderOutOfGit } from '../../../platform/git-ignore.ts';
import { createFile } from '../../../platform/whole-file.ts';
import type { Problem } from '../../../scenario/problems.ts';

export type KeyFilesMade =
  | { readonly kind: 'made'; readonly publicKeys: ReadonlyMap<NodeId, Uint8Array>; readonly added: number }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

const asSecret = { mode: 0o600, flush: true };

export const keyFileOf = (node: NodeId): string => `${node}.pem`;

/** The file with the token of the control servers. */
export const tokenFile = 'control.token';

export const newToken = (): string => randomBytes(32).toString('hex');

/** Saves the token of a network, if its folder of keys has none. */
export function makeTokenFile(folder: string, token: string = newToken()): void {
  const file = join(folder, tokenFile);
  if (!existsSync(file)) createFile(file, token, asSecret);
}

/** Makes the keys that a folder lacks, and returns the public keys of all nodes. */
export function makeKeyFiles(folder: string, nodes: readonly NodeId[]): KeyFilesMade {
  const publicKeys = new Map<NodeId, Uint8Array>();
  const problems: Problem[] = [];
  const missing = nodes.filter((node) => !existsSync(join(folder, keyFileOf(node))));
  saveKeyFiles(folder, new Map(missing.map((node) => [node, newKey().pem])));
  for (const node of nodes) {
    const file = join(folder, keyFileOf(node));
    const key = readKeyFile(file);
    if (typeof key === 'string') problems.push({ at: { file }, path: '', message: key });
    else publicKeys.set(node, key);
  }
  return problems.length > 0 ? { kind: 'refused', problems } : { kind: 'made', publicKeys, added: missing.length };
}

export function newKey(): { readonly publicKey: Uint8Array; readonly pem: string } {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  return { publicKey: bytesOf(publicKey), pem: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString() };
}

/** The seed of a key in PEM. */
export const seedOf = (pem: string): Uint8Array =>
  new Uint8Array(Buffer.from(createPrivateKey(pem).export({ format: 'jwk' }).d!, 'base64url'));

/** Makes the folder of keys, and adds these. A file that another process made in the meantime stays as it is. */
export function saveKeyFiles(folder: string, pems: ReadonlyMap<NodeId, string>): void {
  mkdirSync(dirname(folder), { recursive: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  keepFolderOutOfGit(folder, ['*.pem', '*.pem.*', `${tokenFile}*`]);
  for (const [node, pem] of pems) createFile(join(folder, keyFileOf(node)), pem, asSecret);
}

/** The public key of a file, or what is wrong with the file. */
export function readKeyFile(file: string): Uint8Array | string {
  try {
    const key = createPrivateKey(readFileSync(file));
    if (key.asymmetricKeyType === 'ed25519') return bytesOf(createPublicKey(key));
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EACCES' || code === 'EISDIR') return `cannot be read (${code})`;
  }
  return 'holds no Ed25519 key in PEM: move it away, and a new key is made';
}

/** The DER form ends with the key itself (RFC 8410 §4). */
function bytesOf(publicKey: KeyObject): Uint8Array {
  const spki = publicKey.export({ type: 'spki', format: 'der' });
  return new Uint8Array(spki.subarray(spki.length - publicKeyBytes));
}
