/** The fast hashes from which situations are built. A corpus stores their results, so they must not change. */
import { memoizeByText } from '../../authoring/protocols/remembered.ts';
import { hashOfText } from '../../kernel/hashing/short-hash.ts';

/** Folds a number into a hash of 32 bits, with the finalizer of MurmurHash3. */
export function mixHash(hash: number, value: number): number {
  const firstMix = Math.imul((Math.imul(hash, 0x9e3779b1) + value + 1) ^ (hash >>> 15), 0x85ebca6b);
  const twice = Math.imul(firstMix ^ (firstMix >>> 13), 0xc2b2ae35);
  return twice ^ (twice >>> 16);
}

/** The hash of a name, cached because the same few names recur. */
export const hashOfName: (name: string) => number = memoizeByText(4_096, (name) => hashOfText(name) | 0);
