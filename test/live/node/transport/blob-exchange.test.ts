import { expect, it } from 'vitest';
import { blobsTimeoutMs } from '../../../../src/live/node/transport/blob-exchange.ts';
import { defaultLimits } from '../../../../src/live/node/transport/options.ts';

it('fifty workers behind one line of 1 Mbit/s each have time for a model of any length', () => {
  const bitsPerMs = 1_000 / 50;
  for (const bytes of [100, 400_000, 4_000_000, 256 * 1024 * 1024]) {
    expect(blobsTimeoutMs(bytes, defaultLimits)).toBeGreaterThan((8 * bytes) / bitsPerMs);
  }
});
