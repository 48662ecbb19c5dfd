/** The faults of a search keep its bounds, and a path of the search becomes the scenario that repeats it. */
import { expect, test } from 'vitest';
import { aimFaults } from '../../../src/analysis/search/aimed-faults.ts';
import { corpusText, readCorpus, situationsOf } from '../../../src/analysis/search/corpus.ts';
import { deathAfter } from '../../../src/analysis/search/deaths.ts';
import { healedUs, isDisturbed, isPermanent } from '../../../src/analysis/search/fault-spans.ts';
import { earlierPoint, scenarioTo } from '../../../src/analysis/search/paths.ts';
import { activeMutations } from '../../../src/analysis/search/schedule.ts';
import { makeContext, nodes, origin } from './written-search.ts';

const crash = (node, restartAfterUs = 100) => ({ kind: 'kill', who: { kind: 'nodes', nodes: [node] }, restartAfterUs });
const makeFault = (id, atUs, effect, drawn = true) => ({ id, drawn, trigger: { kind: 'time', atUs }, effect });
const makeMutation = (id, atUs, effect, victim) => ({ fault: makeFault(id, atUs, effect), origin, victim });
const makePath = (mutations, parts) => ({ seed: 1, mutations, lastNumber: mutations.length, ...parts });
const delay = { kind: 'link', link: { delayUs: 200 }, forUs: 50 };

/** A search at 100 µs, whose first node has crashed at 50 µs. It restarts at 150 µs, and has recovered at 170 µs. */
function makeStruck(bounds) {
  const context = makeContext({ nowUs: 99, ...bounds });
  context.schedule.path.mutations.push(makeMutation('kill-0', 50, crash(nodes[0]), nodes[0]));
  return context;
}

test.each([
  ['kill', 170, false],
  ['kill', 171, true],
  ['pause', 170, false],
  ['disk', 150, false],
  ['disk', 151, true],
])(
  'a %s at %i µs may strike a node that is down until 150 µs and recovers until 170 µs: %s',
  (kind, atUs, isAllowed) => {
    const effect = kind === 'kill' ? crash(nodes[0]) : { kind, forUs: 10 };
    const { schedule, defined } = makeStruck();
    expect(schedule.strike(nodes[0], atUs, effect, origin)).toBe(isAllowed);
    expect(defined).toEqual(isAllowed ? [makeFault(`${kind}-1`, atUs, effect)] : []);
    expect(schedule.path.mutations).toHaveLength(isAllowed ? 2 : 1);
  },
);

test.each([
  [2, 120, true, 100],
  [1, 120, false, 50],
  [1, 121, true, 50],
  [1, 171, true, 100],
])(
  'with at most %i nodes struck at once, a second crash at %i µs is allowed (%s), and the first lasts %i µs',
  (atOnceMax, atUs, isAllowed, downUs) => {
    const { schedule } = makeStruck({ roles: [{ role: 'peer', nodes, atOnceMax }] });
    expect(schedule.strike(nodes[1], atUs, crash(nodes[1]), origin)).toBe(isAllowed);
    expect(schedule.path.mutations[0].fault.effect.restartAfterUs).toBe(downUs);
  },
);

test('a search makes no more strikes than its bounds state', () => {
  const mayStrike = (strikesMax) => makeStruck({ strikesMax }).schedule.strike(nodes[1], 500, crash(nodes[1]), origin);
  expect([mayStrike(1), mayStrike(2)]).toEqual([false, true]);
});

test('a node that the scenario has stopped is not struck, and counts among the nodes that are down at once', () => {
  const { schedule, simulation } = makeContext({ roles: [{ role: 'peer', nodes, atOnceMax: 1 }] });
  simulation.nodes.get(nodes[0]).status = 'dark';
  const strikeEach = () => nodes.slice(0, 2).map((node) => schedule.strike(node, 500, crash(node), origin));
  expect(strikeEach()).toEqual([false, false]);
  simulation.nodes.get(nodes[0]).status = 'up';
  expect(strikeEach()).toEqual([true, false]);
});

