/** What the observations of a user's own roles add up to. */
import { expect, test } from 'vitest';
import { clientMetricsScorer } from '../../../../src/protocols/learning/learner/personal-scorers.ts';
import { CompressionUse } from '../../../../src/protocols/learning/own-roles/compression-use.ts';
import { jobsCanSucceed, personalScorer } from '../../../../src/protocols/learning/own-roles/observations.ts';

const evaluated = (node, round, samples, accuracy, others = {}, honest = true) => ({
  kind: 'model-evaluated',
  node,
  honest,
  data: { round, samples, accuracy, loss: 2 * accuracy, isPersonal: true, ...others },
});

test('the last personal model of each honest node counts by its held-out rows', () => {
  const counted = [evaluated('a', 2, 9, 0), evaluated('a', 2, 1, 1), evaluated('b', 0, 3, 0.5)];
  const ignored = [
    evaluated('a', 1, 5, 0),
    evaluated('a', 3, 0, 0),
    evaluated('b', 3, 5, 0, { isPersonal: false }),
    evaluated('c', 3, 5, 0, {}, false),
  ];
  expect(personalScorer.score([...counted, ...ignored])).toEqual({ personalAccuracy: 0.625, personalLoss: 1.25 });
  expect(personalScorer.score([evaluated('a', 1, 1, 1), evaluated('b', 1, 1, 0, { loss: undefined })])).toEqual({
    personalAccuracy: 0.5,
  });
  expect(personalScorer.score([])).toEqual({});
});

test('a score of a worker counts only if it is of held-out rows', () => {
  const scores = [
    { heldOutSamples: 2, personalAccuracy: 0.5, personalLoss: 3 },
    { personalAccuracy: 1 },
    { heldOutSamples: 2 },
  ];
  const observations = scores.map((score, round) => ({ kind: 'client-trained', node: 'a', data: { round, ...score } }));
  expect(clientMetricsScorer.score(observations)).toEqual({ personalAccuracy: 0.5, personalLoss: 3 });
});

test.each([
  ['done a', true, true],
  ['failed a', true, false],
  ['failed a', false, true],
  ['failed a, done a', true, true],
  ['done a, failed a', true, true],
  ['done a, failed b', true, false],
  ['done a, abandoned a', false, false],
])('after the jobs "%s", in a run that is complete: %s, every job can succeed: %s', (story, complete, holds) => {
  const state = jobsCanSucceed.start();
  const jobs = story.split(', ').map((words) => {
    const [fate, job] = words.split(' ');
    return { kind: `job-${fate}`, node: 'a', data: { job, round: 1, reason: 'no rows' } };
  });
  const outcomes = [...jobs, { kind: 'world-run-ended', data: { complete } }].map(
    (one) => jobsCanSucceed.observe(state, one).holds,
  );
  expect(outcomes.every(Boolean)).toBe(holds);
});

test.each([
  [[], true, ['no node has run']],
  [[['a', 'train']], false, ['no node has run']],
  [[['a'], ['b']], true, []],
  [[['a'], ['a'], ['b']], true, ['error feedback']],
  [[['a'], ['a']], false, []],
  [[['a'], ['a', 'compress', true], ['a']], true, []],
])('the compressions %j with error feedback: %s warn of %j', (jobs, errorFeedback, warnings) => {
  const use = new CompressionUse();
  for (const [node, job = 'compress', hadResidual] of jobs) use.add(node, { job, hadResidual });
  expect(use.listWarnings({ name: 'sign', errorFeedback })).toEqual(
    warnings.map((words) => expect.stringContaining(words)),
  );
  expect(use.listWarnings(null)).toEqual([]);
});
