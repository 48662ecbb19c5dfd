/** The files and commands of the pages on roles, in a folder outside of the checkout that has no node_modules. */
import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, readFileSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { readGuideWithCases } from '../docs/pages.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const page = readFileSync('docs/start/first-role.md', 'utf8') + ['roles', 'state'].map(readGuideWithCases).join('');
const files = Array.from(
  page.matchAll(/^```(?:ts|yaml)\n(?:\/\/|#) (\S+)\n(.*?)^```/gmsu),
  ([, name, text]) => [name!, text!] as const,
);
const commands = Array.from(
  page.matchAll(/^npx orrery (.+?) {2}# (.+)$/gmu),
  ([, command, says]) => [command!, says!] as const,
);
const folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-extending-'));

function said(script: string, command: string, cwd: string): string {
  const words = command.replaceAll("'", '').split(' ');
  const { stdout, stderr } = spawnSync(process.execPath, [resolve(script), ...words], { cwd, encoding: 'utf8' });
  return stdout + stderr;
}

beforeAll(() => {
  for (const [name, text] of files) writeFileSync(join(folder, name), text);
  writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('every example is a file, and its types are right', () => {
  expect([files.length, commands.length]).toEqual([
    page.match(/^```(?:ts|yaml)/gmu)!.length,
    page.match(/^npx /gmu)!.length,
  ]);
  const compilerOptions = { incremental: false, tsBuildInfoFile: null, typeRoots: [resolve('node_modules/@types')] };
  writeFileSync(
    join(folder, 'tsconfig.json'),
    JSON.stringify({ extends: resolve('tsconfig.json'), compilerOptions, include: ['*.ts'] }),
  );
  expect(said('node_modules/typescript/bin/tsc', '-p .', folder)).toBe('');
});

test.each(commands)('orrery %s', (command, says) => expect(said('bin/orrery.mjs', command, folder)).toContain(says));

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

test('a model file of the same roles passes, and finds the bug of the hasty issuer', () => {
  writeFileSync(join(folder, 'model.ts'), modelFile);
  writeFileSync(join(folder, 'hasty.ts'), modelFile.replace('hasty: false', 'hasty: true'));
  expect(said('bin/orrery.mjs', 'check model.ts', folder)).toContain('check=pass');
  const [, again = ''] = /again: npx orrery (.+)/u.exec(said('bin/orrery.mjs', 'check hasty.ts', folder)) ?? [];
  expect(said('bin/orrery.mjs', again, folder)).toContain('id 1 was given twice');
});

test('a moved run replays from its copies of the roles', () => {
  const root = temporaryFolder();
  const project = join(root, 'project');
  cpSync('examples/ping', project, { recursive: true });
  const [trace] = /trace=\w+/u.exec(said('bin/orrery.mjs', 'run ping.yaml', project))!;
  renameSync(join(project, 'runs', 'ping', '1'), join(root, 'moved'));
  rmSync(project, { recursive: true });
  expect(said('bin/orrery.mjs', 'replay moved', root)).toContain(trace);
});

test('a task of a role runs on another thread', () => {
  writeFileSync(
    join(folder, 'computing.ts'),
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
  expect(said('bin/orrery.mjs', 'run ping.yaml --set roles.ponger=./computing.ts --threads 2', folder)).toContain(
    'verdict=pass',
  );
});
