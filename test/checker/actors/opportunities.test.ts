/** Which events the checker tries in a state, and how a state keeps its budgets and timers. */
import { expect, test } from 'vitest';
import { runningTimers } from '../../../src/checker/actors/node-time.ts';
import { vaultAfterCrash } from '../../../src/checker/actors/node-vault.ts';
import { isAcross, Opportunities } from '../../../src/checker/actors/opportunities.ts';
import { StateLayout } from '../../../src/checker/actors/state-layout.ts';

const ids = ['peer-00', 'peer-01', 'peer-02'];
const idle = { failure: '', snapshot: 0, timers: [], saves: [], tasks: [] };
const down = { snapshot: -1 };

/** The events of three nodes. With `frame`, a frame of the first node waits for the second. */
function listEvents({ states = [], budgets, spent = [], cut, frame, crashing, rules, timeouts = [] }) {
  const layout = new StateLayout({ nodes: ids, budgets }, 0);
  const state = layout.empty([]);
  state[layout.inboxAt(1)] = Number(frame !== undefined);
  for (const name of spent) layout.spend(state, name);
  if (cut !== undefined) layout.setCut(state, cut);
  const system = {
    system: { budgets, crashing, nodes: ids.map((id) => ({ id })) },
    rules,
    layout,
    nodes: ids.map((id, place) => ({
      id,
      states: { stateOf: () => ({ ...idle, ...states[place] }) },
      mayDuplicate: () => frame.mayDuplicate,
      lossCost: () => frame.lossCost,
    })),
    inboxes: { deliverable: (inbox) => (inbox === 1 ? [0] : []) },
    frames: { frameOf: () => ({ from: 0, message: { kind: 'Ping' } }), hashOf: () => 0 },
    cutsIn: () => [],
    nextCall: () => undefined,
    clientMovesIn: () => ({ calls: [], timeouts }),
  };
  return new Opportunities(system, state).list.map(({ kind, node, label }) => `${kind} ${label} ${node}`);
}

const datagram = { mayDuplicate: true, lossCost: 'losses' };
const both = { losses: 1, duplications: 1 };

test.each([
  ['without budgets', {}, ['message']],
  ['with both budgets', { budgets: both }, ['message', 'duplicate', 'loss']],
  ['after the last loss', { budgets: both, spent: ['losses'] }, ['message', 'duplicate']],
  ['after the last copy', { budgets: both, spent: ['duplications'] }, ['message', 'loss']],
  ['on a stream', { budgets: both, frame: { mayDuplicate: false } }, ['message']],
  ['whose loss is free', { frame: { lossCost: 'free' } }, ['message', 'step']],
  ['to a node that is down', { budgets: both, states: [{}, down] }, ['loss']],
  ['from a node that is down', { states: [down] }, ['message']],
  ['across a partition', { budgets: { partitions: 1 }, cut: 0b001 }, []],
  ['within one side', { budgets: { partitions: 1 }, cut: 0b011 }, ['message']],
])('a frame %s has the right fates', (_, parts, kinds) => {
  const events = listEvents({ frame: datagram, ...parts }).filter((event) => event.includes('Ping'));
  expect(events).toEqual(kinds.map((kind) => `${kind} Ping 1`));
});

test('a partition separates two nodes in both directions, and only if one of them is on its side', () => {
  expect(
    [
      [0, 1],
      [1, 0],
      [0, 2],
      [1, 3],
    ].map(([a, b]) => isAcross(0b0101, a, b)),
  ).toEqual([true, true, false, false]);
});

const crashes = { budgets: { crashes: 1 } };
const atOnce = (downMax) => ({ ...crashes, states: [down], rules: { atOnce: [{ places: [0, 1], downMax }] } });

test.each([
  ['a budget is left', crashes, [0, 1, 2]],
  ['the budget is spent', { ...crashes, spent: ['crashes'] }, []],
  ['one node may crash', { ...crashes, crashing: ['peer-01'] }, [1]],
  ['a group has as many nodes down as it may', atOnce(1), [2]],
  ['a group may lose one more node', atOnce(2), [1, 2]],
])('the right nodes can crash if %s', (_, parts, places) => {
  expect(listEvents(parts).filter((event) => event.includes('crash'))).toEqual(
    places.map((place) => `fault crash ${place}`),
  );
});

