/** Honest ends: the handshake, streams, windows and key updates. */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { Primitives } from '../../../../src/crypto/primitives.ts';
import { standInPrimitives } from '../../../../src/crypto/stand-in-primitives.ts';
import { encode } from '../../../../src/kernel/codec.ts';
import { concatBytes, equalBytes, toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { primitivesNode } from '../../../../src/platform/primitives.ts';
import type { HtxFrame } from '../../../../src/protocols/tunnels/htx/frames.ts';
import {
  profileNames,
  settingsOf,
  type HtxSettings,
  type ProfileName,
} from '../../../../src/protocols/tunnels/htx/profiles.ts';
import { entropy, keyPair, Pair, utf8, type Side } from './pair.ts';

const updates = (side: Side, direction: string): number =>
  side.events.filter((event) => event.type === 'keyUpdate' && event.direction === direction).length;
const write = (side: Side, stream: number, length: number, fin = false) =>
  side.take({ type: 'write', stream, bytes: new Uint8Array(length), fin }).refusal;

describe.each(profileNames)('%s', (profile) => {
  test('with real cryptography, the ends learn each other, talk, ping and close', () => {
    const pair = new Pair(profile, { primitives: primitivesNode, allowed: ['other', 'client'] });
    const { client, server } = pair;
    expect(write(client, 1, 1)).toBe('notOpen');
    pair.settle();
    expect(server.events).toEqual([{ type: 'open', peerKey: keyPair(primitivesNode, 'client').publicKey }]);
    const content = entropy('content')(200_000);
    client.take({ type: 'write', stream: 1, bytes: content, fin: true });
    expect(Buffer.from(client.pipe).includes(Buffer.from(content.subarray(0, 16)))).toBe(false);
    client.take({ type: 'ping', token: Number.MAX_SAFE_INTEGER });
    server.take({ type: 'ping', token: 5 });
    pair.settle();
    expect(equalBytes(server.received(1), content)).toBe(true);
    expect(server.events).toContainEqual({ type: 'pong', token: 5 });
    expect(server.events.at(-1)).toEqual({ type: 'end', stream: 1 });
    server.take({ type: 'close', reason: 'done' });
    pair.settle();
    expect(client.events.slice(1)).toEqual([
      { type: 'pong', token: Number.MAX_SAFE_INTEGER },
      { type: 'closed', reason: 'closedByPeer', code: 0 },
    ]);
  });

  test('the keys of frames depend on the handshake', () => {
    const keys = ['a', 'b'].flatMap((seed) => {
      const { sender, receiver } = new Pair(profile, { seed }).settle().client.open;
      return [toHex(sender.keys.key), toHex(receiver.keys.key)];
    });
    expect(new Set(keys).size).toBe(4);
  });

  test('a paused stream holds up its writer, and no other stream', () => {
    const pair = new Pair(profile, { client: { sendBufferBytes: 100 }, server: { streamWindowBytes: 10 } }).settle();
    const { client, server } = pair;
    write(client, 1, 1);
    pair.settle().server.take({ type: 'pause', stream: 1, isPaused: true });
    expect([write(client, 1, 59), write(client, 3, 50), write(client, 1, 11)]).toEqual([null, null, 'bufferFull']);
    pair.settle();
    expect([server.received(1).length, server.received(3).length, client.events.length]).toEqual([10, 50, 1]);
    server.take({ type: 'pause', stream: 1, isPaused: false });
    pair.settle();
    expect([server.received(1).length, client.events.slice(1)]).toEqual([60, [{ type: 'writable' }]]);
  });

  test('a stream that both ends have ended frees its place and its state', () => {
    const pair = new Pair(profile, { server: { streamsMax: 2 } }).settle();
    expect([write(pair.client, 5, 1), write(pair.client, 2, 1)]).toEqual(['tooManyStreams', 'streamClosed']);
    for (let stream = 1; stream < 200; stream += 2) {
      expect([write(pair.client, stream, 3, true), write(pair.client, stream, 1)]).toEqual([null, 'streamClosed']);
      write(pair.settle().server, stream, 3, true);
      pair.settle();
    }
    for (const side of [pair.client, pair.server]) expect(encode(side.open).length).toBeLessThan(1_000);
  });
});

test.each<[Partial<HtxSettings>, number]>([
  [{}, 0],
  [{ rekeyFrames: 5 }, 4],
  [{ rekeyBytes: 1_000 }, 1],
  [{ rekeyAfterUs: 3 }, 6],
])('twenty frames of 100 bytes, 1 µs apart, with %j update the key %i times', (client, count) => {
  const pair = new Pair('1.1', { client }).settle();
  for (; pair.nowUs < 20; pair.nowUs += 1) write(pair.client, 1, 100);
  pair.settle();
  expect([updates(pair.client, 'sent'), updates(pair.server, 'received')]).toEqual([count, count]);
});

test('eight-types defers an update until 30 s have passed', () => {
  const pair = new Pair('eight-types', { client: { rekeyBytes: 1 } }).settle();
  for (; pair.nowUs <= 65e6; pair.nowUs += 1e6) write(pair.client, 1, 1);
  expect(updates(pair.client, 'sent')).toBe(2);
});

test('eight-types obeys the priority that its peer gives a stream', () => {
  const pair = new Pair('eight-types', { server: { connectionWindowBytes: 4, frameDataBytesMax: 2 } }).settle();
  const { client, server } = pair;
  write(client, 1, 12);
  write(client, 3, 8);
  server.hear(client.drain());
  client.hear(server.drain());
  server.inject([{ type: 'priority', stream: 1, weight: 9 }]);
  client.hear(server.drain());
  pair.settle();
  expect(server.events.flatMap((event) => (event.type === 'data' ? [event.stream] : []))).toEqual([
    1, 1, 1, 3, 1, 1, 1, 3, 3, 3,
  ]);
});

test.each<[ProfileName, HtxFrame[]]>([
  ['1.1', [{ type: 'padding', length: 3_072 }]],
  [
    'eight-types',
    [
      { type: 'padding', length: 2 },
      { type: 'ticket', bytes: utf8('t') },
      { type: 'control', bytes: utf8('c') },
    ],
  ],
])('%s drops the frames that it has no use for, and goes on', (profile, frames) => {
  const pair = new Pair(profile).settle();
  pair.client.inject(frames);
  write(pair.client, 1, 1);
  expect(pair.settle().server.events.map(({ type }) => type)).toEqual(['open', 'data']);
});

test('a setting out of range is named', () => {
  expect(() => settingsOf('1.2', { streamsMax: 0 })).toThrow(
    "HTX's streamsMax is 0: give a whole number from 1 to 1000",
  );
});

const small = (max: number) => fc.integer({ min: 1, max });
const anySettings = fc.record({
  connectionWindowBytes: small(30),
  streamWindowBytes: small(20),
  streamsMax: small(3),
  frameDataBytesMax: small(12),
  sendBufferBytes: fc.integer({ min: 30, max: 90 }),
  rekeyFrames: small(9),
  rekeyBytes: small(200),
  rekeyAfterUs: small(90_000_000),
});
const anyMove = fc.record({
  kind: fc.constantFrom(
    'write',
    'write',
    'write',
    'end',
    'deliver',
    'deliver',
    'deliver',
    'pause',
    'resume',
    'ping',
    'wait',
  ),
  side: fc.nat(1),
  stream: small(8),
  size: small(30),
});
type Move = typeof anyMove extends fc.Arbitrary<infer Type> ? Type : never;

/** What each end has written, and the checks that hold at every moment. */
class Model {
  readonly pair: Pair;
  readonly sides: readonly Side[];
  readonly written = [new Map<number, Uint8Array>(), new Map<number, Uint8Array>()];
  readonly ended: number[][] = [[], []];
  readonly pings: number[][] = [[], []];
  readonly nonces: string[] = [];
  crossings = 0;
  readonly #content = entropy('content');

  constructor(profile: ProfileName, client: Partial<HtxSettings>, server: Partial<HtxSettings>) {
    const seal: Primitives['seal'] = (cipher, key, nonce, bound, plaintext) => {
      this.nonces.push(toHex(key) + toHex(nonce));
      return standInPrimitives.seal(cipher, key, nonce, bound, plaintext);
    };
    this.pair = new Pair(profile, { client, server, primitives: { ...standInPrimitives, seal } });
    this.sides = [this.pair.client, this.pair.server];
    for (let turn = 0; turn < 3; turn += 1) while (this.sides[turn % 2]!.pipe.length > 0) this.#deliver(turn % 2, 7);
  }

  #deliver(side: number, size: number): void {
    this.sides[1 - side]!.hear(this.sides[side]!.drain(size));
  }

  make({ kind, side, stream, size }: Move): void {
    const [own, other] = [this.sides[side]!, this.sides[1 - side]!];
    const [before, encoded] = [own.open, encode(own.open)];
    if (kind === 'deliver') this.#deliver(side, size * 4);
    else if (kind === 'wait') this.pair.nowUs += size * 1e6;
    else if (kind === 'ping') own.take({ type: 'ping', token: this.pings[side]!.push(this.pings[side]!.length) - 1 });
    else if (kind === 'pause' || kind === 'resume') {
      own.take({ type: 'pause', stream: stream - 1, isPaused: kind === 'pause' });
    } else this.#write(side, stream, this.#content(size - 1), kind === 'end');
    if (!equalBytes(encode(before), encoded)) throw new Error('a state was changed in place');
    if (updates(own, 'sent') > updates(other, 'received') && updates(other, 'sent') > updates(own, 'received')) {
      this.crossings += 1;
    }
  }

  #write(side: number, stream: number, bytes: Uint8Array, fin: boolean): void {
    if (this.sides[side]!.take({ type: 'write', stream, bytes, fin }).refusal !== null) return;
    this.written[side]!.set(stream, concatBytes(this.written[side]!.get(stream) ?? new Uint8Array(0), bytes));
    if (fin) this.ended[side]!.push(stream);
  }
}

