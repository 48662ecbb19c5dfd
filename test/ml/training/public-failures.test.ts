/** No part of the reason of a failed training reaches other nodes, whatever its wording. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { publicFailureReason } from '../../../src/actors/learning/worker/privacy.ts';
import {
  divergedWords,
  dpSgdFailures,
  nameTrainer,
  trainerMistakes,
} from '../../../src/ml/training/public-failures.ts';

const trainer = nameTrainer('worker-01', 2);
const tell = (task: string, reason: string): string =>
  publicFailureReason({ type: 'computeFailed', task, key: 'round-2', reason } as never, trainer);

test('a secret stays out of what is told, after any beginning', async () => {
  const mistakes = Object.values(trainerMistakes).map((mistake) => `${trainer} ${mistake}`);
  const known = ['', 'DP-SGD: ', 'the trainer', trainer, divergedWords, ...mistakes, ...Object.values(dpSgdFailures)];
  const tasks = fc.constantFrom('learning/train', 'learning/train-privately');
  await fc.assert(
    fc.property(tasks, fc.constantFrom(...known), fc.string(), fc.string(), (task, start, before, after) => {
      expect(tell(task, `${start}${before}Jane Doe${after}`)).not.toContain('Jane');
    }),
  );
});

test.for([
  [dpSgdFailures.infiniteGradient, dpSgdFailures.infiniteGradient],
  ['training diverged: coordinate 7 of the update is 1e+30', 'training diverged, so nothing is released'],
  [`${trainer} has another base: it has none`, `${trainer} has another base, so nothing is released`],
  [
    `${trainer} did not confirm the clip of DP-SGD`,
    `${trainer} did not confirm the clip of DP-SGD, so nothing is released`,
  ],
  [`${trainer} reported 57 steps, and localSteps is 3: take 3`, `${trainer} failed, so nothing is released`],
  ['the model threw at a row of age 93', 'the training failed, so nothing is released'],
] as const)('"%s" is told as "%s"', ([reason, told]) => {
  expect(tell('learning/train-privately', reason)).toBe(told);
});
