/** A market of rules 5 on loopback: an upgrade of its requester, and a dispute about half a million weights. */

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { largeLayers, writeWideTable } from '../../../actors/market/large-table.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { DeployedChain } from '../../chain/cli/deployed-chain.ts';
import { command } from '../../chain/cli/served-ledger.ts';

/** No deadline passes, however slow the machine is. */
const patient = Object.fromEntries(
  ['draft', 'offer', 'lease', 'beacon', 'move', 'review'].map((name) => [`${name}Blocks`, 10_000]),
);
const commonNodes = ['validator-00', 'auditor-00', 'auditor-01'];

async function foundMarket(providers: number, sections: object, ...deployFlags: string[]) {
  const network = new DeployedChain();
  const source = join(temporaryFolder(), 'large.yaml');
  const scenario = {
    name: 'large',
    nodes: { validator: 1, requester: 1, provider: providers, auditor: 2 },
    simplex: { steadyBlocks: true, emptyBlockAfter: '300ms' },
    ledger: { market: { ...patient, rules: 5, beaconMembers: 2 } },
    market: { jobs: 0, workerStake: 500_000 },
    expect: [{ sometimes: 'member-joined' }],
    ...sections,
  };
  writeFileSync(source, JSON.stringify(scenario));
  await network.chain('init', source);
  await network.deploy(...deployFlags);

  const observed = (node: string, wanted: string) =>
    network.observed(node).flatMap(({ kind, data }) => (kind === wanted ? [data] : []));
  return {
    network,
    observed,
    market: (...words: string[]) => command(['market', ...words, '--json', '--net', network.folder]),
    estimate: (...words: string[]) => command(['market', 'estimate', network.file('chain.yaml'), ...words, '--json']),
    untilStarts: (count: number) =>
      network.until(['status'], () => observed('requester-00', 'checkpoint-restored').length === count),
  };
}

test('a post that is repeated after an upgrade to matched pays once, and a new one costs its estimate', async () => {
  const { network, observed, market, estimate, untilStarts } = await foundMarket(1, {
    requesters: { tuning: 'scaled' },
  });
  const job = [join(writeWideTable(), 'wide.csv'), '--label', 'y', '--layers', '4', '--providers', '2'];
  network.start('requester-00');
  network.startHere(...commonNodes, 'provider-00');
  await untilStarts(1);
  const earlier = await market('post', ...job, '--queue');
  expect(earlier.json, earlier.words).toMatchObject({ isNew: true, steps: 500, sharding: { rounds: 2 } });
  expect(earlier.words).toContain('may learn less than on one. Write requesters.tuning: matched');

  await network.kill('requester-00');
  const scenario = network.file('chain.yaml');
  writeFileSync(scenario, readFileSync(scenario, 'utf8').replace('tuning: scaled', 'tuning: matched'));
  await network.deploy();
  network.startHere('requester-00');
  await untilStarts(2);
  const repeated = await market('post', ...job, '--queue');
  expect(repeated.json, repeated.words).toMatchObject({ isNew: false, job: earlier.json['job'], steps: 500 });
  const model = await market('model', String(earlier.json['job']), '--out', network.file('earlier.safetensors'));
  expect(model.json, model.words).toMatchObject({ status: 'settled' });
  expect(observed('validator-00', 'job-drafted')).toHaveLength(4);

  const { json: price } = await estimate('--data', ...job);
  const matched = await market('post', ...job, '--name', 'matched', '--queue');
  expect(matched.words).not.toContain('may learn less');
  expect(matched.json).toMatchObject({
    steps: 1_000,
    stepGas: price['stepGas'],
    escrow: String(price['escrow']),
    burned: String(price['now']['burned']),
  });
});

test('a cheater loses a dispute about half a million weights, and an honest provider delivers the model', async () => {
  const cheating = { strategies: { workers: { lazy: 1 } }, tactics: { patient: false, cautious: false } };
  const sections = { market: { jobs: 0, workerStake: 500_000, ...cheating } };
  const { network, observed, market, untilStarts } = await foundMarket(2, sections, '--with-attackers');
  const job = [join(writeWideTable(), 'wide.csv'), '--label', 'y', '--layers', largeLayers.join(), '--steps', '16'];
  network.startHere(...commonNodes, 'requester-00', 'provider-01');
  await untilStarts(1);
  const posted = await market('post', ...job, '--name', 'large', '--queue');
  expect(posted.exitCode, posted.words).toBe(0);
  await network.until(['status'], () => observed('validator-00', 'lease-begun').length > 0);
  network.startHere('provider-00');

  const file = network.file('large.safetensors');
  const { json, words } = await market('model', 'large', '--out', file);
  expect(json, words).toMatchObject({ status: 'settled', accuracy: 1, verified: { against: 'node' } });
  expect(readFileSync(file).length).toBeGreaterThan(4 * 500_000);
  expect(observed('validator-00', 'step-refereed')).toMatchObject([{ found: expect.any(String) }]);
  expect(observed('validator-00', 'lease-ended').map(({ outcome }) => outcome)).toEqual(['refuted', 'paid']);
});
