/** The check of real sockets that a passenger's process makes in the world tcp. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { engine } from '../../../../src/cli/built-in-engine.ts';
import { straySockets } from '../../../../src/live/service/monitoring/stray-sockets.ts';
import { usesLinks } from '../../../../src/live/service/network/member-links.ts';
import { nodeIdsOf } from '../../../../src/live/service/network/roster.ts';
import { openSocketsOf } from '../../../../src/platform/open-sockets.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { freePorts } from '../../../support/ports.ts';

const file = fileURLToPath(new URL('../../../support/carriage/training.yaml', import.meta.url));

async function networkOf(): Promise<Parameters<typeof straySockets>[0]> {
  const loaded = await loadScenario({ file, overrides: [], systems: engine.systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems[0]!.message);
  const ids = nodeIdsOf(loaded.scenario.nodes);
  const ports = await freePorts(ids.length);
  const addresses = ports.map((port) => [`/ip4/127.0.0.1/tcp/${port}`]);
  return {
    ...loaded,
    peers: ids.map((id, index) => ({ id, publicKey: new Uint8Array(), addresses: addresses[index]! })),
  };
}

test('only nodes with a direct peer need links', async () => {
  const network = await networkOf();
  const linked = network.peers.map(({ id }) => id).filter((id) => usesLinks(network, id));
  expect(linked).toEqual(['courier-00', 'courier-01', 'courier-02', 'courier-03']);
});

test.skipIf(process.platform !== 'linux')(
  "it passes the carrier's sockets, and finds all others (needs Linux)",
  async () => {
    const network = await networkOf();
    const portOf = (node: string): number =>
      Number(network.peers.find(({ id }) => id === node)!.addresses[0]!.split('/')[4]);
    const open = async (node: string): Promise<void> => {
      const server = createServer().listen(portOf(node), '127.0.0.1');
      await once(server, 'listening');
      const caller = connect(portOf(node), '127.0.0.1');
      const [[accepted]] = await Promise.all([once(server, 'connection'), once(caller, 'connect')]);
      onTestFinished(() => {
        for (const socket of [caller, accepted as Socket]) socket.destroy();
        server.close();
      });
    };
    // The reservations of the ports are UDP sockets.
    const tcpSockets = () => openSocketsOf(process.pid).filter(({ protocol }) => protocol === 'TCP');
    const found = (): string[] => straySockets(network, ['courier-00', 'worker-00'], tcpSockets()).map(({ to }) => to);
    await open('courier-03');
    expect(found()).toEqual([]);
    await open('aggregator-00');
    expect(found()).toEqual(['aggregator-00']);
    await open('worker-00');
    expect(found()).toContain(`a caller of port ${portOf('worker-00')}`);
  },
);
