/** The defaults of jobs, data leases and peers' work, against scikit-learn. Do not tune on these data. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { eventually, introduce, livePeer } from '../../../apps/peers/live-peers.ts';
import { orderJob, orderLease, withoutNoise } from '../../../support/learning/ordered-work.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { dataForFile } from './file-data.ts';
import { PooledStudy } from './pooled-study.ts';

const gapMax = 0.03;
const manual = new URL('../../../../docs/reference/topics/market-jobs.md', import.meta.url);
const unscaled = { mean: 0, deviation: 1 };

const readLines = (...path: string[]): string[] =>
  readFileSync(join(...path), 'utf8')
    .trim()
    .split('\n');

async function simulate(folder: string, scenario: Record<string, unknown>) {
  const { execution, findings } = await runScenario(scenario, { folder });
  expect(findings).toEqual([]);
  return { accuracy: (execution.outcome.result!.document as TrainingResult).evaluation!.accuracy! };
}

function postJob(folder: string, outputs: number, providers: number) {
  const table = { label: 'y', predict: outputs === 1 ? 'numbers' : 'classes' };
  return simulate(folder, orderJob(table, { layers: [`dense ${outputs}`], providers }));
}

function leaseSites(folder: string, outputs: number) {
  const sites = readdirSync(folder).filter((name) => /^s\d+$/u.test(name));
  const tables = sites.sort().map((site) => readLines(folder, site, 'train.csv').join('\n'));
  const names = readLines(folder, 'test.csv')[0]!.split(',').slice(0, -1);
  const columns = Object.fromEntries(names.map((name) => [name, unscaled]));
  const shape = outputs === 1 ? { columns, targets: { y: unscaled } } : { columns, label: 'y', classes: outputs };
  const model = outputs === 1 ? { layers: ['dense 1'] } : 'softmax';
  // Like scikit-learn, the owners train on all rows.
  return simulate(folder, { ...orderLease(tables, shape, { model, ...withoutNoise }), owner: { score: 'off' } });
}

/** Peers hold out a fifth of train.csv, so they learn from fewer rows than scikit-learn. */
async function trainPeers(folder: string, ...flags: string[]): Promise<{ accuracy: number }> {
  const alice = await livePeer();
  for (const name of ['bob', 'cy']) {
    const worker = await livePeer();
    await introduce(alice, worker, name);
    await worker.ask('work authorize alice');
  }
  await alice.ask('dataset distribute bob cy --label y --csv', join(folder, 'train.csv'));
  await alice.ask('training start', ...flags);
  await eventually(() => alice.ask('training status')).toMatchObject({ phase: 'finished' });
  const model = join(temporaryFolder(), 'model.safetensors');
  await alice.ask('model get --out', model);

  const { stdout, stderr, exitCode } = await orreryHere(['data', 'predict', model, 'test.csv', '--keep', 'y'], {
    folder,
  });
  expect(exitCode, stderr).toBe(0);
  const rows = stdout.trim().split('\n').slice(1);
  return { accuracy: rows.filter((row) => row.split(',')[1] === row.split(',')[2]).length / rows.length };
}

const cases = [
  ['both skews', 'late', 4],
  ['a class of 5%', 'rare', 2],
  ['regression', 'regression', 1],
  ['iris', 'iris', 3],
  ['wine', 'wine', 3],
  ['breast cancer', 'breast_cancer', 2],
  ['diabetes (R²)', 'diabetes', 1],
] as const;
const studyFor = dataForFile(
  (folder) =>
    new PooledStudy(
      folder,
      cases.map(([, kind]) => kind),
      [101],
      '--pooled',
    ),
);

test.for(cases)(
  '%s: every way is near pooled training (needs scikit-learn)',
  async ([title, kind, outputs], context) => {
    const { folder, score } = studyFor(context).dataOf(kind, 101);
    const gaps = [
      await postJob(folder, outputs, 1),
      await postJob(folder, outputs, 3),
      await leaseSites(folder, outputs),
      ...(outputs === 1 ? [] : [await trainPeers(folder)]),
    ].map(({ accuracy }) => Math.max(0, score - accuracy));

    expect(Math.max(...gaps)).toBeLessThanOrEqual(gapMax);
    const stated = readFileSync(manual, 'utf8')
      .split('\n')
      .find((line) => line.startsWith(`| ${title} |`));
    expect(
      stated
        ?.split('|')
        .slice(2, 2 + gaps.length)
        .map(Number),
    ).toEqual(gaps.map((gap) => expect.closeTo(gap, 2)));
  },
);

test('peers that train for one epoch miss the bound (needs scikit-learn)', async (context) => {
  const { folder, score } = studyFor(context).dataOf('iris', 101);
  expect(score - (await trainPeers(folder, '--epochs', '1')).accuracy).toBeGreaterThan(gapMax);
});
