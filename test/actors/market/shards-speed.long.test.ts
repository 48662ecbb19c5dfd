/** What four providers gain over one. A small table stands in for MNIST, since virtual time follows the declared gas. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { runScenario } from '../../../src/testing/run-scenario.ts';
import { repositoryRoot } from '../../tidy/sources.ts';

const stepGasOfCnn = 10_430_000;

async function measurePostToModelUs(providers: number): Promise<number> {
  const set = {
    'nodes.provider': providers,
    // The manual's figures are those of this tuning. The default has twice the rounds, and each takes several blocks.
    'requesters.tuning': 'scaled',
    'requesters.tables.mnist': { dataset: 'csv:data/fruit.csv', label: 'kind' },
    'operate.0.input.layers': [],
    'operate.0.input.batch': 2,
    'operate.0.input.stepGas': stepGasOfCnn,
    'operate.0.input.providers': providers,
  };
  const file = join(repositoryRoot, 'tools/bench/scenarios/market-mnist.yaml');
  const folder = join(repositoryRoot, 'scenarios');
  const { findings, observations } = await runScenario(parse(readFileSync(file, 'utf8')), {
    set,
    folder,
    records: ['post-accepted', 'job-concluded'],
  });
  expect(findings).toEqual([]);

  const [posted, concluded] = observations;
  expect(concluded!.data).toMatchObject({ status: 'settled', done: 8_000 });
  return concluded!.at - posted!.at;
}

test('four providers need at most 0.4 of the virtual time of one', async () => {
  expect((await measurePostToModelUs(4)) / (await measurePostToModelUs(1))).toBeLessThanOrEqual(0.4);
});
