import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  findRolledBack,
  mayHaveRun,
  mergeTrainings,
  type TrainingEntry,
} from '../../../../src/protocols/learning/queue/list.ts';
import { hasTrainingEnded } from '../../../../src/protocols/learning/training-operations.ts';

const file = { name: 'model', sha256: '0'.repeat(64), bytes: 1 };
const queued = (id: string, number: number): TrainingEntry => ({
  id,
  number,
  name: `study-${number}`,
  state: 'queued',
  scenario: file,
  summary: null,
  decliners: [],
  round: null,
  reason: null,
  files: [],
});

const histories = fc.array(fc.constantFrom('submit', 'advance', 'advance', 'advance', 'stop', 'stop last'), {
  maxLength: 10,
});
const following = { queued: 'preparing', preparing: 'running', running: 'finished' } as const;

/** What a registrar makes of a list. The ids of its submissions begin with `side`. */
function after(list: readonly TrainingEntry[], history: readonly string[], side: string): readonly TrainingEntry[] {
  return history.reduce((trainings, event, index) => {
    if (event === 'submit') return trainings.concat(queued(side + index, trainings.length + 1));
    const open = trainings.filter((training) => !hasTrainingEnded(training)).at(event === 'stop last' ? -1 : 0);
    if (open === undefined) return trainings;
    const state = event === 'advance' ? following[open.state as keyof typeof following] : 'stopped';
    return trainings.with(open.number - 1, { ...open, state, files: state === 'finished' ? [file] : [] });
  }, list);
}

function expectMerge(own: readonly TrainingEntry[], other: readonly TrainingEntry[]): TrainingEntry[] {
  const merged = mergeTrainings(own, other);
  expect([findRolledBack(merged, own), findRolledBack(merged, other)]).toEqual([undefined, undefined]);
  expect(merged.map(({ number }) => number - 1)).toEqual([...merged.keys()]);
  for (const key of ['id', 'name'] as const) expect(new Set(merged.map((one) => one[key])).size).toBe(merged.length);
  for (const { number, id } of [...own, ...other].filter(mayHaveRun)) {
    expect(merged[number - 1]!.id === id || hasTrainingEnded(merged[number - 1]!)).toBe(true);
  }
  for (const { id, number } of merged.filter((training) => !hasTrainingEnded(training))) {
    expect(
      [...own, ...other].filter((one) => one.id === id && (one.number !== number || hasTrainingEnded(one))),
    ).toEqual([]);
  }
  return merged;
}

test('the nodes on both sides of a restore accept the merged list, also after a second restore', async () => {
  await fc.assert(
    fc.property(histories, histories, histories, histories, (common, one, other, third) => {
      const backup = after([queued('first', 1)], common, 'common');
      const restored = after(backup, one, 'one');
      const merged = expectMerge(restored, after(backup, other, 'other'));
      expectMerge(after(restored, third, 'third'), merged);
    }),
    { numRuns: 500 },
  );
});

test.each([
  ['queued', 'running', ['forgotten running', 'new failed']],
  ['stopped', 'finished', ['forgotten finished', 'new stopped']],
  ['running', 'running', ['forgotten failed', 'new failed']],
] as const)('a new training that is %s meets a forgotten one that is %s', (ofNew, ofForgotten, expected) => {
  const own = [{ ...queued('new', 1), state: ofNew }];
  const merged = mergeTrainings(own, [{ ...queued('forgotten', 1), state: ofForgotten }]);
  expect(merged.map(({ id, state }) => `${id} ${state}`)).toEqual(expected);

  // A member that was offline all the time brings neither back.
  for (const id of ['new', 'forgotten']) expect(mergeTrainings(merged, [queued(id, 1)])).toEqual(merged);
});
