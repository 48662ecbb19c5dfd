/** Which deployed nodes import a scenario's role files without an approval. A role file leaves a marker when it is loaded. */
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { readNodeConfiguration } from '../../../src/live/service/configuration/node-configuration.ts';
import { loadOwnScenario } from '../../../src/live/service/start/load-node.ts';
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
])('a learner that %s loads no code', async (_, scenario, settings, policy) => {
  const project = makeProject(scenario, '', policy);
  const { problems } = await loadAs(project, { id: `${Object.keys(scenario.nodes)[1]}-00`, ...settings });
  expect(problems).toMatchObject([{ message: expect.stringContaining('loads no code of this scenario') }]);
  expect(project.has('loaded')).toBe(false);
});

test('a node with dealt rows and a site that has no effect loads its code as before', async () => {
  const project = makeProject(ownRoles('hospital', undefined, {}), '', earlier);
  await loadAs(project, { id: 'hospital-00', ...site, shares: 'shares' });
  expect(project.has('loaded')).toBe(true);
});

test('with the files of deploy, the server loads without a policy, and a site neither starts nor is backed up', async () => {
  const code = `import { protocol, role } from 'orrery';
    import { learning } from 'orrery/ml';
    const silent = learning(protocol('silent', { messages: {} }), { learners: 'hospital' });
    export const [server, hospital] = ['server', 'hospital'].map((name) => role(name, { protocol: silent }));`;
  const project = makeProject(ownRoles('hospital'), code);
  await project.deploy('systemd');
  expect(project.read('net/README.txt')).toMatch(/approval.*privacy review.*policy\.yaml.*`site`.*own-sites\.md/su);
  expect(await project.load('server-00')).toMatchObject({ self: { id: 'server-00' } });

  const refusal = 'hospital-00 loads no code of this scenario, because it names no site or policy';
  expect(await project.load('hospital-00')).toContain(refusal);
  await expect(project.run('backup net/127.0.0.1/hospital-00/node.yaml --out backup')).rejects.toThrow(refusal);
});

test('a worker of the built-in rounds that a file replaces is checked only if its policy has roles', async () => {
  const code = `export { worker } from ${JSON.stringify(import.meta.resolve('../../../src/actors/learning/worker.ts'))};`;
  const nodes = { bootstrap: 1, aggregator: 1, worker: 2, client: 1 };
  const scenario = {
    roles: { worker: './roles.ts' },
    nodes,
    training: atSites,
    expect: [{ sometimes: 'round-closed' }],
  };
  const project = makeProject(scenario, code, 'roles: []');
  expect(await loadAs(project, { id: 'worker-00', ...site })).toMatchObject({ kind: 'refused' });
  expect(project.has('loaded')).toBe(false);

  project.write('site/policy.yaml', earlier);
  await project.deploy('systemd');
  const config = 'net/127.0.0.1/worker-00/node.yaml';
  project.write(config, `${project.read(config)}site: ${JSON.stringify(project.path('site'))}\n`);
  expect(await project.load('worker-00')).toMatchObject({
    notes: expect.arrayContaining([
      expect.stringMatching(/^warning: worker-00 has loaded .* unchecked.*privacy review/u),
    ]),
  });
});
