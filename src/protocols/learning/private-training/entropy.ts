/** Stretches one secret seed to all the random bytes that sampling and noise need. */
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import type { Entropy } from '../../../ml/privacy/samplers.ts';

/**
 * Each call takes the next key from its own stream (D. J. Bernstein, "Fast-key-erasure random-number generators",
 * 2017).
 */
export function expandSeed(primitives: Pick<Primitives, 'keystream'>, seed: Uint8Array): Entropy {
  let key = seed;
  return (bytes) => {
    const stream = primitives.keystream(key, keyBytes + bytes);
    key = stream.slice(0, keyBytes);
    return stream.subarray(keyBytes);
  };
}
