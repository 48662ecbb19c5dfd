/** The laws of wiring and their habits, on written runs of own jobs. */
import { expect, test } from 'vitest';
import { sentKind } from '../../../../../src/kernel/verdicts/notes.ts';
import {
  judgeHabits,
  learnHabits,
  listIdleWaivers,
} from '../../../../../src/protocols/learning/own-roles/laws/habits.ts';
import { devices, evenRounds, firstWeights, server, WrittenRun } from './written-runs.ts';

const [one] = devices;
const keptMomentum = 'kept stepped.momentum = stepped.momentum';

const readWiring = (run, declarations) => run.judge(declarations).judge.readWiring();

function countViolations(run, habit, { role = 'server', waives = [], declarations } = {}) {
  const checks = judgeHabits(readWiring(run, declarations), { [role]: [habit] }, waives);
  return checks.filter(({ violation }) => violation !== undefined).length;
}

/** A server with momentum. It drops that in `droppedRound`, and gives each step its number in `counters`. */
function writeSteps(rounds, { droppedRound, counters = [] } = {}) {
  const run = new WrittenRun();
  let state = { weights: firstWeights };
  for (let round = 1; round <= rounds; round += 1) {
    const kept = round === droppedRound ? { weights: state.weights } : state;
    const takes = [...Object.entries(kept), ['updates[]', run.train(one, round, state.weights)]];
    state = run.step(round, takes, [['step', counters[round - 1] ?? 0]]);
    run.deliver(round, state.weights);
  }
  return { run, state };
}

test('a state that the next round drops breaks the law kept, unless that habit is waived', () => {
  const { run } = writeSteps(4, { droppedRound: 3 });
  const waivers = [[], ['kept stepped.weights'], ['kept stepped.momentum'], ['kept']];
  expect(waivers.map((waives) => countViolations(run, keptMomentum, { waives }))).toEqual([1, 1, 0, 0]);
  expect(countViolations(run, keptMomentum, { role: 'device' })).toBe(0);
  expect(countViolations(writeSteps(4).run, keptMomentum)).toBe(0);
});

test('a habit is learned from six cases, if no case breaks it and it is not waived', () => {
  const isLearned = (runs, waives = []) =>
    learnHabits(
      runs.map(({ run }) => readWiring(run)),
      waives,
    ).some(({ text }) => text === keptMomentum);
  expect([isLearned([writeSteps(6)]), isLearned([writeSteps(7)])]).toEqual([false, true]);
  expect(isLearned([writeSteps(4), writeSteps(4)])).toBe(true);
  expect(isLearned([writeSteps(7), writeSteps(3, { droppedRound: 2 })])).toBe(false);
  expect(isLearned([writeSteps(7)], ['kept stepped.momentum'])).toBe(false);
});

test('a waiver of one habit is idle if no job has its key', () => {
  const waives = ['kept', 'kept stepped.momentum', 'kept stepped.momentun'];
  expect(listIdleWaivers([readWiring(writeSteps(2).run)], waives)).toEqual(['kept stepped.momentun']);
});

test('a second step in a round breaks the laws single and ahead only if a model counts both', () => {
  const habits = ['single stepped = 1', 'single stepped = 2', 'ahead stepped.momentum from stepped.momentum = 1'];
  const { run, state } = writeSteps(2);
  const again = run.step(2, Object.entries(state));
  expect(habits.map((habit) => countViolations(run, habit))).toEqual([0, 0, 0]);
  run.deliver(2, again.weights);
  expect(habits.map((habit) => countViolations(run, habit))).toEqual([1, 0, 1]);
});

test('an input of an earlier round is never ahead, however old its habit is', () => {
  expect(countViolations(writeSteps(3).run, 'ahead stepped.momentum from stepped.momentum = 2')).toBe(0);
});

test.each([
  [[1, 2, 2, 3], 'rises', 0],
  [[1, 3, 2, 4], 'rises', 1],
  [[1, 3, 2, 4], 'falls', 2],
  [[0.5, 0.7, 0.6, 0.8], 'rises', 0],
])('the numbers %j break the habit that a counter %s %i times', (counters, habit, count) => {
  expect(countViolations(writeSteps(4, { counters }).run, `counter stepped.step = ${habit}`)).toBe(count);
});

