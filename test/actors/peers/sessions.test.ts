/** Sessions between peers, frame by frame, with real cryptography. */
import * as Schema from 'effect/Schema';
import { describe, expect, test } from 'vitest';
import { operations, peer as role } from '../../../src/actors/peers/peer.ts';
import { choose } from '../../../src/kernel/draws.ts';
import { actorHarness } from '../../../src/testing/actor-harness.ts';
import { friends, PeerNetwork } from '../../support/networks/peer-network.ts';

const connected = { result: { status: 'connected' } };
const compatible = { handshake: 'compatible' };
const upTo = (count: number) => Array.from({ length: count }, (_, index) => index);
const hello = (number: number) => ({
  kind: 'XxHello',
  session: `s${number}`,
  version: '1.0',
  ephemeral: new Uint8Array(32).fill(number + 9),
});
const fewOffences = { offenceRate: { burst: 2, every: '1m' }, banFor: '5s' };

describe.each([{ pattern: 'XX' }, { pattern: 'XK' }, { pattern: 'IK' }, compatible])('%j', (sessions) => {
  test('connects on demand, and refuses replayed, reflected and unsealed frames', () => {
    const { net, ann, bob } = friends(sessions);
    ann.send(bob, 1, 2);
    const first = net.flying[0]!.message;
    ann.hear(bob.address, first);
    net.deliver();
    const { link, message } = net.arrived.at(-1)!;
    bob.hear(link, message);
    bob.hear('eve#1', first);
    bob.hear(link, { kind: 'Number', value: 9 });
    ann.hear(bob.address, message);
    bob.send(ann, 3);
    net.deliver();
    expect([ann.numbers.got, bob.numbers.got]).toEqual([[3], [1, 2]]);
    expect([ann.refused['reflected'], bob.refused['replayed']]).toEqual([1, 2]);
  });

  test('keeps a stranger waiting until the owner accepts its fingerprint', () => {
    const net = new PeerNetwork();
    const [ann, bob] = [net.add('ann', sessions), net.add('bob', sessions)];
    expect(ann.dial(bob)).toMatchObject({ result: { status: 'awaitingAcceptance' } });
    ann.send(bob, 1);
    const { result } = bob.operate('peers.list') as { result: { requests: { fingerprint: string }[] } };
    expect(result).toMatchObject({ peers: [], requests: [{ key: ann.key, address: 'ann' }] });
    expect(Schema.is(operations[0]!.result)(result)).toBe(true);
    expect(bob.numbers.got).toEqual([]);
    bob.operate('keyExchange.accept', { peer: result.requests[0]!.fingerprint, name: 'ann' });
    expect(bob.numbers.got).toEqual([1]);
  });

  test('refuses what is not on the allowlist, another version and bad keys, and keeps nothing of them', () => {
    const net = new PeerNetwork();
    const [ann, bob] = [net.add('ann', sessions), net.add('bob', { ...sessions, strangers: 'refuse' })];
    expect(ann.dial(bob)).toEqual({ declined: 'notAllowed' });
    const first = net.arrived[0]!.message;
    const withKey = (key: Uint8Array) => ({
      ...first,
      ...('key' in first ? { key, challenge: key } : { ephemeral: key }),
    });
    for (const bad of [{ ...first, version: '2.0' }, withKey(new Uint8Array(32)), withKey(new Uint8Array(31))]) {
      bob.hear('eve#1', bad);
    }
    expect(bob.refused).toEqual({ notAllowed: 1, otherVersion: 1, badKey: 1 });
    expect(bob.actor.refusals).toEqual([`${first.kind} from eve#1: schema`]);
    expect([bob.context.sessions, bob.actor.secrets.length, bob.said.at(-1)!.kind]).toEqual([[], 1, 'LinkClosed']);
  });
});

