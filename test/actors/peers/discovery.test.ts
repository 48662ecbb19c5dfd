/** Searches and seeds, frame by frame, with real cryptography. Each peer under test has the id peer-00, and is a seed. */
import { describe, expect, test } from 'vitest';
import type { Message } from '../../../src/kernel/contract.ts';
import { PeerNetwork, type TestPeer } from '../../support/networks/peer-network.ts';

const discovery = { seeds: ['peer-00'] };
const seedLink = (name: string): string => `peer-00#${name}`;
const sentOf = (peer: TestPeer, kind: string): Message[] => peer.said.filter((message) => message.kind === kind);

describe('a search', () => {
  /** Ann knows only Bob's key, and has a number for him. */
  function searching(handshake = 'hardened') {
    const net = new PeerNetwork();
    const [ann, bob, eve] = [net.add('ann', { discovery }), net.add('bob'), net.add('eve', { strangers: 'accept' })];
    bob.allow(ann);
    ann.operate('encryption.set', { handshake });
    ann.operate('keyExchange.accept', { peer: bob.key, name: 'bob' });
    ann.send(bob, 7);

    const answer = (link: string, address: string, key = bob.key): void =>
      ann.hear(link, { kind: 'AddressFound', key, address });
    const finish = (): void => [1, 1, 1, 5_000].forEach((ms) => net.pass(ms));
    return { ann, bob, eve, answer, finish };
  }

  test('passes over a lying seed, and saves the address at which the key was proved', () => {
    const { ann, bob, eve, answer, finish } = searching();
    answer(seedLink('liar'), eve.address);
    answer(seedLink('honest'), bob.address);
    finish();
    expect([bob.numbers.got, eve.numbers.got, ann.refused['wrongKey']]).toEqual([[7], [], 1]);

    ann.step((actor) => actor.restart());
    // With `metIn`, the transport dials no local address.
    expect(ann.context.profile.contacts).toEqual([
      { name: 'bob', key: bob.key, address: bob.address, metIn: 'public' },
    ]);
  });

  test('takes one plain address from each seed, and a false one changes no contact', () => {
    const { ann, bob, eve, answer, finish } = searching();
    answer(seedLink('liar'), eve.address);
    answer(seedLink('liar'), bob.address);
    answer('stranger#1', bob.address);
    answer(seedLink('odd'), 'ws://bob:9091/admin');
    answer(seedLink('unasked'), eve.address, eve.key);
    finish();
    expect(sentOf(ann, 'XxHello')).toHaveLength(1);
    expect(ann.context.profile.contacts).toEqual([{ name: 'bob', key: bob.key, address: null }]);
    expect([ann.numbers.news, ann.context.outboxes]).toEqual([['bob notFound'], []]);
  });

  test.each(['peers.disconnect', 'peers.remove'])('ends with %s', (operation) => {
    const { ann, bob, answer, finish } = searching();
    ann.operate(operation, { peer: 'bob' });
    answer(seedLink('late'), bob.address);
    finish();
    expect([sentOf(ann, 'XxHello'), ann.context.outboxes]).toEqual([[], []]);
  });

  test('gives way to an address from the owner', () => {
    const { ann, bob } = searching();
    expect(ann.dial(bob)).toMatchObject({ result: { status: 'connected' } });
  });

  test('asks a seed that connects meanwhile, and no other link', () => {
    const { ann } = searching();
    for (const peer of [seedLink('late'), 'stranger#1']) ann.step((actor) => actor.tell({ type: 'linkUp', peer }));
    expect(sentOf(ann, 'AddressWanted')).toHaveLength(2);
  });

  test('does not begin under a handshake that proves no key', () => {
    const { ann } = searching('compatible');
    expect([sentOf(ann, 'AddressWanted'), ann.numbers.news]).toEqual([[], ['bob noAddress']]);
  });
});

describe('a seed', () => {
  function seeded(limits = {}) {
    const net = new PeerNetwork();
    const seed = net.add('seed', { discovery, limits });
    const newProof = (): Message => {
      const peer = net.add('other', { discovery });
      seed.hear('any#1', { kind: 'AddressOffered', key: peer.key });
      peer.hear(seedLink('seed'), seed.said.at(-1)!);
      return peer.said.at(-1)!;
    };
    const knows = ({ key }: Message): boolean => {
      seed.hear('any#1', { kind: 'AddressWanted', key: key! });
      return seed.actor.sent.length > 0;
    };
    return { net, seed, newProof, knows };
  }

  test('keeps only what the holder of a key has proved, for three minutes', () => {
    const { net, seed, newProof, knows } = seeded();
    const [proof, other] = [newProof(), newProof()];
    seed.hear('a#1', { ...proof, address: 'elsewhere' });
    seed.hear('a#1', { ...other, key: proof['key']! });
    expect([knows(proof), seed.refused]).toEqual([false, { notAuthentic: 2 }]);

    seed.hear('a#1', proof);
    net.pass(179_000);
    expect([knows(proof), seed.context.profile.contacts]).toEqual([true, []]);
    net.pass(2_000);
    seed.hear('a#1', proof);
    expect([knows(proof), seed.refused['staleProof']]).toEqual([false, 1]);
  });

  test('lets many keys of one origin displace only each other', () => {
    const { seed, newProof, knows } = seeded({ remembered: 3 });
    const proofs = Array.from({ length: 5 }, newProof);
    for (const [index, proof] of proofs.entries()) seed.hear(index === 0 ? 'home#1' : `flood#${index}`, proof);
    expect(proofs.map(knows)).toEqual([true, false, false, true, true]);
  });

  test('does not count an address for the origin that relays a later proof of it', () => {
    const { net, seed, newProof, knows } = seeded({ remembered: 3 });
    const ann = net.add('ann', { discovery });
    for (const link of ['home#1', 'liar#1']) {
      net.pass(1);
      seed.hear(link, { kind: 'AddressOffered', key: ann.key });
      ann.hear(seedLink('any'), seed.said.at(-1)!);
      seed.hear(link, ann.said.at(-1)!);
    }
    for (const proof of Array.from({ length: 4 }, newProof)) seed.hear('liar#1', proof);
    expect(knows(ann.said.at(-1)!)).toBe(true);
  });

  test('gets a limited number of proofs, at no cost to another seed', () => {
    const { net, seed } = seeded();
    const ann = net.add('ann', { discovery });
    seed.hear('any#1', { kind: 'AddressOffered', key: ann.key });
    for (let count = 0; count < 20; count += 1) ann.hear(seedLink('greedy'), seed.said.at(-1)!);
    ann.hear(seedLink('honest'), seed.said.at(-1)!);
    expect([sentOf(ann, 'AddressProved').length, ann.refused]).toEqual([17, { addressRate: 4 }]);
  });

  test('gets no word from a peer without discovery', () => {
    const { net, seed, newProof } = seeded();
    const quiet = net.add('quiet');
    const messages = [newProof(), seed.said.at(-1)!, { kind: 'AddressOffered', key: seed.key }];
    for (const message of messages) quiet.hear('peer-00', message);
    net.pass(120_000);
    expect([quiet.said, quiet.refused]).toEqual([[], { notASeed: 3 }]);
  });
});

test.each([
  [{ discovery: { seeds: ['peer-09'] } }, 'peer-09 is no peer'],
  [{ discovery, limits: 'off' }, 'needs deadlines'],
  [{ discovery, pinned: false }, 'pose as any peer'],
  [{ discovery, handshake: 'compatible' }, 'pose as any peer'],
])('%j is refused', (sessions, words) => {
  expect(() => new PeerNetwork().add('ann', sessions)).toThrow(words);
});
