/** The schedulers of random walks, with written draws. */
import { expect, test } from 'vitest';
import { Outages } from '../../../src/checker/walks/outages.ts';
import { Priorities } from '../../../src/checker/walks/priorities.ts';

/** Gives these draws, and then high ones. */
const drawing =
  (...draws) =>
  () =>
    draws.shift() ?? 0.99;
const message = (from, node, kind = 'message') => ({ kind, from, node, label: 'ping', identity: `${from}>${node}` });

function weigh(scheduler, opportunities) {
  const weights = opportunities.map(() => 5);
  scheduler.adjust(opportunities, weights);
  return weights;
}

/** An outage that begins after node 1 has got a message from node 0, and lasts ten steps. */
function beginOutage(shape, loses) {
  const outages = new Outages(drawing(0, 0, 0, 0, (shape + 0.5) / 7, loses ? 0 : 0.5));
  outages.took(message(0, 1));
  return outages;
}

test.each([
  ['isolates the node', 0, '0>1 1>0 1>2 2>1'],
  ['pauses the node', 1, '0>1 1>0 1>1 1>2 2>1'],
  ['mutes the node', 2, '1>0 1>2'],
  ['holds one kind of step', 3, '0>1 1>1 2>1'],
  ['cuts the link', 4, '0>1 1>0'],
  ['holds the rest of a broadcast', 5, '0>2'],
  ['pauses the sender', 6, '0>0 0>1 0>2 1>0 2>0'],
])('an outage that %s holds back exactly its messages', (_, shape, held) => {
  const all = [0, 1, 2].flatMap((from) => [0, 1, 2].map((node) => message(from, node)));
  const weights = weigh(beginOutage(shape, false), all);
  expect(all.flatMap(({ identity }, place) => (weights[place] === 0 ? identity : [])).join(' ')).toBe(held);
});

test('an outage may lose its messages, never holds a fault, and ends after its steps, of which losses are none', () => {
  const choices = ['message', 'loss', 'fault'].map((kind) => message(0, 1, kind));
  expect(weigh(beginOutage(0, false), choices)).toEqual([0, 0, 5]);
  const outages = beginOutage(0, true);
  for (let step = 1; step < 10; step += 1) for (const kind of ['loss', 'message']) outages.took(message(2, 0, kind));
  expect(weigh(outages, choices)).toEqual([0, 1, 5]);
  outages.took(message(2, 0));
  expect(weigh(outages, choices)).toEqual([5, 5, 5]);
});

test('the chain with the highest priority runs until its change point, and timers keep their weights', () => {
  // There is one change point, at step 2. The two chains get the priorities 0.2 and 0.8, and a new one 0.1.
  const priorities = new Priorities(drawing(0, 0.25, 0.2, 0.8, 0.1, 0.1), 10);
  const [waiting, timer] = [message(0, 1), message(-1, 2, 'timer')];
  const weights = [message(0, 2), message(2, 0), message(0, 3)].map((next) => {
    const own = weigh(priorities, [waiting, next, timer]);
    priorities.took(next);
    return own;
  });
  expect(weights).toEqual([
    [0, 5, 5],
    [0, 5, 5],
    [5, 0, 5],
  ]);
});
