import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { parseProxy } from '../../../../src/live/node/proxy/proxy.ts';
import { LiveNodes, withoutAddresses, type LiveNode } from '../../../support/live/live-nodes.ts';
import { socketNode } from '../../../support/live/websocket-nodes.ts';
import { PrivateTor, hasTor } from '../../../support/tunnels/private-tor.ts';

/** An onion service is unreachable until its descriptor is published, so the question is repeated. */
async function converse(asker: LiveNode, link: string, answerer: LiveNode, signal: AbortSignal): Promise<void> {
  answerer.taking = async ({ from }) => answerer.send(from, 'answer');
  while (asker.arrived.length === 0) {
    asker.send(link, 'question');
    await sleep(500, undefined, { signal });
  }
}

// Tor chooses its paths at random and keeps real time. A network that does not form is replaced by a new one.
it(
  'both transports reach an onion service through Tor, and nothing when Tor is gone',
  { retry: 3 },
  async ({ skip }) => {
    skip(!hasTor(), 'tor is not installed');
    const [tor, signal, nodes] = [new PrivateTor(), AbortSignal.timeout(180_000), await LiveNodes.of('tcp', 2)];
    const [service, member] = [await socketNode(), await nodes.start(0, { listen: ['/ip4/127.0.0.1/tcp/0'] })];
    await tor.start({ 9091: service.port, 4001: Number(member.transport.addresses[0]!.split('/')[4]) }, signal);
    const proxy = parseProxy(tor.url);
    service.transport.setProxy(proxy);
    const visitor = await socketNode({ proxy, limits: { proxyTimeoutMs: 10_000 } });
    await converse(visitor, `ws://${tor.onion}:9091/ws`, service, signal);
    expect(service.arrived[0]!.from).toMatch(/^anonymous-\d+#/u);
    const peers = withoutAddresses(nodes.peers).with(0, {
      ...nodes.peers[0]!,
      addresses: [`/dns4/${tor.onion}/tcp/4001`],
    });
    const hidden = await nodes.start(1, { proxy, peers, listen: [] });
    await converse(hidden, member.id, member, signal);
    expect(hidden.arrived[0]!.from).toBe(member.id);

    await tor.stop();
    visitor.send(service.url, 'around');
    await visitor.until(() => visitor.happened.some((what) => what.includes(service.url)));
    expect(visitor.happened).toContain(`down ${service.url} proxyUnreachable`);
  },
);
