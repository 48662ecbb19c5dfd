/** A validator in its own process, and strangers that have its public files and its address. */
import { readFileSync, writeFileSync } from 'node:fs';
import { expect, onTestFinished, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { openVisit } from '../../../../src/live/node/open/visit.ts';
import { openIdentity } from '../../../../src/live/node/storage/identity.ts';
import { entriesOf } from '../../../../src/live/node/storage/merged-journals.ts';
import { rosterText } from '../../../../src/live/service/network/roster.ts';
import { prepareNode, type RunNodeOptions } from '../../../../src/live/service/run-node.ts';
import {
  namedMemberOf,
  superviseMachine,
  type MachineOptions,
} from '../../../../src/live/service/supervisor/machine.ts';
import { chainProtocol } from '../../../../src/protocols/chain/protocol.ts';
import { FoldedLife } from '../../../../src/run/live/folded-life.ts';
import { keyOf, OpenNodes } from '../../../live/node/open/open-nodes.ts';
import { withoutAddresses } from '../../../support/live/live-nodes.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { DeployedChain } from './deployed-chain.ts';

type LoneNode = MachineOptions & ReturnType<typeof namedMemberOf>;

async function prepared(options: RunNodeOptions): Promise<LoneNode> {
  const result = await prepareNode({ environment: {}, write: () => {}, ...options });
  if (result.kind === 'refused') throw new Error(result.problems.map(({ message }) => message).join('\n'));
  return { ...result.node, ...namedMemberOf(result.node) };
}

async function openChain() {
  const chain = new DeployedChain();
  const made = await chain.chain('init', '--validators', '1', '--set', 'ledger.open=true', '--set', 'ledger.market={}');
  expect(made.exitCode, made.words).toBe(0);
  await chain.deploy();
  const validator = await prepared({ config: chain.file('127.0.0.1', 'validator-00', 'node.yaml') });
  const founders = withoutAddresses(validator.loaded.network.peers);
  const { addresses } = validator.loaded.self;
  writeFileSync(chain.file('public-roster.json'), rosterText(founders));
  const stranger = (role: string, changes: RunNodeOptions['flags'] = {}): Promise<LoneNode> => {
    const [{ id, secret }, data] = [keyOf(role), temporaryFolder()];
    openIdentity(data, { secret }, { hasLived: false });
    const files = { scenario: chain.file('chain.yaml'), roster: chain.file('public-roster.json'), data };
    const ports = { bootstrap: addresses, listen: ['/ip4/127.0.0.1/tcp/0'], control: 'off' };
    return prepared({ flags: { id, ...files, ...ports, ...changes } });
  };
  return { chain, validator, founders, addresses, stranger, opening: validator.loaded.transportOptions.open! };
}

const journalOf = ({ configuration: { data, id } }: LoneNode) =>
  Array.from(entriesOf(data, id, 0), ({ entry }) => entry);

const observedBy = (node: LoneNode, kind: string) =>
  journalOf(node).flatMap((entry) => (entry.entry === 'observed' && entry.kind === kind ? [entry.data] : []));

function differencesInFold(node: LoneNode): string[] {
  const [first, ...entries] = journalOf(node);
  if (first?.entry !== 'life') return ['no life'];
  const life = new FoldedLife(node.loaded.specification, first, seedKey(1, 0), () => {});
  return entries.flatMap((entry) => (entry.entry === 'input' ? life.take(entry) : life.compare(entry)) ?? []);
}

test('a stranger does not start in a closed role or network, or with the id of another', async () => {
  const { stranger } = await openChain();
  await expect(stranger('validator')).rejects.toThrow('admits no stranger as validator');
  await expect(stranger('provider', { set: ['ledger.open=false'] })).rejects.toThrow('is not open to strangers');
  await expect(stranger('provider', { id: keyOf('provider').id })).rejects.toThrow('does not hold the key');
  for (const role of ['light-client', 'auditor', 'requester']) {
    expect((await stranger(role)).loaded.specification.role.name).toBe(role);
  }
});

test('a validator serves strangers as clients only, and the journals of both fold', async () => {
  const { chain, validator, founders, addresses, stranger, opening } = await openChain();
  const [provider, life] = [await stranger('provider'), new AbortController()];
  const { signal } = life;
  chain.start('validator-00');
  onTestFinished(() => chain.kill('validator-00'));
  await chain.until(['account', 'validator-00']);
  const running = superviseMachine(provider, signal);
  onTestFinished(async () => void (life.abort(), await running));
  await expect.poll(() => observedBy(provider, 'participant-declared'), patiently).toHaveLength(1);
  const account = String(observedBy(provider, 'participant-declared')[0]!['account']);
  await chain.until(['transfer', account, '500000', '--from', 'validator-00']);

  const visit = await openVisit({ opening, founders, addresses, signal });
  onTestFinished(() => visit.close());
  await expect
    .poll(() => visit.call('validator-00', 'chain.prove', { key: `market/member/${account}` }), patiently)
    .toMatchObject({ result: { value: { node: provider.configuration.id } } });
  expect(await visit.call('validator-00', 'chain.possession', { account })).toEqual({ declined: 'unknownOperation' });

  const route = { peers: validator.loaded.network.peers, open: opening, protocols: [chainProtocol] };
  const client = await (await OpenNodes.of(1)).stranger(keyOf('light-client'), undefined, route);
  for (const message of [{ kind: 'HistoryWanted', height: 0, epoch: 0 }, { kind: 'CheckpointWanted' }]) {
    client.transport.send({ ...client.frame('validator-00', null, chainProtocol.name), bytes: encode(message) });
  }
  await client.until(() => client.arrived.length > 0);
  life.abort();
  await Promise.all([running, chain.kill('validator-00')]);
  const events = journalOf(validator).flatMap((entry) => (entry.entry === 'input' ? [entry.input.event] : []));
  expect(events.filter(({ from }) => from === client.id)).toMatchObject([{ type: 'CheckpointWanted' }]);
  expect([differencesInFold(validator), differencesInFold(provider)]).toEqual([[], []]);
  expect(readFileSync(`${provider.configuration.data}/addresses.txt`, 'utf8')).toContain(addresses[0]);
});
