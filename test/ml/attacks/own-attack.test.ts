/** A user's attack, the `score` of a user's rule, and the plans of the search for the worst attack. */
import { describe, expect, it } from 'vitest';
import { runOwnAttack } from '../../../src/ml/attacks/own-attack.ts';
import { findReach, isHonestPart, listPlaces, scalePlan } from '../../../src/ml/attacks/worst-case/plan.ts';
import { shrinkPlan } from '../../../src/ml/attacks/worst-case/smallest-plan.ts';
import { makeScore } from '../../../src/ml/rules/server-score.ts';

describe("a user's attack", () => {
  const makeInputs = () => ({
    own: Float32Array.of(1, 2),
    honest: [Float32Array.of(3, 4)],
    weights: Float32Array.of(5, 6),
    options: { size: 1 },
    workers: 5,
    byzantine: 2,
    round: 1,
  });
  const run = (attack, more = {}) => runOwnAttack('mine', attack, { ...makeInputs(), ...more });

  it('cannot change the updates or the model of the round', () => {
    const inputs = makeInputs();
    const attack = ({ own, honest, weights, options }) => {
      for (const vector of [own, honest[0], weights]) vector.fill(0);
      options.size = 0;
      return [7, 8];
    };
    expect(run(attack, inputs)).toEqual({ update: Float32Array.of(7, 8), rowsFactor: 1 });
    expect(inputs).toEqual(makeInputs());
  });

  it.each([0, 10_000])('may claim %i times its rows', (rowsFactor) => {
    expect(run(() => ({ update: [1, 2], rowsFactor })).rowsFactor).toBe(rowsFactor);
  });

  it.each([
    [[1, 2, 3], '3 values'],
    [[Number.NaN, 1], 'at coordinate 0'],
    [{ update: [1, 2], rowsFactor: -1 }, 'as rowsFactor'],
    [{ update: [1, 2], rowsFactor: 10_001 }, 'as rowsFactor'],
    [{ update: [1, 2], rowsFactor: 1, rows: 2 }, 'the field rows'],
  ])('may not return %j', (forgery, reason) => {
    expect(() => run(() => forgery)).toThrow(reason);
  });

  it('tries the rule with one forgery for each attacker', () => {
    const rehearse = (sent) => Float32Array.from(sent, ({ update, rowsFactor }) => update[0] * rowsFactor);
    const rehearsed = (forged, more = {}) => [...run(({ tryRule }) => tryRule(forged), { rehearse, ...more }).update];
    expect(rehearsed([3, 0])).toEqual([3, 3]);
    expect(rehearsed([[3, 0], { update: [4, 0], rowsFactor: 2 }])).toEqual([3, 8]);
    expect(() => rehearsed([[3, 0]])).toThrow('each of 2 attackers');
    expect(() => rehearsed([3, 0], { honest: [] })).toThrow('knows none');
    expect(() => rehearsed([3, 0], { honest: undefined })).toThrow('overhears none');
  });
});

describe('the score of an update', () => {
  const score = makeScore(2, (update = Float32Array.of(7, 1)) => ({ loss: update[0], accuracy: update[1] }));

  it('is that of the model without an update, and the worst one where the model overflows', () => {
    expect(score()).toEqual({ loss: 7, accuracy: 1 });
    expect(score([2, 0.5])).toEqual({ loss: 2, accuracy: 0.5 });
    expect(score([Number.NaN, Number.NaN])).toEqual({ loss: Infinity, accuracy: 0 });
  });

  it.each([[null], [[1]], [[1, 2, 3]], [['1', 2]]])('is refused for %j', (update) => {
    expect(() => score(update)).toThrow('expected an update of 2 numbers');
  });
});

describe('a plan of forgeries', () => {
  const part = { attackers: 4, start: 'zero', along: { mean: -12.34, signs: 5 }, rowsFactor: 7 };
  const plan = { placement: 'last', parts: [part], honestRounds: 3, growingRounds: 4 };

  it.each([
    ['first', [0, 1]],
    ['last', [8, 9]],
    ['spread', [2, 7]],
  ])('places two of ten workers %s', (placement, places) => {
    expect(listPlaces({ placement }, 10, 2)).toEqual(places);
  });

  it('reaches as far as its longest move in either direction', () => {
    expect([findReach(plan), findReach(scalePlan(plan, 2))]).toEqual([12.34, 24.68]);
  });

  it('has an honest part only where the own update is sent with its true rows', () => {
    const changes = [{}, { start: 'mean' }, { along: { ones: 1 } }, { rowsFactor: 2 }];
    expect(changes.map((change) => isHonestPart({ start: 'own', ...change }))).toEqual([true, false, false, false]);
  });

  it('shrinks to the attackers, rounds and digits that the flaw needs', () => {
    const shows = ({ parts: [{ attackers, along }], honestRounds }) =>
      attackers >= 2 && honestRounds >= 1 && along?.mean < -12.2;
    expect(shrinkPlan(plan, shows, 1_000)).toEqual({
      placement: 'last',
      honestRounds: 1,
      parts: [
        { attackers: 2, start: 'mean', along: { mean: -12.3 } },
        { attackers: 2, start: 'own' },
      ],
    });
  });

  it('shrinks by no more steps than it has trials', () => {
    const rounded = { ...part, along: { mean: -12, signs: 5 } };
    expect(shrinkPlan(plan, () => true, 1)).toEqual({ placement: 'last', parts: [rounded], honestRounds: 3 });
  });

  it('joins equal parts, unless they start at the barycentre', () => {
    const countParts = (start: string) =>
      shrinkPlan({ ...plan, parts: [2, 2].map((attackers) => ({ attackers, start })) }, () => true, 0).parts.map(
        ({ attackers }) => attackers,
      );
    expect([countParts('zero'), countParts('barycentre')]).toEqual([[4], [2, 2]]);
  });
});