test('a node that is up ends its saves and tasks, one that is down only restarts, and one that has failed does nothing', () => {
  const busy = { saves: [1], tasks: [1] };
  expect(listEvents({ states: [busy, { ...busy, ...down }, { ...busy, failure: 'thrown' }] })).toEqual([
    'step saved 0',
    'step computed 0',
    'repair restart 1',
  ]);
});

test.each([
  [undefined, true],
  [1, true],
  [0, false],
])(
  'with a budget of %s firings, timers and time-outs can happen (%s), and a timer without a delay always can',
  (firings, mayFire) => {
    const timers = [
      { longestUs: 0, behind: [] },
      { longestUs: 5, behind: [] },
      { longestUs: 9, behind: ['b'] },
    ];
    const node = {
      timers: [
        ['a', 'now'],
        ['b', 'soon'],
        ['c', 'late'],
      ],
      time: { nowUs: 0, timers },
      calls: [{ call: 'c1' }, { call: 'c2' }],
    };
    const rules = { simplifications: { hasSpentFirings: false } };
    const events = listEvents({ states: [node], budgets: { firings }, rules, timeouts: ['c2'] });
    expect(events).toEqual(['step now 0', ...(mayFire ? ['timer soon 0', 'call time-out 0'] : [])]);
    expect(rules.simplifications.hasSpentFirings).toBe(!mayFire);
  },
);

test('every node, inbox, property, budget and partition has a word of its own', () => {
  const layout = new StateLayout({ nodes: ids, budgets: { losses: 2, crashes: 0, partitions: 4 } }, 2);
  const state = layout.empty([7, 8]);
  layout.spend(state, 'partitions');
  layout.setCut(state, 5);
  expect([...state]).toEqual([0, 0, 0, 0, 0, 0, 7, 8, 2, 3, 5]);
  expect([layout.inboxAt(2), layout.propertyAt(1), layout.cutOf(state), layout.budgetOf(state, 'crashes')]).toEqual([
    5, 7, 5, 0,
  ]);
  expect(new StateLayout({ nodes: ids }, 0).cutOf(Int32Array.of(9, 9, 9, 9, 9, 9))).toBe(0);
});

test('blank states share no word, also where one buffer ends', () => {
  const layout = new StateLayout({ nodes: ids }, 1);
  const states = Array.from({ length: 40 }, (_, index) => layout.blank().fill(index));
  expect(states.map((state) => [...state])).toEqual(states.map((_, index) => Array(7).fill(index)));
});

test('a new timer waits only for the timers whose longest delay is below its shortest', () => {
  const timers = [
    { id: 'short', delayUs: 5, longestUs: 9, dueUs: 5, behind: [] },
    { id: 'equal', delayUs: 5, longestUs: 10, dueUs: 5, behind: [] },
  ];
  const running = runningTimers(
    { nowUs: 3, timers },
    ['short', 'equal', 'new'],
    [{ id: 'new', delayUs: 10, longestUs: 20 }],
  );
  expect(running).toEqual([...timers, { id: 'new', delayUs: 10, longestUs: 20, dueUs: 13, behind: ['short'] }]);
});

test('an old timer no longer waits for a timer that has ended or was armed again', () => {
  const short = (id) => ({ id, delayUs: 1, longestUs: 1, dueUs: 1, behind: [] });
  const long = { id: 'long', delayUs: 9, longestUs: 9, dueUs: 9, behind: ['kept', 'again', 'ended'] };
  const timers = [long, ...long.behind.map(short)];
  expect(runningTimers({ nowUs: 0, timers }, ['long', 'kept', 'again'], [short('again')])[0].behind).toEqual(['kept']);
});

test('a crash leaves a vault the entries of its disk, the count of its draws and its marked secrets', () => {
  const vault = { entries: [{ keep: 'memory' }, { keep: 'disk' }], drawn: 3, marked: [{ name: 'key' }] };
  expect(vaultAfterCrash(vault)).toEqual({ ...vault, entries: [{ keep: 'disk' }] });
});
