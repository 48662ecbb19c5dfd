/** Reads short secrets of a node from files. */
import { closeSync, fstatSync, openSync, readFileSync } from 'node:fs';
import { fromHex } from '../../../kernel/encoding/bytes.ts';
import type { Problem } from '../../../scenario/problems.ts';

/** Size limit; a larger file cannot be one of Orrery's secrets. */
const fileBytesMax = 4_096;

export type SecretRead =
  | { readonly kind: 'read'; readonly text: string }
  | { readonly kind: 'refused'; readonly problem: Problem };

/**
 * The text of a file that other users may not read. Its group may, because that is how Kubernetes gives a
 * Secret to a process that is not root.
 */
export function readSecret(file: string): SecretRead {
  const refused = (message: string): SecretRead => ({ kind: 'refused', problem: { at: { file }, path: '', message } });
  let opened: number | undefined;
  try {
    opened = openSync(file, 'r');
    const { mode, size } = fstatSync(opened);
    // Windows has no such permission bits and reports all of them as set.
    if (process.platform !== 'win32' && (mode & 0o027) !== 0) {
      const bits = (mode & 0o777).toString(8);
      const advice = 'run chmod 600 on it, and make a new one if another user may have read it';
      return refused(`holds a secret, but others may use it (mode ${bits}): ${advice}`);
    }
    if (size > fileBytesMax) return refused(`is larger than ${fileBytesMax} bytes, the limit for a secret`);
    return { kind: 'read', text: readFileSync(opened, 'utf8').trim() };
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return refused(code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`);
  } finally {
    if (opened !== undefined) closeSync(opened);
  }
}

/** A shorter token could be guessed. */
const tokenCharactersMin = 16;

export const tokenForm = `${tokenCharactersMin} characters or more without spaces, as openssl rand -hex 32 gives them`;
export const isToken = (text: string): boolean => /^[\x21-\x7e]+$/u.test(text) && text.length >= tokenCharactersMin;

/** Reads the token of a control server. */
export function readToken(file: string): SecretRead {
  const secret = readSecret(file);
  if (secret.kind === 'refused' || isToken(secret.text)) return secret;
  const message = `holds no token: ${tokenForm}`;
  return { kind: 'refused', problem: { at: { file }, path: '', message } };
}

/** 64 hexadecimal digits, alone or below the two head lines of libp2p's key files. */
const networkKeyPattern = /^(?:\/key\/swarm\/psk\/1\.0\.0\/\s+\/base16\/\s+)?([\da-f]{64})$/iu;

export type NetworkKeyRead =
  | { readonly kind: 'read'; readonly key: Uint8Array }
  | Extract<SecretRead, { kind: 'refused' }>;

/** Reads the 32 bytes that all nodes of a private network share. */
export function readNetworkKey(file: string): NetworkKeyRead {
  const secret = readSecret(file);
  if (secret.kind === 'refused') return secret;
  const [, digits] = networkKeyPattern.exec(secret.text) ?? [];
  if (digits !== undefined) return { kind: 'read', key: fromHex(digits.toLowerCase()) };
  const message = 'holds no key of a private network: 64 hexadecimal digits, as openssl rand -hex 32 gives them';
  return { kind: 'refused', problem: { at: { file }, path: '', message } };
}
