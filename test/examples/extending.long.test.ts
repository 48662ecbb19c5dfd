/** The files and commands of the pages on roles, in a folder outside of the checkout that has no node_modules. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readGuideWithCases } from '../docs/pages.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { trustRuns } from '../support/trust-runs.ts';
import { GuideProject } from './guide-project.ts';

const page = readFileSync('docs/start/first-role.md', 'utf8') + readGuideWithCases('roles');
const guide = new GuideProject(page);

test('every example is a file, and its types are right', () => {
  expect([guide.files.length, guide.commands.length]).toEqual([
    page.match(/^```(?:ts|yaml)/gmu)!.length,
    page.match(/^npx /gmu)!.length,
  ]);
  expect(guide.findTypeErrors()).toBe('');
});

test.each(guide.commands)('orrery %s', async (command, says) => expect(await guide.run(command)).toContain(says));

const modelFile = `import { actorModel, defineModel, nodesOf } from 'orrery/checker';
import { asker, issuer } from './roles.ts';

const options = { ids: { retryAfter: 300_000 }, issuer: { hasty: false }, asker: { requests: 2 } };

export default defineModel({
  name: 'ids', about: 'Ids are unique across a crash.', parameters: {},
  build: () => actorModel({
    nodes: nodesOf([{ role: issuer, count: 1 }, { role: asker, count: 1 }], options),
    network: 'unordered', budgets: { crashes: 1, firings: 3 }, crashing: ['issuer-00'],
  }),
});
`;

test('a model file of the same roles passes, and finds the bug of the hasty issuer', async () => {
  guide.write('model.ts', modelFile);
  guide.write('hasty.ts', modelFile.replace('hasty: false', 'hasty: true'));
  expect(await guide.run('check model.ts')).toContain('check=pass');
  const [, again = ''] = /again: npx orrery (.+)/u.exec(await guide.run('check hasty.ts')) ?? [];
  expect(await guide.run(again)).toContain('id 1 was given twice');
});

test('a moved run replays from its copies of the roles', async () => {
  const root = temporaryFolder();
  const project = join(root, 'project');
  cpSync('examples/ping', project, { recursive: true });
  const [trace] = /trace=\w+/u.exec(await guide.runAlone('run ping.yaml', project))!;
  renameSync(join(project, 'runs', 'ping', '1'), join(root, 'moved'));
  rmSync(project, { recursive: true });
  trustRuns(); // The process that made the run had another cache, so the run is foreign here.
  expect(await guide.run('replay moved', root)).toContain(trace);
});

test('a task of a role runs on another thread', async () => {
  guide.write(
    'computing.ts',
    `import { isMainThread } from 'node:worker_threads';
import { role } from 'orrery';
import { ping } from './ping.ts';
export const ponger = role('ponger', {
  protocol: ping,
  tasks: [{ name: 'ping/where', version: 1, work: () => 1e6, small: () => false, run: () => isMainThread }],
  start: (node) => node.compute('ping/where', 'first', null),
  on: { computed({ result }, node) { if (result === false) node.observe('answered', { n: 0 }); } },
});`,
  );
  expect(await guide.run('run ping.yaml --set roles.ponger=./computing.ts --threads 2')).toContain('verdict=pass');
});