test.each([
  [{ kind: 'pause', forUs: 100 }, 120, {}, { forUs: 70 }],
  [{ kind: 'pause', forUs: 100 }, 100, { strikeUsMin: 80 }, { forUs: 80 }],
  [{ kind: 'pause', forUs: 100 }, 999, { lastingUs: { max: 300 } }, { forUs: 300 }],
  [{ kind: 'pause', forUs: 100 }, 999, { untilUs: 250 }, { forUs: 200 }],
  [{ kind: 'pause', forUs: 49 }, 120, {}, { forUs: 49 }],
  [{ kind: 'pause', forUs: 50 }, 120, {}, { forUs: 70 }],
  [{ kind: 'disk', forUs: 100 }, 120, {}, { forUs: 100 }],
  [{ kind: 'link', link: { hold: true }, forUs: 100 }, 999, { delayUsMax: 200 }, { forUs: 200 }],
  [{ kind: 'link', link: { loss: 1 }, forUs: 100 }, 999, { delayUsMax: 200 }, { forUs: 949 }],
  [delay, 120, {}, { forUs: 50, link: { delayUs: 70 } }],
  [delay, 999, { untilUs: 400 }, { forUs: 50, link: { delayUs: 300 } }],
  [{ kind: 'link', link: { delayUs: 10 }, forUs: 100 }, 120, {}, { forUs: 70, link: { delayUs: 10 } }],
])('the fault %j of 50 µs, which should end at %i µs within %j, becomes %j', (effect, atUs, bounds, changed) => {
  const { schedule } = makeContext({ nowUs: 99, ...bounds });
  schedule.path.mutations.push(makeMutation('one', 50, effect));
  schedule.endAt(schedule.path.mutations[0], atUs);
  expect(schedule.path.mutations[0].fault.effect).toMatchObject(changed);
});

test('a crash matters from just after its beginning until its node has recovered', () => {
  const { schedule, bounds } = makeStruck();
  expect([50, 51, 170, 171].map((atUs) => activeMutations(schedule.path, atUs, bounds).length)).toEqual([0, 1, 1, 0]);
});

const parent = makePath(
  [makeMutation('a', 10, crash(nodes[0])), makeMutation('b', 20, delay), makeMutation('c', 50, delay)],
  { salt: 7 },
);
const child = makePath(
  [makeMutation('d', 60, delay), makeMutation('a', 10, crash(nodes[0], 45)), makeMutation('e', 70, delay)],
  { from: { path: parent, atUs: 50 }, salt: 8 },
);

test("a point's scenario has the faults that began before it, with the ends that its own path gave them", () => {
  const { faults, reseed } = scenarioTo(
    { path: child, atUs: 70 },
    { faults: [{ id: 'written' }], reseed: [{ atUs: 30, salt: 1 }] },
  );
  expect(faults.map(({ id }) => id)).toEqual(['written', 'a', 'b', 'd']);
  expect(faults[1].effect.restartAfterUs).toBe(45);
  expect(reseed).toEqual([
    { atUs: 0, salt: 7 },
    { atUs: 30, salt: 1 },
    { atUs: 50, salt: 8 },
  ]);
  expect([51, 50, 0].map((atUs) => earlierPoint({ path: child, atUs: 70 }, atUs)?.path)).toEqual([
    child,
    parent,
    undefined,
  ]);
});

test('a stored corpus leads to the same scenarios, and is refused if it is changed or of a later format', () => {
  const points = [
    { path: child, atUs: 71 },
    { path: child, atUs: 55 },
    { path: parent, atUs: 15 },
  ];
  const situations = points.map((earliest, key) => ({ family: 0, key, runs: key + 1, timesChosen: 9, earliest }));
  const text = corpusText({ situations }, { setting: '', version: '', runs: 3 });
  const describe = ({ earliest, ...counts }) => [counts, scenarioTo(earliest, { faults: [], reseed: [] })];
  expect(situationsOf(readCorpus(text)).map(describe)).toEqual(situations.map(describe));
  expect(() => readCorpus(text.replace('"runs":3', '"runs":4'))).toThrow('damaged');
  expect(() => readCorpus(text.replace('"corpus":1', '"corpus":2'))).toThrow('later version');
});