describe('authentication', () => {
  test.each([
    [{}, 'wrongKey'],
    [{ pattern: 'XK' }, 'notAuthentic'],
    [{ pinned: false }, null],
    [compatible, null],
  ])('%j meets another key at the address: %s', (sessions, declined) => {
    const { net, ann, bob } = friends(sessions);
    const eve = net.add('eve', { ...sessions, strangers: 'accept' });
    const outcome = ann.dial({ name: 'bob', key: bob.key, address: eve.address });
    expect(outcome).toMatchObject(declined === null ? { result: { key: eve.key } } : { declined });
    expect(eve.context.profile.contacts).toHaveLength(declined === null ? 1 : 0);
  });

  test('neither end falls back to the other handshake, and a change ends the sessions', () => {
    const { ann, bob } = friends({}, compatible);
    expect([ann.dial(bob), bob.dial(ann)]).toEqual([{ declined: 'otherHandshake' }, { declined: 'otherHandshake' }]);
    ann.operate('encryption.set', compatible);
    expect(ann.dial(bob)).toMatchObject(connected);
    ann.operate('encryption.set', { handshake: 'hardened' });
    expect([ann.context.sessions, bob.context.sessions]).toEqual([[], []]);
  });

  test('no part hears a stranger that does not wait', () => {
    const net = new PeerNetwork();
    const [ann, bob] = [net.add('ann', compatible), net.add('bob', compatible)];
    ann.allow(bob);
    ann.send(bob, 1);
    net.deliver(1);
    const { deferred: _, ...reply } = net.flying.pop()!.message;
    ann.hear(bob.address, reply);
    net.deliver();
    expect([bob.numbers.got, bob.refused]).toEqual([[], { notAccepted: 1 }]);
  });

  test('without limits, a refusal changes no state and no timer runs', () => {
    const { ann, bob } = friends({ limits: 'off', answers: 1 });
    ann.dial(bob);
    const before = bob.actor.snapshot;
    bob.hear('eve#1', hello(1));
    expect([bob.actor.rejected, bob.actor.snapshot, bob.actor.timers]).toEqual([['tooManyHandshakes'], before, []]);
  });
});

describe('traffic', () => {
  test.each(upTo(8))('simultaneous dials leave one session and lose nothing (order %i)', (seed) => {
    const { net, ann, bob } = friends();
    for (const number of upTo(12)) {
      ann.send(bob, number);
      bob.send(ann, number);
      net.deliver(2, (frames) => choose(seed, `${number} ${frames}`, frames));
    }
    net.deliver();
    for (const { numbers } of [ann, bob]) expect(numbers.got.toSorted((a, b) => a - b)).toEqual(upTo(12));
    expect([...ann.context.sessions, ...bob.context.sessions].map(({ side }) => side).sort()).toEqual([
      'initiator',
      'responder',
    ]);
  });

  test('concurrent sends are paced to the rate, in order, within a bounded queue', () => {
    const { net, ann, bob } = friends({ limits: { queue: 30, messageRate: { burst: 10, every: '20ms' } } });
    ann.send(bob, ...upTo(31));
    bob.send(ann, ...upTo(30));
    for (const _ of upTo(8)) net.pass(100);
    expect([ann.numbers.got, bob.numbers.got, ann.refused, bob.refused]).toEqual([
      upTo(30),
      upTo(30),
      { queueFull: 1 },
      {},
    ]);
  });

  test('a sender above the rate loses messages, and is not banned', () => {
    const { net, ann, bob } = friends({}, { limits: { ...fewOffences, messageRate: { burst: 3, every: '1s' } } });
    ann.send(bob, ...upTo(9));
    net.deliver();
    net.pass(1_000);
    ann.send(bob, 9);
    net.deliver();
    expect([bob.numbers.got, bob.refused]).toEqual([[0, 1, 2, 9], { messageRate: 6 }]);
  });

  test('an orderly close delivers what is in flight, and erases the keys', () => {
    const { ann, bob } = friends();
    ann.dial(bob);
    bob.send(ann, 1);
    expect(ann.operate('peers.disconnect')).toEqual({ result: { closed: 1 } });
    expect(ann.said.slice(-2)).toMatchObject([
      { kind: 'SessionClosed', code: 1004 },
      { kind: 'LinkClosed', code: 1004 },
    ]);
    expect([ann.numbers.got, bob.numbers.news]).toEqual([[1], ['ann disconnected']]);
    expect([ann.actor.secrets.length, bob.actor.secrets.length]).toEqual([1, 1]);
  });

  test('a new key exchange of either end replaces the session', () => {
    const { ann, bob } = friends();
    for (const [from, to] of [
      [ann, bob],
      [ann, bob],
      [bob, ann],
      [ann, bob],
    ] as const) {
      expect(from.dial(to)).toMatchObject(connected);
      expect([from.context.sessions, to.context.sessions]).toMatchObject([
        [{ side: 'initiator' }],
        [{ side: 'responder' }],
      ]);
    }
    expect([ann.numbers.news, bob.numbers.news]).toEqual([[], []]);
  });

  test('pings keep an idle session, and 40 s of silence end it', () => {
    const { net, ann, bob } = friends();
    ann.dial(bob);
    for (const _ of upTo(3)) net.pass(30_000);
    ann.step((actor) => actor.pass(39_999));
    expect(ann.numbers.news).toEqual([]);
    ann.step((actor) => actor.pass(1));
    expect([ann.numbers.news, ann.said.at(-2)]).toMatchObject([['bob silent'], { code: 1003 }]);
  });

  test.each([
    [2, [1], []],
    [3, [], ['bob reset']],
  ])('a dial whose link breaks %i times', (breaks, got, news) => {
    const { net, ann, bob } = friends();
    ann.send(bob, 1);
    for (const _ of upTo(breaks)) {
      net.flying.length = 0;
      ann.step((actor) => actor.tell({ type: 'linkDown', peer: bob.address, reason: 'reset' }).pass(1_000));
    }
    net.deliver();
    expect([bob.numbers.got, ann.numbers.news]).toEqual([got, news]);
  });

  test('a handshake has 10 s at both ends', () => {
    const { net, ann, bob } = friends();
    ann.send(bob, 1);
    net.deliver(1);
    for (const peer of [ann, bob]) {
      peer.step((actor) => actor.pass(10_000));
      expect([peer.refused, peer.context.sessions, peer.context.outboxes]).toEqual([{ handshakeTimeout: 1 }, [], []]);
    }
  });
});