function expectAllDelivered({ pair, sides, written, ended, pings, nonces }: Model): void {
  for (const side of sides) {
    for (let stream = 0; stream <= 8; stream += 1) side.take({ type: 'pause', stream, isPaused: false });
  }
  pair.settle();
  for (const [index, side] of sides.entries()) {
    const other = sides[1 - index]!;
    expect(side.closedFor).toBeUndefined();
    for (const [stream, bytes] of written[index]!) expect(toHex(other.received(stream))).toBe(toHex(bytes));
    expect(other.events.flatMap((event) => (event.type === 'end' ? [event.stream] : [])).toSorted()).toEqual(
      ended[index]!.toSorted(),
    );
    expect(side.events.flatMap((event) => (event.type === 'pong' ? [event.token] : []))).toEqual(pings[index]);
  }
  expect(new Set(nonces).size).toBe(nonces.length);
}

// An end that overruns a window is closed by the other (hostile.test.ts), so ends that stay open have kept to them.
test.each(profileNames)(
  '%s: under any interleaving all bytes arrive in order, and no nonce repeats',
  async (profile) => {
    let crossings = 0;
    await fc.assert(
      fc.property(
        anySettings,
        anySettings,
        fc.array(anyMove, { minLength: 20, maxLength: 80 }),
        (client, server, moves) => {
          const model = new Model(profile, client, server);
          for (const move of moves) model.make(move);
          expectAllDelivered(model);
          crossings += model.crossings;
        },
      ),
      { numRuns: 60 },
    );
    expect(crossings).toBeGreaterThan(0);
  },
);
