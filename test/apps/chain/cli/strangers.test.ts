/** In a stranger's folder, no command believes a validator that the owner has not chosen to trust. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Gateway } from '../../../../src/apps/chain/cli/gateway.ts';
import { readWallet } from '../../../../src/apps/chain/cli/wallets.ts';
import { headerDigest } from '../../../../src/protocols/chain/ledger/blocks.ts';
import { accountKey } from '../../../../src/protocols/chain/ledger/entries.ts';
import { partAt, prove, rootOf, valueAt, withChanges } from '../../../../src/protocols/chain/ledger/state-tree.ts';
import { keyOf } from '../../../live/node/open/open-nodes.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { command, readJson, ServedLedger } from './served-ledger.ts';

it('a validator that invents a state and vouches for it is believed only if the owner trusts it', async () => {
  const served = await ServedLedger.open('open=true', 'market={}');
  const folder = temporaryFolder();
  const genesis = join(folder, 'genesis.json');
  await served.chain('checkpoint', genesis);
  const { network } = readJson(served.file('genesis.json'));
  writeFileSync(genesis, JSON.stringify({ ...readJson(genesis), version: 2, network }));
  const configure = (...set: readonly string[]): void =>
    writeFileSync(join(folder, 'node.yaml'), JSON.stringify({ id: keyOf('provider').id, set }));
  configure();

  const gateway = vi
    .spyOn(Gateway.prototype, 'call')
    .mockImplementation((_, name, input) => served.operate(name, input));
  onTestFinished(() => gateway.mockRestore());
  const ask = (...words: readonly string[]) => command(['chain', ...words, '--net', folder, '--json']);
  const wallet = served.file('wallets/bob.wallet');
  served.finalize();
  expect((await ask('account', wallet)).json).toMatchObject({ balance: '500', verified: { file: genesis } });

  const rich = { balance: 9_999, nonce: 0, last: null };
  const state = withChanges(served.tip.state, [[accountKey(readWallet(wallet).account), rich]]);
  const header = { ...served.tip.header, state: rootOf(state) };
  served.forgeries = {
    'chain.checkpoint': (real) => ({ ...real, digest: headerDigest(header) }),
    'chain.entries': ({ certificate, start }) => ({ header, certificate, start, ...partAt(state, start) }),
    'chain.prove': (real) => ({
      ...real,
      header,
      value: valueAt(state, real.key) ?? null,
      proof: prove(state, real.key),
    }),
  };
  const refused = { reason: 'badCertificate' };
  expect((await ask('account', wallet)).json).toMatchObject(refused);
  expect((await ask('transfer', wallet, '1', '--from', wallet, '--no-wait')).json).toMatchObject(refused);

  configure('chain.checkpointFrom=validator-01');
  expect((await ask('account', wallet, '--node', 'validator-00')).json).toMatchObject(refused);
  gateway.mockClear();
  expect((await ask('account', wallet)).json).toMatchObject({ balance: '9999', verified: { against: 'node' } });
  expect(new Set(gateway.mock.calls.map(([node]) => node))).toEqual(new Set(['validator-01']));
});
