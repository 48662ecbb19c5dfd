/** Requests, scores, the nearest peers and remote control. */
import { expect, test } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { drawUniform, seedKey } from '../../../../src/kernel/draws.ts';
import { compareText } from '../../../../src/kernel/ids.ts';
import { writeTar } from '../../../../src/protocols/peers/bundles/tar.ts';
import { buildKdTree, nearestIn, type KdTree } from '../../../../src/protocols/peers/requests/kd-tree.ts';
import { nearestPeers, scored, unrated } from '../../../../src/protocols/peers/requests/rules.ts';
import { WorkNetwork } from '../../../support/networks/work-network.ts';

const pointsOf = (seed: number, count: number, side: number) =>
  Array.from({ length: count }, (_, index) => ({
    name: `p${index}`,
    point: [0, 1, 2, 3].map((axis) => Math.floor(side * drawUniform(seedKey(seed, 0), axis, index))),
  }));
const ratings = (network: WorkNetwork) => network.ask('ann', 'peers.nearest')['peers'];

test('the k-d tree finds what brute force finds, also among equal points', () => {
  for (let seed = 0; seed < 200; seed += 1) {
    const [query, ...points] = pointsOf(seed, seed + 1, seed % 2 === 0 ? 3 : 1_000);
    const expected = points
      .map(({ name, point }) => ({
        name,
        distance: Math.sqrt(point.reduce((sum, x, axis) => sum + (x - query!.point[axis]!) ** 2, 0)),
      }))
      .sort((a, b) => a.distance - b.distance || compareText(a.name, b.name));
    expect(nearestIn(buildKdTree(points), query!.point, seed % 13)).toEqual(expected.slice(0, seed % 13));
  }
});

test('a search reads less than a tenth of 2,000 points', () => {
  const read = new Set<string>();
  const watched = (tree: KdTree): KdTree =>
    tree && {
      ...tree,
      below: watched(tree.below),
      above: watched(tree.above),
      get point() {
        read.add(tree!.name);
        return tree!.point;
      },
    };
  expect(nearestIn(watched(buildKdTree(pointsOf(1, 2_000, 1_000))), [0, 0, 0, 0], 3)).toHaveLength(3);
  expect(read.size).toBeLessThan(200);
});

test('each axis has its weight, and scores stay within 0 and 100', () => {
  const ideal = { score: 100, latencyMs: 0, hops: 0, km: 0 };
  const peers = Object.entries({ latencyMs: 10, hops: 10, km: 10, score: 90 }).map(
    ([axis, x]) => [axis, { ...ideal, [axis]: x }] as const,
  );
  expect(nearestPeers(peers, 4).map(({ name, distance }) => `${name} ${distance}`)).toEqual([
    'km 2',
    'hops 7',
    'latencyMs 10',
    'score 12',
  ]);
  expect([scored(ideal, 'success').score, scored({ ...unrated, score: 2 }, 'failure').score]).toEqual([100, 0]);
});

test('statistics of many peers take one time-out in all, and scores are saved', () => {
  const network = new WorkNetwork('ann', ['bob', 'dead', 'mute', 'slow'], ['friend']);
  network.kill('dead');
  network.latencyMs['slow'] = 11_000;
  network.alter = (message, from) => (from === 'mute' ? undefined : message);
  const began = network.now;
  expect(network.ask('ann', 'work.stats')).toMatchObject({
    peers: [{ peer: 'bob', state: 'started', rounds: 0 }],
    errors: [
      { peer: 'dead', code: 1005 },
      { peer: 'friend', code: 1002 },
      { peer: 'mute', code: 1005 },
      { peer: 'slow', code: 1005 },
    ],
  });
  expect(network.now - began).toBe(10e6);
  network.run(5.1);
  expect(network.rejected).toEqual(['unauthorizedRequest', 'unexpectedReply']);
  network.start('ann');
  expect(ratings(network)).toMatchObject([
    { score: 51, latencyMs: 2 },
    { score: 50 },
    { score: 47 },
    { score: 47 },
    { score: 47 },
  ]);
});