test('a drawn fault disturbs a run until its last delayed frame has arrived, and a written fault does not count', () => {
  const scenario = { faults: [makeFault('late', 100, delay), makeFault('written', 0, crash(nodes[0], 900), false)] };
  expect(
    [
      [0, 99],
      [0, 100],
      [349, 400],
      [350, 400],
    ].map((span) => isDisturbed(scenario, ...span)),
  ).toEqual([false, true, true, false]);
  const waiting = {
    drawn: true,
    trigger: { kind: 'observation', beforeUs: 500, offsetUs: 5 },
    effect: crash(nodes[0]),
  };
  expect([[], scenario.faults, [waiting, ...scenario.faults]].map((faults) => healedUs({ faults }))).toEqual([
    0, 350, 605,
  ]);
  expect([delay, crash(nodes[0]), { kind: 'kill' }].map((effect) => isPermanent({ effect }))).toEqual([
    false,
    false,
    true,
  ]);
});

const firstChoices = { chance: () => true, pick: (items) => items[0] };

test.each([
  ['may die', {}, [nodes[1]]],
  ['may not die', { roles: [{ nodes, deadMax: 0 }] }, []],
  [
    'is needed, unlike another',
    { fate: { ways: { machineOf: (node) => node }, mayDie: (node) => node === nodes[2] } },
    [nodes[2]],
  ],
  ['recovers at the end of the faults', { untilUs: 171 }, []],
  ['got the last permitted strike', { strikesMax: 1 }, []],
])('a death follows the last recovery within the bounds if the struck node %s', (_, parts, victims) => {
  const { bounds } = makeContext({ roles: [{ nodes, deadMax: 1 }], untilUs: 172, strikesMax: 2, ...parts });
  const path = makePath([makeMutation('kill-1', 50, crash(nodes[1]), nodes[1])]);
  const deaths = [deathAfter({ path, atUs: 60 }, bounds, firstChoices) ?? []].flat();
  expect(deaths.map((death) => [death.id, death.trigger.atUs, death.effect.who.nodes, isPermanent(death)])).toEqual(
    victims.map((victim) => ['kill-2', 171, [victim], true]),
  );
});

/** The faults against one step or message of a run that computes for the last time at 4,000 µs. */
function aimAt(target, bounds) {
  const targets = [
    { atUs: 2_000, node: nodes[0], kind: 'saved', ...target },
    { atUs: 4_000, node: nodes[0], kind: 'computed' },
  ];
  return aimFaults({ targets, waitUs: 100 }, makeContext(bounds).bounds, firstChoices, 1);
}

test('a step is followed by a crash in each pass, if it lies in the middle half of the run and its node may be struck', () => {
  expect(
    aimAt({}, { lastingUs: { max: 200 } }).map(({ trigger, effect }) => [
      trigger.atUs,
      effect.kind,
      effect.restartAfterUs,
    ]),
  ).toEqual([
    [2_010, 'kill', 10],
    [2_010, 'powerOff', 200],
    [2_010, 'kill', 10],
    [2_010, 'powerOff', 10],
  ]);
  expect([1_000, 1_001, 2_999, 3_000].map((atUs) => aimAt({ atUs }).length)).toEqual([0, 4, 4, 0]);
  expect([aimAt({ node: nodes[3] }), aimAt({}, { strikesMax: 0 }), aimAt({}, { kinds: [] })]).toEqual([[], [], []]);
});

test.each([
  ['datagram', { loss: 1, break: 0 }, [{ delayUs: 60 }, { loss: 1 }]],
  ['datagram', { loss: 0, break: 1 }, [{ delayUs: 60 }]],
  ['stream', { loss: 0, break: 1 }, [{ hold: true }, { break: 1 }]],
  ['stream', { loss: 1, break: 0 }, [{ hold: true }]],
])(
  'a message on a %s is lost only if the strength %j permits it, by a fault that begins before it leaves',
  (transport, strength, links) => {
    const frame = { to: nodes[3], kind: 'Ping', transport };
    const faults = aimAt({ frame }, { strength, delayUsMax: 60 });
    expect(faults.map(({ effect }) => effect.link)).toEqual([...links, ...links, ...links, ...links]);
    expect(faults[0]).toMatchObject({
      drawn: true,
      trigger: { atUs: 1_990 },
      effect: { from: { nodes: [nodes[0]] }, to: { nodes: [nodes[3]] }, messages: ['Ping'] },
    });
    expect([aimAt({ frame, node: nodes[4] }), aimAt({ frame }, { kinds: [] })]).toEqual([[], []]);
  },
);
