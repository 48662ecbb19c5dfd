/** What `orrery init` writes and what it leaves alone. test/install runs the projects. */
import { existsSync, mkdirSync, readFileSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { templateNames } from '../../../../src/cli/init-command.ts';
import { chooseInstallation, planManifest } from '../../../../src/cli/verbs/init/init-manifest.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

const installed = { dependencies: { orrery: 'file:orrery-0.1.0.tgz' } };
const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');
const init = (folder: string, ...words: string[]) => orreryHere(['init', ...words], { folder });

function project(manifest: object | string = installed): string {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'package.json'),
    typeof manifest === 'string' ? manifest : JSON.stringify(manifest, null, '\t'),
  );
  return folder;
}

test('the template lora keeps a file that exists, and has no bug to plant', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'train.py'), 'mine');
  expect((await init(folder, '--template', 'lora', '--with-bug')).exitCode).toBe(2);
  expect((await init(folder, '--template', 'lora')).stdout).toBe('init=done template=lora written=10 kept=1\n');
  expect(JSON.parse(read(folder, 'package.json')).dependencies).toHaveProperty('orrery');
  expect(read(folder, 'train.py')).toBe('mine');
});

test.each(templateNames)('the template %s is complete, and its bug changes only the roles', async (template) => {
  const [plain, buggy] = [project(), project()];
  const { stdout, stderr } = await init(plain, '--template', template);
  const written = template === 'learning' ? 12 : 11; // The template learning has a table too.
  expect(stdout).toBe(`init=done template=${template} written=${written} kept=0\n`);
  expect((await init(buggy, '--template', template, '--with-bug')).exitCode).toBe(0);
  const paths = Array.from(stderr.matchAll(/created +(\S+)/gu), ([, path]) => path!);
  expect(paths).toEqual(
    expect.arrayContaining(['.gitignore', '.github/workflows/orrery.yml', '.vscode/launch.json', 'tsconfig.json']),
  );
  expect(paths.filter((path) => read(plain, path) !== read(buggy, path))).toEqual([expect.stringMatching(/^src\//u)]);
  expect(paths.filter((path) => /__[A-Z]+__/u.test(read(plain, path)))).toEqual([]);
  expect(read(plain, 'README.md').trimEnd().split('\n')).toHaveLength(10);
  expect(paths).toContain(JSON.parse(read(plain, '.vscode/launch.json')).configurations[0].args[1]);
});

test('the template program has its bug without a flag, and names its guide also where a README exists', async () => {
  const folder = project();
  writeFileSync(join(folder, 'README.md'), 'mine');
  expect((await init(folder, '--template', 'program')).stderr).toContain('orrery/assets/templates/program/README.md');
  expect(read(folder, 'src/store.ts')).toContain('if (flushed < wanted)');
});

test('the package.json of npm install is completed', async () => {
  const folder = project();
  await init(folder);
  const manifest = JSON.parse(read(folder, 'package.json'));
  expect(manifest).toMatchObject({ ...installed, type: 'module', scripts: { check: 'tsc' } });
  expect(Object.keys(manifest.devDependencies)).toEqual(['@types/node', 'fast-check', 'typescript']);
});

test('no file, link or value is overwritten', async () => {
  const own = {
    ...installed,
    name: 'mine',
    type: 'module',
    scripts: { test: 'vitest' },
    devDependencies: { typescript: '5' },
  };
  const folder = project(own);
  writeFileSync(join(folder, 'README.md'), 'mine');
  symlinkSync('elsewhere.json', join(folder, 'tsconfig.json'));
  expect((await init(folder)).stderr).toContain('Your script "test" is kept');
  expect(JSON.parse(read(folder, 'package.json'))).toMatchObject(own);
  expect(read(folder, 'package.json')).toContain('\n\t"name"');
  expect([read(folder, 'README.md'), existsSync(join(folder, 'elsewhere.json'))]).toEqual(['mine', false]);
  const again = await init(folder, '--with-bug');
  expect(again.stdout).toContain('written=0 kept=11');
  expect(again.stderr).toContain('No bug was planted');
  expect(again.stderr).toContain('It should list node_modules/ runs/');
});

test('existing scripts keep their module type, and the checkout stays as it is', async () => {
  const folder = project();
  writeFileSync(join(folder, 'tool.js'), 'module.exports = 1;');
  expect((await init(folder)).stderr).toContain('holds a CommonJS project');
  expect(JSON.parse(read(folder, 'package.json'))).toEqual(installed);
  expect(() => planManifest(repositoryRoot, 'file:', 'a.yaml')).toThrow('the folder of Orrery itself');
});

test('package.json is not created through a dangling link', async () => {
  const folder = temporaryFolder();
  symlinkSync('elsewhere.json', join(folder, 'package.json'));
  expect([(await init(folder)).exitCode, existsSync(join(folder, 'elsewhere.json'))]).toEqual([2, false]);
});

test.each([
  ['file:orrery-0.1.0.tgz', 'file:../orrery-0.1.0.tgz'],
  ['git+https://example.org/orrery.git#v1', 'git+https://example.org/orrery.git#v1'],
])('a project in a new folder gets Orrery from %s too', async (orrery, expected) => {
  const folder = project({ devDependencies: { orrery } });
  expect((await init(folder, 'My Net')).stderr).toContain("cd 'My Net'");
  expect(JSON.parse(read(folder, 'My Net', 'package.json'))).toMatchObject({
    name: 'my-net',
    devDependencies: { orrery: expected },
  });
});

test('a checkout names itself, a package names its source, and a global install is refused', async () => {
  const folder = temporaryFolder();
  await init(folder, 'new');
  const { orrery } = JSON.parse(read(folder, 'new', 'package.json')).devDependencies;
  expect(resolve(folder, 'new', orrery.slice('file:'.length))).toBe(repositoryRoot);
  expect(read(folder, 'new', '.npmrc')).toContain('install-links=true');
  expect(chooseInstallation(folder, join(project(), 'node_modules', 'orrery')).specifier).toMatch(
    /^file:\.\.\/[^/]+\/orrery-0\.1\.0\.tgz$/u,
  );
  const global = join(folder, 'lib', 'node_modules', 'orrery');
  mkdirSync(global, { recursive: true });
  expect(() => chooseInstallation(folder, global)).toThrow('Run "npm install" with its tarball or git URL');
});

test.each([
  [{ type: 'commonjs' }, [], 'npm pkg set type=module'],
  [{ main: 'index.js' }, [], 'npm pkg set type=module'],
  ['{ "name": ', [], 'package.json cannot be read'],
  [{ scripts: [] }, [], '"scripts" is not an object'],
  [installed, ['--template', 'paxos'], 'protocol, learning, raft'],
  [installed, ['package.json'], 'cannot be written to package.json'],
])('%j with %j is refused, and nothing is written', async (manifest, words, reason) => {
  const folder = project(manifest);
  expect(await init(folder, ...words)).toEqual({ exitCode: 2, stdout: '', stderr: expect.stringContaining(reason) });
  expect(readdirSync(folder)).toEqual(['package.json']);
});
