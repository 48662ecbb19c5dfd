/** A table whose columns say little about its outcome: what each way of training learns there, and what it says. */
import { expect, test } from 'vitest';
import type { TrainingResult } from '../../../../src/protocols/learning/result/training-result.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { SiteProject } from '../../../support/learning/site-project.ts';
import { ways, type Way } from '../../../support/learning/unequal-sites.ts';

const [rounds] = ways;
const siteCount = 3;
const names = Array.from({ length: 12 }, (_, place) => `x${place}`);

let state = 11;
const drawUniform = (): number => (state = (state * 48_271) % 2_147_483_647) / 2_147_483_647;

/** Only the first two columns matter. `loss` is that of the true probability, which no model beats but by chance. */
function drawRows(length: number) {
  return Array.from({ length }, () => {
    const values = names.map(() => Number((3.4 * drawUniform() - 1.7).toFixed(3)));
    const chance = 1 / (1 + Math.exp(0.8 * (values[0]! - values[1]!)));
    const isPositive = drawUniform() < chance;
    return { line: [...values, isPositive ? 'yes' : 'no'].join(), loss: -Math.log(isPositive ? chance : 1 - chance) };
  });
}

const sites = Array.from({ length: siteCount }, () => ({ train: drawRows(150), test: drawRows(200) }));
const heldOut = sites.flatMap((site) => site.test);
const idealLoss = heldOut.reduce((sum, { loss }) => sum + loss, 0) / heldOut.length;

const writeTable = (rows: typeof heldOut): string =>
  [[...names, 'outcome'], ...rows.map(({ line }) => line)].join('\n');

const shape = { classes: ['no', 'yes'], columns: Object.fromEntries(names.map((name) => [name, 'number'])) };
const atSites = { dataset: 'sites', label: 'outcome', sites: shape, trainAlone: 'never' };
const dealt = { dataset: 'csv:train.csv', testData: 'test.csv', label: 'outcome', rounds: 15 };

async function train({ key, role, servers }: Way, section: object, words: object = {}) {
  const project = new SiteProject(
    {},
    sites.map((site) => writeTable(site.train)),
  );
  for (const [place, site] of sites.entries()) project.write(`sites/site-${place}/test.csv`, writeTable(site.test));
  project.write('train.csv', writeTable(sites.flatMap((site) => site.train)));
  project.write('test.csv', writeTable(heldOut));

  const nodes = { ...servers, [role]: siteCount };
  const scenario = {
    name: 'noisy',
    nodes,
    [key]: section,
    expect: [{ sometimes: 'round-evaluated' }],
    ...words,
  };
  const run = await runScenario(scenario, { folder: project.folder, records: ['model-received'] });
  const result = run.execution.outcome.result!.document as TrainingResult;

  // A deployed node makes its metrics.json in this way, from its own receipt alone.
  const { outcome } = run.registry.protocols.values().find((protocol) => protocol.section?.key === key)!;
  const prepared = { ...run.scenario.sections[key], sites: { format: 'csv' } };
  const ofNodes = run.observations.map(({ data }) => outcome!.delivery!.metrics(data, prepared) as TrainingResult);
  return { ...result, excessLoss: result.evaluation!.loss! - idealLoss, ofNodes };
}

test('without the adaptive penalty the model overfits, and a warning says so', async () => {
  const { excessLoss, warnings } = await train(rounds, { ...atSites, adaptivePenalty: 0 });
  expect(excessLoss).toBeGreaterThan(0.15);
  expect(warnings).toEqual([expect.stringMatching(/^The model (?:probably )?overfits: /u)]);
});

test.each(ways)('the defaults come close to the ideal loss in $key', async (way) => {
  const { excessLoss, warnings } = await train(way, atSites);
  expect(excessLoss).toBeLessThan(0.03);
  expect(warnings).toBeUndefined();
});

test.each(ways)('every node of $key names overfitting as the run does', async (way) => {
  const { warnings, ofNodes } = await train(way, { ...atSites, adaptivePenalty: 0, rounds: 12 });
  expect(warnings).toEqual([expect.stringMatching(/^The model (?:overfits|may overfit)/u)]);
  expect(ofNodes.length).toBeGreaterThanOrEqual(siteCount);
  for (const ofNode of ofNodes) expect(ofNode.warnings).toEqual(warnings);
});

test('dealt rows get the warning too, but not for the harm of an attack', async () => {
  expect((await train(rounds, dealt)).warnings).toEqual([
    expect.stringMatching(/^The model probably overfits: .* is only/u),
  ]);

  const attacked = await train(rounds, dealt, { wrap: { worker: { count: 2, as: 'label-flip' } } });
  expect(attacked.excessLoss).toBeGreaterThan(0.15);
  expect(String(attacked.warnings)).not.toContain('overfit');
});

test.each([atSites, dealt])('early stopping on $dataset says that held-out rows chose the round', async (section) => {
  const { round, bestRound, note } = await train(rounds, {
    ...section,
    adaptivePenalty: 0,
    earlyStopping: { patience: 3 },
  });
  expect(bestRound).toBe(round - 3);
  expect(note).toContain(`Early stopping chose round ${bestRound} as the best, and when to end, by the held-out loss.`);
});
