/** Hashes of words, and the table that holds them. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { Fingerprints, WordHash } from '../../src/checker/fingerprint.ts';
import type { Model } from '../../src/checker/model.ts';
import { VisitedStates } from '../../src/checker/visited-states.ts';
import { compareWords, WordReader, WordWriter } from '../../src/checker/words.ts';

function written(words: readonly number[]): WordWriter {
  const writer = new WordWriter(1);
  for (const word of words) writer.word(word);
  return writer;
}

function hashOf(words: readonly number[]): readonly [number, number] {
  const hash = new WordHash();
  hash.of(written(words));
  return [hash.low, hash.high];
}

const word = fc.integer({ min: -(2 ** 31), max: 2 ** 31 - 1 });

describe('words', () => {
  it('come back as they were written, and are ordered as lists', async () => {
    await fc.assert(
      fc.property(fc.array(word), fc.array(word), (one, other) => {
        const writer = written(one);
        const reader = new WordReader();
        reader.open(writer.words, 0, writer.length);
        expect(one.map(() => reader.word())).toEqual(one);
        expect(() => reader.word()).toThrow('more words');
        const differing = one.findIndex((value, index) => value !== other[index]);
        const isLonger = differing >= other.length || (differing >= 0 && one[differing]! > other[differing]!);
        const order = one.join() === other.join() ? 0 : isLonger ? 1 : -1;
        expect(Math.sign(compareWords(writer, written(other)))).toBe(order);
      }),
    );
  });

  it('hold whole numbers of 32 bits and refuse what would lose some', () => {
    const writer = written([-(2 ** 31), 2 ** 31, 2 ** 32 - 1]);
    expect([...writer.words.subarray(0, 3)]).toEqual([-(2 ** 31), -(2 ** 31), -1]);
    for (const lossy of [2 ** 32, -(2 ** 31) - 1, 0.5, Number.NaN, Number.POSITIVE_INFINITY]) {
      expect(() => written([lossy])).toThrow('is not a 32-bit word');
    }
  });

  it('tell byte strings apart by their length too', () => {
    const wordsOf = (...lists: readonly (readonly number[])[]): string => {
      const writer = new WordWriter();
      for (const list of lists) writer.bytes(Uint8Array.from(list));
      return writer.words.subarray(0, writer.length).join();
    };
    expect(
      new Set([wordsOf([1]), wordsOf([1, 0]), wordsOf([1], []), wordsOf([], [1]), wordsOf([1, 2, 3, 4, 5])]).size,
    ).toBe(5);
  });
});

describe('the hash', () => {
  it('is the same on every machine', () => {
    expect([hashOf([]), hashOf([0]), hashOf([1, 2, 3])]).toMatchInlineSnapshot(`
      [
        [
          -158285260,
          122012559,
        ],
        [
          1248915709,
          1337192486,
        ],
        [
          -867960651,
          1519953332,
        ],
      ]
    `);
  });

  it('spreads neighbours: each half has about as many collisions as chance would give', () => {
    const count = 1 << 17;
    const halves = [new Set<number>(), new Set<number>()];
    for (let index = 0; index < count; index += 1) {
      const [low, high] = hashOf([index & 0xff, index >>> 8, 0]);
      halves[0]!.add(low);
      halves[1]!.add(high);
    }
    // n² / 2^33 pairs of 2^17 words of 32 bits coincide on average: two.
    for (const half of halves) expect(count - half.size).toBeLessThan(20);
  });

  it('changes half of its bits with any bit of a word', () => {
    const bitsIn = (value: number): number => [...(value >>> 0).toString(2)].filter((bit) => bit === '1').length;
    const base = [7, 0, 1_000_000];
    const [low, high] = hashOf(base);
    let changed = 0;
    for (let bit = 0; bit < 96; bit += 1) {
      const flipped = base.map((value, place) => (place === bit >> 5 ? value ^ (1 << (bit & 31)) : value));
      const [otherLow, otherHigh] = hashOf(flipped);
      changed += bitsIn(low ^ otherLow) + bitsIn(high ^ otherHigh);
    }
    expect(changed / 96).toBeGreaterThan(28);
    expect(changed / 96).toBeLessThan(36);
  });
});

describe('visited states', () => {
  it('are found by both halves of their fingerprints, with what led to them', async () => {
    const halves = fc.tuple(fc.integer({ min: 0, max: 7 }), fc.integer({ min: -2, max: 2 }));
    await fc.assert(
      fc.property(fc.array(halves, { maxLength: 60 }), (list) => {
        const visited = new VisitedStates();
        const numbers = new Map<string, number>();
        for (const [step, [low, high]] of list.entries()) {
          const known = numbers.get(`${low},${high}`);
          expect(visited.find(low, high)).toBe(known ?? -1);
          expect(visited.add(low, high, step - 5, step)).toBe(known === undefined ? numbers.size : -1);
          if (known !== undefined) continue;
          expect([visited.parentOf(numbers.size), visited.actionOf(numbers.size)]).toEqual([step - 5, step]);
          numbers.set(`${low},${high}`, numbers.size);
        }
        expect(visited.count).toBe(numbers.size);
      }),
    );
  });

  it('take 14 bytes and a slot each, however many there are', () => {
    const visited = new VisitedStates();
    const count = 200_000;
    for (let number = 0; number < count; number += 1) {
      visited.add(Math.imul(number, 0x9e3779b1), number, number - 1, number & 0xffff);
    }
    expect(visited.count).toBe(count);
    for (const number of [0, 1, 4_095, 4_096, 199_999]) {
      expect(visited.find(Math.imul(number, 0x9e3779b1), number)).toBe(number);
      expect([visited.parentOf(number), visited.actionOf(number)]).toEqual([number - 1, number & 0xffff]);
    }
    expect(visited.find(0, 1)).toBe(-1);
    expect(visited.bytes / count).toBeLessThan(30);
  });
});

describe('fingerprints', () => {
  it('are taken of canonical bytes where a model writes no words, whatever the order of keys', () => {
    const model: Model<object, never> = {
      name: 'objects',
      about: 'Plain values.',
      init: () => [{}],
      actions: () => [],
      next: () => null,
      properties: [],
      actionText: () => '',
    };
    const fingerprints = new Fingerprints(model);
    const of = (state: object, tag?: number): string => {
      fingerprints.take(state, tag);
      return `${fingerprints.high} ${fingerprints.low}`;
    };
    expect(of({ a: 1, b: [2] })).toBe(of({ b: [2], a: 1 }));
    expect(new Set([of({ a: 1 }), of({ a: 2 }), of({ b: 1 }), of({ a: 1 }, 1), of({ a: 1 }, 2)]).size).toBe(5);
  });
});
