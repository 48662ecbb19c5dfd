/** Draws a secret seed, and stretches it to all the random bytes that sampling and noise need. */
import type { ActContext } from '../../../crypto/acts.ts';
import { keyBytes, type Primitives } from '../../../crypto/primitives.ts';
import { encode } from '../../../kernel/codec.ts';
import type { Entropy } from '../../../ml/privacy/samplers.ts';
import type { PrivacyOptions } from './options.ts';

/**
 * Draws the secret seed of one round's sampling and noise. A simulated vault draws the same bytes in every run of a
 * seed, so a resumed run mixes its earlier rounds into them. Otherwise it would add the noise of those rounds again. A
 * run of 0.5.0 or earlier goes on as it would have under that version.
 */
export function drawNoiseSeed(vault: ActContext, privacy: PrivacyOptions | null): Uint8Array {
  const seed = vault.random(keyBytes);
  const { periods = [], isCounted = false } = privacy?.earlier ?? {};
  return isCounted || periods.length > 1 ? vault.primitives.mac('SHA256', seed, encode(periods)) : seed;
}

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
