/** A system's own view over the API, for a run of the chain. The answers are held against the run's observations. */
import { join } from 'node:path';
import * as Schema from 'effect/Schema';
import { afterAll, beforeAll, expect, it } from 'vitest';
import type { SeenObservation } from '../../src/authoring/actors/system.ts';
import type { EventDetail, RunSummary } from '../../src/explorer/api.ts';
import { ShownPage, type ShownCell } from '../../src/explorer/view-api.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { observationsIn } from '../../src/report/run-tables/reading.ts';
import { openRunFolder } from '../../src/run/folder/open.ts';
import { ExplorerClient, ringScenario } from '../support/explorer/explorer-client.ts';
import { forksAndProofs } from '../support/explorer/explorer-scenarios.ts';
import { storeRun } from '../support/simulations/stored-run.ts';

const client = new ExplorerClient();
const run = 'runs/forks%2F1';
let observations: SeenObservation[];

async function store(name: string, text: string): Promise<string> {
  client.writeScenario(`${name}.yaml`, text);
  const folder = join(client.root, 'runs', name, '1');
  await storeRun(join(client.root, 'scenarios', `${name}.yaml`), folder);
  return folder;
}

beforeAll(async () => {
  const stored = openRunFolder(await store('forks', forksAndProofs), { sha256: sha256Node });
  observations = [...observationsIn(stored.observations!.reader)];
  stored.close();
  await client.serve();
});

afterAll(() => client.close());

const ask = async (query: string): Promise<ShownPage> =>
  Schema.decodeUnknownSync(ShownPage, { onExcessProperty: 'error' })(await client.json(`${run}/views/chain?${query}`));
const plain = (cell: ShownCell): unknown =>
  typeof cell !== 'object' ? cell : 'text' in cell ? (cell.full ?? cell.text) : cell.atUs;
const observed = (kind: string, node?: string) =>
  observations.filter((one) => one.kind === kind && (node ?? one.node) === one.node);

function rowsOf({ tables }: ShownPage, title: string): Record<string, unknown>[] {
  const { columns, rows } = tables.find((table) => table.title === title)!;
  return rows.map((row) => Object.fromEntries(row.map((cell, index) => [columns[index], plain(cell)])));
}

it('offers a view only for runs of its system', async () => {
  await store('ring', ringScenario('ring', { tokens: 1, laps: 1 }));
  expect((await client.json<RunSummary>(run)).views).toMatchObject([{ system: 'chain', title: 'Chain' }]);
  expect(await client.json<RunSummary>('runs/ring%2F1')).not.toHaveProperty('views');
});

it('lists the final blocks and the forks', async () => {
  const page = await ask('');
  const finals = observed('block-finalized', 'validator-01')
    .slice(0, 10)
    .map(({ data: { height, digest } }) => ({ height, digest }));
  expect(rowsOf(page, 'Final blocks').slice(0, 10)).toMatchObject(finals);
  expect(rowsOf(page, 'Forks')[0]).toMatchObject({
    view: '0.3',
    fate: 'abandoned',
    proposer: 'validator-02',
    'extends view': '0.2',
  });
  expect(rowsOf(page, 'Forks').filter(({ proposer }) => proposer === 'validator-05 (Byzantine)')).toHaveLength(2);
});

it('shows who voted what, and links each vote to the event that cast it', async () => {
  const page = await ask('page=view/0/3');
  expect(rowsOf(page, 'Certificates')).toMatchObject([
    { vote: 'notarize', signers: 'validator-00, validator-02, validator-04, validator-05, validator-06' },
    { vote: 'nullify' },
  ]);
  const { at } = observed('vote-cast', 'validator-01').find(({ data }) => data['view'] === 3)!;
  expect(rowsOf(page, 'Votes')[1]).toMatchObject({
    validator: 'validator-01',
    notarize: '',
    nullify: at,
    finalize: '',
  });
  const { event } = page.tables.find(({ title }) => title === 'Votes')!.rows[1]![4] as { event: number };
  const { node, commands } = await client.json<EventDetail>(`${run}/events/${event}`);
  expect([node, JSON.stringify(commands)]).toEqual(['validator-01', expect.stringMatching(/vote-cast.*nullify/u)]);
});

it('has the balances that clients proved, the slashings and the refused answers', async () => {
  const { data } = observed('proof-verified').findLast(({ node }) => node === 'light-client-00')!;
  const { nonce } = data['value'] as { nonce: number };
  const accounts = rowsOf(await ask('page=accounts'), 'Accounts');
  expect(accounts[0]).toMatchObject({
    key: String(data['key']).split('/')[1],
    'transactions sent': nonce,
    balance: 1_000_000 - 16,
  });
  const [slashing] = rowsOf(await ask('page=validators&filter=validator-05'), 'Slashings');
  expect(slashing).toMatchObject({ offence: 'doubleVote', amount: 500 });
  expect(accounts.find(({ key }) => key === slashing!['account'])).toMatchObject({ 'bonded stake': 9_500 });
  const proofs = await ask('page=proofs');
  expect(proofs.facts[0]).toEqual(['verified', observed('proof-verified').length]);
  expect(rowsOf(proofs, 'Refused')[0]).toMatchObject({ 'answered by': 'validator-06 (Byzantine)' });
});

it('answers with one part of each table and of the graph, and filters rows', async () => {
  const ids = observed('transaction-finalized', 'validator-01').map(({ data }) => data['id']);
  const idsIn = async (query: string) =>
    rowsOf(await ask(`page=transactions&${query}`), 'Transactions').map(({ id }) => id);
  expect(ids.length).toBeGreaterThan(25);
  expect([await idsIn(''), await idsIn('from0=25'), await idsIn('from0=9999')]).toEqual([
    ids.slice(0, 25),
    ids.slice(25),
    ids.slice(0, 25),
  ]);
  expect(await idsIn(`filter=TRANSFER+${String(ids[27]).slice(20)}`)).toEqual([ids[27]]);
  const labels = async (query: string) => (await ask(`columns=3&${query}`)).graph!.columns.map(({ label }) => label);
  expect(await labels('page=view/0/5')).toEqual(['view 0.4', 'view 0.5', 'view 0.6']);
  expect(await labels('column=9999')).toHaveLength(3);
});

it.each([
  ['chain?page=view/9/9', /404: this run has no page "view\/9\/9"/u],
  ['chain?page=account/x', /404/u],
  ['chain?page=epoch/x', /404/u],
  ['gossip', /404: there is no system gossip with a view/u],
  ['chain?columns=101', /400: columns/u],
  ['chain?from0=-1', /400: from0/u],
])('refuses views/%s', (path, words) => expect(client.json(`${run}/views/${path}`)).rejects.toThrow(words));
