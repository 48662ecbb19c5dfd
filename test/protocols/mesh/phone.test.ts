/** One phone at a time, with real cryptography. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { phone } from '../../../src/actors/mesh/phone.ts';
import { encode, type Value } from '../../../src/kernel/codec.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { bounds } from '../../../src/protocols/mesh/bounds.ts';
import { buildFilter } from '../../../src/protocols/mesh/filter.ts';
import { framesOf } from '../../../src/protocols/mesh/fragments.ts';
import { decodePacket, encodePacket, packetOf, packetTypes, type Packet } from '../../../src/protocols/mesh/packet.ts';
import {
  fanOut,
  findSeen,
  lastShownRecord,
  nothingShown,
  restoreShown,
  withSeen,
  withShown,
  type Seen,
} from '../../../src/protocols/mesh/rules.ts';
import { actorHarness, type ActorHarness } from '../../../src/testing/actor-harness.ts';

const [left, right, third, fourth] = ['phone-11', 'phone-12', 'phone-13', 'phone-14'];
const stranger = '0123456789abcdef';

/** Of the first two phones, so that a message of phone-00 is for phone-01. */
function linked(self: string, mesh: Record<string, unknown> = {}, neighbours = [left, right]): ActorHarness {
  const sections = { mesh: { messages: 0, posts: 0, long: '0%', sendFrom: '1s', sendUntil: '1s', ...mesh } };
  const harness = actorHarness(phone, { self, nodes: { phone: 2 }, sections });
  for (const peer of neighbours) harness.tell({ type: 'linkUp', peer });
  return harness;
}

const hear = (harness: ActorHarness, from: string, packet: Packet): ActorHarness =>
  harness.hear(from, { kind: 'MeshFrame', bytes: encodePacket(packet) });
const sentBy = ({ sent }: ActorHarness, type: number): (Packet & { to: string })[] =>
  sent
    .map(({ to, message }) => ({ ...(decodePacket(message['bytes'] as Uint8Array) as Packet), to }))
    .filter((one) => one.type === type);
const relayed = (harness: ActorHarness): string[] =>
  sentBy(harness.pass(220), packetTypes.post).map(({ to, ttl }) => `${to} ${ttl}`);
const emptySync = (wantsAnnounce = 0): Packet =>
  packetOf(packetTypes.sync, stranger, 0, Uint8Array.of(wantsAnnounce, ...buildFilter([], 0)));
const handedTo = (harness: ActorHarness, to: string): number[] =>
  sentBy(hear(harness, to, emptySync()), packetTypes.envelope).map(({ ttl }) => ttl);

const post = sentBy(linked('phone-00', { posts: 1 }).pass(1_000), packetTypes.post)[0]!;

/** A sender whose floods have brought no receipt, with its direct packet and an envelope. */
function sender(mesh: Record<string, unknown> = {}) {
  const harness = linked('phone-00', { messages: 1, ...mesh });
  const [direct] = sentBy(harness.pass(1_000), packetTypes.direct);
  return {
    harness,
    direct: direct!,
    envelope: sentBy(hear(harness.pass(2_000), left, emptySync()), packetTypes.envelope)[0]!,
  };
}

