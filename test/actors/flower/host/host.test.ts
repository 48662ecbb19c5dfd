/** The Python side of a simulated Flower project. */
import { expect, test } from 'vitest';
import { needs } from '../../../support/python.ts';
import { reportOn } from './run.ts';

test('apps get their own time, threads, generators, globals and files', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Apps')).toMatch(/\nOK\n/u);
});
