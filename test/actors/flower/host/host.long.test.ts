/** The tests of the Flower host that start several Pythons or import PyTorch. */
import { expect, test } from 'vitest';
import { needs } from '../../../support/python.ts';
import { reportOn } from './run.ts';

test('bad projects and unrepeatable code get their cause', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Starts')).toMatch(/\nOK\n/u);
});

test('apps that use PyTorch repeat', async (context) => {
  needs(context, 'flwr');
  needs(context, 'torch');
  needs(context, 'tensorboard');
  expect(await reportOn('Torch')).toMatch(/\nOK\n/u);
  expect(await reportOn('Tensors', 'reuse_test.py')).toMatch(/\nOK\n/u);
});

test('a call is computed again only if the client has read what differs', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Reuse', 'reuse_test.py')).toMatch(/\nOK\n/u);
});

test('a sequential strategy may depend on the order of replies, and a mean may not', async (context) => {
  needs(context, 'flwr');
  expect(await reportOn('Order', 'order_test.py')).toMatch(/\nOK\n/u);
});

test.for([
  ['Files', "a hunt changes none of the user's files, or names the one that has changed"],
  ['Trouble', 'trouble of the real machine aborts a call, and an endless loop does not'],
  ['Toml', 'a TOML file is read within limits'],
])('%s: %s', async ([name], context) => {
  needs(context, 'flwr');
  expect(await reportOn(name!, 'machine_test.py')).toMatch(/\nOK\n/u);
});
