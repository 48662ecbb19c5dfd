/**
 * The id of a stranger, a node of an open network that is not in the roster, follows from its key.
 *
 * The id holds almost 130 bits of the key's hash, so to pose as a stranger takes a second preimage. The first byte of
 * the key states the role. A key therefore has one id, which the handshake proves.
 */
import { randomBytes } from 'node:crypto';
import { secretBytes } from '../../../crypto/identity.ts';
import { encode } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId, KeyedNode } from '../../../kernel/ids.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { sha256Node } from '../../../platform/sha256.ts';

/** The role of a command that calls public operations. No actor hears of it. */
export const visitorRole = 'visitor';

export const isVisitor = (id: NodeId): boolean => id.startsWith(`${visitorRole}-x`);

/** The first byte of the keys of a role. The open roles of one network must differ in it. */
export const markOf = (role: string): number => sha256Node(encode(['orrery/stranger/role/1', role]))[0]!;

export function strangerIdOf(role: string, publicKey: Uint8Array): NodeId {
  const digest = BigInt(`0x${toHex(sha256Node(encode(['orrery/stranger/id/1', role, publicKey])))}`);
  const letters = (digest >> 146n).toString(32).padStart(22, '0');
  return `${role}-x${letters}-${100_000n + (digest % 900_000n)}`;
}

/**
 * Derives a stranger's id from its key, whose first byte marks its role. Returns undefined if that is none of `roles`.
 */
export function strangerWithKey(roles: readonly string[], publicKey: Uint8Array): NodeId | undefined {
  const role = roles.find((one) => markOf(one) === publicKey[0]);
  return role === undefined ? undefined : strangerIdOf(role, publicKey);
}

export interface StrangerKey extends KeyedNode {
  readonly secret: Uint8Array;
}

/** Draws keys until one is of the role: 256 on average. */
export function newStrangerKey(role: string, draw: (bytes: number) => Uint8Array = randomBytes): StrangerKey {
  const mark = markOf(role);
  for (;;) {
    const secret = new Uint8Array(draw(secretBytes));
    const { publicKey } = ed25519Node.signerOf(secret);
    if (publicKey[0] === mark) return { id: strangerIdOf(role, publicKey), secret, publicKey };
  }
}
