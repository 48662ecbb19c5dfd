/** Long sums in every kernel of TensorFlow.js that adds, and in its gradient. */
import { beforeAll, expect, test } from 'vitest';
import { startTfjs } from '../../../../src/apps/learning/tfjs/backend.ts';
import { withFasterOperations } from '../../../../src/apps/learning/tfjs/faster-operations.ts';
import { needs } from '../../../support/python.ts';
import { kernelCases } from './kernel-cases.ts';
import { listDifferences, listLongVariants, runTrial } from './kernel-trials.ts';

beforeAll(startTfjs);

const runAll = () => kernelCases.flatMap((one) => listLongVariants(one).map((variant) => runTrial(one, variant)));

test.for([
  ['a model', runAll],
  ['a job', () => withFasterOperations(runAll)],
] as const)('results and gradients of %s over a long axis are those of NumPy (needs NumPy)', ([, run], context) => {
  needs(context, 'numpy');
  const trials = run();
  expect(trials.filter(({ result }) => result === undefined).map(({ error }) => error)).toEqual([]);
  expect(listDifferences(trials)).toEqual([]);
});
