/** What the laws know of a sum from its terms, and which jobs of a run count. */
import { expect, test } from 'vitest';
import { Combinations, factorOf, nothing } from '../../../../../src/protocols/learning/own-roles/laws/combinations.ts';
import {
  deriveMix,
  deriveSum,
  findInputs,
  isUsedAsModel,
} from '../../../../../src/protocols/learning/own-roles/laws/recording.ts';
import { isKeptByMaker, isTraining, nameFamily } from '../../../../../src/protocols/learning/own-roles/laws/wiring.ts';
import { evenRounds, firstWeights, server, WrittenRun } from './written-runs.ts';

const job = { node: server, round: 5 };
const model = { start: 1 };
const foreign = { node: 'server-01' };

/** A table in which each vector holds one training. By default it is a change that the server has made in round 5. */
function makeTable(vectors) {
  const combinations = new Combinations();
  for (const [id, parts] of vectors.entries()) {
    const update = combinations.addTraining({ round: 1 });
    combinations.add({
      ...update,
      id,
      value: {},
      start: 0,
      role: 'server',
      ...job,
      usesState: false,
      isDelivered: false,
      isTrainedFrom: false,
      ...parts,
    });
  }
  return combinations;
}

/** A term is the id of a vector with its factor. */
const derive = (vectors, terms, start = 1) =>
  deriveSum(makeTable(vectors), { job, start, terms: terms.map(([id, factor]) => ({ value: { id }, factor })) });

test('a vector that stands twice in a sum counts with both factors, and an unknown term makes the sum unknown', () => {
  const sum = derive(
    [{}, {}],
    [
      [0, 0.25],
      [1, 2],
      [0, 0.5],
    ],
  );
  expect([factorOf(sum, 0), factorOf(sum, 1), sum.isExact]).toEqual([0.75, 2, true]);
  expect(
    derive(
      [{}],
      [
        [0, 1],
        [7, 1],
      ],
    ),
  ).toBeUndefined();
});

test.each([{ isForged: true }, { isExact: false }])('one term with %j makes a sum inexact', (parts) => {
  expect(
    derive(
      [{}, parts],
      [
        [0, 1],
        [1, 1],
      ],
    ).isExact,
  ).toBe(false);
});

test.each([
  ['a change of this round', {}, 1, false],
  ['a change of the round before', { round: 4 }, 1, true],
  ["another node's old change", { round: 4, ...foreign }, 1, false],
  ['an old vector of zeros', { round: 4, ...nothing }, 1, false],
  ['the last model, subtracted', { round: 4, ...model }, -1, false],
  ['the model before the last, subtracted', { round: 3, ...model }, -1, true],
  ['the model before the last, added', { round: 3, ...model }, 1, false],
  ['the first weights, subtracted', { round: 0, role: '', node: '', ...model }, -1, true],
  ['the first weights, added', { round: 0, role: '', node: '', ...model }, 1, false],
  ['a vector that was made with state', { usesState: true }, 1, true],
  ['a delivered model that was made with state', { usesState: true, isDelivered: true, ...model }, 1, false],
])('whether a sum uses the state of an optimiser is known if it has %s', (_, parts, factor, usesState) => {
  expect(
    derive(
      [{}, parts],
      [
        [0, 1],
        [1, factor],
      ],
    ).usesState,
  ).toBe(usesState);
});

test.each([
  ['its own model, however light', [{ ...model, ...foreign }, model], [0.9, 0.1], 1],
  ['the heavier of its own models', [model, model], [0.4, 0.6], 1],
  ['no model that it subtracts', [{ ...model, ...foreign }, model], [2, -1], 0],
  ['no change', [{}, { ...model, ...foreign }], [2, 1], 1],
  [
    'the start of the heaviest foreign model',
    [
      { ...model, ...foreign },
      { ...model, ...foreign, parent: 2 },
      { ...model, ...foreign, isDelivered: true },
    ],
    [0.4, 0.6],
    2,
  ],
  [
    'the delivered result of an own job',
    [
      { ...model, isExact: false },
      { ...model, isTrainedFrom: true },
      { ...model, isDelivered: true },
    ],
    [0.5, 0.3, 0.2],
    2,
  ],
  [
    'the result of an own job that was trained from',
    [
      { ...model, isExact: false },
      { ...model, isTrainedFrom: true },
    ],
    [0.6, 0.4],
    1,
  ],
])('a model goes on from %s', (_, vectors, factors, parent) => {
  expect(derive(vectors, [...factors.entries()]).parent).toBe(parent);
});

test('a change has no history, and a mix goes on from its newest model', () => {
  expect(derive([model], [[0, 1]], 0).parent).toBeUndefined();
  const table = makeTable([
    { ...model, round: 3 },
    { ...model, round: 4 },
  ]);
  expect(deriveMix(table, job, [table.find(0), table.find(1)])).toMatchObject({ parent: 1, isExact: false });
});

test('the inputs of a job are unknown if one of them is, unless the run has forgotten old values', () => {
  const count = (ids, hasUnknownInput, hasForgotten) =>
    findInputs(makeTable([{}]), { reads: ids.map((id) => ({ value: { id } })), hasUnknownInput }, hasForgotten)?.length;
  expect([
    count([0], false, false),
    count([0, 7], false, false),
    count([0], true, false),
    count([0, 7], true, true),
  ]).toEqual([1, undefined, undefined, 1]);
});

test.each([{ isDelivered: true }, { isTrainedFrom: true }, { role: '' }])(
  'a model with %j is in use, and a change is not',
  (parts) => {
    const table = makeTable([{ ...model, ...parts }, parts, model]);
    expect([0, 1, 2].map((id) => isUsedAsModel(table.find(id)))).toEqual([true, false, false]);
  },
);

const listMergedRounds = (run) =>
  run
    .judge()
    .judge.readWiring()
    .jobs.flatMap(({ kind, round }) => (kind === 'merge' ? round : []));

test('a delivery counts if it was saved or is the last, unless its node has gone back before it', () => {
  const run = new WrittenRun();
  const deliver = (round, isSaved, factors) =>
    run.deliver(round, run.merge(round, firstWeights, run.trainAll(round, firstWeights, factors)), { isSaved });
  deliver(1, true);
  deliver(2, false);
  expect(listMergedRounds(run)).toEqual([1, 2]);
  deliver(3, true);
  deliver(4, true);
  expect(listMergedRounds(run)).toEqual([1, 3, 4]);
  deliver(3, true, [1, 0]);
  expect(listMergedRounds(run)).toEqual([1, 3]);
});

test("a job counts only if it is an honest node's, and a delivered model descends from it", () => {
  const run = new WrittenRun();
  run.adversaries.add('device-01');
  run.train('device-00', 3, run.writeRounds(evenRounds(2)).at(-1));
  const trainings = run.judge().judge.readWiring().jobs.filter(isTraining);
  expect(trainings.map(({ node, round }) => [node, round])).toEqual([
    ['device-00', 1],
    ['device-00', 2],
  ]);
});

test('a value is a state only if its maker computes on with it, and a family of jobs has no digits', () => {
  const readers = [
    { ...job, kind: 'sum' },
    { ...job, kind: 'compress' },
    { ...foreign, kind: 'sum' },
  ];
  expect(readers.map((reader) => isKeptByMaker({ job, readers: [{ job: reader }] }))).toEqual([true, false, false]);
  expect(['momentum-7', '7'].map((tag) => nameFamily({ kind: 'sum', note: { tag } }))).toEqual([
    'sum(momentum)',
    'sum',
  ]);
});
