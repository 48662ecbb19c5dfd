/** Which deployed nodes run a scenario's code without an approval. A role file leaves a marker when it is loaded. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { readNodeConfiguration } from '../../../src/live/service/configuration/node-configuration.ts';
import { loadOwnScenario } from '../../../src/live/service/start/load-node.ts';
import { whyNotStarted } from '../../../src/platform/subprocesses/approved-commands.ts';
import { ProgramPool } from '../../../src/platform/subprocesses/program-pool.ts';
import { Project } from '../../deploy/project.ts';
import { tableSites, visits } from '../../support/learning/site-project.ts';

const marking = "(await import('node:fs')).writeFileSync(import.meta.dirname + '/loaded', '');";
const atSites = { ...tableSites, dataset: 'sites' };

/** The scenario of own roles. Only the roles in `files` come from the role file. */
const ownRoles = (learner: string, files: string[] = ['server', learner], training: object = atSites) => ({
  roles: Object.fromEntries(files.map((name) => [name, './roles.ts'])),
  nodes: { server: 1, [learner]: 2 },
  training,
});

const rounds = (words: object, training: object = {}) => ({
  ...words,
  nodes: { bootstrap: 1, worker: 2, aggregator: 1, client: 1 },
  training: { ...atSites, ...training },
  expect: [{ sometimes: 'round-closed' }],
});

function makeProject(scenario: object, code: string, policy?: string): Project {
  const project = new Project();
  project.write('roles.ts', `${code}\n${marking}`);
  project.write(
    'small.yaml',
    JSON.stringify({ name: 'small', expect: [{ sometimes: 'round-finished' }], ...scenario }),
  );
  project.write('site/rows.csv', visits(200));
  if (policy !== undefined) project.write('site/policy.yaml', policy);
  return project;
}

async function loadAs(project: Project, settings: object) {
  project.write('node.yaml', JSON.stringify({ scenario: 'small.yaml', roster: 'roster.json', ...settings }));
  const file = project.path('node.yaml');
  const read = await readNodeConfiguration({ file, flags: {}, environment: {}, hostname: '' });
  return loadOwnScenario(read.configuration, { systems, dataFolders: undefined });
}

const keptSites = { values: { training: { dataset: 'sites' } } };
const site = { site: 'site' };
const earlier = 'person: patient';

test.each([
  ['names no site', ownRoles('hospital'), {}, undefined],
  ['names no site, beside a server without one', ownRoles('hospital'), { rolesWithoutSite: ['server'] }, undefined],
  [
    'finds its sites among kept defaults',
    { ...ownRoles('hospital', undefined, tableSites), resolved: keptSites },
    {},
    undefined,
  ],
  ['is wrongly listed', ownRoles('hospital'), { ...site, rolesWithoutSite: ['hospital'] }, undefined],
  ['has no role file, and no policy', ownRoles('hospital', ['server']), site, undefined],
  ['has no role file, and an earlier policy', ownRoles('hospital', ['server']), site, earlier],
  ['gets a scenario without sites', ownRoles('hospital', undefined, {}), site, undefined],
  ['is called worker', ownRoles('worker'), site, earlier],
  ['is called client', ownRoles('client'), site, undefined],
  ['is called client, and approves no code', ownRoles('client', ['server'], {}), site, 'roles: []'],
  ['also has dealt rows', ownRoles('hospital', undefined, {}), { ...site, shares: 'shares' }, earlier],
  ['is a built-in worker beside a role file', rounds({ roles: { watcher: './roles.ts' } }), site, undefined],
  ['is a built-in worker that a file replaces', rounds({ roles: { worker: './roles.ts' } }), site, earlier],
  ['is a built-in worker, and names no site', rounds({ roles: { watcher: './roles.ts' } }), {}, undefined],
  ['gets a model in TypeScript', rounds({}, { model: './roles.ts' }), site, undefined],
  ['gets a rule in TypeScript', rounds({}, { aggregate: './roles.ts' }), site, undefined],
  ['gets a file of properties', rounds({ properties: './roles.ts' }), site, undefined],
  ['gets a trainer', rounds({}, { trainer: 'node roles.ts' }), site, undefined],
  ['gets a trainer that reads its own data', rounds({}, { trainer: 'node roles.ts', sites: {} }), {}, undefined],
  [
    'shares its process with a peer that has a trainer',
    rounds({ peerWork: { trainer: 'node roles.ts' } }),
    site,
    undefined,
  ],
  ['has installed another trainer', rounds({}, { trainer: 'node roles.ts' }), { trainer: 'node own.ts' }, undefined],
  [
    'has enrolled persons',
    rounds({}, { dataset: 'digits', consent: { rows: 'enrolled' }, trainer: 'node roles.ts' }),
    {},
    undefined,
  ],
  [
    'is a peer of a swarm',
    { nodes: { bootstrap: 1, 'swarm-peer': 3 }, swarm: { ...atSites, model: './roles.ts' } },
    site,
    undefined,
  ],
])('a learner that %s loads no code', async (_, scenario, settings, policy) => {
  const project = makeProject(scenario, '', policy);
  const { problems } = await loadAs(project, { id: `${Object.keys(scenario.nodes)[1]}-00`, ...settings });
  expect(problems).toMatchObject([{ message: expect.stringContaining('loads no code of this scenario') }]);
  expect(project.has('loaded')).toBe(false);
});