describe('limits', () => {
  test('an address is capped, slowed, and banned for a time', () => {
    const { net, ann, bob } = friends({
      limits: { ...fewOffences, perAddress: 2, timeout: '4s', addressRate: { burst: 3, every: '1s' } },
    });
    for (const number of upTo(6)) bob.hear(`eve#${number}`, hello(number));
    expect(bob.refused).toEqual({ addressFull: 1, addressRate: 2, banned: 1 });
    expect(ann.dial(bob)).toMatchObject(connected);
    net.pass(5_000);
    bob.hear('eve#9', hello(9));
    expect(bob.said.at(-1)!.kind).toBe('XxReply');
  });

  test('a flood from many addresses fills no table, and does not displace the handshake of a contact', () => {
    const { net, ann, bob } = friends({ limits: { handshakes: 3, remembered: 4 } });
    ann.send(bob, 1);
    net.deliver(1);
    for (const number of upTo(12)) bob.hear(`eve${number}#1`, hello(number));
    expect(bob.context.sessions).toHaveLength(3);
    expect(Math.max(...Object.values(bob.context.profile.tables).map(({ length }) => length))).toBe(4);
    net.deliver();
    expect(bob.numbers.got).toEqual([1]);
  });

  test('at the cap a stranger is refused, and a contact takes the place of a guest', () => {
    const { net, ann, bob } = friends({ strangers: 'accept', limits: { connections: 1 } });
    const [eve, ivy] = [net.add('eve'), net.add('ivy')];
    expect([eve.dial(bob), ivy.dial(bob), ann.dial(bob)]).toMatchObject([
      connected,
      { declined: 'tooManyConnections' },
      connected,
    ]);
    expect([eve.numbers.news, bob.context.profile.contacts.length]).toEqual([['bob evicted'], 1]);
  });

  test('a key opens sessions at a bounded rate', () => {
    const { ann, bob } = friends({ limits: { identityRate: { burst: 2, every: '1m' } } });
    for (const _ of upTo(3)) ann.dial(bob);
    expect(bob.refused).toEqual({ identityRate: 1 });
  });

  test('a key is banned for a time for what it sends', () => {
    const { net, ann, bob } = friends({ limits: fewOffences });
    ann.send(bob, -1, -1, -1);
    net.deliver();
    expect([ann.dial(bob), bob.dial(ann)]).toEqual([{ declined: 'keyBanned' }, { declined: 'keyBanned' }]);
    expect(bob.operate('peers.list')).toMatchObject({ result: { peers: [{ status: 'banned' }] } });
    net.pass(5_000);
    expect(ann.dial(bob)).toMatchObject(connected);
  });

  test('frames forged on the link of a contact neither ban it nor end its session', () => {
    const { net, ann, bob } = friends({ limits: fewOffences });
    ann.dial(bob);
    const { link, id: session } = bob.context.sessions[0]!;
    for (const number of upTo(5)) {
      bob.hear(link, { kind: 'Sealed', session, body: new Uint8Array(40).fill(number) });
      bob.hear(link, { kind: 'HandshakeRefused', session, reason: 'banned' });
      bob.hear(link, { kind: 'LinkClosed', code: 1000, reason: 'banned' });
      for (const from of [link, '127.0.0.1#1']) bob.hear(from, { ...hello(number), version: '0' });
    }
    ann.send(bob, 1);
    net.deliver();
    expect([bob.numbers, bob.context.profile.tables.bans]).toEqual([{ got: [1], news: [] }, []]);
  });
});

