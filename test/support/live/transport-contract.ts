/**
 * What every transport promises, as cases that run over each medium.
 */
import { expect } from 'vitest';
import { decodeMessage } from '../../../src/host/frames.ts';
import { equalBytes } from '../../../src/kernel/encoding/bytes.ts';
import { BlobsMissing } from '../../../src/live/node/transport/blob-exchange.ts';
import type { LiveNode, LiveNodes } from './live-nodes.ts';

export interface TransportCase {
  readonly name: string;
  /** How many nodes it wants. */
  readonly nodes: number;
  run(nodes: Pick<LiveNodes, 'start' | 'startAll'>): Promise<void>;
}

/** What the frames said that came in, in their order. */
export const saidTo = (node: LiveNode, protocol = 'echo'): unknown[] =>
  node.arrived.filter((frame) => frame.protocol === protocol).map(({ bytes }) => decodeMessage(bytes)?.['value']);

const upTo = (count: number): number[] => Array.from({ length: count }, (_, index) => index);

const frames: readonly TransportCase[] = [
  {
    name: 'brings frames over whole, from whoever proved its key',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      const frame = { ...a.frame(b.id, 'hello'), signature: 'ab'.repeat(64), from: 'peer-99' };
      a.transport.send(frame);
      await b.until(() => b.arrived.length === 1);
      const { incarnation, key, occurrence, cause, protocol, bytes, signature } = frame;
      expect(b.arrived).toEqual([{ from: a.id, incarnation, key, occurrence, cause, protocol, bytes, signature }]);
      expect([a.happened, b.happened]).toEqual([[`up ${b.id}`], [`up ${a.id}`]]);
      expect([a.transport.connected, b.transport.connected]).toEqual([[b.id], [a.id]]);
    },
  },
  {
    name: 'keeps the order of each sender and protocol',
    nodes: 3,
    run: async (nodes) => {
      const [a, b, c] = (await nodes.startAll()) as [LiveNode, LiveNode, LiveNode];
      for (const index of upTo(1_500)) {
        a.send(c.id, index);
        b.send(c.id, index, 'other');
        a.send(c.id, -index, 'other');
      }
      await c.until(() => c.arrived.length === 4_500);
      const of = (node: LiveNode, protocol: string): unknown[] =>
        c.arrived
          .filter((one) => one.from === node.id && one.protocol === protocol)
          .map(({ bytes }) => decodeMessage(bytes)?.['value']);
      expect(of(a, 'echo')).toEqual(upTo(1_500));
      expect(of(b, 'other')).toEqual(upTo(1_500));
      expect(of(a, 'other')).toEqual(upTo(1_500).map((index) => 0 - index));
    },
  },
  {
    name: 'loses nothing when both sides dial at once',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      for (const index of upTo(100)) {
        a.send(b.id, index);
        b.send(a.id, index);
      }
      await a.until(() => a.arrived.length === 100);
      await b.until(() => b.arrived.length === 100);
      expect([saidTo(a), saidTo(b)]).toEqual([upTo(100), upTo(100)]);
      expect([a.happened, b.happened]).toEqual([[`up ${b.id}`], [`up ${a.id}`]]);
    },
  },
  {
    name: 'reads no frame before the one before it is taken, and refuses more than may wait',
    nodes: 2,
    run: async (nodes) => {
      const b = await nodes.start(1);
      const a = await nodes.start(0, { limits: { sendQueueFramesMax: 50 } });
      const taken = Promise.withResolvers<void>();
      b.taking = () => taken.promise;
      const large = 'x'.repeat(60_000);
      a.send(b.id, 0);
      await b.until(() => b.arrived.length === 1);
      // Whatever the windows between the two hold, a queue behind them fills up at last.
      let sent = 1;
      while (!a.happened.includes('refused queueFull')) {
        a.send(b.id, large);
        sent += 1;
        if (sent % 20 === 0) await new Promise((resolve) => setImmediate(resolve));
      }
      expect(b.arrived.length).toBe(1);
      taken.resolve();
      await b.until(() => b.arrived.length === sent - 1);
      expect(sent).toBeLessThan(400);
    },
  },
];

