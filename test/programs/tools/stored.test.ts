/** The bundles in run folders are a stored format. */
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { programLimits } from '../../../src/programs/limits.ts';
import { verdictLineOf } from '../../end-to-end/orrery-process.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith } from '../../support/programs/programs.ts';
import { storedProject } from '../../support/releases/stored-project.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { trustRuns } from '../../support/trust-runs.ts';
import { counterProject, edit } from './project.ts';

async function run(folder: string, ...words: string[]) {
  const ended = await orreryHere(['run', '--no-report', ...words], { folder });
  return { ...ended, line: verdictLineOf(ended.stdout) };
}

test('a copied run replays in its project, and with permission where its project is not', async () => {
  const [folder, elsewhere] = [counterProject(), temporaryFolder()];
  const { line } = await run(folder, 'counter.yaml', '--out', 'run');
  cpSync(join(folder, 'run'), join(elsewhere, 'moved'), { recursive: true });
  expect((await orreryHere(['replay', 'moved'], { folder: elsewhere })).stderr).toContain('ORRERY_TRUST_RUN=1 allows');
  cpSync(join(folder, 'run'), join(folder, 'received'), { recursive: true });
  expect((await orreryHere(['replay', 'received'], { folder })).stderr).toContain('The replay agreed');

  trustRuns();
  const { stdout, stderr } = await orreryHere(['replay', 'moved'], { folder: elsewhere });
  expect(verdictLineOf(stdout)).toMatchObject({ verdict: 'crash', trace: line['trace'], id: line['id'] });
  expect(stderr).toContain('The replay agreed with the stored run.');
});

test.each([
  ['imports', 'conf/secrets.json', `import './conf/secrets.json' with { type: 'json' };`, '[]'],
  ['is given by name', 'conf/secrets.json', '', '[conf/secrets.json]'],
  ['is given with a folder', 'conf/secrets.json', '', '[conf]'],
  ['is given in a folder of secrets', 'conf/secrets/db.json', '', '[conf]'],
])('a secret that a program %s stays out of the run folder', async (_, path, code, files) => {
  const secret = '"open sesame"';
  const folder = folderWith({
    'package.json': '{}',
    [path]: secret,
    'app.mjs': code,
    's.yaml': `name: s\nroles: { app: { program: ./app.mjs, files: ${files} } }\nnodes: { app: 1 }
expect: [{ sometimes: program-exited }]`,
  });
  const { line, stderr } = await run(folder, 's.yaml', '--out', 'run');
  expect([line['verdict'], stderr]).toEqual(['pass', expect.stringContaining(`${path}, whose name suggests`)]);
  const written = readdirSync(join(folder, 'run'), { recursive: true, withFileTypes: true }).filter((one) =>
    one.isFile(),
  );
  const text = written.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1')).join();
  expect([text.includes('sesame'), text.includes(btoa(secret))]).toEqual([false, false]);
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).toContain('The replay agreed');
});

function limitBundlesTo(bytes: number): void {
  const { storedBundleBytesMax } = programLimits;
  Object.assign(programLimits, { storedBundleBytesMax: bytes });
  onTestFinished(() => void Object.assign(programLimits, { storedBundleBytesMax }));
}

test('a bundle past the limit is not stored, and its run replays in the project', async () => {
  limitBundlesTo(100);
  const folder = counterProject();
  const { stderr } = await run(folder, 'counter.yaml', '--out', 'run');
  expect(stderr).toContain('will lack: server.ts (too large)');
  expect(readdirSync(join(folder, 'run'))).not.toContain('programs');
  expect((await orreryHere(['replay', 'run'], { folder })).stderr).toContain('The replay agreed');
});

test('a stored bundle past the limit is refused', async () => {
  limitBundlesTo(100);
  const { exitCode, stderr } = await run(storedProject(), 'programs/greeting.yaml');
  expect([exitCode, stderr]).toEqual([2, expect.stringMatching(/greeter\.bundle has over .* did not write it/u)]);
});

const storedBundle = 'programs/greeter.bundle';

test.each([
  ['as it was written', (text: string) => text],
  ['with the line ends and the mark of Windows', (text: string) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
])('a bundle of format 1 runs %s', async (_, change) => {
  const folder = storedProject();
  writeFileSync(join(folder, storedBundle), change(readFileSync(join(folder, storedBundle), 'utf8')));
  const { line, stderr } = await run(folder, 'programs/greeting.yaml', '--out', 'run');
  expect(line['verdict'], stderr).toBe('pass');
  expect(readFileSync(join(folder, 'run/observations')).includes('hello, stored world')).toBe(true);
});

test.each([
  ['"format":1', '"format":5', 'was written by a later Orrery, in format 5, and this one reads format 4'],
  ['hello', 'hullo', 'is damaged or was edited'],
  [/.{20}\n$/u, '', 'is damaged or was edited'],
  [/^.*/u, '[]', 'is not a program that Orrery has stored'],
])('a bundle with %s replaced is refused', async (from, to, words) => {
  const folder = storedProject();
  edit(folder, storedBundle, from, to);
  const { exitCode, stderr } = await run(folder, 'programs/greeting.yaml');
  expect([exitCode, stderr]).toEqual([2, expect.stringContaining(`./greeter.bundle ${words}`)]);
});
