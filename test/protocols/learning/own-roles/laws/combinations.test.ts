/** The arithmetic of combinations, and the bounds on their memory. */
import { expect, test } from 'vitest';
import {
  Combinations,
  factorOf,
  nothing,
  trainingsMax,
} from '../../../../../src/protocols/learning/own-roles/laws/combinations.ts';

const first = nothing;

test('a difference of two models has only the trainings between them', () => {
  const combinations = new Combinations();
  const [a, b] = [1, 2].map((round) => combinations.addTraining({ learner: 'device-00', round }));
  const before = combinations.combine([
    [first, 1],
    [a, 0.3],
  ]);
  const after = combinations.combine([
    [before, 1],
    [b, 0.5],
  ]);
  const change = combinations.combine([
    [after, 2],
    [before, -2],
  ]);
  expect([factorOf(change, 0), factorOf(change, 1)]).toEqual([0, 1]);
  expect(combinations.listTrainings(change)).toMatchObject([{ round: 2 }]);
  expect(combinations.listTrainings(after, change)).toMatchObject([{ round: 1 }]);
});

test('a long training keeps only its latest trainings and vectors, and the vectors that it still uses', () => {
  const combinations = new Combinations();
  let model = first;
  combinations.add({ ...first, id: 0 });
  for (let round = 1; round <= 4 * trainingsMax; round += 1) {
    model = combinations.combine([
      [model, 1],
      [combinations.addTraining({ round }), round],
    ]);
    combinations.add({ ...model, id: round });
    combinations.use({ id: 0 });
  }
  expect(model.factors).toHaveLength(trainingsMax);
  expect(combinations.listTrainings(model).map(({ id, round }) => factorOf(model, id) - round)).toEqual(
    Array(trainingsMax).fill(0),
  );
  expect([0, 1, 4 * trainingsMax - 100].map((id) => combinations.find(id) !== undefined)).toEqual([true, false, true]);
});
