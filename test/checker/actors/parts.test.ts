/** Tables of parts: what is equal has one number, and what was worked out for a pair is worked out once. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { PairMemory } from '../../../src/checker/actors/pair-memory.ts';
import { ListTable, PartTable, fitted } from '../../../src/checker/actors/parts.ts';

describe('a memory of pairs', () => {
  const word = fc.oneof(fc.nat(20), fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 }));

  it('works something out once a pair, and never takes one pair for another', async () => {
    await fc.assert(
      fc.property(fc.array(fc.tuple(word, word), { maxLength: 300 }), (pairs) => {
        const memory = new PairMemory<string>();
        const worked: string[] = [];
        for (const [first, second] of [...pairs, ...pairs]) {
          const text = `${first} ${second}`;
          expect(memory.of(first, second, () => (worked.push(text), text))).toBe(text);
        }
        expect(worked).toEqual([...new Set(worked)]);
      }),
    );
  });

  it('gives places in the order of keeping, and -1 for what it does not know', () => {
    const memory = new PairMemory<string>();
    expect(memory.placeOf(0, 0)).toBe(-1);
    for (let number = 0; number < 1_000; number += 1) expect(memory.keep(number, -number, `${number}`)).toBe(number);
    expect(memory.placeOf(999, -999)).toBe(999);
    expect(memory.at(7)).toBe('7');
    expect(memory.placeOf(-999, 999)).toBe(-1);
  });
});

describe('a table of parts', () => {
  it('gives equal values one number, whatever the order of their keys', () => {
    const table = new PartTable();
    expect(
      [{ a: 1, b: [2] }, { b: [2], a: 1 }, { a: 1, b: [] }, [], null].map((value) => table.numberOf(value)),
    ).toEqual([0, 0, 1, 2, 3]);
    expect(table.valueOf(1)).toEqual({ a: 1, b: [] });
  });

  it('tells lists apart by their length and order', () => {
    const table = new ListTable();
    expect([[], [0], [0, 0], [1, 2], [2, 1], [0]].map((list) => table.numberOf(list))).toEqual([0, 1, 2, 3, 4, 1]);
    expect(table.listOf(3)).toEqual([1, 2]);
  });
});

it('a fitted list is the same list, and all empty ones are one', () => {
  expect(fitted([1, 2])).toEqual([1, 2]);
  expect(fitted([])).toBe(fitted([]));
});
