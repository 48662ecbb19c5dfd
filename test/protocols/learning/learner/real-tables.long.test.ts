/** The largest site's draft, with the defaults of every way, on the tables that come with scikit-learn. */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test, type TestContext } from 'vitest';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { ways, type Way } from '../../../support/learning/unequal-sites.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { python } from '../../../support/python.ts';
import { dataForFile } from './file-data.ts';

const gapMax = 0.03;
const [rounds, swarm] = ways;
const methods = [...ways.map((way) => [way, {}] as const), [swarm, { method: 'synchronous' }] as const];

const bundled = [
  ['breast_cancer', 4, 'classes'],
  ['wine', 4, 'classes'],
  ['diabetes', 4, 'numbers'],
  ['digits', 12, 'classes'],
] as const;
const correlated = ['correlated', 4, 'numbers'] as const;

const tablesFor = dataForFile((root) => {
  const given = [join(import.meta.dirname, 'real-tables.py'), JSON.stringify([root, [...bundled, correlated]])];
  return { root, scores: JSON.parse(execFileSync(python, given, { encoding: 'utf8' })) as Record<string, number> };
});

async function prepare(context: TestContext, table: string, siteCount: number, predict: string) {
  const { root, scores } = tablesFor(context);
  const [folder, pooled] = [join(root, table), scores[table]!];
  const largest = join(folder, 'sites', `s${String(siteCount - 1).padStart(2, '0')}`, 'train.csv');
  const show = ['data', 'show', largest, '--label', 'y', '--predict', predict, '--sites', '--json'];
  const draft = await orreryHere(show, { folder });
  const model = predict === 'numbers' ? { layers: ['dense 1'] } : 'softmax';

  return async ({ key, role, servers }: Way, section: object) => {
    const scenario = {
      name: 'sites',
      nodes: { ...servers, [role]: siteCount },
      [key]: { ...JSON.parse(draft.stdout).training, model, ...section },
      network: { latency: '50ms' },
      expect: [{ eventually: 'every site has the model' }],
    };
    const { execution } = await runScenario(scenario, { folder });
    const { evaluation, warnings = [] } = execution.outcome.result!.document as TrainingResult;
    return { gap: pooled - evaluation!.accuracy!, warnings: warnings.join() };
  };
}

test.for(bundled)(
  '%s at %i sites is near pooled training (needs scikit-learn)',
  async ([table, sites, predict], context) => {
    const train = await prepare(context, table, sites, predict);
    for (const [way, section] of methods) {
      expect.soft((await train(way, section)).gap, way.key + JSON.stringify(section)).toBeLessThanOrEqual(gapMax);
    }
  },
);

test('on strongly correlated columns, a run names a setting that helps (needs scikit-learn)', async (context) => {
  const train = await prepare(context, ...correlated);
  for (const [way, section] of methods) {
    const { gap, warnings } = await train(way, section);
    expect.soft(gap <= gapMax || warnings.includes(`raise ${way.key}.rounds`), way.key).toBe(true);
  }
  expect((await train(rounds, {})).gap).toBeGreaterThan(gapMax);

  const longer = await train(rounds, { rounds: 300 });
  expect(longer.gap).toBeLessThanOrEqual(gapMax);
  expect(longer.warnings).toBe('');
});
