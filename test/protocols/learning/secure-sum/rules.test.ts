/** Options, quorums and the arithmetic of masks. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { codedMasks } from '../../../../src/protocols/learning/secure-sum/coded-masks.ts';
import { formSumGroups, shareHoldersOf, isSumQuorum } from '../../../../src/protocols/learning/secure-sum/rules.ts';
import {
  addWords,
  integersOfWords,
  subtractWords,
  viewAsWords,
  wordsOfIntegers,
} from '../../../../src/protocols/learning/secure-sum/words.ts';
import { optionsOf, workers, type Words } from './parties.ts';

const groupOf = (words: Words, count: number) =>
  formSumGroups(optionsOf(words, count), { round: 1, clients: workers(count), length: 1 })[0]!;

const subsets = (count: number) =>
  Array.from({ length: 1 << count }, (_, bits) => [...Array(count).keys()].filter((seat) => (bits >> seat) & 1));

describe('options', () => {
  it('default to the least safe threshold', () => {
    expect([0, 13].map((colluders) => optionsOf({ colluders }, 40).threshold)).toEqual([21, 27]);
    expect(optionsOf({ groups: 5 }, 40).threshold).toBe(5);
    expect(optionsOf({ protocol: 'secagg+' }, 40).neighbours).toBe(14);
  });

  it.each<[Words, number, string]>([
    [
      { threshold: 26, colluders: 13 },
      40,
      'exceed 40 workers + 13 colluders, but 2 × 26 = 52. Use at least 27, which lets 13 drop out',
    ],
    [{ threshold: 20 }, 40, '2 × 20 = 40. Use at least 21'],
    [{ threshold: 41 }, 40, 'never reaches a threshold of 41: use 21 to 40'],
    [{ colluders: 39 }, 40, 'a sum of 40 with 39 colluders hides nothing'],
    [{ groups: 21 }, 40, 'fewer groups'],
    [{ stepTimeout: '0s' }, 40, 'no worker can answer in no time'],
    [{ neighbours: 8 }, 40, 'in secagg all workers are neighbours'],
    [{ protocol: 'secagg+', neighbours: 7 }, 40, 'use 8'],
    [{ protocol: 'secagg+', neighbours: 6, colluders: 3 }, 40, 'use at least 2 × (3 + 1) = 8'],
    [{ protocol: 'secagg+', neighbours: 256 }, 400, 'use at most 254'],
    [{ protocol: 'lightsecagg' }, 256, 'takes 255 workers in a group, not 256'],
    [{ protocol: 'secagg+' }, 1_025, 'at most 1024 workers, not 1025'],
  ])('refuse %j for %i workers', (words, count, message) => expect(() => optionsOf(words, count)).toThrow(message));

  it('refuse bodies that no blob can hold', () => {
    const coded = { protocol: 'lightsecagg', colluders: 38 } as const;
    expect(optionsOf(coded, 40, 500_000).threshold).toBe(40);
    expect(() => optionsOf(coded, 40, 2_000_000)).toThrow(
      'the shares of one worker could take 612 MiB, and a blob holds 256',
    );
    expect(() => optionsOf({ groups: 20 }, 40, 8_000_000)).toThrow(
      'the masked sums of 20 groups take 1221 MiB, and a blob holds 1024',
    );
  });
});

describe('groups', () => {
  it('divide the clients, whatever their order', async () => {
    await fc.assert(
      fc.property(fc.shuffledSubarray(workers(30), { minLength: 12 }), fc.nat(), (clients, round) => {
        const [groups, sorted] = [clients, clients.toSorted()].map((some) =>
          formSumGroups(optionsOf({ groups: 3 }, 12), { round, clients: some, length: 1 }),
        );
        expect(groups).toEqual(sorted);
        expect(groups!.flatMap(({ members }) => members).sort()).toEqual(clients.toSorted());
      }),
      { numRuns: 20 },
    );
  });

  it('on a ring, the honest members of a quorum are connected and meet every accepted inbox, wherever the colluders sit', () => {
    const group = groupOf({ protocol: 'secagg+', neighbours: 6, colluders: 1 }, 10);
    const quorums = subsets(10).filter((seats) => isSumQuorum(group, seats));
    expect(Math.min(...quorums.map(({ length }) => length))).toBeLessThan(9);
    for (const quorum of quorums) {
      for (const colluder of quorum) {
        const honest = quorum.filter((seat) => seat !== colluder);
        const reached = new Set(honest.slice(0, 1));
        for (const seat of reached) {
          for (const other of shareHoldersOf(group, seat)) if (honest.includes(other)) reached.add(other);
        }
        const fewest = Math.min(
          ...group.members.map((_, seat) => shareHoldersOf(group, seat).filter((one) => honest.includes(one)).length),
        );
        expect([reached.size, fewest + group.sharesNeeded > 7]).toEqual([honest.length, true]);
      }
    }
  });

  it('a ring that falls into two arcs is no quorum, and five dropouts in a row leave one by default', () => {
    const without = (count: number, ...gone: number[]) =>
      [...Array(count).keys()].filter((seat) => !gone.includes(seat));
    expect(isSumQuorum(groupOf({ protocol: 'secagg+', neighbours: 4 }, 20), without(20, 0, 1, 10, 11))).toBe(false);
    for (const colluders of [0, 3, 10]) {
      expect(isSumQuorum(groupOf({ protocol: 'secagg+', colluders }, 40), without(40, 0, 1, 2, 3, 4))).toBe(true);
    }
  });
});

/** The rank over GF(2). A square matrix is invertible modulo 2^64 exactly if it is so modulo 2. */
function rankOf(rows: readonly bigint[]): number {
  const basis: bigint[] = [];
  for (const row of rows) {
    const rest = basis.reduce((left, other) => ((left ^ other) < left ? left ^ other : left), row);
    if (rest !== 0n) basis.push(rest);
  }
  return basis.length;
}

