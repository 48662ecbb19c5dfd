/** The server of a secure sum goes on only with a quorum of valid answers. */
import { expect, test } from 'vitest';
import { openUnmasking } from '../../../../src/protocols/learning/secure-sum/server.ts';
import { integersOfWords, wordsOfIntegers } from '../../../../src/protocols/learning/secure-sum/words.ts';
import { altering, Parties, stages, totalsOf, workers } from './parties.ts';

const all = workers(4);
const isMasked = (stage) => stages.indexOf(stage) > stages.indexOf('mask');

test.each(stages)(
  'three of four clients finish a sum, and two do not, if the others leave at the stage %s',
  (stage) => {
    const parties = new Parties({}, 4);
    const survivors = isMasked(stage) ? all : all.slice(1);
    const result = parties.run({ drops: { [stage]: all.slice(0, 1) } });
    expect(totalsOf(result)).toEqual([{ survivors, total: parties.totalOf(survivors) }]);
    expect(new Parties({}, 4).run({ drops: { [stage]: all.slice(0, 2) } })).toEqual({ kind: 'belowThreshold' });
  },
);

const flipLastBit = (bytes) => bytes.with(bytes.length - 1, bytes.at(-1) ^ 1);

test.each([
  ['keys', flipLastBit],
  ['shares', (bytes) => bytes.subarray(1)],
  ['shares', (bytes) => Uint8Array.of(...bytes, 0)],
  ['confirm', flipLastBit],
])('a client with a false answer at the stage %s is asked no further', (stage, alter) => {
  const parties = new Parties({}, 4);
  const result = parties.run(altering(stage, [all[0]], alter));
  const survivors = isMasked(stage) ? all : all.slice(1);
  expect(Object.keys(parties.asked[stages[stages.indexOf(stage) + 1]]).toSorted()).toEqual(all.slice(1));
  expect(totalsOf(result)).toEqual([{ survivors, total: parties.totalOf(survivors) }]);
});

test('each group has the total of its own members', () => {
  const parties = new Parties({ groups: 2 }, 6);
  const totals = totalsOf(parties.run());
  expect(totals.flatMap(({ survivors }) => survivors).toSorted()).toEqual(workers(6));
  for (const { survivors, total } of totals) expect(total).toEqual(parties.totalOf(survivors));
});

test('no unmasking begins with a survivor that dealt no shares, or with a part of another length', () => {
  const parties = new Parties({}, 4);
  const { transcript } = parties.run({ drops: { shares: [all[0]] }, until: 'mask' });
  const open = (survivors, sizes) => {
    const parts = sizes.map((bytes) => parties.blobs.put(new Uint8Array(bytes)));
    return parties.as('aggregator-00', (vault) =>
      openUnmasking(parties.options, transcript, { survivors, parts }, vault),
    ).kind;
  };
  expect(open(all.slice(1), [40, 40])).toBe('serving');
  expect(open(all, [40, 40])).toBe('belowThreshold');
  expect(open(all.slice(1), [40, 48])).toBe('belowThreshold');
});

test("safe integers are words in two's complement, and no other word is read as an integer", () => {
  const integers = [0, 1, -1, 2 ** 31, -(2 ** 32) - 1, Number.MAX_SAFE_INTEGER, Number.MIN_SAFE_INTEGER];
  const words = BigUint64Array.from(integers, BigInt);
  expect(wordsOfIntegers(Float64Array.from(integers))).toEqual(words);
  expect([...integersOfWords(words)]).toEqual(integers);
  for (const word of [2n ** 53n, -(2n ** 53n)]) expect(integersOfWords(BigUint64Array.of(0n, word))).toBeUndefined();
});
