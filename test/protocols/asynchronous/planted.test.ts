/** Each invariant finds a bug that is planted in the server, under faults that the honest server passes. */
import { expect, it } from 'vitest';
import { parameterServer } from '../../../src/actors/asynchronous/server.ts';
import * as serving from '../../../src/actors/asynchronous/serving.ts';
import type { Server } from '../../../src/actors/asynchronous/serving.ts';
import type { AsynchronousEvent, EventOf } from '../../../src/actors/asynchronous/step.ts';
import { stepActions } from '../../../src/authoring/actors/step-actions.ts';
import { Step } from '../../../src/kernel/step.ts';
import { withActions } from '../../support/actors/altered-actions.ts';
import { asynchronousRun } from '../../support/learning/asynchronous-runs.ts';

const server = { 'parameter-server': 'all' };
const verdictsLost = {
  id: 'lost',
  at: 'round 3',
  link: { from: server, to: 'all', messages: ['ResultJudged'], hold: true },
  for: '2s',
};
const cut = {
  id: 'cut',
  at: { observe: 'result-counted', where: { version: 2, buffered: 2 } },
  powerOff: server,
  restart: '3s',
};
const oneFast = {
  device: { speed: '100000 FLOP/s' },
  faults: [{ id: 'slow', at: '0s', slow: { nodes: { 'async-worker': '1..3' }, factor: 20 } }],
};

const { action } = stepActions(
  (state: Server, event: AsynchronousEvent): serving.ServerStep => new Step({ ...state }, event),
);

const afterStart = (change: (context: Server) => void): Record<string, unknown> => ({
  begin: action((step, event: EventOf<'computed'>) => {
    serving.begin(step, event);
    change(step.state);
  }),
});

const forgetsTally = afterStart((context) => {
  context.counted = Object.fromEntries(Object.keys(context.counted).map((worker) => [worker, 0]));
});
const forgetsBuffer = {
  restore: action((step, event: EventOf<'restored'>) => {
    serving.restore(step, event);
    step.set({ buffer: [] });
  }),
};
/** It takes a worker's earlier update in the buffer for another's. */
const forgetsSenders = {
  keepEntry: action((step) => {
    const { options } = step.state;
    step.set({ options: { ...options, aggregate: { name: 'mean' } } });
    serving.keepEntry(step);
    step.set({ options });
  }),
};
const refusesNone = { isNextRefused: () => false };

it('the server holds on to the model that was evaluated last, for a run that stops during the next evaluation', async () => {
  const held: string[] = [];
  const evaluate = action((step) => {
    serving.evaluateModel(step);
    held.push(JSON.stringify(step.state));
  });
  const run = await asynchronousRun({
    asynchronous: { evaluateEvery: 4 },
    givenRoles: [withActions(parameterServer, { evaluate }, {})],
  });
  const earlier = run.dataOf('round-evaluated').slice(0, -1);
  expect(earlier.map(({ weights }, at) => held[at + 1]!.includes(String(weights)))).toEqual([true, true]);
});

it.each([
  ['each update counts at most once', forgetsTally, {}, { faults: [verdictsLost, cut] }],
  ['the parameter server keeps what it has acknowledged', forgetsBuffer, {}, { faults: [cut] }],
  [
    'counted updates are within the bound on staleness',
    {},
    refusesNone,
    { ...oneFast, asynchronous: { stalenessMax: 1 } },
  ],
  [
    'a robust rule gets one update of each worker',
    forgetsSenders,
    refusesNone,
    { ...oneFast, asynchronous: { aggregate: 'median' } },
  ],
])('%s', async (property, actions, guards, parts) => {
  expect((await asynchronousRun(parts)).broken).toEqual([]);
  expect(
    (await asynchronousRun({ ...parts, givenRoles: [withActions(parameterServer, actions, guards)] })).broken,
  ).toEqual([property]);
});