describe('an address that a peer tells', () => {
  test.each([
    ['ws://a.test:1/ws', true],
    ['[::1]:1', true],
    ['ws://a.test/reboot', false],
    ['ws://a.test/ws/../reboot', false],
    ['ws:a/b', false],
  ])('%s is kept: %s', (told, isKept) => {
    const net = new PeerNetwork();
    const [ann, bob, address] = [net.add('ann', { advertise: told }), net.add('bob'), isKept ? told : null];
    ann.dial(bob);
    bob.operate('keyExchange.accept', { peer: ann.key, name: 'zoe' });
    bob.operate('numbers.introduce', { key: 'ab'.repeat(32), address: told });
    const peers = [
      { address, introduced: true },
      { address, introduced: false },
    ];
    expect(bob.operate('peers.list')).toMatchObject({ result: { peers } });
  });

  test('is dialled with the range of its caller, also after a restart or renaming, until the owner writes it', () => {
    const net = new PeerNetwork();
    const address = 'ws://ann.test:9091/ws';
    const [ann, bob] = [net.add('ann.test', { advertise: address }), net.add('bob')];
    ann.dial(bob);
    bob.operate('keyExchange.accept', { peer: ann.key, name: 'ann' });
    bob.operate('keyExchange.accept', { peer: ann.key, name: 'zoe' });
    const dialled = (): string | undefined => {
      bob.step((actor) => actor.restart());
      bob.ends.clear();
      bob.operate('keyExchange.start', { peer: 'zoe' });
      return [...bob.ends.keys()][0];
    };
    expect(dialled()).toBe(`${address}?met=public`);
    bob.operate('keyExchange.accept', { peer: 'zoe', address });
    expect(dialled()).toBe(address);
  });

  test.each([
    ['10.0.0.1:1', '192.168.0.2:1', 'private'],
    ['10.0.0.1:1', 'any.test:1', 'public'],
    ['10.0.0.1:1', '127.0.0.1:1', 'public'],
    ['far.test:1', '10.0.0.2:1', 'public'],
  ])('a contact at %s introduces %s for the range %s', (place, address, metIn) => {
    const [bob, by] = [new PeerNetwork().add('bob'), 'cd'.repeat(32)];
    bob.operate('keyExchange.accept', { peer: by, address: place });
    expect(bob.operate('numbers.introduce', { key: 'ab'.repeat(32), address, by })).toMatchObject({
      result: { metIn },
    });
  });

  test('is not shielded from bans by an introduction', () => {
    const { net, bob } = friends({ limits: fewOffences });
    const eve = net.add('eve');
    bob.operate('numbers.introduce', { key: eve.key, address: eve.address });
    expect(eve.dial(bob)).toMatchObject(connected);
    for (const number of upTo(4)) bob.hear('eve#9', { ...hello(number), version: '0' });
    expect(bob.refused).toEqual({ otherVersion: 3, banned: 1 });
  });
});

