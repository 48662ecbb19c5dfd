import { expect, test } from 'vitest';
import { CanonicalWriter } from '../../../src/kernel/encoding/canonical-writer.ts';
import { hashOfText, ShortHash } from '../../../src/kernel/hashing/short-hash.ts';

const hash = new ShortHash();
const writer = new CanonicalWriter();

test.each<[string, (index: number) => number]>([
  ['ids', (index) => hashOfText(`worker-${index}`)],
  [
    'pairs of numbers',
    (index) =>
      hash
        .begin()
        .number(index % 500)
        .number(Math.floor(index / 500))
        .end(),
  ],
  [
    'canonical bytes',
    (index) =>
      writer
        .begin()
        .value({ hop: index % 500, token: Math.floor(index / 500) })
        .feed(hash.begin(), 0)
        .end(),
  ],
])('200,000 neighbouring %s have different hashes, which 32 bits would not give', (_, hashOf) => {
  const hashes = Array.from({ length: 200_000 }, (__, index) => hashOf(index));
  expect(hashes.every((one) => Number.isSafeInteger(one) && one >= 0)).toBe(true);
  expect(new Set(hashes).size).toBe(hashes.length);
});

test('it matters where one text ends and the next begins, and not which sign a zero has', () => {
  expect(hash.begin().text('ab').text('c').end()).not.toBe(hash.begin().text('a').text('bc').end());
  expect(hash.begin().number(-0).end()).toBe(hash.begin().number(0).end());
});
