/** `orrery privacy review` gives one digest for all code of a scenario, and runs none of it. */
import { expect, test } from 'vitest';
import { Project } from '../../deploy/project.ts';

const marking = (name: string): string =>
  `(await import('node:fs')).writeFileSync(import.meta.dirname + '/${name}', '');`;

/** The role file reaches each of these files in another way. */
const code = {
  'roles/main.ts': `import './near.ts';\nexport * from "../far.js";\nimport 'outer/part.js';\n${marking('loaded')}\ntrain(node, job);`,
  'roles/near.ts':
    "import scales from './scales.json' with { type: 'json' };\nconst later = () => import('./later.ts');",
  'roles/scales.json': '[1]',
  'roles/later.ts': "import { job } from 'orrery/ml';\nexport const count = job('counted', { on: 'train' });",
  'far.js': "const old = require('./old');",
  'old.js': '',
  'rule.ts': 'export default 1;',
  'node_modules/outer/package.json': '{ "name": "outer", "version": "1.0.0", "dependencies": { "inner": "*" } }',
  'node_modules/outer/part.js': '',
  'node_modules/outer/table.bin': '',
  'node_modules/inner/package.json': '{ "name": "inner", "version": "2.0.0" }',
  'node_modules/inner/index.js': '',
};
const scenario = {
  name: 'small',
  roles: { site: './roles/main.ts' },
  nodes: { site: 2 },
  training: { dataset: 'sites', aggregate: './rule.ts' },
};

function makeProject(): Project {
  const project = new Project();
  for (const [name, text] of Object.entries(code)) project.write(name, text);
  project.write('small.yaml', JSON.stringify(scenario));
  return project;
}

async function review(project: Project, flags: string = '') {
  const { exitCode, stdout, stderr } = await project.orrery(`privacy review small.yaml --json ${flags}`);
  expect(exitCode, stderr).toBe(0);
  return JSON.parse(stdout);
}

const listFiles = async (project: Project) => (await review(project)).files.map(({ file }) => file).toSorted();

test('the review shows files, packages and jobs, and loads nothing', async () => {
  const project = makeProject();
  const { digest, files, packages, nodeModules, jobs } = await review(project);
  expect(files).toHaveLength(7);
  expect(packages).toEqual([
    { package: 'inner@2.0.0', files: 2 },
    { package: 'outer@1.0.0', files: 3 },
  ]);
  expect(nodeModules).toEqual(['node:fs']);
  expect(jobs.map(({ name }) => name).toSorted()).toEqual(['counted', 'train']);

  const { stdout } = await project.orrery('privacy review small.yaml');
  expect(stdout).toContain(`roles: ["${digest}"]\njobs: ["counted"]`);
  expect(stdout).toContain(
    'this code imports node:fs, so it can act outside of Orrery. A role needs no module of Node.',
  );
  expect(stdout).toMatch(/no ε bounds.*Orrery is no sandbox/su);
  expect(project.has('roles/loaded')).toBe(false);
});

// Owners have stored digests in their policies. This one was computed outside of Orrery, as compatibility.md defines it.
test('the digest of the same files never changes', async () => {
  const project = new Project();
  project.write('roles/main.ts', 'import "./lib/b.ts";');
  project.write('roles/lib/b.ts', 'export {};');
  project.write('small.yaml', JSON.stringify({ ...scenario, training: {} }));
  expect((await review(project)).digest).toBe('52c51b0b15d5c0ab44a7f2675c94ee1286bb203664acb62cc5d6bb6cd454f0ff');
});

test('the digest is the same in another folder, and changes with every file of the code', async () => {
  const project = makeProject();
  const digests = [(await review(makeProject())).digest];
  project.write('roles/unused.ts', '');
  expect((await review(project, '--set nodes.site=3')).digest).toBe(digests[0]);

  for (const name of Object.keys(code)) {
    project.write(name, `${project.read(name)}\n`);
    digests.push((await review(project)).digest);
  }
  expect(new Set(digests).size).toBe(digests.length);
});

