/** Groups form quickly, survive faults, and say why they do not form. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { checkGroupSizes } from '../../../../src/protocols/swarm/matchmaking/options.ts';
import { matchmakingProtocol } from '../../../../src/protocols/swarm/matchmaking/protocol.ts';
import { divided } from '../../../../src/protocols/swarm/matchmaking/rules.ts';
import { nameOf, Network, profileOf, second } from './network.ts';

const krum = { name: 'krum', byzantine: 1 } as const;
const median = { name: 'median', byzantine: 1 } as const;
const falseRequest = (step: number) =>
  ({ kind: 'GroupAsked', ticket: 'false', step, profile: profileOf(3, 'false'), silent: [], again: false }) as const;

it('a step without faults takes two messages for each follower and no time, and gives all the same group', () => {
  const network = new Network(8);
  network.run(1);
  network.sent.length = 0;
  expect(network.run(2, network.all.toReversed())).toBe(0);
  expect(network.sent).toHaveLength(14);
  const members = network.all.map((index) => ({ peer: nameOf(index), ...profileOf(index) }));
  const group = { id: 'peer-00.0.1.0', step: 2, members, behind: [] };
  for (const outcome of network.outcomes) expect(outcome).toEqual({ type: 'formed', group });
});

it.each([
  [0, 3],
  [2, 5],
])('dead peer %i costs %i s once', (dead, seconds) => {
  const network = new Network(4);
  const living = network.all.filter((index) => index !== dead);
  network.run(1);
  network.isLost = ({ to }) => to === dead;
  expect(network.run(2, living)).toBe(seconds * second);
  expect(network.run(3, living)).toBe(0);
  for (const index of living) expect(network.groupOf(index)).toEqual(living);
});

it('a leader that is not ready forms the group of the others', () => {
  const network = new Network(3);
  expect(network.run(1, [1, 2])).toBe(5 * second);
  expect(network.groupOf(2)).toEqual([1, 2]);
});

it('named candidates skip a dead leader without any wait', () => {
  const network = new Network(3);
  network.isLost = ({ to }) => to === 0;
  for (const index of [2, 1]) {
    network.give(index, { type: 'seek', step: 1, profile: profileOf(index), candidates: [1, 2].map(nameOf) });
  }
  network.settle();
  expect([network.now, network.groupOf(2)]).toEqual([0, [1, 2]]);
});

it.each(['GroupAsked', 'GroupFormed'])('a lost %s is repeated, and the group stays the same', (kind) => {
  const network = new Network(3);
  network.isLost = ({ message }) => message.kind === kind && network.now === 0;
  expect(network.run(1)).toBe(second);
  expect(network.outcomes[2]).toEqual(network.outcomes[0]);
  expect(network.groupOf(2)).toEqual([0, 1, 2]);
});

it('a follower that names ever higher steps does not put off the group of the others', () => {
  const network = new Network(4);
  network.seek(1, [0, 1]);
  network.deliver();
  network.now = 4 * second;
  expect(network.run(9, [2])).toBe(second);
  expect([network.groupOf(1), network.outcomes[2]?.type]).toEqual([[0, 1], 'tooFew']);
});

it('the request of one Byzantine follower, for any step and at any time, does not cut the wait short or stall later steps', async () => {
  await fc.assert(
    fc.property(fc.constantFrom(0, 1, 2, 3, Number.MAX_SAFE_INTEGER), fc.nat(5 * second - 1), (step, earlyUs) => {
      const network = new Network(4, { rule: median });
      network.run(1);
      network.give(0, { type: 'message', from: nameOf(3), message: falseRequest(step) });
      network.now += earlyUs;
      network.seek(2, [0]);
      network.now += 5 * second - 1;
      network.give(0, { type: 'wake' });
      network.run(2, [1, 2]);
      expect(network.groupOf(0)).toEqual([0, 1, 2]);
      network.run(3);
      network.run(4);
      expect(network.groupOf(0)).toEqual(network.all);
    }),
    { numRuns: 40 },
  );
});

it('a peer is told that it is behind only if more peers are ahead than may be Byzantine', () => {
  const network = new Network(4, { rule: median });
  network.give(0, { type: 'message', from: nameOf(3), message: falseRequest(Number.MAX_SAFE_INTEGER) });
  network.run(1, [1]);
  expect(network.outcomes[1]).toMatchObject({ type: 'tooFew', step: 1 });
  network.seek(2, [0, 2]);
  network.seek(9, [3]);
  network.run(1, [1]);
  expect(network.outcomes.map((outcome) => outcome?.type)).toEqual(['tooFew', 'behind', 'tooFew', 'tooFew']);
  expect(network.outcomes[1]).toMatchObject({ step: 2, peers: [0, 2].map(nameOf) });
});

it('a peer that stops is left out', () => {
  const network = new Network(3);
  network.seek(1, [2]);
  network.give(2, { type: 'stop' });
  network.deliver();
  network.run(1, [0, 1]);
  expect([network.groupOf(0), network.groupOf(2)]).toEqual([[0, 1], undefined]);
});

it.each([0, 3])('newcomer %i is told where the others are, and their next group waits for it', (newcomer) => {
  const network = new Network(4);
  const others = network.all.filter((index) => index !== newcomer);
  network.isLost = ({ to }) => to === newcomer;
  for (const step of [1, 2, 3]) network.run(step, others);
  network.isLost = () => false;
  network.seek(1, [newcomer]);
  network.deliver();
  network.run(4, others);
  expect(network.outcomes[newcomer]).toMatchObject({ type: 'behind', peers: others.map(nameOf) });
  expect(network.outcomes[1]).toMatchObject({ group: { behind: [nameOf(newcomer)] } });
  network.seek(5, others);
  network.deliver();
  expect(network.outcomes[1]).toBeNull();
  network.run(5, [newcomer]);
  expect(network.groupOf(newcomer)).toEqual(network.all);
});

it('peers with another digest are told to take the state of the larger set', () => {
  const network = new Network(3);
  network.give(0, { type: 'seek', step: 1, profile: profileOf(0, 'other') });
  network.run(1, [1, 2]);
  expect(network.groupOf(1)).toEqual([1, 2]);
  expect(network.groupOf(0)).toBe(
    'no group for step 1: this peer is behind: take the state for step 2 from peer-01, peer-02',
  );
});

it('too few peers are told the calculation and who is missing', () => {
  const network = new Network(9, { rule: krum });
  network.run(7, [0, 1, 2]);
  expect(network.groupOf(1)).toBe(
    'no group for step 7: only 3 peers ready (peer-00, peer-01, peer-02), but Krum with 1 Byzantine peer among 3 updates: ' +
      'it needs 2 · 1 + 3 = 5; nothing came from peer-03, peer-04, peer-05, peer-06 and 2 more',
  );
  const small = new Network(3, { minGroup: 3, maxGroup: 3 });
  small.seek(1, [0]);
  small.run(2, [1, 2]);
  expect([small.outcomes[0]?.type, small.groupOf(1)]).toEqual(['behind', expect.stringContaining('but minGroup is 3')]);
});

it('a peer for which no group has room is told so', () => {
  const network = new Network(3, { maxGroup: 2 });
  network.run(0);
  expect(network.groupOf(2)).toMatch(/3 peers ready .* groups of 2 to 2 leave no place/u);
});

it('sizes that can never work are refused with the calculation', () => {
  const sizes = { minGroup: 2, maxGroup: 8, rule: krum };
  expect(() => checkGroupSizes(sizes, 4)).toThrow(/too few peers .* 2 · 1 \+ 3 = 5\. Add peers/u);
  expect(() => checkGroupSizes({ ...sizes, maxGroup: 4 }, 9)).toThrow(/too small: Krum/u);
  expect(() => checkGroupSizes(sizes, 257)).toThrow(/at most 256/u);
  expect(() => checkGroupSizes(sizes, 5)).not.toThrow();
});

it('groups keep their bounds, share no peer, and leave peers out only if all are full', async () => {
  const size = fc.integer({ min: 1, max: 12 });
  await fc.assert(
    fc.property(size, fc.nat(6), fc.nat(40), fc.maxSafeNat(), (minGroup, more, extra, step) => {
      const [maxGroup, ready] = [minGroup + more, Array.from({ length: minGroup + extra }, (_, index) => index)];
      const groups = divided({ minGroup, maxGroup }, ready, step);
      const seated = groups.flat();
      expect(groups.length > 0 && groups.every(({ length }) => length >= minGroup && length <= maxGroup)).toBe(true);
      expect(new Set(seated).size).toBe(seated.length);
      expect([ready.length, groups.length * maxGroup]).toContain(seated.length);
    }),
  );
});

it('after any losses, restarts and partitions, all peers are in one group again', async () => {
  const peers = fc.subarray([0, 1, 2, 3, 4]);
  const trouble = fc.record({ side: peers, ready: peers, restarted: peers, lost: fc.uniqueArray(fc.nat(30)) });
  await fc.assert(
    fc.property(fc.array(trouble, { maxLength: 4 }), (troubles) => {
      const network = new Network(5);
      let step = 0;
      for (const { side, ready, restarted, lost } of troubles) {
        let count = 0;
        network.isLost = ({ from, to }) => side.includes(from) !== side.includes(to) || lost.includes((count += 1));
        network.seek((step += 1), ready);
        network.deliver();
        for (const index of restarted) network.restart(index);
        network.settle();
        for (const index of ready) expect(restarted.includes(index) || network.outcomes[index] !== null).toBe(true);
      }
      network.isLost = () => false;
      for (let healed = 0; healed < 4; healed += 1) {
        network.now += 5 * second;
        network.run((step += 1));
      }
      for (const index of network.all) expect(network.groupOf(index)).toEqual(network.all);
    }),
    { numRuns: 150 },
  );
});

it('answers that break the rules are counted, and the search goes on', () => {
  const network = new Network(3);
  network.seek(1, [1]);
  const [from, ticket] = [nameOf(0), '0.0'];
  const member = (index: number) => ({ peer: nameOf(index), ...profileOf(index) });
  for (const members of [[0, 2], [1], [1, 1], [1, 7]]) {
    const group = { id: 'x', step: 1, members: members.map(member), behind: [] };
    network.give(1, { type: 'message', from, message: { kind: 'GroupFormed', ticket, group, others: [] } });
  }
  network.give(1, { type: 'message', from, message: { kind: 'GroupRedirected', ticket, leader: nameOf(2) } });
  network.give(1, { type: 'message', from: 'other-00', message: { kind: 'GroupOffered' } });
  expect(network.rejected).toEqual([
    ...Array<string>(4).fill('groupInvalid'),
    'groupRedirectionInvalid',
    'groupPeerUnknown',
  ]);
  network.run(1, [0, 2]);
  expect(network.groupOf(1)).toEqual([0, 1, 2]);
});

it('the invariant finds different lists, and a search that joins twice', () => {
  const [invariant] = matchmakingProtocol.invariants;
  const joined = { group: 'g', step: 1, ticket: '0.0', members: ['a-00', 'a-01'] };
  const after = (node: string, data: ValueMap) => {
    const [state, common] = [invariant!.start(), { sequence: 0, at: 0, role: 'a', honest: true, kind: 'group-joined' }];
    invariant!.observe(state, { ...common, node: 'a-00', data: joined });
    return invariant!.observe(state, { ...common, node, data: { ...joined, ...data } }).because;
  };
  expect(after('a-01', {})).toBeUndefined();
  expect(after('a-01', { members: ['a-01'] })).toBe('a-01 and a-00 differ on the group g');
  expect(after('a-00', { group: 'h' })).toBe('a-00 joined two groups in one search');
});
