/** A key without effect gets a warning, and each such warning is true. */
import { globSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { idleFrameworkKeys } from '../../src/scenario/idle-framework-keys.ts';
import { problemText } from '../../src/scenario/problems.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { runScenario, scenarioOf, type ScenarioRun } from '../../src/testing/run-scenario.ts';
import { fixtures as folder, folderWith } from '../apps/learning/data/own-data.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { needs } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { idleCase } from './idle-case.ts';
import { idleCases } from './idle-key-cases.ts';

/** These observations only repeat a node's options, or say that one has no effect. */
const echoes = new Set(['phone-started', 'tunnel-client-started', 'tunnel-redundancy']);

function resultsOf({ verdict, observations, measures, execution }: ScenarioRun): unknown {
  const seen = observations.filter(({ kind }) => !echoes.has(kind)).map((one) => JSON.stringify(one));
  return { verdict, seen, measures, bytes: execution.bytesByKind };
}

test.each(idleCases)('$title: the keys with a warning change no result', async ({ scenario, idle: set }) => {
  expect((await scenarioOf(scenario)).idleKeys).toEqual([]);
  expect((await scenarioOf(scenario, { set })).idleKeys.map(({ path }) => path).sort()).toEqual(
    Object.keys(set).sort(),
  );
  const plain = await runScenario(scenario, { folder });
  expect(plain.verdict).not.toBe('crash');
  expect(resultsOf(await runScenario(scenario, { folder, set }))).toEqual(resultsOf(plain));
});

const ofFlower = idleCase(
  'a Flower client',
  { bootstrap: 1, aggregator: 1, worker: 1, client: 1 },
  { training: { dataset: 'sites', trainer: 'flower:client:Client', rounds: 2 } },
  { training: { localEpochs: 3, batch: 1, rate: 9, momentum: 0, weightDecay: 1 } },
);

const flowerClient = `import flwr, numpy
class Client(flwr.client.NumPyClient):
    def get_parameters(self, config): return [numpy.zeros(2, "float32")]
    def fit(self, weights, config): return [weights[0] + 1], 5, {}
    def evaluate(self, weights, config): return float(weights[0][0]), 5, {}
`;

test('the keys with a warning change nothing that a Flower client learns', async (context) => {
  needs(context, 'flwr');
  const project = folderWith({ 'client.py': flowerClient });
  const { observations } = await runScenario(ofFlower.scenario, { folder: project, set: ofFlower.idle });
  const evaluations = observations.filter(({ kind }) => kind === 'round-evaluated');
  expect(evaluations.map(({ data }) => data['loss'])).toEqual([1, 2]);
});

const ofText = idleCase(
  'a table of text',
  { bootstrap: 1, aggregator: 1, worker: 1, client: 1 },
  { training: { dataset: 'csv:notes.csv', text: 'note', trainer: 'python3 train.py' } },
  { training: { ignore: ['age'] } },
);

const ofDataset = idleCase(
  "a trainer's Dataset",
  { worker: 1 },
  { training: { dataset: 'trainer', trainer: 'python3 train.py' } },
  { training: { imageSize: 8 } },
);

test('each rule applies in some case', async () => {
  const rules = [...new Set([...createRegistry(systems).sections.values()].flatMap(({ idleKeys = [] }) => idleKeys))];
  const spies = rules.map((rule) => vi.spyOn(rule, 'why'));
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const cases = [...idleCases, ofFlower, ofText, ofDataset];
  for (const { scenario, idle: set } of cases) await scenarioOf(scenario, { set });
  const unused = rules.filter((_, at) => spies[at]!.mock.results.every(({ value }) => value === undefined));
  expect(unused.map(({ keys }) => keys)).toEqual([]);
  const { scenario, registry } = await scenarioOf(idleCases[0]!.scenario);
  const common = idleFrameworkKeys(scenario, registry).flatMap(({ each, keys }) =>
    keys.map((key) => (each ? `${each}.0.${key}` : key)),
  );
  expect(idleCases.flatMap(({ idle }) => Object.keys(idle))).toEqual(expect.arrayContaining(common));
});

test('no shipped scenario has a key without effect', async () => {
  const files = globSync('{scenarios,scenarios/found,soaks,models}/*.yaml', { cwd: repositoryRoot });
  const warnings: string[] = [];
  for (const file of files) warnings.push(...(await scenarioOf(join(repositoryRoot, file))).idleKeys.map(problemText));
  expect(files.length).toBeGreaterThan(70);
  expect(warnings).toEqual([]);
});

const files = {
  'package.json': '{}',
  'package-lock.json': '{}',
  'a.yaml': [
    'name: a',
    'nodes: { bootstrap: 1, aggregator: 1, worker: 3, client: 1 }',
    'training:',
    '  clippingRadius: 1',
    '  smoothing: 1',
    '  model: bowl',
    '  rounds: 1',
    'expect: [{ sometimes: round-evaluated }]',
  ].join('\n'),
  'study.yaml': [
    'name: rules',
    'about: Two rules.',
    'scenario: a.yaml',
    'seeds: 1..1',
    'measures: [loss]',
    'axes: { rule: { path: training.aggregate, values: [mean, geometric-median] } }',
  ].join('\n'),
};
const warning =
  'a.yaml:4:3: training.clippingRadius: has no effect, because aggregate is not centered-clipping: ' +
  'remove it, or set aggregate to centered-clipping';

test.each([
  'run a.yaml --no-report --threads 1',
  'hunt a.yaml --seeds 1..1 --jobs 1',
  'why a.yaml',
  'shrink a.yaml',
  'deploy a.yaml --target systemd --out net',
  'privacy inventory a.yaml',
  'privacy notice a.yaml',
  'privacy plan a.yaml',
  'market estimate a.yaml',
  'chain init a.yaml',
])('orrery %s shows the warning once, with its line and remedy', async (line) => {
  const { stderr } = await orreryHere(line.split(' '), { folder: folderWith(files) });
  expect(stderr.split(warning), stderr).toHaveLength(2);
});

test('a study warns only of keys that have an effect in no cell', async () => {
  const { stderr } = await orreryHere(['study', 'study.yaml', '--jobs', '1'], { folder: folderWith(files) });
  expect(stderr).toContain(warning);
  expect(stderr).not.toContain('smoothing');
});

test('a default of a Flower project gets no warning, and the same key gets one if the user sets it', async () => {
  const file = join(repositoryRoot, 'examples', 'settings', 'flower', 'regression.yaml');
  const listIdle = async (set = {}) => (await scenarioOf(file, { set })).idleKeys.map(({ path }) => path);
  expect(await listIdle()).toEqual([]);
  expect(await listIdle({ 'chaos.strength.slow': 5 })).toEqual(['chaos.strength.slow']);
});
