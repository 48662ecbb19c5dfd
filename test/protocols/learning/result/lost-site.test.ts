/** What a result says after the loss of a site. */
import { expect, test } from 'vitest';
import { makeResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { countRound, type Contributions } from '../../../../src/protocols/learning/training/contributions.ts';

const section = {
  sites: {},
  aggregate: 'mean',
  rounds: 3,
  secureAggregation: {},
  learners: { role: 'worker', count: 3 },
};

test.each([
  [['01', '12', '02'], []],
  [['01', '12', ''], [expect.stringContaining('Sites counted in only 2 of 3 rounds')]],
])('masked rounds of the sites %j are called empty only if one was', (rounds, warnings) => {
  let sites: Contributions = [];
  for (const present of rounds) {
    sites = countRound(
      sites,
      Array.from(present, (index) => ({ site: `worker-0${index}`, weight: 1 })),
    )!;
  }
  const result = makeResult({ round: 3, lineage: { sites } }, section, { key: 'training' });
  expect(result.warnings ?? []).toEqual(warnings);
});

test('the note and the warning name the same needed size', () => {
  const privacy = { mechanism: 'dp-sgd', epsilon: 3, noiseMultiplier: 10, samplingRate: 1, steps: 1, drift: 0.2 };
  const scores = { persons: 10, isRegression: false, sums: [0, 4, 4], variance: 0 };
  const received = { round: 3, noised: { sites: 2, scores } };
  const { note, warnings } = makeResult(received, { ...section, privacy }, { key: 'training' });
  expect(warnings![0]).toContain('2 sites would need about 820');
  expect(note).toContain('fewer than about 820');
});
