/** The faults that a search adds stay within the bounds of its scenario, so that a sound system is never blamed. */
import { expect, test } from 'vitest';
import { cutOff, LinkFaults } from '../../../src/analysis/search/link-faults.ts';
import { strikeDisk, strikingKinds } from '../../../src/analysis/search/node-faults.ts';
import { strikeAimingAtWrites } from '../../../src/analysis/search/write-crashes.ts';

const nodes = ['peer-00', 'peer-01', 'peer-02', 'peer-03'];
const origin = { eventClass: 0, salt: 1 };
const frame = { from: 'peer-00', to: 'peer-01', kind: 'ping', transport: 'datagram' };

/** A run at 100 µs whose faults must end by 1,000 µs. Every chance comes true. */
function makeContext({ transports = ['datagram'], isProgram = false, ...bounds } = {}) {
  const added = [];
  const node = { role: 'peer', hosted: { role: { isProgram } }, disk: new Map() };
  return {
    added,
    timeoutUs: 50,
    random: { chance: () => true, pick: (items) => items[0], between: (min) => min },
    schedule: {
      nextUs: 100,
      path: {},
      addLinkFault: (effect) => added.push(effect),
      addLinkFaultAt: (_, effect) => added.push(effect),
      strike: (_victim, _atUs, effect) => added.push(effect) > 0,
    },
    simulation: {
      world: { now: 100 },
      nodes: new Map(nodes.map((id) => [id, node])),
      parts: { faults: { rules: [] } },
    },
    bounds: {
      kinds: [{ name: 'link' }],
      topology: { struck: nodes.slice(0, 2), transports: new Set(transports) },
      nodesByRole: new Map([['peer', nodes]]),
      strength: { loss: 1, break: 1 },
      lastingUs: { max: 300 },
      untilUs: 1_000,
      delayUsMax: 200,
      strikeUsMin: 10,
      ...bounds,
    },
  };
}

const makePlan = (parts) => ({
  from: [frame.from],
  to: [frame.to],
  isOfAllKinds: false,
  forUs: 50,
  action: 'loss',
  delayUs: 70,
  ...parts,
});
const lossless = { strength: { loss: 0, break: 0 } };

test.each([
  ['datagram', {}, {}, [{ loss: 1 }, 50]],
  ['datagram', { action: 'duplicate', forUs: 999 }, {}, [{ duplicate: 1 }, 300]],
  ['datagram', { action: 'delay', delayUs: Infinity }, {}, [{ delayUs: 200 }, 50]],
  ['datagram', { action: 'delay' }, { untilUs: 160 }, [{ delayUs: 10 }, 50]],
  ['datagram', {}, lossless, [{ delayUs: 70 }, 50]],
  ['datagram', {}, { ...lossless, untilUs: 150 }, []],
  ['datagram', {}, { untilUs: 102 }, [{ loss: 1 }, 2]],
  ['datagram', {}, { untilUs: 101 }, []],
  ['stream', {}, {}, [{ break: 1 }, 50]],
  ['stream', {}, lossless, [{ hold: true }, 70]],
  ['stream', { action: 'delay', forUs: 999 }, {}, [{ hold: true }, 200]],
  ['stream', { action: 'delay' }, { untilUs: 160 }, [{ hold: true }, 60]],
])('a fault of a %s with the plan %j under the bounds %j becomes %j', (transport, plan, bounds, effect) => {
  const context = makeContext(bounds);
  new LinkFaults(context).addLinkFault({ ...frame, transport }, makePlan(plan), origin);
  expect(context.added.flatMap(({ link, forUs }) => [link, forUs])).toEqual(effect);
});

test('a link fault needs permission, two different nodes of which one may be struck, and a link without a fault', () => {
  const context = makeContext();
  const links = [
    [0, 2],
    [2, 0],
    [2, 3],
    [0, 0],
    [0, 9],
  ].map(([from, to]) => ({ ...frame, from: `peer-0${from}`, to: `peer-0${to}` }));
  expect(links.map((link) => new LinkFaults(context).mayAddFault(link))).toEqual([true, true, false, false, false]);
  expect(new LinkFaults(makeContext({ kinds: [{ name: 'kill' }] })).mayAddFault(frame)).toBe(false);
  context.simulation.parts.faults.rules.push({ from: new Set([frame.from]), to: new Set([frame.to]) });
  expect(new LinkFaults(context).mayAddFault(frame)).toBe(false);
});

