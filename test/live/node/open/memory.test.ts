import type { Connection } from '@libp2p/interface';
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { streamNameIn } from '../../../../src/live/node/open/kademlia.ts';
import { directoryStreamName } from '../../../../src/live/node/transport/directory.ts';
import { encodeEnvelope } from '../../../../src/live/node/transport/envelope.ts';
import { joinPieces } from '../../../../src/live/node/transport/framing.ts';
import { MemoryBudget, unmeasuredShare } from '../../../../src/live/node/transport/memory-budget.ts';
import type { LiveNode } from '../../../support/live/live-nodes.ts';
import { RawPeer } from '../../../support/live/raw-peer.ts';
import { addressOf, keyOf, opening, OpenNodes, senderSeen } from './open-nodes.ts';

const limits = { bufferBytesOfStrangersMax: 512 * 1_024, strangerQueueFramesMax: 100_000 };
const filling = new Uint8Array(50_000);

it('keeps the sum of all holders within the limit, and ends only the largest', async () => {
  const change = fc.record({ index: fc.nat(9), bytes: fc.integer({ min: -300, max: 300 }) });
  await fc.assert(
    fc.property(fc.array(change, { size: 'large' }), async (changes) => {
      const held = Array.from({ length: 10 }, () => 0);
      const sum = (): number => held.reduce((a, b) => a + b);
      const wronged: number[] = [];
      const shed = (index: number): void => {
        if (held[index]! < Math.max(...held) || sum() <= 750) wronged.push(index);
        held[index] = 0;
      };
      const budget = new MemoryBudget(1_000, () => held.map((heldBytes, at) => ({ heldBytes, shed: () => shed(at) })));
      for (const { index, bytes } of changes) {
        held[index] = Math.max(0, held[index]! + bytes);
        if (bytes > 0) budget.grew(bytes);
        await Promise.resolve();
        expect(sum()).toBeLessThanOrEqual(1_000 * (1 + unmeasuredShare));
      }
      expect(wronged).toEqual([]);
    }),
  );
});

it('ends no holder at the limit, and does not measure it with every message', async () => {
  const holder = { heldBytes: 6_400, shed: vi.fn<() => void>() };
  const measure = vi.fn<() => (typeof holder)[]>(() => [holder]);
  const budget = new MemoryBudget(6_400, measure);
  budget.grew(6_400);
  for (let message = 0; message < 1_000; message += 1) {
    budget.grew(1);
    await Promise.resolve();
  }
  expect(holder.shed).not.toHaveBeenCalled();
  expect(measure).toHaveBeenCalledTimes(10);

  holder.heldBytes += 101;
  budget.grew(101);
  await Promise.resolve();
  expect(holder.shed).toHaveBeenCalledOnce();
});

interface Scene {
  readonly founder: LiveNode;
  readonly id: string;
  readonly peer: RawPeer;
  readonly connection: Connection;
}

const times = (count: number, act: () => unknown): Promise<unknown> =>
  Promise.allSettled(Array.from({ length: count }, async () => act()));

const waysToHold: Record<string, (scene: Scene) => Promise<unknown>> = {
  async 'frames that it does not read'({ founder, id, peer }) {
    await peer.node.handle('/orrery/echo/1', (stream) => stream.pause());
    await times(40, () => founder.send(id, filling));
  },
  async 'frames that wait for the actor'({ founder, id, peer, connection }) {
    const { promise, resolve } = Promise.withResolvers<void>();
    onTestFinished(() => resolve());
    founder.taking = async ({ from }) => (from === id ? promise : undefined);
    const frames = joinPieces(Array.from({ length: 40 }, () => encodeEnvelope(founder.frame(id, filling))));
    await Promise.allSettled(['/orrery/echo/1', '/orrery/other/2'].map((name) => peer.say(connection, name, frames)));
  },
  'unfinished requests': ({ peer, connection }) =>
    times(14, () => peer.say(connection, directoryStreamName, joinPieces([filling]).subarray(0, -1))),
};

it.each(Object.keys(waysToHold))('evicts only the stranger that holds too much in %s', async (way) => {
  const nodes = await OpenNodes.of(2);
  const founder = await nodes.founder(0, undefined, { limits });
  const others = [await nodes.founder(1, founder), await nodes.stranger(keyOf(), founder)];
  for (const node of others) await senderSeen(node, founder);
  const { id, secret } = keyOf();
  const peer = await RawPeer.of(secret);
  onTestFinished(() => peer.stop());
  const connection = await peer.connect(addressOf(founder));
  await founder.until(() => founder.happened.includes(`up ${id}`));
  await waysToHold[way]!({ founder, id, peer, connection });
  await founder.until(() => founder.happened.includes(`turned away ${id} evicted`));
  for (const node of others) expect(await senderSeen(node, founder)).toBe(node.id);
  expect(founder.happened.filter((what) => !what.startsWith('up') && !what.includes(id))).toEqual([]);
});

it('refuses the frames for a stranger that cannot be found, once they hold too much', async () => {
  const founder = await (await OpenNodes.of(1)).founder(0, undefined, { limits });
  const { id } = keyOf();
  for (let count = 0; count < 20; count += 1) founder.send(id, filling);
  await founder.until(() => founder.happened.length > 0);
  expect(founder.happened).toEqual(Array.from({ length: 20 }, () => 'refused queueFull'));
});

it('counts neither what a stranger has passed on, nor what a node of the roster holds', async () => {
  const nodes = await OpenNodes.of(2);
  const founder = await nodes.founder(0, undefined, { limits });
  const [member, stranger] = [await nodes.founder(1, founder), await nodes.stranger(keyOf(), founder)];
  for (const node of [member, stranger]) await senderSeen(node, founder);
  for (let count = 0; count < 30; count += 1) founder.send(member.id, filling);
  for (let count = 1; count <= 30; count += 1) {
    founder.send(stranger.id, filling);
    await stranger.until(() => stranger.arrived.length === count);
    await founder.transport.fetch(stranger.id, [stranger.offer(founder.id, new Uint8Array(50_000).fill(count))]);
  }
  await member.until(() => member.arrived.length === 30);
  expect(founder.happened.filter((what) => !what.startsWith('up'))).toEqual([]);
});

it('resets a request to Kademlia that is longer than any honest one', async () => {
  const founder = await (await OpenNodes.of(1)).founder(0);
  const peer = await RawPeer.of(keyOf().secret);
  onTestFinished(() => peer.stop());
  const connection = await peer.connect(addressOf(founder));
  // A FIND_NODE of 32,774 bytes, whose key has 32,768.
  const head = Uint8Array.of(0x86, 0x80, 2, 8, 4, 18, 0x80, 0x80, 2);
  const stream = await peer.say(connection, streamNameIn(opening, 'kad'), head, new Uint8Array(32_768));
  const [first] = await Promise.allSettled([stream[Symbol.asyncIterator]().next()]);
  expect(first.status === 'fulfilled' && first.value.done !== true).toBe(false);
});
