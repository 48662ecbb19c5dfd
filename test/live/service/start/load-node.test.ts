/** What a node derives from its configuration, such as the id that the logs and traces of a network have in common. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { readNodeConfiguration } from '../../../../src/live/service/configuration/node-configuration.ts';
import { nodeIdsOf, rosterText } from '../../../../src/live/service/network/roster.ts';
import { ed25519Node } from '../../../../src/platform/ed25519.ts';
import { secretOf } from '../../../support/live/live-nodes.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { loadNode } from './loading.ts';

const network = `name: small
nodes: { bootstrap: 1, aggregator: 1, worker: 1, client: 1 }
training: { model: bowl, dimensions: 8 }
expect: [{ sometimes: the committee took a checkpoint }]
`;

/** The id that the bootstrap of a network has for it. Anybody can work out the keys. */
async function idOf(scenario: string): Promise<string> {
  const folder = temporaryFolder();
  const peers = nodeIdsOf({ bootstrap: [0], aggregator: [0], worker: [0], client: [0] }).map((id) => ({
    id,
    publicKey: ed25519Node.signerOf(secretOf(id)).publicKey,
    addresses: [],
  }));
  const [file, roster, data] = ['small.yaml', 'roster.json', 'data'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
  ];
  const flags = { id: 'bootstrap-00', scenario: file, roster, data };
  writeFileSync(roster, rosterText(peers));
  writeFileSync(file, scenario);
  const read = await readNodeConfiguration({ file: undefined, flags, environment: {}, hostname: '' });
  if (read.kind === 'refused') throw new Error(JSON.stringify(read.problems));
  const loaded = await loadNode(read.configuration, { systems, dataFolders: undefined });
  if (loaded.kind === 'refused') throw new Error(JSON.stringify(loaded.problems));
  return loaded.node.run;
}

it('has a network id that is the same for every Orrery, so that it outlasts an upgrade from node to node', async () => {
  // Whoever has to change this cuts the logs and traces of every network that is being upgraded in two.
  expect(await idOf(network)).toBe('dafb8811e97d');
});

it('has another network id for another scenario', async () => {
  expect(await idOf(`${network}seed: 2\n`)).not.toBe(await idOf(network));
});

it.each([
  [{}, false],
  [{ dialStrangers: 'anywhere' }, true],
])('tells the transport of an open network where it may dial strangers, given %o', async (given, dialsAnywhere) => {
  const data = temporaryFolder();
  const id = 'validator-00';
  const flags = { id, scenario: join(data, 'open.yaml'), roster: join(data, 'roster.json'), data, ...given };
  const { publicKey } = ed25519Node.signerOf(secretOf(id));
  writeFileSync(flags.roster, rosterText([{ id, publicKey, addresses: [] }]));
  const council = [...'abcde'].map((letter) => [`council-${letter}`, { account: letter.repeat(64) }]);
  const keys = { ...Object.fromEntries(council), [id]: { account: 'f'.repeat(64), vote: '1'.repeat(64) } };
  const scenario = { name: 'open', nodes: { validator: 1 }, ledger: { open: true, keys } };
  writeFileSync(flags.scenario, JSON.stringify({ ...scenario, expect: [{ sometimes: 'epoch-entered' }] }));
  const read = await readNodeConfiguration({ flags, environment: {}, hostname: '' });
  const loaded =
    read.kind === 'refused' ? read : await loadNode(read.configuration, { systems, dataFolders: undefined });
  const outcome = loaded.kind === 'refused' ? loaded.problems : loaded.node.transportOptions.open;
  expect(outcome).toMatchObject({ dialsAnywhere });
});
