/** `atEnd` with live nodes, and in a guided hunt. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import { orrery } from '../cli/console.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

async function judge(verb: string, keys: object, ...flags: string[]) {
  const folder = temporaryFolder();
  const file = join(folder, 'liar.yaml');
  const nodes = { bootstrap: 1, aggregator: 1, worker: 3, client: 1 };
  writeFileSync(file, JSON.stringify({ name: 'liar', nodes, ...keys }));
  const { words, results } = await orrery([verb, file, ...flags, '--out', join(folder, 'out')], engine);
  return [...words, ...results].join('\n');
}

const training = { model: 'bowl', dimensions: 8, rounds: 6, byzantine: 0 };
const wrap = { worker: { as: 'sign-flip', ids: ['worker-00'], factor: 10 } };
const bound = [{ atEnd: { accuracy: '>= baseline - 0.3' } }];

test.for([
  ['mean', 'tcp', /accuracy ended at[^]*verdict=fail/u],
  ['median', 'memory', /verdict=pass/u],
] as const)(
  'live nodes with the %s are judged against a simulated baseline in the world %s',
  async ([aggregate, world, verdict]) => {
    const keys = { world, training: { ...training, aggregate, quorum: '100%' }, wrap, expect: bound };
    expect(await judge('run', keys, '--no-report', ...(world === 'tcp' ? ['--pack', '3'] : []))).toMatch(verdict);
  },
);

test.for([
  ['30%', /atEnd accuracy[^]*hunt=found/u],
  ['100%', /hunt=clean/u],
] as const)('a guided hunt judges the last model under a quorum of %s', async ([quorum, verdict]) => {
  const chaos = { until: '6s', atOnce: { worker: 2 }, kinds: ['kill'] };
  const keys = { training: { ...training, aggregate: 'median', quorum }, wrap, chaos, expect: bound };
  expect(await judge('hunt', keys, '--search', 'guided', '--runs', '60', '--jobs', '1', '--first')).toMatch(verdict);
});

test.for([
  ['tcp', 'kill'],
  ['memory', 'leave'],
] as const)('in the world %s, a %s of the only concluding node leaves the bound unjudged', async ([world, kind]) => {
  const faults = [{ id: 'gone', at: 'round 3', [kind]: { client: 1 } }];
  const keys = { world, training: { ...training, rounds: 10_000 }, faults, expect: [{ atEnd: { accuracy: '>= 0' } }] };
  expect(await judge('run', keys, '--no-report')).toMatch(/client-00\s+stayed[^]*verdict=vacuous/u);
});
