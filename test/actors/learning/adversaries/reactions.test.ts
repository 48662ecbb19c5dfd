/** What single adversaries make of the events and commands of their node, without a simulation. */
import { expect, test } from 'vitest';
import { curious } from '../../../../src/actors/learning/adversaries/curious.ts';
import { forgingAdversaries } from '../../../../src/actors/learning/adversaries/forged-trainings.ts';
import {
  addMessage,
  findInputs,
  listAwaitedSenders,
  nothingOverheard,
} from '../../../../src/actors/learning/adversaries/overheard.ts';
import { staleReplay } from '../../../../src/actors/learning/adversaries/stale-replay.ts';

const [a, b, c, self, ally] = ['worker-00', 'worker-01', 'worker-02', 'worker-03', 'worker-04'];
const training = (round) => ({
  type: 'compute',
  task: 'learning/train',
  key: `t${round}`,
  input: { round, worker: self },
});
const trained = (round) => ({
  event: { type: 'computed', task: 'learning/train', key: `t${round}`, result: { update: `u${round}`, samples: 10 } },
});

/** Gives a function that calls one handler of the adversary, and keeps its memory. */
function start(adversary, options = {}, section = {}) {
  let memory = adversary.start({
    self,
    options,
    honest: [a, b, c],
    liars: [self, ally],
    config: { training: section },
  });
  return (handler, input) => {
    const reaction = adversary[handler](memory, input) ?? {};
    memory = reaction.memory ?? memory;
    return reaction;
  };
}

test('stale replay sends the update of lag rounds ago, and is honest until it has one', () => {
  const call = start(staleReplay, { lag: 2 });
  const sent = [1, 2, 3, 4].map((round) => {
    call('speak', training(round));
    expect(call('hear', trained(round - 1))).toEqual({});
    return call('hear', trained(round)).give?.[0].event.result.update;
  });
  expect(sent).toEqual([undefined, undefined, 'u1', 'u2']);
});

test.each([
  [
    'its own vector and those sent to it',
    [
      [3, a, c, 'a3'],
      [3, b, a, 'b3'],
      [3, c, a, 'c3'],
    ],
    ['a3', 'c3'],
    [self],
  ],
  [
    'the latest earlier vectors if it has only one',
    [
      [1, a, c, 'a1'],
      [2, a, c, 'a2'],
      [4, a, c, 'a4'],
      [3, b, c, 'b3'],
      [3, ally, c, null],
    ],
    ['a2', 'b3'],
    [self, ally],
  ],
  [
    'no earlier vector if it has two',
    [
      [2, a, c, 'a2'],
      [3, b, c, 'b3'],
      [3, c, a, 'c3'],
    ],
    ['b3', 'c3'],
    [self],
  ],
  [
    'no earlier vector of a node that now sends elsewhere',
    [
      [2, a, c, 'a2'],
      [3, a, b, 'a3'],
    ],
    [],
    [self],
  ],
])('an attacker concludes that a peer merges %s', (_, messages, vectors, liars) => {
  const heard = messages.reduce(
    (before, [round, from, to, vector]) => addMessage(before, { kind: 'U', round, from, to, vector }, 0),
    nothingOverheard,
  );
  const inputs = findInputs(heard, { kind: 'U', round: 3 }, self, c);
  expect([inputs.honest.map(({ vector }) => vector), inputs.liars]).toEqual([vectors, liars]);
});

test('an attacker awaits an absent node again once it has sent, and forgets rounds before the first that it needs', () => {
  const first = addMessage({ exchanges: [], absent: [a, b] }, { kind: 'U', round: 1, from: a, to: c, vector: 1 }, 0);
  const listAwaited = (roundMin) =>
    listAwaitedSenders(
      addMessage(first, { kind: 'U', round: 2, from: c, to: a, vector: 2 }, roundMin),
      { kind: 'U', round: 1 },
      [a, b, c],
    );
  expect([listAwaited(1), listAwaited(2)]).toEqual([[c], [a, c]]);
});

const ipm = forgingAdversaries.find(({ name }) => name === 'ipm');
const overheard = (from) => ({ type: 'overheard', from, message: { round: 1, update: from } });
const id = 'adversary/round-1';

test('a forger waits for the last honest update, and gives its node the forgery with the rows that it claims', () => {
  const call = start(ipm, { factor: 2, patience: 500, rowsFactor: 3 });
  call('speak', training(1));
  expect(call('hear', trained(1))).toMatchObject({ give: [], say: [{ id, delayUs: 500 }] });
  expect([c, ally, a, b].map((from) => call('notice', overheard(from)).say?.length ?? 0)).toEqual([0, 0, 0, 1]);
  expect(call('notice', { type: id }).say[0].input).toMatchObject({
    honest: [a, b, c],
    own: 'u1',
    workers: 5,
    liars: 2,
    worker: self,
  });
  expect(call('notice', { type: id })).toEqual({});
  const done = { type: 'computed', key: id, result: { update: 'forged', rowsFactor: 2 } };
  expect(call('notice', done).give[0].event.result).toEqual({ update: 'forged', samples: 60 });
  expect(call('notice', done)).toEqual({});
});

test.each([
  [2, 3, 1],
  [3, 3, 1],
  [4, 4, 2],
  [5, 4, 2],
])(
  'with %i slots and two honest updates, a forger counts %i workers and %i liars, and notes how it was weakened',
  (slots, workers, liars) => {
    const call = start(ipm, { factor: 2, patience: 500 }, { selection: { workers: slots } });
    call('speak', training(1));
    call('hear', trained(1));
    for (const from of [a, b]) call('notice', overheard(from));
    expect(call('notice', { type: id }).say[0].input).toMatchObject({ workers, liars });
    expect(call('notice', overheard(a)).say).toEqual([]);
    expect(call('notice', overheard(c)).say).toMatchObject([{ data: { cause: 'partial knowledge' } }]);
    expect(call('notice', { type: 'computeFailed', key: id, reason: 'no' })).toMatchObject({
      give: [trained(1)],
      say: [{ data: { cause: 'not forged', round: 1 } }],
    });
  },
);

test.each(['training-finished', 'training-stopped'])(
  'at %s, a curious aggregator measures the first update of each of 20 rounds',
  (kind) => {
    const call = start(curious);
    const submit = (round, update) =>
      call('hear', { event: { type: 'UpdateSubmitted', from: a, message: { round, update } } });
    for (const to of [a, b]) call('speak', { type: 'send', to, message: { kind: 'JoinAccepted', shard: to } });
    for (let round = 1; round <= 21; round++) {
      call('speak', { type: 'send', to: a, message: { kind: 'RoundOpened', round, weights: `w${round}` } });
      submit(round - 1, 'late');
      submit(round, `u${round}`);
      submit(round, 'again');
    }
    const views = Array.from({ length: 20 }, (_, index) => ({
      weights: `w${index + 1}`,
      update: `u${index + 1}`,
      isTotal: false,
    }));
    expect(call('speak', { type: 'record', kind }).say[1].input.victims).toEqual([{ shard: a, views }]);
    expect(call('speak', { type: 'record', kind })).toEqual({});
  },
);
