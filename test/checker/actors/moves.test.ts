/** The moves of one node in the checker, and what they leave on its disk and among its timers. */
import { protocol, role, Schema } from 'orrery';
import { expect, test } from 'vitest';
import { inboxAfter, NodeMoves } from '../../../src/checker/actors/moves.ts';
import { afterCommands, hasOnlyItsChart, unborn } from '../../../src/checker/actors/node-states.ts';
import { idle, isIdle } from '../../../src/checker/actors/node-steps.ts';
import { Promises } from '../../../src/checker/actors/promises.ts';
import { nodesOf } from '../../../src/checker/actors/system.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { keeper, maximum, waiter } from './small-roles.ts';

/** The moves of a node that has just started. The number of a frame is that of its note, and frame 0 is the node's own. */
function startNode(definition, { rules, ...system } = {}) {
  const nodes = nodesOf([{ role: definition, count: 1 }]);
  const promises = new Promises([], nodes);
  promises.watch('world-killed', 'world-operation-called', 'world-operation-ended');
  const frames = {
    channelOf: () => 0,
    frameOf: (number) => ({ from: number }),
    eventOf: (number) => ({ type: 'Note', from: 'sender-00', message: { kind: 'Note', number } }),
  };
  const shared = {
    system: { nodes, network: 'unordered', ...system },
    frames,
    promises,
    rules: rules && { seed: 1, simplifications: {}, ...rules },
  };
  const moves = new NodeMoves(0, nodes[0], shared);
  const stateAfter = ({ nodeAfter }) => moves.states.stateOf(nodeAfter);
  const listObserved = ({ observations }) => observations.map((number) => promises.observationOf(number).data);
  return { moves, first: moves.births()[0].nodeAfter, stateAfter, listObserved };
}

const budgets = { losses: 1, duplications: 1 };

test.each([
  ['unordered', {}, 1, ['deliver']],
  ['unordered', budgets, 1, ['deliver', 'duplicate duplications', 'lose losses']],
  ['unordered', budgets, 0, ['lose losses']],
  ['unordered-duplicating', budgets, 1, ['deliver', 'lose losses']],
  ['ordered', { duplications: 1 }, 0, ['deliver']],
])(
  'in a network that is %s, with the budgets %j, the note %i has the moves %j at a node that ignores 0',
  (network, given, frame, kinds) => {
    const { moves, first } = startNode(maximum(), { network, budgets: given });
    expect(moves.onFrame(first, frame).map(({ kind, cost = '' }) => `${kind} ${cost}`.trim())).toEqual(kinds);
  },
);

test.each([
  [false, -1, 1, 'free'],
  [false, 0, 1, undefined],
  [true, 0, 1, 'losses'],
  [true, 0, 0, undefined],
])(
  'with breaksStreams: %s, a stream to a node with the snapshot %i from the node %i breaks at the cost %s',
  (breaksStreams, snapshot, from, cost) => {
    expect(
      startNode(maximum(), { network: 'ordered', budgets, rules: { breaksStreams } }).moves.lossCost(
        { snapshot },
        from,
      ),
    ).toBe(cost);
  },
);

test('a crash keeps each prefix of the unanswered saves and nothing else, and a restart is the next incarnation', () => {
  const { moves, first, stateAfter, listObserved } = startNode(keeper(), { budgets: { crashes: 1 } });
  const [saved, ...crashes] = moves.own(first);
  expect(stateAfter(saved)).toMatchObject({ records: { a: 1 }, saves: [{ key: 'b' }] });
  expect(crashes.map(stateAfter)).toEqual(
    [{}, { a: 1 }, { a: 1, b: 2 }].map((records) => ({ ...unborn, incarnation: 0, records })),
  );
  expect([crashes[0].cost, listObserved(crashes[0])]).toEqual(['crashes', [{ incarnation: 0, how: 'powerOff' }]]);
  expect(moves.own(crashes[1].nodeAfter).map(stateAfter)).toMatchObject([{ incarnation: 1, records: { a: 1 } }]);
  const spared = startNode(keeper(), { budgets: { crashes: 1 }, crashing: [] });
  expect(spared.moves.own(spared.first).map(({ kind }) => kind)).toEqual(['saved']);
});

