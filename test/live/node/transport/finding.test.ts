import { describe, expect, it, onTestFinished } from 'vitest';
import type { Medium, TransportOptions } from '../../../../src/live/node/transport/options.ts';
import { LiveNodes, newMemoryAddress, withoutAddresses } from '../../../support/live/live-nodes.ts';
import { freePort } from '../../../support/ports.ts';

/** What nodes have that know one address, the first node's, and come up wherever there is room. */
function anywhere(nodes: LiveNodes, medium: Medium): Partial<TransportOptions> {
  const listen = medium === 'tcp' ? ['/ip4/127.0.0.1/tcp/0'] : [newMemoryAddress()];
  const limits = { bootstrapRetryMs: 50, dialRetryMs: 20 };
  return { peers: withoutAddresses(nodes.peers), bootstrap: nodes.peers[0]!.addresses, limits, listen };
}

describe.each(['memory', 'tcp'] as const)('peers without addresses, over %s', (medium) => {
  it.each([0, 3_600_000])(
    'are found through a bootstrap, and again elsewhere with a clock set back by %i ms',
    async (setBackMs) => {
      const nodes = await LiveNodes.of(medium, 3);
      const bootstrap = await nodes.start(0, { ...anywhere(nodes, medium), listen: nodes.peers[0]!.addresses });
      const wallClock = { now: () => Date.now() + setBackMs, compared: () => {} };
      const [a, b] = [
        await nodes.start(1, anywhere(nodes, medium)),
        await nodes.start(2, { ...anywhere(nodes, medium), wallClock }),
      ];
      a.send(b.id, 'hello');
      await b.until(() => b.arrived.length === 1);
      await b.transport.abort();
      await a.until(() => a.happened.includes(`down ${b.id} reset`));
      const again = await nodes.start(2, anywhere(nodes, medium));
      expect(again.transport.addresses).not.toEqual(b.transport.addresses);
      await again.until(() => again.happened.includes(`up ${bootstrap.id}`));
      // Until the bootstrap has its new address, whoever sends finds nobody at the old one, and sends once more as
      // actors do.
      const sending = setInterval(() => a.send(again.id, 'hello again'), 100);
      onTestFinished(() => clearInterval(sending));
      await again.until(() => again.arrived.length > 0);
    },
  );
});

it('a node whose clock was set back is found through each of its bootstraps', async () => {
  const nodes = await LiveNodes.of('tcp', 5);
  const [x, y] = [nodes.peers[0]!.addresses, nodes.peers[1]!.addresses];
  const knowing = (bootstrap: readonly string[]): Partial<TransportOptions> => ({
    ...anywhere(nodes, 'tcp'),
    bootstrap,
  });
  for (const index of [0, 1]) {
    await nodes.start(index, { ...anywhere(nodes, 'tcp'), bootstrap: [], listen: nodes.peers[index]!.addresses });
  }
  const wallClock = { now: () => Date.now() + 3_600_000, compared: () => {} };
  const before = await nodes.start(2, { ...knowing([...x, ...y]), wallClock });
  const [a, b] = [await nodes.start(3, knowing(x)), await nodes.start(4, knowing(y))];
  for (const one of [a, b]) one.send(before.id, 'hello');
  await before.until(() => before.arrived.length === 2);
  await before.transport.abort();
  for (const one of [a, b]) await one.until(() => one.happened.includes(`down ${before.id} reset`));
  const again = await nodes.start(2, knowing([...x, ...y]));
  const sending = setInterval(() => [a, b].forEach((one) => one.send(again.id, 'hello again')), 100);
  onTestFinished(() => clearInterval(sending));
  await again.until(() => new Set(again.arrived.map(({ from }) => from)).size === 2);
  expect(again.transport.addresses).not.toEqual(before.transport.addresses);
});

describe('a bootstrap address', () => {
  it('that leads nowhere is told in words, and tried until somebody is there', async () => {
    const nodes = await LiveNodes.of('tcp', 2);
    const limits = { bootstrapRetryMs: 20 };
    const [address] = nodes.peers[0]!.addresses;
    const a = await nodes.start(1, {
      bootstrap: [address!, 'somewhere'],
      peers: withoutAddresses(nodes.peers),
      limits,
    });
    await a.until(() => a.logged.length === 2);
    expect(a.logged).toEqual([
      'the bootstrap address "somewhere" is invalid: expected an address such as /ip4/10.0.0.1/tcp/4001',
      `the bootstrap address ${address} refuses the connection; it is tried again`,
    ]);
    const b = await nodes.start(0, { peers: withoutAddresses(nodes.peers) });
    b.send(a.id, 'found you');
    await a.until(() => a.arrived.length === 1);
  });

  it('is told only after the failures that are to stay quiet', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    const options = { bootstrap: nodes.peers[0]!.addresses, peers: withoutAddresses(nodes.peers) };
    const start = (index: number, bootstrapQuietFailures: number) =>
      nodes.start(index, { ...options, limits: { bootstrapRetryMs: 20, bootstrapQuietFailures } });
    const [patient, hasty] = [await start(1, Infinity), await start(2, 3)];
    await hasty.until(() => hasty.logged.length === 1);
    expect([patient.logged, hasty.logged]).toEqual([[], [expect.stringContaining('refuses the connection')]]);
  });

  it('that is another node than it says, or nobody of ours, is told apart', async () => {
    const nodes = await LiveNodes.of('tcp', 3);
    const b = await nodes.start(0);
    const [right] = b.transport.addresses;
    const wrong = right!.replace(/tcp\/\d+/u, `tcp/${await freePort()}`);
    const c = await nodes.start(1, { listen: [wrong.replace(/\/p2p\/.*/u, '')] });
    const a = await nodes.start(2, {
      bootstrap: [wrong, ...c.transport.addresses],
      peers: nodes.peers.filter(({ id }) => id !== c.id),
    });
    await a.until(() => a.logged.length === 2);
    expect(a.logged.toSorted()).toEqual(
      [
        `the bootstrap address ${wrong} belongs to another node than it says; it is tried again`,
        `the bootstrap address ${c.transport.addresses[0]} belongs to a node that is not in the roster; it is tried again`,
      ].toSorted(),
    );
  });
});
