/**
 * What `orrery chain` and one validator left (stored/chain): records, vault, wallets and files. Their keys serve this
 * test only.
 */
import { chmodSync, cpSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DeployedChain } from '../apps/chain/cli/deployed-chain.ts';
import { readJson } from '../apps/chain/cli/served-ledger.ts';

test('a stored chain goes on from its records, and its wallets, checkpoints, proof and order still work', async () => {
  const network = new DeployedChain();
  const { file, chain, folder } = network;
  cpSync(join(import.meta.dirname, 'stored', 'chain'), folder, { recursive: true });
  // Git does not keep permissions.
  for (const name of globSync('**/{*.pem,*.wallet,vault,records.sqlite}', { cwd: folder })) {
    chmodSync(file(name), 0o600);
  }
  const verified = await chain('verify', file('proof.json'), '--checkpoint', file('genesis.json'));
  expect(verified).toMatchObject({ exitCode: 0, json: { value: { balance: 100 } } });

  await network.deploy();
  await network.inForeground([], async () => {
    const trusted = ['--checkpoint', file('checkpoint.json')];
    await network.until(['transfer', 'bob', '11', '--from', 'alice', '--nonce', '1', ...trusted]);
    expect(await network.until(['account', 'bob', '--checkpoint', file('genesis.json')])).toMatchObject({
      balance: '111',
    });
    const { height, digest } = readJson(file('checkpoint.json'));
    expect(await network.until(['block', String(height)])).toMatchObject({ digest });
    const { id } = await network.until([
      'council',
      'send',
      file('order.json'),
      '--from',
      'alice',
      '--nonce',
      '2',
      ...trusted,
    ]);
    expect(await network.until(['proposal', id!, ...trusted])).toMatchObject({
      proposals: [{ changes: { jailBlocks: '9' } }],
    });
  });
  expect(network.observed('validator-00').map(({ kind }) => kind)).not.toContain('signing-suspended');
});
