/** The same roles on loopback: in the world `tcp`, and deployed with keys of their own. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { Observation } from '../../../src/kernel/properties.ts';
import { DeployedChain } from '../../apps/chain/cli/deployed-chain.ts';
import { endOf, runInWorld } from '../../support/simulations/run-in-world.ts';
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
  const seen: Observation[] = [];
  const dataOf = (kind: string) => seen.filter((one) => one.kind === kind).map(({ data }) => data);
  // Validators never finish, so the test ends the run.
  const until = (observation: Observation): boolean => {
    seen.push(observation);
    return ['job-concluded', 'lease-checked'].every((kind) => dataOf(kind).length > 0);
  };
  const result = await runInWorld(scenarioFile({ limits: { virtualTime: '9m' } }), { world: 'tcp', pack: 5, until });
  expect(result.verdict, endOf(result)).toMatchObject({ verdict: 'interrupted', findings: [{ class: 'interrupted' }] });
  expect(dataOf('job-concluded')).toMatchObject([{ status: 'settled', done: 4 }]);
  expect(dataOf('lease-checked')).toContainEqual(expect.objectContaining({ by: 'openings' }));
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
  await network.deploy('--with-attackers');
  const until = (node: string, kind: string) =>
    network.until(['status'], () => network.observed(node).some((one) => one.kind === kind));
  const others = nodes.filter((node) => node !== 'provider-00');
  network.start('provider-00');
  network.startHere(...others);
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
    await Promise.all([network.kill('provider-00'), network.stop(...others)]);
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