const links: readonly TransportCase[] = [
  {
    name: 'says once that a link broke, loses an end of what was sent, and connects again',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      b.taking = async () => {
        if (b.arrived.length === 500) b.transport.disconnect(a.id);
      };
      for (const index of upTo(3_000)) a.send(b.id, index);
      await a.until(() => a.happened.length === 2);
      await b.until(() => b.happened.length === 2);
      expect(a.happened).toEqual([`up ${b.id}`, `down ${b.id} reset`]);
      expect(b.happened).toEqual([`up ${a.id}`, `down ${a.id} broken`]);
      const before = b.arrived.length;
      expect(saidTo(b)).toEqual(upTo(before));
      a.send(b.id, 'again');
      await b.until(() => b.arrived.length > before);
      expect(saidTo(b).slice(before)).toEqual(['again']);
      expect(b.happened.slice(2)).toEqual([`up ${a.id}`]);
    },
  },
  {
    name: 'tells who waited for a node that is not there, and for nobody else',
    nodes: 2,
    run: async (nodes) => {
      const a = await nodes.start(0);
      a.send('peer-01', 'hello');
      await a.until(() => a.happened.length === 1);
      expect(a.happened).toEqual(['down peer-01 refused']);
      a.send('stranger-00', 'hello');
      expect(a.happened[1]).toBe('refused unknownPeer');
      const b = await nodes.start(1);
      a.send(b.id, 'hello');
      await b.until(() => b.arrived.length === 1);
    },
  },
  {
    name: 'keeps apart whoever may not talk, in both directions',
    nodes: 2,
    run: async (nodes) => {
      let isCut = true;
      const mayTalk = (): boolean => !isCut;
      const a = await nodes.start(0);
      const b = await nodes.start(1, { mayTalk, limits: { dialTimeoutMs: 300, dialRetryMs: 20 } });
      a.send(b.id, 'lost');
      b.send(a.id, 'lost');
      await a.until(() => a.happened.length === 1);
      await b.until(() => b.happened.length === 1);
      expect([a.happened, b.happened]).toEqual([[`down ${b.id} refused`], [`down ${a.id} unreachable`]]);
      isCut = false;
      a.send(b.id, 'heard');
      await b.until(() => b.arrived.length === 1);
      b.send(a.id, 'heard');
      await a.until(() => a.arrived.length === 1);
      expect([saidTo(a), saidTo(b)]).toEqual([['heard'], ['heard']]);
    },
  },
  {
    name: 'delivers what waits before it closes',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      for (const index of upTo(2_000)) a.send(b.id, index);
      await a.transport.close();
      await b.until(() => b.happened.length === 2);
      expect(saidTo(b)).toEqual(upTo(2_000));
      expect(b.happened).toEqual([`up ${a.id}`, `down ${a.id} closed`]);
    },
  },
  {
    name: 'is gone at once when it is aborted, and may come back',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      a.send(b.id, 'first');
      await b.until(() => b.arrived.length === 1);
      for (const index of upTo(2_000)) a.send(b.id, index);
      await a.transport.abort();
      await b.until(() => b.happened.length === 2);
      expect(b.happened).toEqual([`up ${a.id}`, `down ${a.id} reset`]);
      expect(a.happened).toEqual([`up ${b.id}`]);
      expect(b.arrived.length).toBeLessThan(2_001);
      const again = await nodes.start(0);
      b.send(again.id, 'hello');
      await again.until(() => again.arrived.length === 1);
    },
  },
];

