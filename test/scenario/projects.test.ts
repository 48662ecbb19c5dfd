/** Projects as scenarios, as far as no Python is needed. */
import { appendFileSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { assert, expect, onTestFinished, test, vi } from 'vitest';
import { tell } from '../../src/analysis/shrink/tell.ts';
import { choosePython } from '../../src/platform/subprocesses/program-environment.ts';
import { findScenarios } from '../../src/scenario/find-scenarios.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { problemText } from '../../src/scenario/problems.ts';
import { isOwnRun, rememberOwnRun } from '../../src/scenario/subprocesses/own-runs.ts';
import { systemsOnDemand } from '../../src/scenario/systems-on-demand.ts';
import { scenarioFile } from '../../src/terminal/scenario-names.ts';
import { writeFlowerProject } from '../support/learning/flower-project.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const newProject = (): string => writeFlowerProject(temporaryFolder());

async function load(file: string, overrides: readonly string[] = [], text?: string) {
  const loaded = await loadScenario({ file, overrides, systems: systemsOnDemand, ...(text && { text }) });
  if (loaded.kind === 'refused') assert.fail(JSON.stringify(loaded.problems));
  return loaded;
}

test('a folder has the name and the nodes of its project, and faults only on request', async () => {
  const file = await scenarioFile(newProject());
  expect((await load(file)).scenario).toMatchObject({
    name: 'ward-means',
    nodes: { supernode: [0, 1, 2] },
    faults: [],
  });
  expect((await load(file, ['nodes.supernode=5'])).scenario.nodes['supernode']).toHaveLength(5);
  expect((await load(file, ['chaos=true'])).scenario.faults).not.toEqual([]);
  expect((await load(file, ['chaos=false'])).scenario.faults).toEqual([]);
});

test.each([
  [[], true],
  [['chaos=true'], true],
  [['limits.stalledAfter=off'], undefined],
])('with %j, a project ends at a certain stall: %s', async (overrides, isCertain) => {
  const { scenario } = await load(await scenarioFile(newProject()), overrides);
  expect([scenario.stallsWhenCertain, scenario.stalledAfterUs]).toEqual([isCertain, null]);
});

test('a problem of a folder of scripts names flower.project once', () => {
  const problem = { path: 'flower.project', message: 'it fails' };
  expect(problemText({ ...problem, at: { file: 'flower.project' } })).toBe('flower.project: it fails');
  expect(problemText({ ...problem, at: { file: 'app.yaml' } })).toBe('app.yaml: flower.project: it fails');
});

test('a scenario needs only the folder of its project', async () => {
  const folder = temporaryFolder();
  writeFlowerProject(join(folder, 'app'));
  writeFileSync(join(folder, 'Bad_Day.yaml'), 'flower: { project: app }');
  writeFileSync(join(folder, 'logging.yaml'), 'wandb: { project: app }');
  expect(await findScenarios(folder)).toMatchObject([{ file: 'Bad_Day.yaml' }]);

  const { scenario } = await load(join(folder, 'Bad_Day.yaml'));
  expect(scenario).toMatchObject({ name: 'bad-day', nodes: { superlink: [0], supernode: [0, 1, 2] } });
});

test.each([[[]], [['limits={ virtualTime: 1h, stalledAfter: 5m }', 'nodes.supernode=4', 'flower.ttl=9s']]])(
  'the file of a find means the same scenario, with %j',
  async (overrides) => {
    const folder = newProject();
    const { scenario, registry } = await load(await scenarioFile(folder), overrides);
    const text = tell(scenario, registry, []);
    expect(text).toContain('flower:');
    expect((await load(join(folder, 'find.yaml'), [], text)).scenario).toEqual(scenario);
  },
);

test.each([
  ['a run folder', 'verdict.json', '{}', newProject],
  ['another Python project', 'pyproject.toml', '[project]\nname = "other"', temporaryFolder],
])('%s is no project', async (_, name, text, makeFolder) => {
  const folder = makeFolder();
  writeFileSync(join(folder, 'main.py'), 'import numpy');
  writeFileSync(join(folder, name), text);
  expect(await scenarioFile(folder)).toBe(folder);
});

test('a run is foreign once it is copied or edited, or names another folder', () => {
  const folder = temporaryFolder();
  vi.stubEnv('XDG_CACHE_HOME', folder);
  onTestFinished(() => void vi.unstubAllEnvs());
  const [own, copy] = [join(folder, 'own.yaml'), join(folder, 'copy.yaml')];
  writeFileSync(own, 'name: own');
  expect(isOwnRun(own, folder)).toBe(false);

  rememberOwnRun(own, folder);
  cpSync(own, copy, { preserveTimestamps: true });
  expect([isOwnRun(own, folder), isOwnRun(copy, folder), isOwnRun(own, temporaryFolder())]).toEqual([
    true,
    false,
    false,
  ]);

  appendFileSync(own, '\n');
  expect(isOwnRun(own, folder)).toBe(false);
});

test('the Python is the named one, the activated one, that of the project, or python3', () => {
  const project = temporaryFolder();
  expect(choosePython(project, {})).toBe('python3');

  const [own, other] = [join(project, '.venv'), join(project, 'other')];
  const pythonOf = (folder: string): string => join(folder, 'bin', 'python');
  for (const folder of [own, other]) {
    mkdirSync(join(folder, 'bin'), { recursive: true });
    writeFileSync(pythonOf(folder), '');
  }
  expect(choosePython(project, { CONDA_PREFIX: other, CONDA_DEFAULT_ENV: 'base' })).toBe(pythonOf(own));
  expect(choosePython(project, { CONDA_PREFIX: other, CONDA_DEFAULT_ENV: 'wards' })).toBe(pythonOf(other));
  expect(choosePython(project, { VIRTUAL_ENV: other })).toBe(pythonOf(other));
  expect(choosePython(project, { VIRTUAL_ENV: other, ORRERY_PYTHON: 'a/python' })).toBe(resolve('a/python'));
});
