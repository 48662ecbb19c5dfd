import { expect, test } from 'vitest';
import { partitionPoint } from '../../../src/kernel/collections/binary-search.ts';
import { ensureEntry } from '../../../src/kernel/collections/maps.ts';

test('the binary search finds every boundary, also at both ends', () => {
  for (let length = 0; length < 9; length += 1) {
    for (let first = 0; first <= length; first += 1) {
      expect(partitionPoint(length, (index) => index < first)).toBe(first);
    }
  }
});

test('an entry is made only once', () => {
  const map = new Map<string, number>();
  expect([ensureEntry(map, 'a', () => 0), ensureEntry(map, 'a', () => 1)]).toEqual([0, 0]);
});
