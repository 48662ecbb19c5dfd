/** The ticket of a new worker: a small proof of work under a 256-bit target, which ASERT adjusts. */
import { sha256Pure } from '../../../crypto/digest.ts';
import { assertInteger } from '../../../kernel/assert.ts';
import { encode } from '../../../kernel/codec.ts';
import { concatBytes, toHex } from '../../../kernel/encoding/bytes.ts';
import type { Digest } from '../../chain/simplex/votes.ts';

const targetBits = 256n;

/** Compares all 256 bits, unsigned and big-endian. */
export const meetsTarget = (digest: Digest, target: bigint): boolean => BigInt(`0x${digest}`) <= target;

/** The mean number of tries until a digest meets the target. */
export const workOfTarget = (target: bigint): bigint => (1n << targetBits) / (target + 1n);

/** `elapsed`, `spacing` and `halfLife` have one unit. `count` is the number of solutions since the anchor. */
export type Schedule = {
  readonly anchor: bigint;
  readonly elapsed: number;
  readonly count: number;
  readonly spacing: number;
  readonly halfLife: number;
  readonly max: bigint;
};

/**
 * aserti3-2d of Bitcoin Cash: the target doubles for each half-life by which the solutions are behind their schedule.
 */
export function asertTarget({ anchor, elapsed, count, spacing, halfLife, max }: Schedule): bigint {
  // The division truncates, and the shift rounds down, as the specification demands.
  const exponent = ((BigInt(elapsed) - BigInt(spacing) * (BigInt(count) + 1n)) * 65_536n) / BigInt(halfLife);
  const shifts = exponent >> 16n;
  const part = exponent - shifts * 65_536n;
  const cubic = 195_766_423_245_049n * part + 971_821_376n * part * part + 5127n * part * part * part;
  const factor = ((cubic + (1n << 47n)) >> 48n) + 65_536n;
  // A longer shift gives the same clamped target, and could exhaust the memory.
  const target = (anchor * factor) << ((shifts > targetBits ? targetBits : shifts) - 16n);
  if (target < 1n) return 1n;
  return target > max ? max : target;
}

const side = 16;

/** The multiplications of one try. */
export const ticketGas = side * side * side;

/** Both factors of a try, with entries from −128 to 127, by Marsaglia's xorshift128. */
function factorsOf(seed: Uint8Array): Int8Array {
  const words = new DataView(seed.buffer, seed.byteOffset, seed.length);
  let x = words.getInt32(0);
  let y = words.getInt32(4);
  let z = words.getInt32(8);
  let w = words.getInt32(12);
  const entries = new Int8Array(2 * side * side);
  for (let index = 0; index < entries.length; index += 1) {
    const mixed = x ^ (x << 11);
    x = y;
    y = z;
    z = w;
    w ^= (w >>> 19) ^ mixed ^ (mixed >>> 8);
    entries[index] = w >> 24;
  }
  return entries;
}

/**
 * One try: the challenge and the nonce seed two matrices, and the digest covers the seed and the low 16 bits of their
 * product.
 */
export function ticketDigest(challenge: Digest, nonce: number): Digest {
  const seed = sha256Pure(encode(['orrery/market/ticket/1', challenge, nonce]));
  const entries = factorsOf(seed);
  const product = new DataView(new ArrayBuffer(2 * side * side));
  for (let row = 0; row < side; row += 1) {
    for (let column = 0; column < side; column += 1) {
      let sum = 0;
      for (let inner = 0; inner < side; inner += 1) {
        sum += entries[row * side + inner]! * entries[(side + column) * side + inner]!;
      }
      product.setInt16(2 * (row * side + column), sum);
    }
  }
  return toHex(sha256Pure(concatBytes(seed, new Uint8Array(product.buffer))));
}

/** The first of `tries` nonces whose digest meets the target. */
export function solveTicket(challenge: Digest, target: bigint, firstNonce: number, tries: number): number | undefined {
  assertInteger(firstNonce + tries, 'last nonce of a ticket', 0, Number.MAX_SAFE_INTEGER);
  for (let nonce = firstNonce; nonce < firstNonce + tries; nonce += 1) {
    if (meetsTarget(ticketDigest(challenge, nonce), target)) return nonce;
  }
  return undefined;
}
