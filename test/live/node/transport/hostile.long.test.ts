import { fork, type ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ReceivedFrame } from '../../../../src/host/frames.ts';
import type { HostedNode } from '../../../../src/host/node.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import type { NodeId } from '../../../../src/kernel/ids.ts';
import { limits as allLimits } from '../../../../src/kernel/limits.ts';
import { namesBlobs } from '../../../../src/kernel/storage/blobs.ts';
import { Arrivals } from '../../../../src/live/node/host/arrivals.ts';
import type { NodeJournal } from '../../../../src/live/node/host/node-journal.ts';
import type { Transport } from '../../../../src/live/node/transport/transport.ts';
import { attackNames, type Target } from '../../../support/live/hostile-peer.ts';
import { LiveNodes, secretOf, type LiveNode } from '../../../support/live/live-nodes.ts';
import { LoopbackProxy, portOf } from '../../../support/live/loopback-proxy.ts';

const program = join(import.meta.dirname, '../../../support/live/hostile-peer.ts');

/** What lives in memory after a full collection, buffers included. */
function livingBytes(): number {
  setFlagsFromString('--expose-gc');
  (runInNewContext('gc') as () => void)();
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

async function startedProgram(target: Target): Promise<ChildProcess> {
  const child = fork(program, { serialization: 'json' });
  onTestFinished(() => void child.kill());
  await told(child);
  child.send(target);
  return child;
}

const told = (child: ChildProcess): Promise<unknown> => new Promise((resolve) => child.once('message', resolve));

/** Sends a question from one node to another and waits for it, many times. */
async function talk(from: LiveNode, to: LiveNode, times: number): Promise<void> {
  for (let index = 0; index < times; index += 1) {
    // Each frame is looked at once. This runs for every frame of a flood.
    let next = to.arrived.length;
    const hasCome = (): boolean => {
      while (next < to.arrived.length && to.arrived[next]!.from !== from.id) next += 1;
      return next < to.arrived.length;
    };
    while (!hasCome()) {
      // On a busy machine so many wait for their handshake that an honest peer may be refused as well. It is told, and
      // tries again.
      const known = from.happened.length;
      from.send(to.id, 'an honest word');
      await Promise.race([
        to.until(hasCome),
        from.until(() => from.happened.slice(known).some((what) => what.startsWith('down'))),
      ]);
    }
  }
}

/**
 * Has a node take what one peer says as its actor's door does, which fetches the blobs that are named. Gives the most
 * bytes that it ever awaited.
 */
function takeBlobsOf(peer: NodeId, node: LiveNode): () => number {
  let [awaited, most] = [0, 0];
  const fetch: Transport['fetch'] = async (from, refs) => {
    const bytes = refs.reduce((sum, ref) => sum + ref.bytes, 0);
    awaited += bytes;
    most = Math.max(most, awaited);
    await node.transport.fetch(from, refs).finally(() => (awaited -= bytes));
  };
  const arrivals = new Arrivals({
    hosted: {
      id: node.id,
      blobsOf: () => ({ blobsMax: Infinity, bytesMax: allLimits.blobBytesMax }),
      refusalOf: ({ message }: ReceivedFrame) => (namesBlobs(message) ? 'missingBlob' : undefined),
      isSealed: () => false,
    } as unknown as HostedNode,
    journal: { fate: () => {}, rejected: () => {} } as unknown as NodeJournal,
    hasBlob: (ref) => node.blobs.has(ref),
    transport: () => ({ fetch }) as Transport,
    mailbox: { full: false, put: async () => {} },
  });
  node.taking = (frame) => (frame.from === peer ? arrivals.take(frame) : Promise.resolve());
  return () => most;
}

// Others connect from 127.0.0.1, and the program from 127.0.0.2, which only Linux has without being told.
describe.skipIf(process.platform !== 'linux')('a node under attack (needs Linux)', () => {
  it('serves honest peers, old and new, and keeps its memory', async () => {
    const nodes = await LiveNodes.of('tcp', 4);
    // So many connections are let in that every attack gets as far as it can.
    const many = { perSecond: 1_000, burst: 1_000 };
    const limits = {
      connectionsOfPeer: many,
      connectionsOfAddress: many,
      streamsOfPeer: many,
      handshakesOfAddressMax: 20,
      offencesOfPeer: many,
      handshakeBudgets: { suspect: many, unknown: many, greylisted: many },
    };
    // One turn of the event loop takes in 2 MB of a flood. On a busy machine that lasts seconds, and a handshake needs
    // several turns.
    const a = await nodes.start(0, { limits: { ...limits, handshakeTimeoutMs: 120_000 } });
    const proxy = await LoopbackProxy.to(portOf(a.transport.addresses[0]!));
    onTestFinished(() => proxy.stop());
    const b = await nodes.start(1, { peers: [{ ...nodes.peers[0]!, addresses: [proxy.address] }] });
    await talk(b, a, 3);
    const child = await startedProgram({
      address: a.transport.addresses[0]!,
      known: toHex(secretOf('peer-03')),
      unknown: toHex(secretOf('stranger-00')),
      recorded: toHex(Buffer.concat(proxy.heard)),
      blob: a.offer('peer-03', new Uint8Array(8_000_000)),
    });
    const mostBytesAwaited = takeBlobsOf('peer-03', a);
    const before = livingBytes();
    for (const name of attackNames) {
      const enough = told(child);
      child.send(name);
      const c = await nodes.start(2, {
        limits: { dialTimeoutMs: 240_000, questionTimeoutMs: 120_000, keepAliveTimeoutMs: 120_000 },
      });
      await talk(c, a, 10);
      await talk(b, a, 10);
      await enough;
      await talk(b, a, 10);
      await c.transport.close();
      a.arrived.length = 0;
    }
    const isGone = new Promise((resolve) => child.once('exit', resolve));
    child.kill();
    await isGone;
    await talk(b, a, 20);
    a.arrived.length = 0;
    const somebody = 'turned away somebody';
    const known = 'turned away peer-03';
    const reasons = [
      `${somebody} handshake`,
      `${somebody} stranger`,
      `${somebody} evicted`,
      `${known} malformed`,
      `${known} tooLarge`,
    ];
    expect(reasons.filter((reason) => !a.happened.includes(reason))).toEqual([]);
    expect(mostBytesAwaited()).toBe(allLimits.blobBytesMax);
    // libp2p lets go of streams ten seconds after they were negotiated: 90 MB at this moment, and then 4 MB.
    expect(livingBytes() - before).toBeLessThan(300_000_000);
  });
});
