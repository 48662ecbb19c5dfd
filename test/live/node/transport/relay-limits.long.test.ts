/**
 * libp2p allows a node 32 connections through a relay, and a multiplexer 64 streams; the limits of Orrery follow the
 * roster.
 */
import { expect, it, vi } from 'vitest';
import { LiveNodes, withoutAddresses, type LiveNode } from '../../../support/live/live-nodes.ts';
import { patiently } from '../../../support/patience.ts';

const others = 70;

/**
 * Sends until a frame arrives, as a role does; the first ones may leave before the receiver has its place at the relay.
 */
async function reach(from: LiveNode, to: LiveNode): Promise<void> {
  const hasArrived = (): boolean => to.arrived.some((frame) => frame.from === from.id);
  const failures = (): number => from.happened.filter((what) => what.startsWith(`down ${to.id}`)).length;
  for (let tries = 1; tries <= 3 && !hasArrived(); tries += 1) {
    from.send(to.id, 'hello');
    await Promise.race([to.until(hasArrived), from.until(() => failures() >= tries)]);
  }
  expect(hasArrived(), `${from.id} reaches ${to.id}: ${from.happened.slice(-3).join(', ')}`).toBe(true);
}

it(`one relay carries ${others} connections from one node and ${others} to another, all at the same time`, async () => {
  const nodes = await LiveNodes.of('tcp', 3 + others);
  const limits = {
    keepAliveMs: 600_000,
    dialTimeoutMs: 120_000,
    handshakeTimeoutMs: 120_000,
    questionTimeoutMs: 60_000,
  };
  await nodes.start(0, { relaying: { serves: true, isServed: false }, limits });
  const hidden = {
    listen: [],
    peers: withoutAddresses(nodes.peers),
    bootstrap: nodes.peers[0]!.addresses,
    limits,
    relaying: { serves: false, isServed: true },
  };
  // One after the other: all share this process, and libp2p's own time limits run out in a crowd on a busy machine.
  const started: LiveNode[] = [];
  for (let index = 1; index < 3 + others; index += 1) {
    const node = await nodes.start(index, hidden);
    await vi.waitUntil(() => node.transport.addresses.length > 0, patiently);
    started.push(node);
  }
  const [caller, called] = started.splice(0, 2) as [LiveNode, LiveNode];
  for (const other of started) await Promise.all([reach(other, called), reach(caller, other)]);
  expect([caller.transport.relayed.length, called.transport.relayed.length]).toEqual([others, others]);
});
