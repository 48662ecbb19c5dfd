/** What a role may ask of a job, and what the task of an own job gets. */
import { expect, test } from 'vitest';
import { attackWorkerByFile } from '../../../../src/actors/learning/adversaries/attack-file.ts';
import { compress, deliver, train } from '../../../../src/actors/learning/own-roles/jobs.ts';
import { defineLearning } from '../../../../src/actors/learning/own-roles/learning.ts';
import { planOwnJob } from '../../../../src/actors/learning/own-roles/own-job-kind.ts';
import { job } from '../../../../src/actors/learning/own-roles/own-jobs.ts';
import { protocol } from '../../../../src/authoring/actors/handlers/protocol.ts';
import { jobStepKey } from '../../../../src/authoring/actors/jobs.ts';
import { Step } from '../../../../src/kernel/step.ts';
import { Packed, Vector } from '../../../../src/protocols/learning/own-roles/vector.ts';

const weights = { blob: '1'.repeat(64), bytes: 8 };
const training = {
  model: { name: 'softmax' },
  firstWeights: weights,
  learners: { role: 'device' },
  testers: ['device'],
  test: 'test rows',
  share: { train: 'own rows' },
  ownJobs: { names: ['mine'] },
  party: { hasLabels: true },
  labelsAt: 'device-00',
  aggregate: { name: 'file', root: { data: 'root rows' } },
};
const makeStep = () => new Step({ self: 'device-00', options: { training } }, {});
const defineJob = (name, parts) => job(name, { gives: {}, run: () => ({}), ...parts });

test.each([
  ['rounds count from 1', train, { round: 0, weights }],
  ['needs a value', deliver, { round: 1 }],
  ['either personal or name', deliver, { round: 1, weights, personal: true, name: 'a' }],
  ['either personal or scores', deliver, { round: 1, weights, personal: true, scores: [] }],
  ['exactly one', compress, { round: 1 }],
])('a wrong request is refused with "%s"', (words, start, request) => {
  expect(() => start({ [jobStepKey]: makeStep() }, request)).toThrow(words);
});

test.each([
  ['train', 'own rows', true],
  ['test', 'test rows', false],
  [undefined, null, true],
])('an own job on %s gets %s, and never the root rows', (on, rows, hasParty) => {
  const { input } = planOwnJob({ step: makeStep(), training }, { job: 'mine', round: 1, given: {}, on });
  expect([input.rows, 'party' in input, input.rule.root.data]).toEqual([rows, hasParty, null]);
});

test.each([
  ['train', 1, true],
  ['train', 0, false],
  ['test', 1, false],
])('an own job on %s in round %i opens a round: %s', (on, round, opens) => {
  const step = makeStep();
  defineJob('mine', { on, passes: 0 })({ [jobStepKey]: step }, { round });
  expect(step.commands.some(({ kind }) => kind === 'round-opened')).toBe(opens);
});

test.each([
  ['from 0 on', { passes: -1 }],
  ['fills itself', { gives: { from: Vector } }],
  ['fills itself', { takes: { rate: Vector } }],
  ['has a Packed', { gives: { update: Packed } }],
  ['leave out `on`', { gives: 'outputs', on: 'test' }],
])('a wrong definition of a job is refused with "%s"', (words, parts) => {
  expect(() => defineJob('mine', parts)).toThrow(words);
});

test('the jobs of a protocol have names of their own, and a message is an update or a model', () => {
  const define = (parts) =>
    defineLearning(protocol('mine', { messages: { Update: { update: Vector } } }), { learners: 'device', ...parts });
  const { events } = define({ jobs: [defineJob('one'), defineJob('two', { gives: 'outputs' })] })[1].jobs;
  expect([events.includes('one'), events.includes('two')]).toEqual([true, false]);
  for (const name of ['one', 'trained', 'merge', 'Update']) {
    expect(() => define({ jobs: [defineJob('one'), defineJob(name)] })).toThrow('rename it');
  }
  expect(() => define({ updates: 'Update', models: ['Update'] })).toThrow('under both');
});

test.each([
  [{}, {}, 'allHonest'],
  [{}, { patience: 0 }, 'own'],
  [{ secureAggregation: {} }, {}, 'own'],
])('in the training %j with %j, an attack file taps %s, and its mistake ends the run', (section, options, tap) => {
  const adversary = attackWorkerByFile({ path: 'attack.ts', sections: { training: section }, options });
  expect(adversary.tap).toBe(tap);
  expect(adversary.notice({ held: [] }, { type: 'computed', result: {} })).toEqual({});
  expect(() => adversary.notice({ held: [] }, { type: 'computed', result: { mistake: 'wrong' } })).toThrow('wrong');
});
