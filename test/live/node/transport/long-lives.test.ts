/**
 * libp2p lets what it knows of a peer expire by the wall clock. A node that has run for long must still reach its
 * peers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { LiveNodes, withoutAddresses, type LiveNode } from '../../../support/live/live-nodes.ts';

const hourMs = 3_600_000;

/** Past the limits of libp2p for addresses (one hour) and for peers (six hours), and far past them. */
const agesMs = [0, 1.1 * hourMs, 7 * hourMs, 400 * 24 * hourMs];

/**
 * Sends one frame at each age, each over a new connection. Returns the ages up to the first at which the dial failed.
 */
async function agesReached(from: LiveNode, to: LiveNode): Promise<number[]> {
  vi.useFakeTimers({ toFake: ['Date'], shouldAdvanceTime: true });
  onTestFinished(() => void vi.useRealTimers());
  const start = Date.now();
  const downs = (node: LiveNode, peer: LiveNode): string[] =>
    node.happened.filter((what) => what.startsWith(`down ${peer.id}`));
  for (const [index, ageMs] of agesMs.entries()) {
    vi.setSystemTime(start + ageMs);
    from.send(to.id, index);
    await Promise.race([to.until(() => to.arrived.length > index), from.until(() => downs(from, to).length > index)]);
    if (to.arrived.length === index) break;
    from.transport.disconnect(to.id);
    await Promise.all([
      from.until(() => downs(from, to).length > index),
      to.until(() => downs(to, from).length > index),
    ]);
  }
  return agesMs.slice(0, to.arrived.length);
}

describe('a node of any age dials a peer again', () => {
  it.each(['memory', 'tcp'] as const)('at its address in the roster (%s)', async (medium) => {
    const [a, b] = await (await LiveNodes.of(medium, 2)).startAll();
    expect(await agesReached(a!, b!)).toEqual(agesMs);
  });

  it('at the address that a bootstrap node told it', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    await nodes.start(0);
    const strange = { peers: withoutAddresses(nodes.peers), bootstrap: nodes.peers[0]!.addresses };
    expect(await agesReached(await nodes.start(1, strange), await nodes.start(2, strange))).toEqual(agesMs);
  });

  it('through a relay', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    await nodes.start(0, { relaying: { serves: true, isServed: false } });
    const hidden = {
      listen: [],
      peers: withoutAddresses(nodes.peers),
      bootstrap: nodes.peers[0]!.addresses,
      relaying: { serves: false, isServed: true },
    };
    const [a, b] = [await nodes.start(1, hidden), await nodes.start(2, hidden)];
    while (b.transport.addresses.length === 0) await sleep(5);
    expect(await agesReached(a, b)).toEqual(agesMs);
  });
});
