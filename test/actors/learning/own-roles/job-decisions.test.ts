/** The decisions of the jobs of own roles, on nodes that are made by hand. */
import { expect, test } from 'vitest';
import { jobGuard } from '../../../../src/actors/learning/own-roles/guarded-kinds.ts';
import { learningJobKinds } from '../../../../src/actors/learning/own-roles/job-kinds.ts';
import { chooseSettings, findRows } from '../../../../src/actors/learning/own-roles/job-node.ts';
import { JobRunner } from '../../../../src/actors/learning/own-roles/job-runner.ts';
import { Step } from '../../../../src/kernel/step.ts';

const blob = (digit) => ({ blob: String(digit).repeat(64), bytes: 8 });
function makeNode(changes = {}, jobs = {}) {
  const training = {
    model: { name: 'softmax' },
    firstWeights: blob(0),
    compression: null,
    learners: { role: 'device' },
    testers: ['device'],
    test: blob(1),
    share: { train: blob(2), heldOut: blob(3) },
    clientTest: 0.2,
    samples: 40,
    heldOutSamples: 10,
    testSamples: 25,
    rate: 0.1,
    localEpochs: 2,
    localSteps: 7,
    aggregate: { name: 'centered-clipping' },
    ...changes,
  };
  return { training, step: new Step({ self: 'device-00', options: { training }, jobs }, {}) };
}

test('a node gets only the rows that it may have', () => {
  expect(['test', 'train', 'heldOut'].map((rows) => findRows(makeNode(), 'x', rows))).toEqual([1, 2, 3].map(blob));
  expect(() => findRows(makeNode({ testers: ['server'] }), 'x', 'test')).toThrow('needs the test rows');
  expect(() => findRows(makeNode({ clientTest: 0 }), 'x', 'heldOut')).toThrow('hold out none');
  expect(() => findRows(makeNode({ share: undefined }), 'x', 'train')).toThrow('has no rows');
  expect(() => findRows(makeNode(), 'x', 'public')).toThrow('sets none aside');
});

test.each([
  [{}, 2, 7],
  [{ localEpochs: 3 }, 3, undefined],
  [{ localSteps: 4 }, 2, 4],
])('a job with %j has %i epochs and %s steps', (settings, epochs, steps) => {
  const chosen = chooseSettings(makeNode(), { round: 1, ...settings });
  expect([chosen.hyperparameters.epochs, chosen.steps]).toEqual([epochs, steps]);
});

test('a delivery scores a personal model on held-out rows, a shared one on test rows, and round 0 not at all', () => {
  const deliver = (request) => {
    const [node, job] = [makeNode(), { weights: blob(5), ...request }];
    const { event, record } = learningJobKinds.deliver.end(node, job, { accuracy: 0.5, loss: 1 });
    const isResult = node.step.commands.some(({ kind }) => kind === 'round-evaluated');
    return [learningJobKinds.deliver.plan(node, job).input.test, event.samples, record?.key, isResult];
  };
  expect(deliver({ round: 1 })).toEqual([blob(1), 25, '1/model', true]);
  expect(deliver({ round: 1, personal: true })).toEqual([blob(3), 10, '1/personal', false]);
  expect(deliver({ round: 0 })).toEqual([undefined, 0, undefined, false]);
});

test('a merge is centred by the merge that gave its weights, or else by the last one of an earlier round', () => {
  const node = makeNode();
  const request = (round, digit) => ({ round, weights: blob(digit), updates: [] });
  for (const [took, gave] of [
    [1, 2],
    [3, 4],
  ]) {
    learningJobKinds.merge.end(node, request(1, took), {
      update: blob(9),
      weights: blob(gave),
      counted: [],
      rejected: [],
    });
  }
  const centres = [request(2, 2), request(2, 7), request(1, 7)].map(
    (job) => learningJobKinds.merge.plan(node, job).input.before,
  );
  expect(centres).toEqual([blob(1), blob(3), null]);
});

test.each([
  ['train', true],
  ['heldOut', true],
  ['public', false],
  [undefined, false],
])('under privacy, an own job on the rows %s is refused: %s', (on, isRefused) => {
  const node = makeNode({ privacy: {} }, { guard: { hiddenOptions: {} } });
  const kind = jobGuard.guardKind(node, 'mine', { plan: () => ({ task: 'mine' }) });
  const request = { job: 'mine', round: 1, on };
  expect(kind.plan(node, request).task !== 'mine').toBe(isRefused);
  expect(kind.fail(node, request, 'secret').event.reason.includes('secret')).toBe(!isRefused);
});

function makeRunner() {
  const kind = {
    plan: () => ({ task: 'work', input: {} }),
    end: (_, { round }) => ({ event: { type: 'done' }, record: { key: 'model', value: round } }),
  };
  const runner = new JobRunner({}, kind, { guardKind: () => kind });
  const { step } = makeNode();
  const list = (type) => step.commands.filter((command) => command.type === type);
  const start = (round) => {
    runner.start(step, 'work', { round });
    return list('compute').at(-1).key;
  };
  return { list, start, advance: (input) => runner.advance(step, input) };
}

test('a job saves its record once before it ends, unless a later round has been saved', () => {
  const { list, start, advance } = makeRunner();
  const keys = [2, 1, 2].map(start);
  const ends = [...keys, keys[0]].map((key) => advance({ type: 'computed', key, result: {} })?.round);
  expect([ends, list('save').map(({ value }) => value)]).toEqual([
    [undefined, 1, undefined, undefined],
    [2, 2],
  ]);
  expect(advance({ type: 'saved', ticket: keys[0] })).toEqual({ type: 'done', round: 2, tag: '' });
});

test('a job is repeated after doubling waits if its device fails, and ends if its task refuses', () => {
  const { list, start, advance } = makeRunner();
  const key = start(1);
  for (let attempt = 0; attempt < 7; attempt++) {
    advance({ type: 'computeFailed', key, reason: 'deviceFailed' });
    advance({ type: 'timer' });
    advance({ type: 'timer' });
  }
  expect(list('arm').map(({ delayUs }) => delayUs / 100_000)).toEqual([1, 2, 4, 8, 16, 32, 32]);
  expect(list('compute')).toHaveLength(8);
  expect(advance({ type: 'computeFailed', key, reason: 'bad' })).toMatchObject({ type: 'jobFailed', reason: 'bad' });
});

test('a node runs 128 jobs at once, and starts the others in their order', () => {
  const { list, start, advance } = makeRunner();
  for (let round = 1; round <= 130; round++) start(round);
  expect(list('compute')).toHaveLength(128);
  for (const { key } of list('compute').slice(0, 3)) advance({ type: 'computeFailed', key, reason: 'bad' });
  expect(
    list('compute')
      .slice(128)
      .map(({ key }) => key.split(' ')[1]),
  ).toEqual(['129', '130']);
});