describe('flooding', () => {
  it('passes a post on once, with one TTL less, and not back', () => {
    const relay = hear(linked('phone-02'), left, post);
    expect(relay.sent).toEqual([]);
    expect(relayed(relay)).toEqual([`${right} 6`]);
    expect(relayed(hear(relay, right, post))).toEqual([]);
  });

  it('spares a neighbour that has sent a duplicate, and cancels after two', () => {
    const [one, two] = [0, 1].map(() =>
      hear(hear(linked('phone-02', {}, [left, right, third, fourth]), left, post), right, post),
    );
    expect(relayed(one!)).toEqual([`${third} 6`, `${fourth} 6`]);
    expect(relayed(hear(two!, third, post))).toEqual([]);
  });

  it('is not ended by a forged copy or a lowered TTL that comes first', () => {
    const relay = linked('phone-02', {}, [left, right, third]);
    const forgeries = {
      badSignature: { payload: post.payload.with(70, 0) },
      unsigned: { signature: null },
      wrongSender: { sender: stranger },
      badTtl: { ttl: 8 },
      unknownType: { type: 0x7f },
      fromTheFuture: { timestampMs: 200_000 },
      badReceipt: { type: packetTypes.receipt },
    };
    for (const [reason, change] of Object.entries(forgeries)) {
      expect(hear(relay, third, { ...post, ...change }).rejected).toEqual([reason]);
    }
    expect(relay.context).toMatchObject({ seen: [], posts: [], relays: [] });
    expect(relayed(hear(relay, third, { ...post, ttl: 1 }))).toEqual([]);
    expect(relayed(hear(relay, left, post))).toEqual([`${right} 6`, `${third} 6`]);
  });

  it('limits the floods of one link, and goes on with another', () => {
    const relay = linked('phone-02');
    const flood = (from: string, number: number) =>
      hear(relay, from, packetOf(packetTypes.direct, stranger, number, new Uint8Array(0))).rejected;
    expect(Array.from({ length: 52 }, (_, number) => flood(left, number)).flat()).toEqual([
      'tooManyFloods',
      'tooManyFloods',
    ]);
    expect([flood(right, 99), flood(third, 100)]).toEqual([[], ['notANeighbour']]);
  });

  it.each([
    ['another long packet', { timestampMs: 1 }],
    ['the same with a higher TTL', { ttl: 7 }],
  ])('counts each fragment of a flood against that limit, and so refuses %s', (_, change) => {
    const relay = linked('phone-02');
    const long = packetOf(packetTypes.direct, stranger, 0, new Uint8Array(16_000), { ttl: 2 });
    const flood = (packet: Packet) =>
      framesOf(packet).flatMap((bytes) => relay.hear(left, { kind: 'MeshFrame', bytes }).rejected);
    expect([flood(long), flood({ ...long, ...change })]).toEqual([[], ['tooManyFloods']]);
  });

  it('chooses about log₂ of many neighbours, by the packet', () => {
    const many = Array.from({ length: 16 }, (_, index) => `phone-${index}`);
    expect([0, 1, 3, 5, 16].map((count) => fanOut(many.slice(0, count), 'a').length)).toEqual([0, 1, 3, 4, 5]);
    expect(fanOut(many, 'a')).not.toEqual(fanOut(many, 'b'));
  });

  it('remembers a thousand packets, for five minutes', () => {
    let seen: Seen[] = [];
    for (let at = 0; at <= bounds.seen; at += 1) seen = withSeen(seen, { id: `${at}`, ttl: 1, at });
    expect([seen.length, findSeen(seen, '0'), findSeen(seen, '1')?.at]).toEqual([bounds.seen, undefined, 1]);
    expect(withSeen(seen, { id: 'late', ttl: 1, at: 301_000_000 })).toHaveLength(1);
  });
});

describe('a private message', () => {
  it('is sealed, is shown once it is saved, and is acknowledged', () => {
    const { harness, direct } = sender();
    expect(Buffer.from(direct.payload).includes('from phone-00')).toBe(false);
    const recipient = hear(linked('phone-01'), left, direct);
    expect([recipient.sent, recipient.observed.map(({ kind }) => kind)]).toEqual([[], ['mesh-flood-taken']]);
    expect(recipient.saved().observed).toMatchObject([{ kind: 'mesh-delivered', data: { by: 'direct', hops: 1 } }]);
    const [receipt] = sentBy(recipient, packetTypes.receipt);
    expect(hear(harness, left, receipt!).observed).toContainEqual(
      expect.objectContaining({ kind: 'mesh-acknowledged' }),
    );
    expect(sentBy(harness.pass(60_000), packetTypes.direct)).toEqual([]);
  });

  it('is flooded as often as `attempts` says', () => {
    expect(
      sentBy(linked('phone-00', { messages: 1, attempts: 3 }, [left]).pass(200_000), packetTypes.direct),
    ).toHaveLength(3);
  });

  it('opens for no other phone, and not after a change', () => {
    const { direct } = sender();
    const other = linked('phone-02');
    const { sender: recipient } = sentBy(hear(other, left, emptySync(1)), packetTypes.announce)[0]!;
    expect(hear(other, left, { ...direct, recipient }).rejected).toEqual(['notAuthentic']);
    const changed = { ...direct, payload: direct.payload.with(0, direct.payload[0]! ^ 1) };
    expect(hear(linked('phone-01'), left, changed).rejected).toEqual(['notAuthentic']);
  });

  it('is not shown again after a restart, but is after a failed save', () => {
    const { direct, envelope } = sender();
    const recipient = hear(hear(linked('phone-01'), left, direct).saveFailed(), left, direct).saved();
    expect(recipient.observed).toMatchObject([{ kind: 'mesh-delivered' }]);
    hear(recipient.restart().tell({ type: 'linkUp', peer: left }), left, envelope);
    expect([recipient.waiting.saves, sentBy(recipient, packetTypes.receipt).length]).toEqual([[], 1]);
  });

  it('is forgotten only together with all that are as old, on the disk too, in records that fit', () => {
    let shown = nothingShown;
    const disk: Record<string, Value> = {};
    for (let time = 0; time < bounds.shown + 5; time += 1) {
      shown = withShown(shown, `${time}`.padStart(32), time);
      const [key, record] = lastShownRecord(shown);
      disk[key] = record;
    }
    expect(Math.max(...Object.values(disk).map((record) => encode(record).length))).toBeLessThan(
      limits.inlineValueBytesMax,
    );
    for (const { floorMs, messages } of [shown, restoreShown(disk, [], 9_000)]) {
      expect([floorMs, messages.length, Math.min(...messages.map(({ sentAtMs }) => sentAtMs))]).toEqual([
        4,
        bounds.shown,
        5,
      ]);
    }
    expect(restoreShown({}, Object.keys(disk).slice(0, 1), 9_000).floorMs).toBe(9_000);
  });
});

