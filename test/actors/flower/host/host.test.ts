/** The Python side of a simulated Flower project. */
import { expect, test } from 'vitest';
import { needs } from '../../../support/python.ts';
import { reportOn } from './run.ts';

test('apps get their own time, threads, generators, globals and files', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Apps')).toMatch(/\nOK\n/u);
});

test('arrays that are combined differently are not taken for noise', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Noise', 'noise_test.py')).toMatch(/\nOK\n/u);
});