test.each([
  { trainings: 1, uses: 1, habit: '1', count: 0 },
  { trainings: 2, uses: 2, habit: '1', count: 1 },
  { trainings: 2, uses: 2, habit: 'repeats', count: 0 },
  { trainings: 2, uses: 3, habit: 'repeats', count: 1 },
  { trainings: 1, uses: 2, habit: '1', count: 0, adversary: one },
])(
  '$uses uses of $trainings trainings break once = $habit $count times',
  ({ trainings, uses, habit, count, adversary }) => {
    const run = new WrittenRun();
    run.adversaries.add(adversary);
    const [update] = Array.from({ length: trainings }, () => run.train(one, 1, firstWeights));
    run.deliver(
      1,
      run.step(
        1,
        Array.from({ length: uses }, () => ['updates[]', update]),
      ).weights,
    );
    expect(countViolations(run, `once stepped.updates[] = ${habit}`)).toBe(count);
  },
);

test.each([
  [true, 1],
  [false, 0],
])('an update that is read again is spent only in a job that accumulates (%s)', (accumulates, count) => {
  const run = new WrittenRun();
  const input = ['updates[]', run.train(one, 1, firstWeights)];
  const model = run.deliver(1, run.step(1, [input]).weights);
  run.deliver(2, run.step(2, accumulates ? [['weights', model], input] : [input]).weights);
  expect(countViolations(run, 'spent stepped.updates[] = 1')).toBe(count);
  expect(countViolations(run, 'once stepped.updates[] = 1')).toBe(0);
});

test.each([
  [{ round: 3 }, undefined, 0],
  [{ round: 4 }, undefined, 0],
  [{ round: 2 }, undefined, 1],
  [{ round: 3, step: 2 }, { round: 'step' }, 1],
  [{ round: 2 }, { round: null }, 0],
])('model 2 in a message with %j and the fields %j breaks the law label %i times', (counts, fields, count) => {
  const run = new WrittenRun();
  const models = run.writeRounds(evenRounds(2));
  run.note(server, sentKind, { kind: 'model', counts, blobs: [['weights', models[2]]] });
  expect(countViolations(run, 'label model.weights = 1', { declarations: { fields } })).toBe(count);
});

test.each([
  ['round', 1, 0],
  ['round', 3, 1],
  ['round', 0, 1],
  ['age', 2, 0],
  ['age', 1, 1],
])(
  'in round 3, an update of round 1 whose %s is stated as %i breaks the law label %i times',
  (measure, stated, count) => {
    const run = new WrittenRun();
    run.deliver(3, run.step(3, [['updates[]', run.train(one, 1, firstWeights), { stated }]]).weights);
    expect(countViolations(run, `label stepped.updates[] stated by ${measure} = 0`)).toBe(count);
  },
);

test.each([
  [true, 0],
  [false, 1],
])("a model that a learner rebuilds must have the bytes of the server's (%s)", (isCopy, count) => {
  const { run, state } = writeSteps(1);
  run.fit(one, 2, state.weights, { update: 'update', rebuilt: isCopy ? state.weights : 'drifted' });
  run.deliver(2, run.step(2, [['updates[]', 'update']]).weights);
  expect(countViolations(run, 'base fitted.rebuilt = copy', { role: 'device' })).toBe(count);
});

test.each([
  [true, [1, 2, 3]],
  [false, [1, 3]],
])('a delivery that a later one follows counts only if it was saved (%s)', (isSaved, rounds) => {
  const run = new WrittenRun();
  for (const round of [1, 2, 3]) run.deliver(round, run.step(round, []).weights, { isSaved: round === 1 || isSaved });
  expect(readWiring(run).jobs.flatMap(({ kind, round }) => (kind === 'stepped' ? round : []))).toEqual(rounds);
});

test('a return to an earlier round takes back the deliveries from that round on', () => {
  const { run } = writeSteps(3);
  run.deliver(2, run.step(2, []).weights);
  expect(readWiring(run).jobs.flatMap(({ kind, round }) => (kind === 'stepped' ? round : []))).toEqual([1, 2]);
});
