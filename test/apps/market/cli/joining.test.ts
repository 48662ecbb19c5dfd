/** What `orrery market join` refuses before it writes anything, and the wallets of a founder's parties. */
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { readWallet } from '../../../../src/apps/chain/cli/wallets.ts';
import { bytesToSign, type Action } from '../../../../src/protocols/chain/ledger/transactions.ts';
import { freePort } from '../../../support/ports.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { command, readJson, ServedLedger } from '../../chain/cli/served-ledger.ts';

const stored = 'test/compatibility/stored/open-market/genesis.json';

/** At an address where no node listens. */
async function tryJoin(genesis: string, words: readonly string[] = [], folder = join(temporaryFolder(), 'mine')) {
  const address = `/ip4/127.0.0.1/tcp/${await freePort()}`;
  const said = await command(['market', 'join', genesis, address, '--net', folder, '--timeout', '0', ...words]);
  return { exitCode: said.exitCode, words: said.words, hasFolder: existsSync(folder) };
}

const refusal = (why: string, exitCode = 2) => ({ exitCode, words: expect.stringContaining(why), hasFolder: false });

it('a stored genesis still gives its chain, and a dead address leaves no folder', async () => {
  expect(await tryJoin(stored)).toEqual(refusal('no node answers at /ip4/127.0.0.1', 22));
});

it('refuses a genesis that was changed, or that names code or other roles', async () => {
  const [text, file] = [readFileSync(stored, 'utf8'), join(temporaryFolder(), 'genesis.json')];
  for (const [from, to, why] of [
    ['"founder": 1000000000', '"founder": 1000000001', 'not that of the chain'],
    ['"leaseBlocks": 120', '"leaseBlocks": 121', 'not that of the chain'],
    ['"power": 1', '"power": 2', 'not that of the chain'],
    ['"network": {', '"network": { "roles": { "provider": "./code.ts" },', 'damaged checkpoint file'],
    ['"ledger": {', '"ledger": { "dataset": "./secret.csv",', 'ledger.dataset'],
    ['"id": "auditor-02"', '"id": "worker-00"', 'the role worker'],
    ['"id": "auditor-02"', '"id": "auditor-01"', 'missing or repeated'],
    ['"open": true', '"open": false', 'admits no strangers'],
  ] as const) {
    writeFileSync(file, text.replace(from, to));
    expect(await tryJoin(file), to).toEqual(refusal(why));
  }
  expect(await tryJoin('test/compatibility/stored/chain/genesis.json')).toEqual(refusal('admits no strangers'));
});

it("refuses a renewed genesis that changes a founder's key, unless the user accepts it", async () => {
  const [text, folder, file] = [readFileSync(stored, 'utf8'), temporaryFolder(), join(temporaryFolder(), 'new.json')];
  writeFileSync(join(folder, 'genesis.json'), text);
  writeFileSync(file, text.replace(/(?<="id": "auditor-02",\s+"publicKey": ")\w+/u, 'a'.repeat(64)));
  expect((await tryJoin(file, [], folder)).words).toMatch(/changes the key of auditor-02.*--accept-keys/u);
  expect(readFileSync(join(folder, 'genesis.json'), 'utf8')).toBe(text);
  expect((await tryJoin(file, ['--stake', '1', '--accept-keys'], folder)).words).toContain('from 1000');
  expect((await tryJoin(stored, ['--stake', '1'], folder)).words).not.toContain('changes the key');
});

it.each([
  [['--stake', '999'], 'from 1000'],
  [['--as', 'requester', '--stake', '5000'], 'stakes nothing'],
  [['--as', 'auditor', '--price', '5'], 'only a provider'],
  [['--listen', 'localhost:4001'], 'is not an address over TCP'],
  [['--trust', 'provider-00'], 'such as validator-00'],
  [['--wallet', 'lost.wallet'], 'lost.wallet'],
])('refuses %j', async (words, why) => {
  expect(await tryJoin(stored, words)).toEqual(refusal(why));
});

it("leaves a founder's folder as it is, whose parties can sign with or without their wallet files", async () => {
  const served = await ServedLedger.open();
  const folder = temporaryFolder();
  const { json } = await command(['chain', 'init', '--market', '--net', folder, '--json']);
  const names = readdirSync(folder);
  expect((await tryJoin(stored, [], folder)).words).toContain('belongs to another chain');
  expect((await tryJoin(join(folder, 'genesis.json'), [], folder)).words).toContain('holds something else');
  expect(readdirSync(folder)).toEqual(names);
  expect(await tryJoin(join(folder, 'genesis.json'))).toEqual(refusal('no node answers', 22));

  const wallet = join(folder, 'wallets', 'provider-00.wallet');
  const { account } = readJson(wallet);
  expect(json['accounts']).toHaveProperty('provider-00', account);
  rmSync(wallet);
  await served.chain('transfer', account!, '50', '--from', 'alice');
  const sent = await served.chain('transfer', 'auditor-00', '7', '--from', 'provider-00', '--net', folder);
  expect(sent.json).toMatchObject({ status: 'final', from: account });
});

const joining = { type: 'join', role: 'auditor', node: 'auditor-00', stake: 20_000, slots: 0, priceMin: 0 } as const;
const nodesCall: Action = { type: 'market', call: { ...joining, commitment: 'c'.repeat(64), ticket: null } };

it.each<[string, Action, string[], number, string]>([
  ['its node', nodesCall, [], 0, '600'],
  ['its node, despite --nonce', nodesCall, ['--nonce', '0'], 20, '500'],
  ['another command', { type: 'stake', amount: 1 }, [], 20, '500'],
])('a transfer whose nonce is taken by %s', async (_, action, flags, exitCode, balance) => {
  const served = await ServedLedger.open('market={}');
  const { account: from, sign } = readWallet(served.file('wallets/alice.wallet'));
  const unsigned = { from, nonce: 0, fee: 1, action };
  served.mempool.push({ ...unsigned, signature: sign(bytesToSign(served.id, unsigned)) });
  expect(await served.chain('transfer', 'bob', '100', '--from', 'alice', ...flags)).toMatchObject({ exitCode });
  expect((await served.chain('account', 'bob')).json).toMatchObject({ balance });
});