test('the digest covers what a role imports by a name of package.json', async () => {
  const project = new Project();
  const imports = {
    '#rate': { import: './rate.ts', default: './old.cjs' },
    '#lib/*': './lib/*.ts',
    '#not': './not.ts',
  };
  project.write('package.json', JSON.stringify({ name: 'study', imports, exports: { './own': './own.ts' } }));
  project.write('roles/main.ts', "import '#rate';\nimport '#lib/a';\nimport 'study/own';");
  for (const name of ['rate.ts', 'old.cjs', 'lib/a.ts', 'not.ts', 'own.ts']) project.write(name, '');
  project.write('small.yaml', JSON.stringify({ ...scenario, training: {} }));
  expect(await listFiles(project)).toEqual(['lib/a.ts', 'old.cjs', 'own.ts', 'rate.ts', 'roles/main.ts']);
});

const ownersFiles = { 'rows.csv': 'a', '.venv/lib/torch.py': '', 'notes/torch.py': '' };

test.each([
  [
    'python3 train.py --rows rows.csv',
    { 'train.py': 'import torch, nets.small', 'nets/small.py': 'import b', 'b.py': '' },
  ],
  ['python3 -m app.main', { 'app/__init__.py': '', 'app/main.py': '', 'app/found_by_listing.py': '' }],
  ['python3 code/train.py', { 'code/train.py': 'sys.path.append("../lib"); import util', 'lib/util.py': '' }],
  ['PYTHONPATH=src python3 -m fit', { 'src/fit.py': 'import numpy', 'src/numpy.py': '', 'src/sitecustomize.py': '' }],
  ['./start', { start: 'sh ./my-setup.sh && Rscript fit.R', 'my-setup.sh': '', 'fit.R': 'source("f.R")', 'f.R': '' }],
  ['python3 fit.py', { 'fit.py': 'import json', 'reprlib.py': '', 'sympy/__init__.py': '' }],
  ['go run train.go', { 'train.go': '' }],
  ['make fit', { Makefile: 'fit:\n\toctave model.m', 'model.m': '' }],
  ['Rscript fit.R --settings fit.yaml', { 'fit.R': '', '.Rprofile': '', 'fit.yaml': '' }],
  ['node fit.mjs', { 'fit.mjs': "import sizes from './sizes.json' with { type: 'json' };", 'sizes.json': '[]' }],
  ['flower:client:app', { 'client.py': '', 'pyproject.toml': 'serverapp = "server:app"', 'server.py': '' }],
])('the digest covers the files of the trainer %s, and no others', async (trainer, files) => {
  const project = new Project();
  for (const [name, text] of Object.entries({ ...ownersFiles, ...files })) project.write(name, text);
  project.write('small.yaml', JSON.stringify({ name: 'small', training: { dataset: 'sites', trainer } }));
  expect(await listFiles(project)).toEqual(Object.keys(files).toSorted());

  const digests = [(await review(project)).digest];
  for (const name of Object.keys(files)) {
    project.write(name, `${project.read(name)}\n`);
    digests.push((await review(project)).digest);
  }
  expect(new Set(digests).size).toBe(digests.length);
});

test.each([
  [{ roles: { site: './missing.ts' } }, /missing\.ts/u],
  [{ roles: { site: { command: 'python3 site.py' } } }, /only role files can be approved/u],
  [{ roles: undefined, training: {} }, /needs no approval/u],
])('with %j, the review says why there is no digest', async (words, message) => {
  const project = makeProject();
  project.write('small.yaml', JSON.stringify({ ...scenario, ...words }));
  const { exitCode, stderr } = await project.orrery('privacy review small.yaml');
  expect([exitCode > 0, stderr]).toEqual([true, expect.stringMatching(message)]);
});
