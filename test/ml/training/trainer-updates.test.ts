import { expect, test } from 'vitest';
import { runWithProgram } from '../../../src/kernel/user-code/programs.ts';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import type { ProcessModel } from '../../../src/ml/models/models.ts';
import { trainByProcess } from '../../../src/ml/training/trainer-calls.ts';
import type { LocalTrainingResult } from '../../../src/ml/training/training.ts';

const length = 16_401;
const model: ProcessModel = { name: 'process', inputs: 1, classes: 1, tensors: [{ name: 'long', shape: [length] }] };
const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 1, rate: 0.1, momentum: 0 };

/** Trains from ones, with a trainer that changes only the last weight. */
function trainTo(last: number, wantsUpdate: boolean): LocalTrainingResult {
  const before = new Float32Array(length).fill(1);
  const reply = { head: { loss: 1, samples: 1 }, body: bytesOfFloats(before.with(length - 1, last)) };
  return runWithProgram(
    () => reply,
    () => trainByProcess(model, before, {}, { ...options, wantsUpdate }),
  );
}

test('the check of a long reply gives its update only if that is mergeable', () => {
  expect(trainTo(3, true).update).toEqual(new Float32Array(length).with(length - 1, 2));
  expect(trainTo(65, true).update).toBeUndefined();
});

test.each([NaN, Infinity, -Infinity])('a long reply with %d is refused by the name of its tensor', (value) => {
  for (const wantsUpdate of [true, false]) {
    expect(() => trainTo(value, wantsUpdate)).toThrow(`answered with ${value} in long`);
  }
});