test('with the files of deploy, the server loads without a policy, and a site neither starts nor is backed up', async () => {
  const code = `import { protocol, role } from 'orrery';
    import { learning } from 'orrery/ml';
    const silent = learning(protocol('silent', { messages: {} }), { learners: 'hospital' });
    export const [server, hospital] = ['server', 'hospital'].map((name) => role(name, { protocol: silent }));`;
  const project = makeProject(ownRoles('hospital'), code);
  await project.deploy('systemd');
  expect(project.read('net/README.txt')).toMatch(
    /approval.*privacy review.*policy\.yaml.*`site`.*docs\/learning\/sites\.md/su,
  );
  expect(await project.load('server-00')).toMatchObject({ self: { id: 'server-00' } });

  const refusal = 'hospital-00 loads no code of this scenario, because it names no site or policy';
  expect(await project.load('hospital-00')).toContain(refusal);
  await expect(project.run('backup net/127.0.0.1/hospital-00/node.yaml --out backup')).rejects.toThrow(refusal);
});

/** A site with a trainer in Python, whose helper is imported by a text. Loading the scenario starts no trainer. */
function makeSiteWithTrainer(): Project {
  const project = makeProject(rounds({}, { trainer: 'python3 train.py' }), '');
  project.write('train.py', 'import importlib\nimportlib.import_module("helper")\n');
  project.write('helper.py', 'rate = 1\n');
  project.write('data/identity.pem', '');
  return project;
}

const worker = { id: 'worker-00', data: 'data', ...site };

async function approve(project: Project): Promise<void> {
  const { stdout } = await project.orrery('privacy review small.yaml');
  project.write('site/policy.yaml', /^roles: .*$/mu.exec(stdout)[0]);
}

test('the digest of the review approves a trainer, until one of its files or its command changes', async () => {
  const project = makeSiteWithTrainer();
  await approve(project);
  expect(await loadAs(project, worker)).toMatchObject({ kind: 'loaded' });

  const refusal = { problems: [{ message: expect.stringContaining('has changed since its owner approved it') }] };
  expect(await loadAs(project, { ...worker, set: ['training.trainer=python3 train.py; id'] })).toMatchObject(refusal);
  project.write('helper.py', 'rate = 2\n');
  expect(await loadAs(project, worker)).toMatchObject(refusal);
});

test('the key trainer approves the files as they first are, and changed files need their digest', async () => {
  const project = makeSiteWithTrainer();
  const installed = { ...worker, trainer: 'python3 train.py' };
  expect(await loadAs(project, installed)).toMatchObject({ kind: 'loaded' });
  project.write('analysis.py', '');
  expect(await loadAs(project, installed)).toMatchObject({ kind: 'loaded' });

  project.write('helper.py', 'rate = 2\n');
  const { problems } = await loadAs(project, installed);
  expect(problems[0].output[0]).toMatch(/have changed since this site first used them.*helper\.py/u);
  project.write('site/policy.yaml', /roles: .*$/u.exec(problems[0].output[0])[0]);
  expect(await loadAs(project, installed)).toMatchObject({ kind: 'loaded' });
});

test('a running node starts no trainer whose files have changed, and no compiled copy of them', async () => {
  const project = makeSiteWithTrainer();
  project.write('__pycache__/helper.cpython-312.pyc', 'other code');
  await approve(project);
  await loadAs(project, worker);
  expect(whyNotStarted('python3 train.py', project.path('.'))).toBeUndefined();
  expect(project.has('__pycache__/helper.cpython-312.pyc')).toBe(false);

  // This file would take the place of a library.
  project.write('importlib.py', '');
  const pool = new ProgramPool({ command: 'python3 train.py', folder: project.path('.'), processes: 1 });
  expect(await pool.call(() => ({ head: {}, body: [] }), { timeoutMs: 1_000 })).toEqual({
    fault: 'is not started, because its files have changed since their approval',
  });
});

test('a site does not run a Flower project to guess its commands', async () => {
  const project = makeProject(rounds({ flower: { project: 'app' } }), '');
  const opening = `import flwr\nopen(${JSON.stringify(project.path('loaded'))}, "w")\n`;
  project.write('app/server.py', `${opening}flwr.server.start_server()\n`);
  project.write('app/client.py', `${opening}flwr.client.start_client()\n`);
  const spawned = vi.spyOn(ProgramPool.prototype, 'call');
  onTestFinished(() => spawned.mockRestore());
  await loadAs(project, { id: 'worker-00', ...site });
  expect([spawned.mock.calls, project.has('loaded')]).toEqual([[], false]);
});
