/** The image of a trainer in Python has the packages that it imports, and its nodes may take what it needs. */
import { execFileSync } from 'node:child_process';
import { globSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { parse } from 'yaml';
import { TrainerProject } from '../support/learning/trainer-project.ts';
import { needs, python } from '../support/python.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { Project } from './project.ts';

beforeEach((context) => needs(context, 'numpy'));

/** The modules that some files import anywhere, also through the files of the SDK. */
function listImports(files: readonly string[]): Set<string> {
  const [reached, modules] = [new Set(files), new Set<string>()];
  const imports = /^ *(?:from (\.?\w*)[\w.]* import (\w*)|import (\w+))/gmu;
  for (const file of reached) {
    for (const [, from, member, whole] of readFileSync(file, 'utf8').matchAll(imports)) {
      const name = whole ?? (from === '.' ? `.${member}` : from!);
      if (name === 'orrery_trainer') reached.add(join(repositoryRoot, 'sdk/python/orrery_trainer/__init__.py'));
      else if (name.startsWith('.')) reached.add(join(dirname(file), `${name.slice(1)}.py`));
      else if (!files.includes(join(dirname(file), `${name}.py`))) modules.add(name);
    }
  }
  return modules;
}

test('each template lists all that it imports (needs NumPy)', () => {
  const builtIn = execFileSync(python, ['-c', 'import sys; print(*sys.stdlib_module_names)'], { encoding: 'utf8' });
  // Only a prediction for a Parquet file imports PyArrow, and no node makes one.
  const needless = new Set([...builtIn.split(/\s/u), 'pyarrow']);
  const templates = Map.groupBy(globSync(join(repositoryRoot, 'assets/templates/*/**/*.py')), dirname);
  expect(templates.size).toBeGreaterThan(0);
  for (const [folder, files] of templates) {
    const imported = [...listImports(files)].filter((name) => !needless.has(name));
    const listed = readFileSync(join(folder, 'requirements.txt'), 'utf8').match(/^\w+/gmu)!;
    expect(listed.toSorted()).toEqual(imported.toSorted());
  }
});

/** The trainer ends before its imports, as one does whose packages are not on this machine. */
function projectOf(code: string, requirements?: string): Project {
  const project = new Project(new TrainerProject({ trainer: `"${python}" train.py` }).folder);
  project.write('train.py', `raise SystemExit(1)\n${code}`);
  project.write('layers.py', 'import json, absent_layers.dense');
  project.write('plots.py', 'import absent_plots');
  if (requirements !== undefined) project.write('requirements.txt', requirements);
  return project;
}

test.for([
  ['import layers', undefined, 'lacks absent_layers (for layers.py): add a line for each to a new file'],
  ['from orrery_trainer import serve_torch\nserve_torch(None)', undefined, 'lacks torch (for train.py)'],
  ['def fit():\n  from sklearn import svm', 'pandas>=2 # Tables.', 'lacks scikit-learn (for train.py)'],
] as const)(
  'deploy writes nothing for %j with the requirements %j (needs scikit-learn)',
  async ([code, listed, words], context) => {
    for (const name of ['sklearn', 'pandas']) needs(context, name);
    const project = projectOf(code, listed);
    await expect(project.deploy('compose')).rejects.toThrow(words);
    expect(project.has('net')).toBe(false);
  },
);

test.for([
  ['import os, numpy\ntry:\n  import absent\nexcept ImportError:\n  pass', undefined],
  ['import scipy, sklearn', '--index-url https://example.org\nScikit_Learn'],
  ['import layers, sklearn', 'absent-layers==1.0'],
] as const)('deploy accepts %j with the requirements %j (needs scikit-learn)', async ([code, listed], context) => {
  needs(context, 'sklearn');
  const project = projectOf(code, listed);
  expect(await project.deploy('compose')).not.toContain('could not check');
  expect(project.read('net/Dockerfile')).toContain('pip install --no-cache-dir numpy');
});

test('only a trainer with a library of the hub may reach it from Kubernetes (needs NumPy)', async () => {
  const [plain, tuning] = [projectOf(''), projectOf('', 'transformers')];
  for (const project of [plain, tuning]) await project.deploy('kubernetes');
  expect(plain.has('net/hub.policy.yaml')).toBe(false);
  expect(parse(tuning.read('net/hub.policy.yaml')).spec.podSelector.matchExpressions[0].values).toContain('worker');
});

test.each([
  ['compose', 'compose.yaml', /mem_limit: "2048m"/u, /mem_limit/u],
  ['kubernetes', 'worker.yaml', /limits:\s+memory: "2048Mi"/u, /limits:\s+memory: "\d{3}/u],
  ['systemd', '*/*.service', /MemoryMax=2048M/u, /MemoryMax=\d/u],
])('a node of %s has a limit on memory only with --memory', async (target, name, given, any) => {
  const project = new Project();
  const read = (): string => readFileSync(globSync(project.path(`net/${name}`))[0]!, 'utf8');
  await project.deploy(target);
  expect(read()).not.toMatch(any);
  await project.deploy(target, '--memory 2Gi');
  expect(read()).toMatch(given);
});
