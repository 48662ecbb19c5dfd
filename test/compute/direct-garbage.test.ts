/** When a direct run has its garbage collected. */
import { expect, test } from 'vitest';
import { DirectGarbage } from '../../src/compute/direct-garbage.ts';

function listCollections(mebibytesOfRounds) {
  const calls = [];
  const garbage = new DirectGarbage({
    shrinkHeap: () => calls.push('shrink'),
    collectYoungGarbage: () => calls.push('young'),
  });
  for (const mebibytes of mebibytesOfRounds) garbage.endRound(mebibytes * 1024 * 1024);
  garbage.endRun();
  return calls;
}

test('a small run is left to V8', () => {
  expect(listCollections([30, 30])).toEqual([]);
});

test('a large run shrinks the heap early and at its end, and collects young objects in between', () => {
  expect(listCollections([40, 40, 16, 16, 16, 16, 16])).toEqual(['shrink', 'young', 'young', 'shrink']);
});
