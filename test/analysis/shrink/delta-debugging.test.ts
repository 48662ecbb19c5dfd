/** Delta debugging over lists whose failing parts are known. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { smallestFailingPart } from '../../../src/analysis/shrink/delta-debugging.ts';
import { rounderNumber, roundedUp, smallerNumber, smallestWhole } from '../../../src/analysis/shrink/plain-numbers.ts';

const list = (length: number): number[] => Array.from({ length }, (_, index) => index);

/** Which parts were asked for, and the answer of a rule. */
function counted(rule: (kept: ReadonlySet<number>) => boolean) {
  const asked: (readonly number[])[] = [];
  const fails = async (kept: readonly number[]): Promise<boolean> => {
    asked.push(kept);
    return rule(new Set(kept));
  };
  return { asked, fails };
}

describe('delta debugging', () => {
  it('finds exactly the items that are needed together, in their order', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 60 }), fc.iterator(fc.nat()), async (length, numbers) => {
        const needed = [...new Set([...numbers.take(4)].map((number) => number % length))].sort((a, b) => a - b);
        const { fails } = counted((kept) => needed.every((item) => kept.has(item)));
        expect(await smallestFailingPart(list(length), fails)).toEqual(needed);
      }),
    );
  });

  it('ends with a part of which nothing can be left out, whatever the rule', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 1, max: 40 }), fc.integer(), async (length, salt) => {
        const whole = list(length);
        // Any rule at all, under which the whole list fails: a part fails by a hash of what is in it.
        const rule = (kept: ReadonlySet<number>): boolean => {
          const number = [...kept].reduce((sum, item) => Math.imul(sum ^ (item + 1), 0x9e3779b1) >>> 0, salt >>> 0);
          return kept.size === length || number % 3 === 0;
        };
        const kept = await smallestFailingPart(whole, counted(rule).fails);
        expect(rule(new Set(kept))).toBe(true);
        for (const item of kept) expect(rule(new Set(kept.filter((other) => other !== item)))).toBe(false);
      }),
    );
  });

  it('gets past an item that hides the failure unless another one is there', async () => {
    const needed = [3, 17, 30];
    const { fails, asked } = counted(
      (kept) => needed.every((item) => kept.has(item)) && (!kept.has(8) || kept.has(25)),
    );
    expect(await smallestFailingPart(list(40), fails)).toEqual(needed);
    expect(asked.length).toBeLessThan(200);
  });

  it('needs a few tries for each item where every second one matters', async () => {
    const needed = list(100).map((item) => 2 * item);
    const { fails, asked } = counted((kept) => needed.every((item) => kept.has(item)));
    expect(await smallestFailingPart(list(200), fails)).toEqual(needed);
    expect(asked.length).toBeLessThan(3 * 200);
  });

  it('asks for nothing first, and keeps nothing of a list that does not matter', async () => {
    const { fails, asked } = counted(() => true);
    expect(await smallestFailingPart(list(1_000), fails)).toEqual([]);
    expect(asked).toEqual([[]]);
  });
});

describe('plain numbers', () => {
  const atLeast = (least: number) => async (value: number) => value >= least;

  it('are found by bisection below a number, or beside it', async () => {
    expect(await smallerNumber(1_734_211, atLeast(130_000))).toBe(200_000);
    expect(await smallerNumber(1_734_211, atLeast(1_200_000))).toBe(2_000_000);
    expect(await smallerNumber(1_734_211, async () => false)).toBe(1_734_211);
    expect(await smallerNumber(500_000, async (value) => value === 500_000)).toBe(500_000);
  });

  it('of a moment have as few digits as fail, later ones first', async () => {
    expect(await rounderNumber(7_384_211, async () => true, 'up')).toBe(8_000_000);
    expect(await rounderNumber(7_384_211, async (value) => value < 7_500_000, 'up')).toBe(7_000_000);
    expect(await rounderNumber(7_384_211, async (value) => value > 7_384_000 && value < 7_385_000, 'up')).toBe(
      7_384_300,
    );
    expect(await rounderNumber(2_000_000, async () => true, 'up')).toBe(2_000_000);
  });

  it('change no more when they are asked for again', async () => {
    await fc.assert(
      fc.property(
        fc.integer({ min: 2, max: 10_000_000 }),
        fc.integer({ min: 1, max: 10_000_000 }),
        async (value, least) => {
          const fails = atLeast(Math.min(value, least));
          const once = await smallerNumber(value, fails);
          expect(await smallerNumber(once, fails)).toBe(once);
        },
      ),
    );
  });

  it('of sizes are whole, and ends of runs have two digits', async () => {
    expect(await smallestWhole(1_000, atLeast(37))).toBe(37);
    expect(await smallestWhole(1_000, async () => false)).toBe(1_000);
    expect([7, 10, 123, 3_410_000, 9_950_001].map((value) => roundedUp(value))).toEqual([
      7, 10, 130, 3_500_000, 10_000_000,
    ]);
  });
});
