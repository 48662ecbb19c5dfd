/** Strangers in a live market: they work, lose their folders, are restored, spend, and leave. */
import { existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import { walletWith } from '../../../../src/apps/chain/cli/wallets.ts';
import { patiently } from '../../../support/patience.ts';
import { freeRange } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { DeployedChain } from '../../chain/cli/deployed-chain.ts';
import { command, type Json } from '../../chain/cli/served-ledger.ts';
import { startHere, startProcess } from './running-verb.ts';

const slowly = ['--timeout', '400'];

async function succeeds(...words: readonly string[]): Promise<Json> {
  const said = await command([...words, '--json']);
  expect(said.exitCode, `${words.join(' ')}\n${said.words}`).toBe(0);
  return said.json;
}

/** No deadline passes, however slow the machine is. */
async function foundMarket() {
  const network = new DeployedChain();
  const patient = ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map((name) => `${name}Blocks=5000`);
  const rules = [...patient, 'leaveBlocks=2'].flatMap((one) => ['--set', `ledger.market.${one}`]);
  await succeeds('chain', 'init', '--market', '--validators', '1', '--net', network.folder, ...rules);
  await network.deploy('--port', `${await freeRange(12)}`);
  network.startHere('validator-00');
  const [address] = parse(readFileSync(network.file('127.0.0.1', 'validator-00', 'node.yaml'), 'utf8')).announce;
  return { network, entrance: [network.file('genesis.json'), String(address)] as const };
}

const joinWords = (folder: string, words: string[]): string[] => [
  'market',
  'join',
  ...words,
  '--net',
  folder,
  ...slowly,
];
const joins = (folder: string, ...words: string[]) =>
  startProcess(joinWords(folder, words), { folder: temporaryFolder() });
const joinsHere = (folder: string, ...words: string[]) => startHere(joinWords(folder, words));

const transfer = (folder: string, from: string, to: string, amount: number | string): Promise<Json> =>
  succeeds('chain', 'transfer', to, `${amount}`, '--from', from, '--net', folder, ...slowly);
const balanceOf = async (folder: string, account: string): Promise<number> =>
  Number((await succeeds('chain', 'account', account, '--net', folder))['balance']);
const shop = walletWith(new Uint8Array(32).fill(5)).account;

test('a provider and a requester lose their folders, are restored, work on, and spend', async () => {
  const { network, entrance } = await foundMarket();
  const home = temporaryFolder();
  const [mine, yours, table] = [join(home, 'mine'), join(home, 'yours'), join(home, 'table.csv')];
  const rows = Array.from({ length: 60 }, (_, row) => `${row % 10},${row % 7},${row % 10 < 5 ? 'low' : 'high'}`);
  writeFileSync(table, ['x,y,kind', ...rows].join('\n'));
  const post = (name: string) =>
    succeeds(
      'market',
      'post',
      table,
      '--label',
      'kind',
      '--steps',
      '64',
      '--name',
      name,
      '--queue',
      '--net',
      yours,
      ...slowly,
    );
  async function modelOf(name: string): Promise<Buffer> {
    const out = join(temporaryFolder(), 'model.safetensors');
    await succeeds('market', 'model', name, '--out', out, '--net', yours);
    return readFileSync(out);
  }

  const provider = joins(mine, ...entrance, '--stake', '50000');
  const requester = joins(
    yours,
    ...entrance,
    '--as',
    'requester',
    '--wallet',
    network.file('wallets', 'founder.wallet'),
  );
  const [account] = await provider.says(/Waiting for 51000 tokens at (\w{64})/u);
  await transfer(network.folder, 'founder', account!, 50_000);
  await provider.says(/Waiting for 1000 tokens/u);
  await transfer(network.folder, 'founder', account!, 1_000);
  network.startHere('auditor-00', 'auditor-01', 'auditor-02');
  await Promise.all([provider.says(/Joined, with a stake of 50000/u), requester.says(/Following/u)]);
  await post('first');
  for (let count = 0; count < 3; count += 1) await transfer(mine, 'provider', shop, 1);
  const model = await modelOf('first');
  await provider.says(/Lease begun.*Paid for 1 lease/su);

  await succeeds('backup', mine, '--out', `${mine}-backup`, '--unencrypted');
  await provider.kill();
  await post('second');
  await succeeds('backup', yours, '--out', `${yours}-backup`, '--unencrypted');
  await requester.kill();
  await transfer(mine, 'provider', shop, 1);
  for (const folder of [mine, yours]) {
    rmSync(folder, { recursive: true });
    await succeeds('restore', `${folder}-backup`, folder);
  }
  const [restoredProvider, restoredRequester] = [joinsHere(mine), joinsHere(yours)];
  await restoredRequester.says(/Following/u);
  expect((await modelOf('first')).equals(model)).toBe(true);
  await modelOf('second');
  await restoredProvider.says(/Paid for 2 leases/u);
  expect(await succeeds('market', 'leave', '--net', mine)).toMatchObject({ returned: '50000' });
  await transfer(mine, 'provider', shop, 51_050);
  expect(await balanceOf(mine, shop)).toBe(51_054);
});

test("an auditor raises its stake, and leaves without its node; the founder's whole folder comes back", async () => {
  const { network, entrance } = await foundMarket();
  const [mine, backup] = [join(temporaryFolder(), 'mine'), join(temporaryFolder(), 'backup')];
  const tryJoin = (...words: readonly string[]) =>
    command(['market', 'join', ...words, '--net', mine, '--json', ...slowly]);
  const wrong = await tryJoin('test/compatibility/stored/open-market/genesis.json', entrance[1]);
  expect([wrong.exitCode, wrong.json['reason'], existsSync(mine)]).toEqual([20, 'otherChain', false]);

  const wallet = network.file('wallets', 'founder.wallet');
  const first = joins(mine, ...entrance, '--as', 'auditor', '--wallet', wallet);
  await first.says(/Joined, with a stake of 20000/u);
  expect(await tryJoin()).toMatchObject({ exitCode: 2, words: expect.stringContaining('in use') });
  await first.kill();
  expect((await tryJoin('--stake', '15000')).words).toContain('cannot be lowered');
  expect((await tryJoin('--wallet', network.file('wallets', 'council-a.wallet'))).words).toContain('keeps its account');
  const second = joinsHere(mine, '--stake', '30000');
  await second.says(/Joined, with a stake of 30000/u);
  await second.stop();
  expect(await succeeds('market', 'leave', '--net', mine)).toMatchObject({ returned: '30000' });
  expect(await balanceOf(mine, 'auditor')).toBe(1_000_000_000 - 4);

  network.start('provider-00');
  await network.until(['status'], () => network.observed('provider-00').some(({ kind }) => kind === 'order-confirmed'));
  await transfer(network.folder, 'provider-00', 'validator-00', 1);
  await succeeds('backup', network.folder, '--out', backup, '--unencrypted');
  await Promise.all([network.stop('validator-00'), network.kill('provider-00')]);
  rmSync(network.folder, { recursive: true });
  await succeeds('restore', backup, network.folder, '--rewind');
  expect(statSync(wallet).mode & 0o777).toBe(0o600);
  network.startHere('validator-00', 'provider-00');
  await transfer(network.folder, 'provider-00', shop, 9);
  await vi.waitFor(() => succeeds('status', network.file('127.0.0.1', 'provider-00')), { ...patiently, interval: 500 });
  expect(await succeeds('market', 'leave', '--net', network.folder, '--party', 'provider-00')).toMatchObject({
    returned: '1000000',
  });
  expect(await balanceOf(network.folder, shop)).toBe(9);
});