test('replies find their requests in any order, and only from the peer that was asked', () => {
  const network = new WorkNetwork('ann', ['bob', 'eve']);
  network.latencyMs['bob'] = 500;
  const slow = network.begin('ann', 'work.logs', { peer: 'bob' });
  network.nodes
    .get('eve')!
    .send('ann', { kind: 'Logs', replyTo: network.observations.at(-1)!.data['id']!, lines: ['forged'] });
  network.run(0.1);
  network.latencyMs['bob'] = 1;
  expect(network.ask('ann', 'work.note', { peer: 'bob', text: 'hello' })).toEqual({ state: 'started' });
  expect(slow()).toEqual({ lines: [expect.stringContaining('note from ann: hello')] });
  expect(network.rejected).toEqual(['unexpectedReply']);
});

test('a reply of the wrong kind is a failure', () => {
  const network = new WorkNetwork('ann', ['bob']);
  network.alter = (message) =>
    message.kind === 'WorkAck' ? { kind: 'Logs', replyTo: message['replyTo']!, lines: [] } : message;
  expect(() => network.ask('ann', 'work.stop', { peer: 'bob' })).toThrow(
    'bob: it replied Logs, not WorkAck (error 1001)',
  );
  expect(ratings(network)).toMatchObject([{ score: 45 }]);
  expect(() => network.ask('ann', 'work.stop', { peer: 'bobb' })).toThrow('no peer is named "bobb"');
});

test('a contact can do nothing before it is authorised, after that is withdrawn, or after it was removed', () => {
  const network = new WorkNetwork('ann', ['withdrew', 'removed'], ['friend']);
  network.ask('withdrew', 'work.authorize', { peer: 'ann', allowed: false });
  network.start('withdrew');
  const { names } = network;
  network.names = [];
  network.start('removed');
  network.names = names;
  const inputs: Record<string, ValueMap> = {
    'work.start': {},
    'work.stop': {},
    'work.logs': {},
    'work.pause': { seconds: 9 },
    'work.note': { text: 'a' },
    'peers.ping': {},
    'bundle.send': { name: 'a', tar: network.blobs.write(writeTar([])) },
  };
  for (const peer of names.slice(1)) {
    for (const [name, input] of Object.entries(inputs)) {
      expect(() => network.ask('ann', name, { ...input, peer })).toThrow('error 1002');
    }
    expect(network.ask(peer, 'work.status')).toMatchObject({ state: 'started', authorized: [], bundles: [], log: [] });
  }
});

test('a stop outlasts a restart, and a pause ends by itself', () => {
  const network = new WorkNetwork('ann', ['bob']);
  const ask = (name: string, input: ValueMap = {}) => network.ask('ann', name, { peer: 'bob', ...input })['state'];
  ask('work.stop');
  network.start('bob');
  expect([ask('peers.ping'), ask('work.start'), ask('work.pause', { seconds: 5 })]).toEqual([
    'stopped',
    'started',
    'paused',
  ]);
  network.run(5);
  expect(ask('peers.ping')).toBe('started');
});

test.each([1, 2])('packets of generation %i are verified and dispatched', (generation) => {
  const network = new WorkNetwork('ann', ['bob']);
  const ping = (threatScore: number) => network.ask('ann', 'peers.ping', { peer: 'bob', generation, threatScore });
  expect(ping(50_000)).toEqual({ state: 'started', latencyMs: 2 });
  expect(() => ping(50_001)).toThrow('threatScoreExceeded');
  network.alter = (sent) =>
    sent.kind === 'Packet' ? { ...sent, packet: (sent['packet'] as Uint8Array).slice().fill(0, -1) } : sent;
  expect(() => ping(0)).toThrow('badMac');
  expect(network.rejected).toEqual(['threatScoreExceeded', 'invalidPacket']);
});

test('at most 256 requests are under way', () => {
  const network = new WorkNetwork('ann', ['bob']);
  const results = Array.from({ length: 257 }, () => network.begin('ann', 'work.logs', { peer: 'bob' }));
  expect(results[256]).toThrow('256 requests are under way');
});
