import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  checkpointProof,
  isCheckpoint,
  rootOfCheckpoints,
} from '../../../../src/protocols/market/work-proof/commitments.ts';
import { segmentCount, segmentOf, stateDigest, termsOf } from '../../../../src/protocols/market/work-proof/terms.ts';

test('the segments cover the span in order, and differ by at most one step', async () => {
  await fc.assert(
    fc.property(
      fc.nat(),
      fc.integer({ min: 1, max: 5000 }),
      fc.integer({ min: 1, max: 64 }),
      (first, steps, segments) => {
        const span = { first, steps };
        const parts = Array.from({ length: segmentCount(span, segments) }, (_, index) =>
          segmentOf(span, segments, index),
        );
        expect([...parts.map((part) => part.first), first + steps]).toEqual([
          first,
          ...parts.map((part) => part.first + part.steps),
        ]);
        const lengths = parts.map((part) => part.steps);
        expect(Math.min(...lengths)).toBeGreaterThanOrEqual(Math.max(1, Math.max(...lengths) - 1));
      },
    ),
  );
});

test('a proof holds for its own checkpoint at its own place only', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 2, max: 20 }), fc.nat(), fc.nat(), (count, first, second) => {
      const digests = Array.from({ length: count }, (_, index) => stateDigest(Uint8Array.of(index)));
      const [root, index, other] = [rootOfCheckpoints(digests), first % count, second % count];
      const proof = checkpointProof(digests, index);
      expect(isCheckpoint(root, count, other, digests[index]!, proof)).toBe(other === index);
      expect(isCheckpoint(root, count, index, digests[other]!, proof)).toBe(other === index);
      expect(isCheckpoint(root, count, index, digests[index]!, proof.slice(1))).toBe(false);
      expect(isCheckpoint('root', count, index, 'digest', proof)).toBe(false);
    }),
    { numRuns: 40 },
  );
});

test('a state has the name of its blob', () => {
  const state = Uint8Array.of(1, 2, 3);
  expect(stateDigest(state)).toBe(new BlobStore(sha256Node).put(state).blob);
});

test('terms bind the code and each batch in its place, with either SHA-256', () => {
  const [a, b] = [Uint8Array.of(1), Uint8Array.of(2)];
  const terms = termsOf({ code: a, batches: [a, b], stepGas: 5 });
  expect(termsOf({ code: a, batches: [a, b], stepGas: 5 }, sha256Node)).toEqual(terms);
  expect(termsOf({ code: b, batches: [a, b], stepGas: 5 }).contract).not.toBe(terms.contract);
  for (const batches of [[b, a], [a, b, b], [Uint8Array.of(1, 2)]]) {
    expect(termsOf({ code: a, batches, stepGas: 5 }).data).not.toBe(terms.data);
  }
});
