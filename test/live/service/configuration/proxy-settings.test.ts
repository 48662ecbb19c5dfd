import { chmodSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import type { NodeFlags } from '../../../../src/live/service/configuration/node-layers.ts';
import { nodeIdsOf, rosterText } from '../../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { problemText } from '../../../../src/scenario/problems.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { loadNode } from '../start/loading.ts';

const [proxy, secret, onion] = [
  'socks5://proxy.test:9050',
  'socks5://ada:hunter2@proxy.test:9050',
  '/dns4/name.onion/tcp/4001',
];
const network = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training: { model: bowl, dimensions: 8 }
expect: [{ sometimes: the committee took a checkpoint }]
`;

/** The options of the node's transport, or the words of its refusal. No node is started. */
async function load(given: NodeFlags): Promise<unknown> {
  const data = temporaryFolder();
  const flags = { id: 'worker-00', scenario: join(data, 'small.yaml'), roster: join(data, 'roster.json'), data };
  const ids = nodeIdsOf({ bootstrap: [0], aggregator: [0], worker: [0], client: [0] });
  const peers = ids.map((id) => ({ id, publicKey: ed25519Node.signerOf(secretOf(id)).publicKey, addresses: [] }));
  writeFileSync(flags.roster, rosterText(peers));
  writeFileSync(flags.scenario, network);
  const read = await readNodeConfiguration({ flags: { ...flags, ...given }, environment: {}, hostname: '' });
  const loaded =
    read.kind === 'refused' ? read : await loadNode(read.configuration, { systems, dataFolders: undefined });
  return loaded.kind === 'refused' ? loaded.problems.map(problemText).join('\n') : loaded.node.transportOptions;
}

it('gives the proxy to the transport, which then listens on loopback only', async () => {
  const options = await load({ proxy, announce: onion, bootstrap: onion });
  expect(options).toMatchObject({ proxy: { url: proxy }, listen: ['/ip4/127.0.0.1/tcp/4001'], announce: [onion] });
});

it('reads credentials from a private file', async () => {
  const proxyFile = join(temporaryFolder(), 'proxy');
  expect(await load({ proxyFile })).toContain('does not exist');
  writeFileSync(proxyFile, `${secret}\n`, { mode: 0o600 });
  expect(await load({ proxyFile })).toMatchObject({ proxy: { url: proxy, credentials: expect.any(Function) } });
  await checkWith('fileModes', async () => {
    chmodSync(proxyFile, 0o644);
    expect(await load({ proxyFile })).toContain('chmod 600');
  });
});

it.each([
  [{ proxy: secret }, 'holds credentials'],
  [{ proxy: secret.replace('socks5', 'http') }, 'does not begin with socks5://'],
  [{ proxy, proxyFile: 'file' }, 'conflicts with proxy'],
  [{ proxy, listen: '/ip4/0.0.0.0/tcp/4001' }, 'would accept connections around the proxy'],
  [{ proxy, announce: '/ip4/192.0.2.1/tcp/4001' }, 'would reveal a node behind a proxy'],
  [{ bootstrap: onion }, 'reached only through Tor'],
])('refuses %j', async (flags, words) => {
  const refusal = await load(flags);
  expect(refusal).toContain(words);
  expect(refusal).not.toContain('hunter2');
});
