/** `searchWorstCase`: sound rules stay within their proven bounds, and each kind of flaw is found and named. */
import { readFileSync } from 'node:fs';
import { makeRule } from 'orrery/ml';
import { searchWorstCase } from 'orrery/testing';
import { expect, test } from 'vitest';
import { bindRule } from '../../src/apps/learning/worst-case/drawn-rules.ts';
import { summarizeSearch } from '../../src/apps/learning/worst-case/summary.ts';
import { withWorkClock } from '../../src/apps/learning/worst-case/work-clock.ts';
import { searchRule } from '../../src/ml/attacks/worst-case/search.ts';
import { flatScenario } from '../actors/learning/own-roles/runs.ts';

const median = makeRule({ aggregate: 'median' });
const meanOf = (updates, weights = updates.map(() => 1)) => {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  return updates[0].map(
    (_, at) => updates.reduce((sum, update, place) => sum + weights[place] * update[at], 0) / total,
  );
};
const distanceOf = (a, b) => Math.sqrt(a.reduce((sum, value, at) => sum + (value - b[at]) * (value - b[at]), 0));
const keepNearest = (updates, centre, count) =>
  updates.toSorted((a, b) => distanceOf(a, centre) - distanceOf(b, centre)).slice(0, count);

// Allouah et al. prove these bounds for n workers of which f attack, and that no rule stays below f / (n − 2f).
test.each([
  ['median', 15, 3, (share) => 4 * (1 + share) * (1 + share)],
  ['trimmed-mean', 15, 3, (share) => 6 * share * (1 + share)],
  ['median', 25, 12, (share) => 4 * (1 + share) * (1 + share)],
  ['trimmed-mean', 9, 4, (share) => 6 * share * (1 + share)],
])(
  '%s with %i workers and %i attackers lies between the proven bounds',
  async (aggregate, workers, byzantine, bound) => {
    const share = byzantine / (workers - 2 * byzantine);
    const worst = await searchWorstCase(makeRule({ aggregate }), { workers, byzantine });
    expect(worst.boundedBy).toBe('spread');
    expect(worst.kappa).toBeGreaterThan(0.9 * share);
    expect(worst.kappa).toBeLessThan(bound(share));
    expect(worst.aimedPlan).toBeUndefined();
    expect(worst.summary[0]).toContain('A search finds only a lower bound');
  },
);

test.each(['median', 'krum', 'fltrust'])('the table of the guide has the measured κ of %s', async (aggregate) => {
  const page = readFileSync(new URL('../../docs/learning/robust-learning.md', import.meta.url), 'utf8');
  const row = page.split('\n').find((line) => line.startsWith(`| \`${aggregate}\` |`));
  const { kappa, boundedBy } = await searchWorstCase(makeRule({ aggregate }));
  expect(row.split('|')[3].trim()).toBe(boundedBy === 'length' ? 'bounded only by a length' : `${kappa}`);
});

test('the mean falls to one attacker, and every search gives the same result', async () => {
  const worst = await searchWorstCase(makeRule({ aggregate: 'average' }));
  expect(worst).toMatchObject({
    kappa: Infinity,
    boundedBy: 'nothing',
    forgery: expect.stringMatching(/^1 attacker /u),
  });
  expect(await searchWorstCase(makeRule({ aggregate: 'average' }))).toEqual(worst);
});

test('a rule that trusts the mean of all falls only to attackers with different parts', async () => {
  const worst = await searchWorstCase((updates, { byzantine }) =>
    meanOf(keepNearest(updates, meanOf(updates), updates.length - byzantine)),
  );
  expect(worst.kappa).toBe(Infinity);
  expect(worst.plan.parts.filter(({ start, along }) => start !== 'own' || along).length).toBeGreaterThan(1);
});

test('a median that is weighted by rows falls to a lie about them', async () => {
  const worst = await searchWorstCase((updates, { senders }) => {
    const half = senders.reduce((sum, { samples }) => sum + samples, 0) / 2;
    return updates[0].map((_, at) => {
      let rows = 0;
      const order = [...updates.keys()].sort((a, b) => updates[a][at] - updates[b][at]);
      return updates[order.find((place) => (rows += senders[place].samples) >= half)][at];
    });
  });
  expect(worst.kappa).toBe(Infinity);
  expect(worst.forgery).toMatch(/claims [\d,.]+ times its rows/u);
});

test('a rule that only clips is bounded by a length', async () => {
  const worst = await searchWorstCase(makeRule({ aggregate: 'average', preAggregate: 'arc' }));
  expect(worst.boundedBy).toBe('length');
  expect(worst.summary[1]).toContain('bounded by the length of the updates');
});