describe('a courier', () => {
  const { envelope } = sender({ copies: 8 });

  it('gives away half of its copies, and keeps the last for the recipient', () => {
    const courier = hear(linked('phone-02', { copies: 8 }, [left, right, third, fourth]), left, envelope);
    expect([envelope.ttl, ...[right, third, fourth].map((to) => handedTo(courier, to))]).toEqual([4, [2], [1], []]);
    const [announce] = sentBy(hear(linked('phone-01'), left, emptySync(1)), packetTypes.announce);
    expect(sentBy(hear(courier, fourth, announce!), packetTypes.envelope)).toMatchObject([{ to: fourth, ttl: 1 }]);
  });

  it('drops an envelope for its receipt, not for a forged one, and when it expires', () => {
    const [receipt] = sentBy(hear(linked('phone-01'), left, envelope).saved(), packetTypes.receipt);
    const [courier, late] = [0, 1].map(() =>
      hear(linked('phone-02', { copies: 'unlimited', lifetime: '10s' }), left, { ...envelope, ttl: 1 }),
    );
    expect(handedTo(hear(courier!, right, { ...receipt!, payload: new Uint8Array(16) }), right)).toEqual([255]);
    expect(handedTo(hear(courier!, right, receipt!), right)).toEqual([]);
    expect(handedTo(late!.pass(12_000), right)).toEqual([]);
    expect(hear(late!, left, envelope).rejected).toEqual(['expired']);
  });

  it.each([
    [{ carriesPerSender: 1 }, 'senderQuota'],
    [{ carries: 1 }, 'poolFull'],
  ])('with %o takes no second one', (limit, reason) => {
    const second = sender({ size: '40 B' }).envelope;
    expect(hear(hear(linked('phone-02', limit), left, envelope), left, second).rejected).toEqual([reason]);
  });

  it('sees another tag for the same recipient on the next day', () => {
    const later = linked('phone-00', { messages: 1, sendFrom: '25h', sendUntil: '25h', syncEvery: '10h' }).pass(
      25 * 3_600_000 + 2_000,
    );
    const [next] = sentBy(hear(later, left, emptySync()), packetTypes.envelope);
    expect(next!.payload.subarray(64, 80)).not.toEqual(envelope.payload.subarray(64, 80));
    expect(sender().envelope.payload.subarray(64, 80)).toEqual(envelope.payload.subarray(64, 80));
  });
});

it('sync sends what a filter lacks, and nothing else', () => {
  const [holder, other] = [hear(linked('phone-02'), left, post), linked('phone-03')];
  const exchange = (): Packet[] => {
    const [request] = sentBy(other.tell({ type: 'linkUp', peer: left }), packetTypes.sync);
    return sentBy(hear(holder, right, request!), packetTypes.post);
  };
  const [response] = exchange();
  expect(hear(other, left, response!).saved().observed).toMatchObject([{ data: { by: 'sync' } }]);
  expect(exchange()).toEqual([]);
  expect(hear(holder, right, { ...emptySync(), payload: Uint8Array.of(0, 9, 9) }).rejected).toEqual(['badFilter']);
});

it('a packet of any type and content, for the phone itself or not, is never shown and crashes nothing', async () => {
  const target = linked('phone-01');
  const { sender: own } = sentBy(hear(target, left, emptySync(1)), packetTypes.announce)[0]!;
  const packets = fc.record({
    type: fc.constantFrom(...Object.values(packetTypes)),
    ttl: fc.nat(7),
    recipient: fc.constantFrom(own, stranger, null),
    payload: fc.oneof(
      fc.uint8Array({ maxLength: 200, size: 'max' }),
      fc.nat(200).map((length) => new Uint8Array(length)),
    ),
    signature: fc.constantFrom(null, post.signature),
    isResponse: fc.boolean(),
    timestampMs: fc.oneof(fc.nat(999), fc.maxSafeNat()),
  });
  await fc.assert(
    fc.property(packets, (fields) => {
      expect(hear(target.pass(100), left, { ...post, ...fields }).waiting.saves).toEqual([]);
    }),
    { numRuns: 300 },
  );
});
