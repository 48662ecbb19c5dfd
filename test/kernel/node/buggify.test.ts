/** Buggify points: silent unless asked for, drawn by run and name, and no draw of anything else. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  choose,
  drawDice,
  expand,
  numberedKey,
  seedKey,
  uniform,
  withBuggify,
  type Dice,
} from '../../../src/kernel/draws.ts';
import { buggify, buggifyRunFrom, isPointEnabled, listenToBuggify } from '../../../src/kernel/node/buggify.ts';

const plain = (seed: number, index: number): Dice => drawDice(numberedKey(seedKey(seed, 0), index));
const asked = (seed: number, index: number, share = 1): Dice =>
  withBuggify(plain(seed, index), buggifyRunFrom(seedKey(seed, 0), share));
const seeds = fc.nat({ max: 2 ** 40 });

describe('a buggify point', () => {
  it('is silent with the dice of any other run', async () => {
    await fc.assert(
      fc.property(seeds, fc.nat(), fc.string(), (seed, index, point) => {
        expect(buggify(plain(seed, index), point)).toBe(false);
      }),
    );
  });

  it('changes no other draw: the dice of a run with points draw what those without them draw', async () => {
    await fc.assert(
      fc.property(seeds, fc.nat(), fc.string(), (seed, index, purpose) => {
        const [without, withPoints] = [plain(seed, index), asked(seed, index)];
        buggify(withPoints, purpose);
        expect(uniform(withPoints, purpose)).toBe(uniform(without, purpose));
        expect(choose(withPoints, purpose, 97)).toBe(choose(without, purpose, 97));
        expect(expand(withPoints, purpose)(3)).toBe(expand(without, purpose)(3));
      }),
    );
  });

  it('is enabled in a run as a whole, and a larger share enables whatever a smaller one does', async () => {
    await fc.assert(
      fc.property(seeds, fc.string(), fc.double({ min: 0.01, max: 1, noNaN: true }), (seed, point, share) => {
        const run = buggifyRunFrom(seedKey(seed, 0), share);
        const answers = Array.from({ length: 40 }, (_, index) => buggify(asked(seed, index, share), point));
        expect(isPointEnabled(run, point) || !answers.includes(true)).toBe(true);
        expect(!isPointEnabled(run, point) || isPointEnabled({ ...run, share: Math.min(1, share * 2) }, point)).toBe(
          true,
        );
      }),
    );
  });

  it('is enabled in its share of the runs, and fires a quarter of the times there', () => {
    const runs = Array.from({ length: 2_000 }, (_, seed) => buggifyRunFrom(seedKey(seed, 0), 0.25));
    expect(runs.filter((run) => isPointEnabled(run, 'early')).length / runs.length).toBeCloseTo(0.25, 1);
    const fired = Array.from({ length: 4_000 }, (_, index) => buggify(asked(1, index), 'early')).filter(Boolean);
    expect(fired.length / 4_000).toBeCloseTo(0.25, 1);
    const seldom = Array.from({ length: 4_000 }, (_, index) => buggify(asked(1, index), 'early', 0.01)).filter(Boolean);
    expect(seldom.length).toBeLessThan(100);
  });

  it('tells a listener of enabled points alone, and answers the same with and without one', () => {
    const heard: string[] = [];
    const silent = Array.from({ length: 50 }, (_, index) => buggify(asked(7, index), 'late'));
    const replaced = listenToBuggify((point, fires) => heard.push(`${point} ${fires}`));
    onTestFinished(() => void listenToBuggify(replaced));
    const listened = Array.from({ length: 50 }, (_, index) => buggify(asked(7, index), 'late'));
    expect(listened).toEqual(silent);
    expect(heard).toEqual(silent.map((fires) => `late ${fires}`));
    buggify(plain(7, 1), 'late');
    expect(heard).toHaveLength(50);
  });

  it('asks for a share that enables something', () => {
    expect(() => buggifyRunFrom(seedKey(1, 0), 0)).toThrow(/must be above 0/u);
    expect(() => buggifyRunFrom(seedKey(1, 0), 1.5)).toThrow(/got 1\.5/u);
  });
});