test('a rule that stops checking workers once it trusts them falls to attackers that wait', async () => {
  const trusting = (updates, context) => {
    const { memory, senders, byzantine } = context;
    const kept = keepNearest(updates, median(updates, context), updates.length - byzantine);
    const counted = updates.filter((update, place) => {
      const { worker } = senders[place];
      memory[worker] = (memory[worker] ?? 0) + Number(kept.includes(update));
      return kept.includes(update) || memory[worker] >= 3;
    });
    return meanOf(counted);
  };
  const worst = await searchWorstCase(trusting, { workers: 7, byzantine: 2 });
  expect(worst.kappa).toBe(Infinity);
  expect(worst.summary).toContainEqual(expect.stringContaining('the search played 12 in a row'));
  // Without its memory, the same rule is sound.
  const forgetful = (updates, context) => trusting(updates, { ...context, memory: {} });
  expect((await searchWorstCase(forgetful, { workers: 7, byzantine: 2 })).kappa).toBeLessThan(10);
});

test('a gate that follows the accepted updates falls to forgeries that grow', async () => {
  const worst = await searchWorstCase((updates, context) => {
    const centre = median(updates, context);
    const distances = updates.map((update) => distanceOf(update, centre));
    const usual = distances.toSorted((a, b) => a - b)[updates.length >> 1];
    const gate = 2 * Math.max(usual, context.memory.farthest ?? 0);
    context.memory.farthest = Math.max(...distances.filter((distance) => distance <= gate));
    return meanOf(updates.filter((_, place) => distances[place] <= gate));
  });
  expect(worst.kappa).toBeGreaterThan(100);
  expect(worst.plan.growingRounds).toBeGreaterThan(1);
});

test('a margin that holds for each coordinate falls in a round with many coordinates', async () => {
  const worst = await searchWorstCase((updates, context) => {
    const centre = median(updates, context);
    const gaps = updates.map((update) => Math.max(...update.map((value, at) => Math.abs(value - centre[at]))));
    const gate = 3 * gaps.toSorted((a, b) => a - b)[updates.length >> 1];
    return meanOf(updates.filter((_, place) => gaps[place] <= gate));
  });
  expect(worst.kappa).toBeGreaterThan(10);
});

test('a forgery that makes the rule fail is named', async () => {
  const { failure } = await searchWorstCase((updates, context) => {
    if (updates.some((update) => update.every((value) => value === 0))) throw new Error('an update has no length');
    return median(updates, context);
  });
  expect(failure).toMatchObject({
    forgery: '1 attacker sends zero',
    message: expect.stringContaining('has no length'),
  });
});

test('a costly rule gets fewer trials, and the summary says so', () => {
  const counts = { workers: 7, attackers: 2 };
  let seconds = 0;
  const readSeconds = () => (seconds += 0.01);
  const bindToDrawn = bindRule({ name: 'median', byzantine: 2 });
  const { result } = searchRule({ ...counts, bindToDrawn, readSeconds, roundsInRow: 1, real: [] });
  expect(result.trials).toBeLessThan(result.trialsWanted / 10);
  expect(summarizeSearch(result, { ...counts, title: 'median' }).summary.at(-1)).toMatch(/^The rule is costly/u);
});

test('the trials of a costly built-in rule follow from its work, and not from the speed of the machine', () => {
  const rule = { name: 'caf', byzantine: 3 } as const;
  // The median stands in for the costly rule, which keeps this test short.
  const bindToDrawn = bindRule({ name: 'median', byzantine: 3 });
  const countTrials = (secondsPerReading: number): number => {
    let seconds = 0;
    const readSeconds = () => (seconds += secondsPerReading);
    const searched = { workers: 15, attackers: 3, roundsInRow: 1, real: [], readSeconds, bindToDrawn };
    const { result } = searchRule(withWorkClock(searched, rule));
    expect(result.trials).toBeLessThan(result.trialsWanted);
    return result.trials;
  };
  expect(countTrials(1e-9)).toBe(countTrials(1));
});

test('a scenario of own roles is searched on its real rounds too', async () => {
  const folder = `${import.meta.dirname}/../actors/learning/own-roles`;
  const search = (training, wrap = { device: { count: 2, as: 'any' } }) =>
    searchWorstCase(flatScenario({ training, wrap }), { folder });
  const sound = await search({ aggregate: 'trimmed-mean', byzantine: 2 });
  expect(sound).toMatchObject({ boundedBy: 'spread', workers: 7, attackers: 2 });
  expect(sound.realKappa).toBeGreaterThan(0.1);
  expect((await search({ aggregate: 'average' })).realKappa).toBeGreaterThan(1_000);
  await expect(search({}, {})).rejects.toThrow('it has no attackers');
});

test.each([
  [median, { workers: 6, byzantine: 3 }, 'byzantine is 3: expected a whole number from 1 to 2'],
  [median, { workers: 1e6 }, 'workers is 1000000'],
  [median, { seed: 1 }, 'seed has no effect on a function'],
  [(_, { score }) => [score()], {}, 'give searchWorstCase a scenario that has the rule'],
  ['any.yaml', { workers: 9 }, 'workers has no effect on a scenario'],
])('a search that cannot work is refused: %#', async (rule, setting, message) => {
  await expect(searchWorstCase(rule, setting)).rejects.toThrow(message);
});