describe('the owner', () => {
  test.each(['XX', 'IK'])(
    'finds identity, settings and contacts with their advertised addresses after a restart (%s)',
    (pattern) => {
      const net = new PeerNetwork();
      const [ann, bob] = [net.add('ann', { pattern, advertise: 'ws://ann:9091/ws' }), net.add('bob', { pattern })];
      ann.dial(bob);
      bob.operate('keyExchange.accept', { peer: ann.key, name: 'ann' });
      bob.operate('encryption.set', { mode: 'rsa' });
      bob.step((actor) => actor.restart());
      bob.send(ann, 1);
      expect(bob.operate('encryption.get')).toEqual({ result: { handshake: 'hardened', mode: 'rsa' } });
      ann.send(bob, 2);
      net.deliver();
      expect([ann.numbers.got, bob.numbers.got]).toEqual([[1], [2]]);
    },
  );

  test('keeps the sound records beside damaged ones', () => {
    const value = { name: 'bob', key: 'ab'.repeat(32), address: null };
    const records = {
      'sessions/contact/a': { format: 1, value },
      'sessions/contact/b': { format: 2, value },
      'sessions/encryption': 7,
    };
    const { outcomes } = actorHarness(role, { records }).operate('peers.list').operate('encryption.get');
    expect(outcomes).toMatchObject([
      { result: { peers: [value], refused: { damagedRecord: 2 } } },
      { result: { handshake: 'hardened' } },
    ]);
  });

  test('removes a contact for good, and turns a request away', () => {
    const { ann, bob } = friends();
    ann.dial(bob);
    bob.operate('peers.remove', { peer: 'ann' });
    expect([bob.actor.stored, bob.numbers.news.at(-1)]).toEqual([{}, 'ann removed']);
    expect(ann.dial(bob)).toMatchObject({ result: { status: 'awaitingAcceptance' } });
    bob.operate('peers.remove', { peer: ann.key });
    expect([ann.context.sessions, ann.context.outboxes]).toEqual([[], []]);
  });

  test('renames a contact, which keeps its session', () => {
    const net = new PeerNetwork();
    const [ann, bob] = [net.add('ann', {}), net.add('bob', {})];
    ann.dial(bob);
    bob.operate('keyExchange.accept', { peer: ann.key });
    bob.operate('keyExchange.accept', { peer: ann.key, name: 'ann' });
    expect(bob.operate('peers.list')).toMatchObject({ result: { peers: [{ name: 'ann', status: 'connected' }] } });
    expect(Object.values(bob.actor.stored)).toMatchObject([{ value: { name: 'ann' } }]);
    bob.send(ann, 1);
    ann.send(bob, 2);
    net.deliver();
    expect([ann.numbers.got, bob.numbers.got]).toEqual([[1], [2]]);
  });

  test('is told why an operation fails, which then changes nothing', () => {
    const [key, other] = ['ab'.repeat(32), 'cd'.repeat(32)];
    const ann = new PeerNetwork().add('ann', { contacts: [{ name: 'bob', key }] });
    const before = ann.operate('peers.list');
    for (const [name, input, declined] of [
      ['peers.lost', {}, 'unknownOperation'],
      ['encryption.set', { mode: 'rot13' }, 'badInput'],
      ['encryption.set', { m: 1 }, 'badInput'],
      ['keyExchange.start', { key: 'ab' }, 'badInput'],
      ['keyExchange.start', { address: 'x:1' }, 'keyRequired'],
      ['keyExchange.start', { peer: 'bob' }, 'noAddress'],
      ['keyExchange.accept', { peer: ann.key }, 'ownKey'],
      ['keyExchange.accept', { peer: other, name: 'bob' }, 'nameTaken'],
      ['keyExchange.accept', { peer: 'eve' }, 'unknownPeer'],
      ['keyExchange.accept', { peer: key, name: 'rob' }, 'keyHasAnotherName'],
      ['peers.remove', { peer: 'bob' }, 'configured'],
    ] as const) {
      expect(ann.operate(name, input)).toEqual({ declined });
    }
    expect(ann.operate('peers.list')).toEqual(before);
    expect(ann.actor.operate('keyExchange.accept', { peer: other }).saveFailed().outcomes.at(-1)).toEqual({
      declined: 'saveFailed',
    });
    expect(ann.context.profile.contacts).toHaveLength(1);
  });
});

test('a silent session is pinged after limits.pingAfter, and ends 10 s later', () => {
  const { ann, bob } = friends({ limits: { pingAfter: '3s' } });
  ann.dial(bob);
  ann.step((actor) => actor.pass(12_999));
  expect(ann.numbers.news).toEqual([]);
  ann.step((actor) => actor.pass(1));
  expect(ann.numbers.news).toEqual(['bob silent']);
});

test.each([
  ['5s', undefined],
  ['7s', 1],
])(
  'with limits.rememberFor %s, a handshake that is replayed after 6 s is refused %s times',
  (rememberFor, refusals) => {
    const { net, bob } = friends({ limits: { rememberFor, timeout: '1s' } });
    bob.hear('eve#1', hello(1));
    net.pass(6_000);
    bob.hear('eve#2', hello(1));
    expect(bob.refused['replayed']).toBe(refusals);
  },
);
