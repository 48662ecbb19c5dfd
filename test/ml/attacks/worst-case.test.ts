/** The forgeries that a plan describes, and when their effect counts as unbounded. */
import { describe, expect, it } from 'vitest';
import { findSoundKappaMax, growsToTheLimit, measureKappa } from '../../../src/ml/attacks/worst-case/growth.ts';
import { HonestRound } from '../../../src/ml/attacks/worst-case/honest-round.ts';
import { findReach } from '../../../src/ml/attacks/worst-case/plan.ts';

describe('a round of honest updates with the mean (3, −4) and the spread 2', () => {
  const round = new HonestRound([-1, 4, 4, 4, 4].map((x) => Float32Array.of(x, -4)));
  const own = [Float32Array.of(7, 7), Float32Array.of(8, 8), Float32Array.of(9, 9)];
  const forge = (parts, more = {}, number = 1) => round.forge({ parts, ...more }, own, number);
  const near = (values: number[]) => values.map((value) => expect.closeTo(value, 4));

  it.each([
    ['opposite', {}, [-3, 4]],
    ['outermost', {}, [-1, -4]],
    ['innermost', {}, [4, -4]],
    ['mean', { mean: -5 }, [-3, 4]],
    ['zero', { signs: Math.SQRT2 }, [2, -2]],
    ['zero', { ones: Math.SQRT2 }, [2, 2]],
    ['zero', { deviation: 1, largestCoordinate: 3 }, [2, -6]],
    ['zero', { principal: 1, outermost: 1 }, [-4, 0]],
  ])('gives the forgery that starts at %s and moves by %j', (start, along, update) => {
    expect([...forge([{ attackers: 3, start, along }])[2].update]).toEqual(near(update));
  });

  it('gives the last part to all attackers that are left', () => {
    const sent = forge([
      { attackers: 1, start: 'zero', rowsFactor: 5 },
      { attackers: 1, start: 'own' },
    ]);
    expect(sent.map(({ update, rowsFactor }) => `${update} × ${rowsFactor}`)).toEqual([
      '0,0 × 5',
      '8,8 × 1',
      '9,9 × 1',
    ]);
  });

  it('lets attackers wait, and then grows their forgeries geometrically', () => {
    const parts = [{ attackers: 3, start: 'zero', along: { deviation: 16 } }];
    const sent = [2, 3, 4, 5].map((number) => forge(parts, { honestRounds: 2, growingRounds: 2 }, number)[0].update[0]);
    expect(sent).toEqual(near([7, 8, 32, 32]));
  });

  it('shortens all moves alike where one would leave the range of an update', () => {
    const parts = [1_000, 500].map((deviation) => ({ attackers: 1, start: 'zero', along: { deviation } }));
    expect(forge(parts).map(({ update }) => update[0])).toEqual(near([64, 32, 32]));
  });

  it('counts an error three times against the mean, once sideways, and as a gain along the mean', () => {
    const results = [Float32Array.of(0, 0), Float32Array.of(7, -1), Float32Array.of(6, -8)];
    expect(results.map((result) => round.measureKappa(result))).toEqual(near([6.25, 6.25, 6.25]));
    expect(results.map((result) => round.measureHarm(result))).toEqual(near([7.5, 2.5, -2.5]));
  });
});

describe('the κ of a rule', () => {
  const plan = { parts: [{ attackers: 1, start: 'mean', along: { mean: 2 } }] };
  const roundsOf = (kappaAt, attackers = 1) => ({
    attackers,
    reachMax: 100,
    given: [{ updates: Array.from({ length: 10 }) }],
    play: (played, draw) => ({ kappa: kappaAt(findReach(played), draw) }),
  });

  // With r = f / (n − 2f), the bounds are 6(1 + r) for Krum, 4(1 + r)² for the median and 6r(1 + r) for the trimmed mean.
  it.each([
    [1, 10],
    [3, 12.25],
    [4, 36],
  ])('is sound with %i attackers among ten up to %d', (attackers, bound) => {
    expect(findSoundKappaMax(roundsOf(Number, attackers))).toBe(bound);
  });

  it.each([
    ['grows with the square of the forgery', true, (reach) => reach ** 2],
    ['grows, but stays within the sound bound', false, (reach) => reach ** 2 / 1_000],
    ['is high and constant', false, () => 500],
    ['has stopped growing at half the limit', false, (reach) => Math.min(reach, 50) ** 2],
    ['grows only fourfold in the last tenfold step', false, (reach) => (reach > 60 ? 400 : 100)],
  ])('that %s is unbounded: %s', (_, isUnbounded, kappaAt) => {
    expect(growsToTheLimit(roundsOf(kappaAt), plan)).toBe(isUnbounded);
  });

  it('is the mean of different plays if the rule draws', () => {
    const draws: number[] = [];
    const kappa = measureKappa(
      roundsOf((_, draw) => draws[draws.push(draw()) - 1]),
      plan,
    );
    expect(new Set(draws).size).toBe(8);
    expect(kappa).toBeCloseTo(draws.reduce((sum, one) => sum + one) / 8, 12);
  });
});
