/** The same roles as processes on loopback: in the world `tcp`, and deployed with keys of their own. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { DeployedChain } from '../../apps/chain/cli/deployed-chain.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { settles, smallMarket } from './stories.ts';

/** No deadline passes, however slow the machine is. */
const patient = Object.fromEntries(
  ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map((name) => [`${name}Blocks`, 10_000]),
);

function scenarioFile(sections: object): string {
  const [file, { network: _, limits: __, ...words }] = [join(temporaryFolder(), 'market.yaml'), smallMarket];
  const ledger = { market: { ...words.ledger.market, ...patient, sweepBlocks: 1_024 } };
  writeFileSync(
    file,
    JSON.stringify({ ...words, ledger, expect: [{ sometimes: 'an auditor checked openings' }, settles], ...sections }),
  );
  return file;
}

test('a job settles over TCP', async () => {
  const file = scenarioFile({ limits: { virtualTime: '20s' } });
  const { verdict } = await command(
    'run',
    file,
    '--world',
    'tcp',
    '--pack',
    '3',
    '--out',
    join(temporaryFolder(), 'run'),
    '--no-report',
  );
  expect(verdict).toMatchObject({ findings: [], verdict: 'pass' });
});

test('deployed parties sign with their own keys, and a provider defends its lease after SIGKILL', async () => {
  const [network, nodes] = [
    new DeployedChain(),
    ['validator-00', 'requester-00', 'provider-00', 'auditor-00', 'auditor-01'],
  ];
  const made = await network.chain(
    'init',
    scenarioFile({ market: { ...smallMarket.market, strategies: { sponsors: { griefing: 1 } } } }),
  );
  expect(Object.keys(made.json['accounts']!)).toEqual(expect.arrayContaining(nodes));
  await network.deploy();
  const until = (node: string, kind: string) =>
    network.until(['status'], () => network.observed(node).some((one) => one.kind === kind));
  network.start(...nodes);
  try {
    await until('validator-00', 'lease-committed');
    await network.kill('provider-00');
    network.start('provider-00');
    await until('requester-00', 'job-concluded');
    expect((await network.chain('market', 'requester-00')).json).toMatchObject({
      jobs: [{ status: 'settled', done: 4 }],
    });
    expect((await network.chain('account', 'provider-00')).json).toMatchObject({
      market: { role: 'worker', locked: '0' },
    });
  } finally {
    await network.kill(...nodes);
  }
  const seen = (kind: string) =>
    network
      .observed('validator-00')
      .filter((one) => one.kind === kind)
      .map(({ data }) => data);
  const worker = (made.json['accounts'] as unknown as Record<string, string>)['provider-00'];
  expect(seen('dispute-resolved')).toMatchObject([{ winner: worker, by: 'referee' }]);
  expect(seen('lease-ended')).toMatchObject([{ worker, outcome: 'paid' }]);
});