const stillness: readonly TransportCase[] = [
  {
    name: 'takes nothing while it stands still, and everything in order when it goes on',
    nodes: 4,
    run: async (nodes) => {
      const [a, b, c, d] = (await nodes.startAll()) as [LiveNode, LiveNode, LiveNode, LiveNode];
      a.send(b.id, 0);
      await b.until(() => b.arrived.length === 1);
      b.transport.pause();
      const blob = b.offer(a.id, new Uint8Array(100_000));
      const fetched = a.transport.fetch(b.id, [blob]);
      for (const index of upTo(3_000).slice(1)) a.send(b.id, index);
      for (const large of upTo(100)) a.send(b.id, `${large}`.padEnd(60_000), 'other');
      // Two other nodes begin later and have more to do: they connect, talk and fetch a larger blob.
      c.send(d.id, 0);
      const sentinel = d
        .until(() => d.arrived.length === 1)
        .then(() => c.transport.fetch(d.id, [d.offer(c.id, new Uint8Array(500_000))]))
        .then(() => 'nothing');
      expect(await Promise.race([sentinel, fetched, b.until(() => b.arrived.length > 1)])).toBe('nothing');
      b.transport.resume();
      await fetched;
      await b.until(() => b.arrived.length === 3_100);
      expect(saidTo(b)).toEqual(upTo(3_000));
      expect([a.happened, b.happened]).toEqual([[`up ${b.id}`], [`up ${a.id}`]]);
    },
  },
  {
    name: 'hears what was said to it while it stood still, also where the sender has left since',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = [await nodes.start(0, { limits: { closeTimeoutMs: 100 } }), await nodes.start(1)];
      a.send(b.id, 0);
      await b.until(() => b.arrived.length === 1);
      b.transport.pause();
      for (const index of [1, 2, 3]) a.send(b.id, index);
      await a.transport.close();
      expect(b.arrived).toHaveLength(1);
      b.transport.resume();
      await b.until(() => b.happened.length === 2);
      expect(saidTo(b)).toEqual([0, 1, 2, 3]);
    },
  },
  {
    name: 'is given up by peers when it stands still for long, and shakes no hands',
    nodes: 3,
    run: async (nodes) => {
      const a = await nodes.start(0, { limits: { keepAliveMs: 20, keepAliveTimeoutMs: 1_500 } });
      const b = await nodes.start(1);
      const c = await nodes.start(2, { limits: { dialTimeoutMs: 2_000 } });
      a.send(b.id, 'hello');
      await b.until(() => b.arrived.length === 1);
      b.transport.pause();
      c.send(b.id, 'is anybody there?');
      await a.until(() => a.happened.length === 2);
      await c.until(() => c.happened.length === 1);
      expect([a.happened, c.happened]).toEqual([[`up ${b.id}`, `down ${b.id} keepAlive`], [`down ${b.id} timeout`]]);
      b.transport.resume();
      // On a busy machine, the short time-out may also end a dial that is answered.
      while (!c.happened.includes(`up ${b.id}`)) {
        const known = c.happened.length;
        c.send(b.id, 'there you are');
        await c.until(() => c.happened.length > known);
      }
      await b.until(() => b.arrived.length === 2);
      expect(saidTo(b)).toEqual(['hello', 'there you are']);
    },
  },
];

const blobs: readonly TransportCase[] = [
  {
    name: 'fetches blobs by name, each once',
    nodes: 2,
    run: async (nodes) => {
      const [a, b] = (await nodes.startAll()) as [LiveNode, LiveNode];
      const large = a.offer(
        b.id,
        new Uint8Array(3_000_000).map((_, index) => index * 7),
      );
      const small = a.offer(b.id, Uint8Array.of(1, 2, 3));
      const empty = a.offer(b.id, new Uint8Array(0));
      await Promise.all([b.transport.fetch(a.id, [large, small, empty]), b.transport.fetch(a.id, [large])]);
      expect(equalBytes(b.blobs.get(large), a.blobs.get(large))).toBe(true);
      expect([b.blobs.has(small), b.blobs.has(empty)]).toEqual([true, true]);
      const many = upTo(100).map((index) => a.offer(b.id, new Uint8Array(2_000).fill(index)));
      await Promise.all(many.map((blob) => b.transport.fetch(a.id, [blob])));
      expect(many.every((blob) => b.blobs.has(blob))).toBe(true);
    },
  },
  {
    name: 'says which blobs are missing',
    nodes: 2,
    run: async (nodes) => {
      const a = await nodes.start(0);
      const b = await nodes.start(1, { limits: { blobBytesMax: 1_000 } });
      const missing = { blob: '0'.repeat(64), bytes: 10 };
      const words = 'blobs that peer-00 named did not arrive: it no longer has 000000000000';
      await expect(b.transport.fetch(a.id, [missing])).rejects.toThrow(words);
      await expect(b.transport.fetch(a.id, [{ ...missing, bytes: 1_001 }])).rejects.toThrow(
        '1001 bytes are more than 1000',
      );
      await a.transport.close();
      await expect(b.transport.fetch(a.id, [missing])).rejects.toThrow(BlobsMissing);
    },
  },
];

export const transportCases: readonly TransportCase[] = [...frames, ...links, ...stillness, ...blobs];
