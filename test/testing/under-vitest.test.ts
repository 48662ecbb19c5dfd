/** A user's test under vitest's own module runner, which evaluates the role files a second time beside Node. */
import { spawnSync } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { entrySources } from '../support/releases/entry-sources.ts';
import { writeFiles } from '../support/releases/signed-release.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const roles = `
import { always, Count, protocol, role, task, withDefault } from 'orrery';
import { learning } from 'orrery/ml';

export const isHeard = always('every echo is heard', { on: { heard: () => true } });
export const echo = protocol('echo', {
  messages: { Call: {}, Echo: {} },
  observations: { heard: {} },
  options: { calls: withDefault(Count, 1) },
});
export const tasks = [task('double', { run: (n) => 2 * n, work: () => 1 })];
export const caller = role('caller', {
  protocol: echo,
  tasks,
  properties: [isHeard],
  knows: ['wall'],
  start: (node) => node.send(node.known.wall, 'Call', {}),
  on: { Echo: (_, node) => node.observe('heard', {}) },
});
export const wall = role('wall', { protocol: echo, tasks, on: { Call: (_, node) => node.send(node.from, 'Echo', {}) } });

export const alone = learning(protocol('alone', { messages: {} }), { learners: 'solo' });
export const solo = role('solo', { protocol: alone, on: {} });
export const judge = role('judge', { protocol: alone, on: {} });
`;

const usersTest = `
import { protocol, role } from 'orrery';
import { runScenario, scenarioOf } from 'orrery/testing';
import { expect, test } from 'vitest';
import { alone, echo, isHeard, tasks } from './roles.ts';

const scenario = {
  name: 'echo',
  roles: { caller: './roles.ts', wall: './roles.ts' },
  nodes: { caller: 1, wall: 1 },
  expect: [{ sometimes: 'heard' }],
  limits: { virtualTime: '1s' },
};
const answerTwice = (_, node) => [1, 2].forEach(() => node.send(node.from, 'Echo', {}));
const doubleWall = role('wall', { protocol: echo, tasks, properties: [isHeard], on: { Call: answerTwice } });

test.each([{}, { properties: './roles.ts' }])('the variant runs with %j', async (set) => {
  const run = await runScenario(scenario, { roles: [doubleWall], set, records: ['heard'] });
  expect([run.verdict, run.observations.length]).toEqual(['pass', 2]);
});

test('a variant of a learning role is accepted', async () => {
  const variant = role('judge', { protocol: alone, on: {} });
  const training = { ...scenario, roles: { solo: './roles.ts' }, nodes: { solo: 2, judge: 1 } };
  const { registry } = await scenarioOf({ ...training, expect: [{ sometimes: 'round-finished' }] }, { roles: [variant] });
  expect(registry.roles.get('judge').machine).toBe(variant.machine);
});

test('another protocol of the same name is still refused', async () => {
  const other = role('wall', { protocol: protocol('echo', { messages: { Shout: {} } }), on: {} });
  await expect(scenarioOf(scenario, { roles: [other] })).rejects.toThrow(/the protocol "echo" .* is already defined/);
});
`;

/** As with an installed package, Node loads Orrery, and vitest evaluates only the user's files. */
const configuration = `
export default {
  test: {
    alias: ${JSON.stringify([...entrySources])}.map(([name, replacement]) => ({ find: new RegExp(\`^\${name}$\`), replacement })),
    server: { deps: { external: [/\\/src\\//] } },
    execArgv: ${JSON.stringify(
      ['src/platform/code-cache/loader.ts', 'test/support/own-package.ts'].map(
        (path) => `--import=${pathToFileURL(join(repositoryRoot, path)).href}`,
      ),
    )},
    testTimeout: 0,
  },
};
`;

test('a variant of a role shares its protocol, tasks and properties with the roles of files', () => {
  const folder = temporaryFolder();
  writeFiles(folder, {
    'package.json': '{ "type": "module" }',
    'vitest.config.js': configuration,
    'roles.ts': roles,
    'roles.test.ts': usersTest,
  });
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'), 'junction');
  const vitest = [join(repositoryRoot, 'node_modules/vitest/vitest.mjs'), 'run', '--no-cache', '--configLoader=native'];
  const env = { ...process.env, NO_COLOR: '1' };
  const { status, stdout, stderr } = spawnSync(process.execPath, vitest, { cwd: folder, env, encoding: 'utf8' });
  expect(stdout + stderr).toMatch(/Tests +4 passed \(4\)/u);
  expect(status).toBe(0);
});