test.each([
  [101, 'ping', false, ['peer-01']],
  [102, 'ping', false, ['peer-01', 'peer-02']],
  [101, 'pong', false, ['peer-01', 'peer-02']],
  [101, 'pong', true, ['peer-01']],
])(
  'at %i µs, a fault spares a %s that has left at 100 µs only if a replay would hit it (all kinds: %s)',
  (now, kind, isOfAllKinds, receivers) => {
    const context = makeContext();
    const faults = new LinkFaults(context);
    faults.noteSent({ ...frame, to: 'peer-02', kind });
    context.simulation.world.now = now;
    faults.addLinkFault(frame, makePlan({ to: ['peer-01', 'peer-02'], isOfAllKinds }), origin);
    expect(context.added.map(({ to, messages }) => [to.nodes, messages])).toEqual([
      [receivers, isOfAllKinds ? undefined : ['ping']],
    ]);
  },
);

test.each([
  [{}, { link: { loss: 1 }, forUs: 300 }],
  [{ untilUs: 151 }, { link: { loss: 1 }, forUs: 50 }],
  [
    { transports: ['stream'], ...lossless },
    { link: { hold: true }, forUs: 200 },
  ],
  [{ transports: ['stream', 'datagram'] }, { link: { hold: true }, forUs: 200 }],
  [lossless, undefined],
  [{ kinds: [] }, undefined],
])('under the bounds %j, a node is cut off in both directions by %j', (bounds, effect) => {
  const context = makeContext(bounds);
  const [one, rest] = [{ nodes: nodes.slice(0, 1) }, { nodes: nodes.slice(1) }];
  cutOff(context, one.nodes, 999, origin);
  expect(context.added).toMatchObject(
    effect
      ? [
          { ...effect, from: one, to: rest },
          { ...effect, from: rest, to: one },
        ]
      : [],
  );
});

test.each([
  ['peer-00', 0, 1_000, [10]],
  ['peer-00', 999, 1_000, [300]],
  ['peer-00', 999, 111, [10]],
  ['peer-00', 999, 110, []],
  ['peer-02', 50, 1_000, []],
])('a strike at %s that wants %i µs and must end by %i µs lasts %j', (node, wantedUs, untilUs, spans) => {
  const context = makeContext({ untilUs });
  strikeDisk(context, node, { full: true }, wantedUs, origin);
  expect(context.added.map(({ forUs }) => forUs)).toEqual(spans);
});

test('strikes are drawn by their weights, among the kinds that hit one node at any time', () => {
  const kinds = [
    { name: 'pause' },
    { name: 'clock' },
    { name: 'link', strikesLinks: true },
    { name: 'early', begins: 'with chaos' },
    { name: 'again', sameNodes: true },
  ];
  expect(strikingKinds({ kinds: kinds.map((kind) => ({ ...kind, of: kind })) }).map(({ name }) => name)).toEqual([
    'pause',
    'pause',
    'clock',
  ]);
});

test.each([
  [true, 'kill', 1_000, 100],
  [true, 'powerOff', 150, 30],
  [true, 'kill', 120, undefined],
  [true, 'pause', 1_000, undefined],
  [false, 'kill', 1_000, undefined],
])(
  'only a crash of a program (%s, %s) waits for a file call, and its restart comes by %i µs',
  (isProgram, kind, untilUs, waitUs) => {
    const context = makeContext({ isProgram, untilUs });
    expect(strikeAimingAtWrites(context, 'peer-00', 100, { kind, restartAfterUs: 20 }, origin)).toBe(true);
    expect(context.added.map(({ forUs }) => forUs)).toEqual([waitUs]);
  },
);
