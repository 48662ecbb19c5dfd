/** A strategy of two functions gives one model in every world, when it is resumed, and at sites. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { stringify } from 'yaml';
import { command } from '../../../support/live/live-run.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';
import { locals, runLoop } from './plain-loops.ts';
import { asCsv, defining, distance, makeProject, numbersIn, scenarioWith, table, train } from './project.ts';

const rowsAtSites = [table.slice(0, 40), table.slice(40, 130), table.slice(130)];
const sites = rowsAtSites.flatMap((rows, site) => [
  [`sites/site-0${site}/train.csv`, asCsv(rows)],
  [`sites/site-0${site}/test.csv`, asCsv(table.slice(0, 60))],
]);
const predicting = defining(`
  local: ({ weights }, { minimize, modelGradients }) => minimize(weights, modelGradients),
  predict: ({ weights }, { rows, modelOutputs }) => modelOutputs(weights, rows().x),`);
const twoClasses = sites.map(([name, text]) => [name.replace('sites', 'two'), text.replaceAll(/,2$/gmu, ',0')]);
const folder = makeProject(Object.fromEntries([...sites, ...twoClasses, ['predicting.ts', predicting]]));
const read = (...path: string[]) => readFileSync(join(folder, ...path));

async function run(name: string, scenario: object, ...flags: string[]) {
  writeFileSync(join(folder, `${name}.yaml`), stringify(scenario));
  const ended = await command(
    'run',
    join(folder, `${name}.yaml`),
    '--out',
    join(folder, name),
    '--no-report',
    ...flags,
  );
  expect(ended.verdict.verdict, ended.words).toBe('pass');
  return numbersIn(read(name, 'model.safetensors'));
}

test.for(['scaffold', 'ditto', 'ifca'])('%s has the same models in other worlds, and in two parts', async (name) => {
  const keys = { strategy: `./${name}.ts`, clientTest: '20%', quorum: '100%' };
  const scenario = scenarioWith(keys, { nodes: { worker: 3, aggregator: 3 } });
  const simulated = await run(name, scenario);
  await run(`${name}-half`, scenarioWith({ ...keys, rounds: 3 }, { nodes: scenario.nodes }));
  // IFCA has single replies and personal models. Sums and workers' states cross sockets in journeys/consortium.
  const isOverTcp = name === 'ifca';
  const others = {
    direct: ['--world', 'direct'],
    ...(isOverTcp && { tcp: ['--world', 'tcp', '--pack', '3'] }),
    resumed: ['--resume', join(folder, `${name}-half`)],
  };
  for (const [way, flags] of Object.entries(others)) {
    expect(await run(`${name}-${way}`, scenario, ...flags), way).toEqual(simulated);
    if (name === 'scaffold') continue;
    const readPersonal = (out) => numbersIn(read(out, 'trained-models/worker-01.safetensors'));
    expect(readPersonal(`${name}-${way}`), way).toEqual(readPersonal(name));
  }
  for (const way of isOverTcp ? ['direct', 'tcp'] : ['direct']) {
    expect(read(`${name}-${way}`, 'attendance.csv')).toEqual(read(name, 'attendance.csv'));
  }
});

test('a checkpoint that 0.5.1 has stored goes on to the model of a training in one piece', async () => {
  cpSync(join(repositoryRoot, 'test/compatibility/stored/two-functions'), join(folder, 'stored'), { recursive: true });
  const models = [];
  for (const flags of [[], ['--resume', join(folder, 'stored/half')]]) {
    const out = join(folder, `stored-${flags.length}`);
    const words = ['--set', 'training.rounds=4', '--out', out, '--no-report', ...flags];
    await command('run', join(folder, 'stored/stored.yaml'), ...words);
    models.push(numbersIn(readFileSync(join(out, 'model.safetensors'))));
  }
  expect(models[1]).toEqual(models[0]);
});

const unscaled = { mean: 0, deviation: 1 };
const atSites = {
  dataset: 'sites',
  sites: { columns: { x: unscaled, y: unscaled }, classes: [0, 1, 2] },
  features: undefined,
  partition: undefined,
  alpha: undefined,
  quorum: '60%',
  roundTimeout: '500ms',
  rounds: 10,
};
const absence = {
  nodes: { worker: 3 },
  faults: [{ id: 'away', at: 'round 3', kill: { id: 'worker-01' }, restart: '2s' }],
};
const shares = new Map(rowsAtSites.map((rows, site) => [`worker-0${site}`, { rows, count: rows.length }]));

test('at sites the sums are masked by default, and an absence leaves the mathematics as it is', async () => {
  const {
    run: { observations },
    model,
    attendance,
  } = await train(folder, { ...atSites, strategy: './scaffold.ts' }, absence);
  expect(observations.some(({ kind }) => kind === 'update-masked')).toBe(true);
  expect(attendance.some(({ length }) => length === 2)).toBe(true);
  expect(distance(model, runLoop(locals.scaffold, { shares, attendance }, { weighs: 'equally' }).model)).toBeLessThan(
    1e-5,
  );
});

test('each site gets its personal model, and their scores are pooled', async () => {
  const {
    run: { execution },
    attendance,
    measures,
  } = await train(folder, { ...atSites, strategy: './ditto.ts' }, absence);
  for (const [site, personal] of runLoop(locals.ditto, { shares, attendance }).states) {
    expect(
      distance(numbersIn(execution.outcome.filesOfNodes.get(`${site}/personal-model.safetensors`)), personal),
    ).toBeLessThan(1e-5);
  }
  expect(measures.personalAccuracy).toBeGreaterThan(0.6);
});

test('a predictor lets out of a site what the weights alone would, and so no scores of single persons', async () => {
  const keys = { ...atSites, sites: { ...atSites.sites, classes: [0, 1], folder: 'two' }, rounds: 2, start: undefined };
  const [own, builtIn] = await Promise.all(
    ['./predicting.ts', 'fedavg'].map((strategy) => train(folder, { ...keys, strategy }, { nodes: { worker: 3 } })),
  );
  // The pooled AUC follows from the groups of scores that the sites release.
  expect(own.measures['metrics.auc']).toBeCloseTo(builtIn.measures['metrics.auc'], 9);
});

test('sites send single replies only if the scenario turns their masks off', async () => {
  const keys = { ...atSites, strategy: './ifca.ts' };
  await expect(train(folder, keys, absence)).rejects.toThrow('or write secureAggregation: off');
  expect((await train(folder, { ...keys, secureAggregation: 'off' }, absence)).run.findings).toEqual([]);
});
