/**
 * The secret keys of a whole network, one file for each node, made before the network is deployed.
 *
 * A file is PKCS#8 in PEM (RFC 8410), and only its owner may read it. An existing file is never overwritten:
 * the other nodes know the old key and would reject a new one, and a network that grows keeps the keys of its
 * nodes.
 */
import { createPrivateKey, createPublicKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { publicKeyBytes } from '../crypto/identity.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Problem } from '../scenario/problems.ts';

export type KeyFilesMade =
  | { readonly kind: 'made'; readonly publicKeys: ReadonlyMap<NodeId, Uint8Array>; readonly added: number }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

export const keyFileOf = (node: NodeId): string => `${node}.pem`;

/** The file with the token of the control servers. */
export const tokenFile = 'control.token';

/** Makes the token of a network, if its folder has none. */
export function makeTokenFile(folder: string): void {
  const file = join(folder, tokenFile);
  if (!existsSync(file)) writeFileSync(file, randomBytes(32).toString('hex'), { mode: 0o600, flag: 'wx' });
}

/** Makes the keys that a folder lacks, and returns the public keys of all nodes. */
export function makeKeyFiles(folder: string, nodes: readonly NodeId[]): KeyFilesMade {
  mkdirSync(dirname(folder), { recursive: true });
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const publicKeys = new Map<NodeId, Uint8Array>();
  const problems: Problem[] = [];
  let added = 0;
  for (const node of nodes) {
    const file = join(folder, keyFileOf(node));
    const key = existsSync(file) ? readKey(file) : makeKey(file);
    if (typeof key === 'string') {
      problems.push({ at: { file }, path: '', message: key });
      continue;
    }
    added += key.isNew ? 1 : 0;
    publicKeys.set(node, key.publicKey);
  }
  return problems.length > 0 ? { kind: 'refused', problems } : { kind: 'made', publicKeys, added };
}

interface KeyInFile {
  readonly publicKey: Uint8Array;
  readonly isNew: boolean;
}

/** `wx`: a file that another process made in the meantime stays as it is. */
function makeKey(file: string): KeyInFile {
  const { privateKey, publicKey } = generateKeyPairSync('ed25519');
  writeFileSync(file, privateKey.export({ type: 'pkcs8', format: 'pem' }), { mode: 0o600, flag: 'wx' });
  return { publicKey: bytesOf(publicKey), isNew: true };
}

function readKey(file: string): KeyInFile | string {
  try {
    const key = createPrivateKey(readFileSync(file));
    if (key.asymmetricKeyType === 'ed25519') return { publicKey: bytesOf(createPublicKey(key)), isNew: false };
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
