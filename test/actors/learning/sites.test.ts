/** Simulated trainings whose data stay at their sites. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { encodingIn, readMetadata } from '../../../src/protocols/learning/training/provenance.ts';
import { patients, readingSites, SiteProject, tableSites } from '../../support/learning/site-project.ts';

test('sites weigh as their rows, get no shard, and the run repeats without their folders', async () => {
  const project = new SiteProject({ ...tableSites, secureAggregation: 'off' }, [40, 80, 200].map(patients));
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  const weights = (await project.events('update-counted')).map((line) => /"samples":(\d+)/u.exec(line)![1]);
  expect(new Set(weights)).toEqual(new Set(['32', '64', '160']));
  expect((await project.events('JoinAccepted')).join()).toMatch(/^(?!.*"blob").*"shard":null/u);
  expect(project.lastWeight()).not.toBe(0);
  expect(encodingIn(readMetadata(readFileSync(join(project.folder, 'run/model.safetensors')))!)).toMatchObject({
    columns: [{ column: 'age' }, { column: 'sex', texts: ['m', 'f'] }],
    outputs: ['well', 'ill'],
    features: { means: [50, 0], deviations: [10, 1] },
  });
  rmSync(join(project.folder, 'sites'), { recursive: true });
  expect(JSON.parse((await project.orrery('replay', 'run', '--json')).stdout).trace).toBe(run.trace);
});

const withAndWithoutMasks = [{}, { secureAggregation: {} }];

test.each(withAndWithoutMasks)('a site with other columns is named, and the others go on: %j', async (masks) => {
  const other = patients(40).replace('age', 'years');
  const project = new SiteProject({ ...tableSites, ...masks }, [patients(40), other, patients(40), patients(40)]);
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(run.stderr).toMatch(/site-1, the site of worker-01, is refused: its table lacks the column "age".*"years"/u);
  expect((await project.events('site-refused'))[0]).toContain('worker-01 is left out, because its table lacks');
  expect(await project.events('years')).toEqual([]);
});

test.each([
  { observe: 'sum-step-begun', where: { step: 'mask' } },
  { observe: 'update-masked', where: { round: 1 } },
])('sites that restart within a masked round cost that round, and not the training: %j', async (at) => {
  const faults = [{ id: 'sites', at, kill: { worker: 'all' }, restart: '1s' }];
  const training = { ...tableSites, secureAggregation: {}, rounds: 3 };
  const project = new SiteProject(training, [patients(40), patients(40), patients(40)], { faults });
  const run = await project.run();
  expect(run, run.stderr).toMatchObject({ verdict: 'pass', rounds: 3 });
  expect(await project.events('round-skipped')).toHaveLength(1);
});

const unequal = [
  { count: 9_000_001, weight: 0.5 },
  { count: 1_234_567, weight: -3 },
  { count: 77, weight: 60 },
];
const mean = (4_500_000.5 - 3_703_701 + 4_620) / 10_234_645;

test.each(withAndWithoutMasks)('counts of millions weigh exactly, and an absurd one not at all: %j', async (masks) => {
  const project = new SiteProject({ ...readingSites, ...masks }, [...unequal, { count: 1e15, weight: 9 }]);
  const run = await project.run();
  expect(run).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(project.lastWeight()).toBeCloseTo(mean, 6);
  expect(run.stderr).toContain('worker-03 is left out, because its count of samples is above');
});

test('counts that are negative, fractions or no numbers are refused', async () => {
  const project = new SiteProject(
    readingSites,
    [3, 3, -1, 2.5, null].map((count) => ({ count, weight: count })),
  );
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 2 });
  expect(project.lastWeight()).toBe(3);
  expect(await project.events('site-left')).toHaveLength(3);
});

test("a trainer's error stays at its site, and the place of the folders changes neither id nor trace", async () => {
  const sites = [unequal[0]!, { error: 'cannot parse Jane Doe' }];
  const [one, moved] = [0, 1].map(() => new SiteProject({ ...readingSites, quorum: '50%' }, sites));
  const { id, trace } = await one!.run();
  expect(await moved!.run()).toMatchObject({ verdict: 'pass', id, trace });
  const told = JSON.stringify((await one!.events('"sent"')).map((line) => JSON.parse(line).sent));
  expect(told).toContain('the trainer of worker-01 in round 1 failed');
  expect(told).not.toContain('Jane');
  moved!.write('sites/site-1/more.txt', 'more data');
  expect((await moved!.run()).id).not.toBe(id);
});

test('`data show --sites` writes a shape that trains', async () => {
  const project = new SiteProject({}, [patients(40), patients(50)]);
  const { stdout } = await project.orrery('data', 'show', 'sites/site-0/rows.csv', '--label', 'outcome', '--sites');
  expect(stdout).toMatch(/age: \{ mean: 5\d, deviation: 1\d \}/u);
  const head = 'name: drafted\nnodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }';
  project.write('small.yaml', `${head}\nexpect: [eventually: training finished]\n${stdout}  rounds: 1\n`);
  expect(await project.run()).toMatchObject({ verdict: 'pass', rounds: 1 });
});

const shaped = (more: object): object => ({ sites: { ...tableSites.sites, ...more } });

test.each([
  [{ sites: undefined }, "the shape of the sites' data is unknown"],
  [{ aggregate: 'fltrust' }, 'fltrust trains on data at the aggregators'],
  [{ label: undefined }, 'name the one column that holds the classes'],
  [{ label: 'age' }, 'this column is learned'],
  [shaped({ classes: [1, '1'] }), '"1" is listed twice'],
  [shaped({ classes: undefined }), 'say what is learned'],
  [shaped({ folder: 'sites/site-0' }), 'has 1 site ("rows.csv"), so worker-01 has none'],
])('%j is refused', async (training, words) => {
  const project = new SiteProject({ ...tableSites, ...training }, [patients(9), patients(9)]);
  expect((await project.orrery('run', 'small.yaml')).stderr).toContain(words);
});

test('a run names the sites and the layers that its model does not learn from', async () => {
  const training = { ...tableSites, model: 'mlp', personal: ['layer2'], clientMetrics: true, rounds: 1 };
  const project = new SiteProject(training, [patients(20)]);
  project.write('sites/site-1/rows.csv', patients(20));
  const { stderr } = await project.run();
  expect(stderr).toContain('Sites without a worker are left out: "site-1"');
  expect(stderr).not.toContain('the site of worker-01');
  expect(stderr).toContain("The pooled figures and model.safetensors lack the sites' personal layers");
});
