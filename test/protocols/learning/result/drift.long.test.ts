/** Sites that differ in a level which no column holds: what each way of training learns there, and what it says. */
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { ways, type Way } from '../../../support/learning/unequal-sites.ts';

const [rounds, ...otherWays] = ways;
const sites = [
  { rows: 300, centre: -0.8 },
  { rows: 120, centre: -0.4 },
  { rows: 90, centre: 1.5 },
  { rows: 40, centre: 1.9 },
];

/** Within a site, y hardly depends on x. Across the sites, it follows x closely. */
const tables = sites.map(({ rows, centre }) =>
  Array.from({ length: rows }, (_, row) => {
    const offset = (((row * 29) % 67) - 33) / 33;
    return { x: centre + offset, y: centre + offset / 10 + (((row * 11) % 31) - 15) / 100 };
  }),
);

/** The R² of the line of least squares. */
function scorePooled(): number {
  const all = tables.flat();
  const meanOf = (term: (row: (typeof all)[number]) => number) =>
    all.reduce((sum, row) => sum + term(row), 0) / all.length;
  const covariance = (a: 'x' | 'y', b: 'x' | 'y') =>
    meanOf((row) => row[a] * row[b]) - meanOf((row) => row[a]) * meanOf((row) => row[b]);
  return covariance('x', 'y') ** 2 / (covariance('x', 'x') * covariance('y', 'y'));
}

async function train({ key, role, servers }: Way, section: object = {}, words: object = {}) {
  const texts = tables.map((rows) => ['x,y', ...rows.map(({ x, y }) => `${x},${y}`)].join('\n'));
  const project = new SiteProject({}, texts);
  for (const [site, text] of texts.entries()) project.write(`sites/site-${site}/test.csv`, text);
  const shape = { columns: { x: 'number' }, targets: { y: 'number' } };
  const scenario = {
    name: 'drift',
    nodes: { ...servers, [role]: sites.length },
    [key]: { dataset: 'sites', sites: shape, model: 'softmax', ...section },
    expect: [{ eventually: 'every site has the model' }],
    ...words,
  };
  const run = await runScenario(scenario, { folder: project.folder, records: ['model-received'] });
  const { evaluation, warnings = [] } = run.execution.outcome.result!.document as TrainingResult;

  // A deployed node makes its metrics.json in this way, from its own receipt alone.
  const { outcome } = run.registry.protocols.values().find((protocol) => protocol.section?.key === key)!;
  const prepared = { ...run.scenario.sections[key], sites: { format: 'csv' } };
  const ofNodes = run.observations.map(
    ({ data }) => (outcome!.delivery!.metrics(data, prepared) as TrainingResult).warnings,
  );
  return { gap: scorePooled() - evaluation!.accuracy!, warnings, ofNodes };
}

test('rounds of FedAvg drift and say so, and both remedies end that', async () => {
  const plain = await train(rounds, { strategy: 'fedavg' });
  expect(plain.gap).toBeGreaterThan(0.03);
  expect(plain.warnings).toEqual([expect.stringMatching(/drift.*scaffold/u)]);
  expect(plain.ofNodes).toEqual(Array.from({ length: sites.length + 1 }, () => plain.warnings));

  for (const mended of [
    await train(rounds, { strategy: { name: 'scaffold', repair: 1 }, rate: 0.01 }),
    await train(rounds),
  ]) {
    expect(mended).toMatchObject({ gap: expect.closeTo(0, 2), warnings: [] });
  }
});

test('the default rounds make up for the absence of the largest site, also behind masks', async () => {
  const faults = [{ id: 'away', at: 'round 3', kill: { id: 'worker-00' }, restart: '30s' }];
  const section = { secureAggregation: {}, siteMetrics: 'shared', rounds: 60, roundTimeout: '2s' };
  expect((await train(rounds, section, { faults })).gap).toBeLessThan(0.01);
});

test.each(otherWays)('$key names drift at every node, and the rounds that it asks for help', async (way) => {
  const short = await train(way, { rounds: 10 });
  expect(short.warnings).toEqual([expect.stringContaining(`raise ${way.key}.rounds, for example to 40`)]);
  expect(short.warnings[0]).toContain('drift');
  expect(short.ofNodes.length).toBeGreaterThanOrEqual(sites.length);
  for (const warnings of short.ofNodes) expect(warnings).toEqual(short.warnings);

  expect((await train(way)).gap).toBeLessThan(Math.min(0.01, short.gap));
});

test('every node of federated rounds says that a slow training has not converged', async () => {
  const { warnings, ofNodes } = await train(rounds, { rounds: 10, rate: 0.001, momentum: 0, localSteps: 20 });
  expect(warnings).toEqual([expect.stringContaining('may not have converged.')]);
  expect(ofNodes).toEqual(Array.from({ length: sites.length + 1 }, () => warnings));
});
