/** libp2p allows a node 32 connections through a relay, and a multiplexer 64 streams; the limits of Orrery follow the roster. */
import { expect, it } from 'vitest';
import { LiveNodes, withoutAddresses } from '../../support/live-nodes.ts';
import type { LiveNode } from '../../support/live-nodes.ts';

const others = 70;

/** Sends until a frame arrives, as a role does; the first ones may leave before the receiver has its place at the relay. */
async function reach(from: LiveNode, to: LiveNode): Promise<void> {
  const hasArrived = (): boolean => to.arrived.some((frame) => frame.from === from.id);
  const failures = (): number => from.happened.filter((what) => what.startsWith(`down ${to.id}`)).length;
  for (let tries = 1; tries <= 3 && !hasArrived(); tries += 1) {
    from.send(to.id, 'hello');
    await Promise.race([to.until(hasArrived), from.until(() => failures() >= tries)]);
  }
  expect(hasArrived(), `${from.id} reaches ${to.id}`).toBe(true);
}

it(`one relay carries ${others} connections from one node and ${others} to another, all at the same time`, async () => {
  const nodes = await LiveNodes.of('tcp', 3 + others);
  const limits = { keepAliveMs: 600_000, dialTimeoutMs: 20_000, handshakeTimeoutMs: 120_000 };
  await nodes.start(0, { relaying: { serves: true, isServed: false }, limits });
  const hidden = {
    listen: [], peers: withoutAddresses(nodes.peers), bootstrap: nodes.peers[0]!.addresses, limits,
    relaying: { serves: false, isServed: true },
  };
  const [caller, called] = [await nodes.start(1, hidden), await nodes.start(2, hidden)];
  const started: LiveNode[] = [];
  for (let index = 3; index < 3 + others; index += 1) started.push(await nodes.start(index, hidden));
  await Promise.all(started.flatMap((other) => [reach(other, called), reach(caller, other)]));
  expect([caller.transport.relayed.length, called.transport.relayed.length]).toEqual([others, others]);
});