it.each([
  [5, 4, 2],
  [7, 5, 2],
  [8, 6, 3],
])(
  'in LightSecAgg (%i, %i, %i) any T shares are uniform whatever the mask, and any U determine it',
  (count, threshold, colluders) => {
    const group = groupOf({ protocol: 'lightsecagg', threshold, colluders }, count);
    const words = codedMasks.shareBytes(group) / 8;
    // The code is linear, so the shares of unit vectors are the columns of its matrix.
    const columns = Array.from({ length: threshold * words }, (_, unit) => {
      const primitives = {
        ...standInPrimitives,
        keystream: (_key: Uint8Array, bytes: number) => new Uint8Array(bytes).with(8 * unit, 1),
      };
      const secrets = { seed: new Uint8Array(32), maskSecret: new Uint8Array(32) };
      return codedMasks
        .deal({ primitives, random: (bytes) => new Uint8Array(bytes) }, group, 0, secrets)
        .map((share) => viewAsWords(share).reduce((bits, word) => (bits << 1n) | (word & 1n), 0n));
    });
    const rankAt = (seats: readonly number[], from: number) =>
      rankOf(
        columns
          .slice(from * words)
          .map((shares) => seats.reduce((bits, seat) => (bits << BigInt(words)) | shares[seat]!, 0n)),
      );
    for (const size of [colluders, threshold]) {
      for (const seats of subsets(count).filter(({ length }) => length === size)) {
        expect(rankAt(seats, threshold - size)).toBe(size * words);
      }
    }
  },
);

describe('words', () => {
  it.each([0, 1, 7, 8, 2_047, 2_048, 4_099])(
    '%i are added and subtracted modulo 2^64, and those behind them stay',
    (length) => {
      const random = (salt: number, count: number) =>
        viewAsWords(standInPrimitives.keystream(new Uint8Array(32).fill(salt), 8 * count));
      const [first, source] = [random(1, length + 9), random(2, length)];
      const target = first.slice();
      addWords(target.subarray(1), source);
      expect(target.join()).toBe(first.map((word, index) => word + (source[index - 1] ?? 0n)).join());
      subtractWords(target.subarray(1), source);
      expect(target.join()).toBe(first.join());
    },
  );

  it('hold the safe integers and no others', async () => {
    await fc.assert(
      fc.property(fc.array(fc.maxSafeInteger()), (integers) => {
        const words = wordsOfIntegers(Float64Array.from(integers));
        expect([...words]).toEqual(integers.map((integer) => BigInt.asUintN(64, BigInt(integer))));
        expect([...integersOfWords(words)!]).toEqual(integers);
      }),
      { numRuns: 30 },
    );
    for (const word of [2n ** 53n, -(2n ** 53n), 2n ** 63n]) {
      expect(integersOfWords(BigUint64Array.of(word))).toBeUndefined();
    }
  });

  it('are read from bytes that are not aligned', () => {
    expect([...viewAsWords(Uint8Array.of(9, 1, 1, 0, 0, 0, 0, 0, 0).subarray(1))]).toEqual([257n]);
  });
});