test.each([
  [true, 0, [100_000, 300_000]],
  [true, 200_000, [200_000, 300_000]],
  [false, 0, [0, 0]],
])(
  'with hasClock: %s, timers of 100 and 300 ms that fire from %i µs on move the clock to %j',
  (hasClock, nowUs, times) => {
    const { moves, first, stateAfter } = startNode(waiter(), { budgets: { firings: 1 }, rules: { hasClock } });
    const firings = moves.own(moves.states.numberAt(first, nowUs));
    expect(firings.map((move) => stateAfter(move).time.nowUs).sort((a, b) => a - b)).toEqual(times);
    expect(firings.map(({ cost }) => cost)).toEqual(['firings', 'firings']);
  },
);

const server = role('server', {
  protocol: protocol('serving', { messages: {} }),
  operations: { wait: { input: {}, result: Schema.Null }, ask: { input: {}, result: Schema.Null } },
  serve: { wait() {}, ask: (_, node) => node.answer(node.call, null) },
});

test('a call stays open until its own answer, and a crash or a time-out leaves its outcome unknown', () => {
  const system = { calls: { inputs: { wait: [{}], ask: [{}] } }, budgets: { calls: 2, crashes: 1 } };
  const { moves, first, stateAfter, listObserved } = startNode(server, system);
  const [waiting] = moves.onCall(first, 1);
  const [, asked] = moves.onCall(waiting.nodeAfter, 2);
  expect(listObserved(asked)).toMatchObject([
    { call: 'c2', client: 'c2' },
    { call: 'c2', outcome: 'answered' },
  ]);
  expect([asked.cost, stateAfter(asked).calls]).toEqual(['calls', [{ call: 'c1', name: 'wait' }]]);
  const crash = moves.own(asked.nodeAfter).find(({ kind }) => kind === 'crash');
  for (const move of [crash, moves.timeOut(asked.nodeAfter, 'c1')]) {
    expect(listObserved(move).at(-1)).toMatchObject({ call: 'c1', outcome: 'unknown' });
    expect(stateAfter(move).calls).toBeUndefined();
  }
  expect(moves.onCall(crash.nodeAfter, 3)).toEqual([]);
});

test('a duplicated frame stays in its inbox, and a step is idle only without any change or output', () => {
  const inboxes = { afterDelivery: () => 'delivered', afterLoss: () => 'lost', afterCrash: () => 'crashed' };
  const kinds = ['deliver', 'lose', 'crash', 'duplicate'];
  expect(kinds.map((kind) => inboxAfter(inboxes, 'same', { kind }))).toEqual(['delivered', 'lost', 'crashed', 'same']);
  const changes = [{}, { nodeAfter: 2 }, { sends: [1] }, { observations: [1] }];
  expect(changes.map((change) => isIdle({ ...idle(1), ...change }, 1))).toEqual([true, false, false, false]);
  const extras = [{}, { timers: [1] }, { saves: [1] }, { tasks: [1] }, { records: { a: 1 } }];
  expect(extras.map((extra) => hasOnlyItsChart({ ...unborn, ...extra }))).toEqual([true, false, false, false, false]);
});

test('a timer is gone if it is cancelled or armed beyond the end of every run, and the others are in the order of their ids', () => {
  const arm = (id, delayUs) => ({ type: 'arm', id, event: 'new', delayUs });
  const timers = ['b', 'c', 'd'].map((id) => [id, 'old']);
  const commands = [
    arm('a', limits.virtualTimeUsMax),
    arm('b', limits.virtualTimeUsMax + 1),
    { type: 'cancel', id: 'c' },
  ];
  expect(afterCommands({ ...unborn, timers }, 0, commands).timers).toEqual([
    ['a', 'new'],
    ['d', 'old'],
  ]);
});
