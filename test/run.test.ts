/**
 * The script behind `npm test`, tried on small projects of its own: what it says, its last line and
 * its exit code, when all is well and when several things are not.
 */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { repositoryRoot } from './tidy/sources.ts';
import { ciSecondsMax } from './tiers/plan.ts';

const scripts = [
  'test/run.ts',
  'test/support/seed.ts',
  'test/support/python.ts',
  'test/support/own-package.ts',
  'test/support/releases/entry-sources.ts',
  ...['finding', 'import-graph', 'sources', 'syntax'].map((name) => `test/tidy/${name}.ts`),
  'tools/reference/threat-table.ts',
  ...globSync(['test/tiers/!(*.test).ts', 'src/platform/code-cache/*'], { cwd: repositoryRoot }),
];
const settings = ['vitest.config.ts', 'tsconfig.json', '.oxlintrc.json', '.oxfmtrc.json'];
let folder = '';

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'orrery-tests-'));
  for (const path of [...scripts, ...settings]) cpSync(join(repositoryRoot, path), join(folder, path));
  symlinkSync(join(repositoryRoot, 'node_modules'), join(folder, 'node_modules'));
  // Other tests keep projects in node_modules/.cache, whose own settings would make the linter read them.
  write('.gitignore', 'node_modules\ncoverage\n');
  write('package.json', '{ "type": "module" }');
  write('assets/operator/threats.yaml', 'boundaries: []');
  write('test/tiers/costs.json', '{}');
});

afterEach(() => {
  rmSync(folder, { recursive: true, force: true });
});

function write(path: string, text: string): void {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

/** Runs the script as npm would, without what this run of vitest has put into the environment. */
function runTests(...options: string[]): { status: number | null; output: string; lastLine: string | undefined } {
  const ownNames = /^(?:VITEST|TEST$|NODE_(?!COMPILE)|ORRERY_TEST_)/u;
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !ownNames.test(name)));
  const args = [join(folder, 'test', 'run.ts'), ...options];
  const { status, stdout, stderr } = spawnSync(process.execPath, args, {
    cwd: folder,
    encoding: 'utf8',
    env: { ...env, NO_COLOR: '1', XDG_CACHE_HOME: join(folder, '.git', 'cache'), ORRERY_TEST_SEED: '77' },
  });
  return { status, output: stdout + stderr, lastLine: stdout.trimEnd().split('\n').at(-1) };
}

const half = 'export function half(x: number): number {\n  return x / 2;\n}\n';
const importVitest = "import { expect, test } from 'vitest';\n";
const testHalf = `${importVitest}import { half } from '../../src/kernel/half.ts';
test('halves as told', () => expect(half(4)).toBe(2));\n`;
const testOther = `${importVitest}test('is', () => expect(1).toBe(1));\n`;

test('all is well: quiet about what passes, the count last, code 0; and long tests run with --long alone', () => {
  write('src/kernel/half.ts', half);
  write('test/kernel/half.test.ts', testHalf);
  write('test/other.test.ts', testOther);
  write('test/years.long.test.ts', `${importVitest}test('is', () => expect(1).toBe(2));\n`);
  const { status, output, lastLine } = runTests();
  expect({ status, lastLine }).toEqual({ status: 0, lastLine: '2 passed, 0 failed' });
  expect(output).not.toContain('halves as told');
  expect(runTests('--long').lastLine).toBe('0 passed, 1 failed');
});

test('type errors, failing tests, files that cannot be loaded and pure code that no test runs all count, and skips are named', () => {
  write('src/kernel/half.ts', `${half}export const wrong: string = 1;\n`);
  write('test/kernel/other.test.ts', testOther);
  write('test/bad.test.ts', `${importVitest}test('sees one', () => { expect(1).toBe(2); });\n`);
  write('test/broken.test.ts', "throw new Error('cannot be loaded');\n");
  const waits = "test('waits', ({ skip }) => { skip(true, 'no data here'); expect(1).toBe(1); });";
  const needs =
    "test.skipIf(Date.now() > 0).each([1, 2])('sees %i (needs a telescope)', (n) => { expect(n).toBe(0); });";
  write('test/skipped.test.ts', `${importVitest}${waits}\n${needs}\n`);
  const { status, output, lastLine } = runTests('--all');
  expect({ status, lastLine }).toEqual({ status: 1, lastLine: '1 passed, 5 failed' });
  expect(output).toContain("Type 'number' is not assignable to type 'string'");
  expect(output).toContain('FAILED type check');
  expect(output).toContain('FAILED format (npm run format)');
  expect(output).toMatch(/^FAILED test\/bad\.test\.ts > sees one: expected 1 to be 2 .*ORRERY_TEST_SEED=77\)$/mu);
  expect(output).toContain('FAILED test/broken.test.ts: cannot be loaded');
  expect(output).toMatch(/Coverage for lines \(0%\) does not meet global threshold \(95%\)/u);
  expect(output).toContain('\n2 skipped: needs a telescope\n1 skipped: no data here\n');
});

test('a test that a threat cites must be known to the runner', () => {
  write(
    'assets/operator/threats.yaml',
    'boundaries: [{ threats: [{ id: theft, tests: { test/a.long.test.ts: [runs, hides] } }] }]',
  );
  write(
    'test/a.long.test.ts',
    `${importVitest}test('runs', () => expect(1).toBe(1));\nif (Date.now() < 0) test('hides', () => {});\n`,
  );
  const { status, output, lastLine } = runTests('--long');
  expect({ status, lastLine }).toEqual({ status: 1, lastLine: '1 passed, 1 failed' });
  expect(output).toContain('FAILED threat theft: test/a.long.test.ts > hides did not run');
});

test('properties draw from the seed of the run, and --record notes what a file costs', () => {
  const seeded = "test('draws', () => expect(readConfigureGlobal().seed).toBe(77));";
  write('test/a.long.test.ts', `import { readConfigureGlobal } from 'fast-check';\n${importVitest}${seeded}\n`);
  expect(runTests('--record', 'test/a.long.test.ts').lastLine).toBe('1 passed, 0 failed');
  expect(JSON.parse(readFileSync(join(folder, 'test/tiers/costs.json'), 'utf8'))).toEqual({
    'test/a.long.test.ts': expect.any(Number),
  });
});

function commitAll(): void {
  const author = ['-c', 'user.name=test', '-c', 'user.email=test@localhost'];
  for (const words of [
    ['init', '-q'],
    ['add', '--all'],
    [...author, 'commit', '-qm', 'Change'],
  ]) {
    execFileSync('git', words, { cwd: folder });
  }
}

/** Lets the script start a module with this text in place of the programs of some packages. */
function replacePrograms(packages: readonly string[], text: string): void {
  const standIn = `${packages.join('-')}.js`;
  const programs = new RegExp(`node_modules/(?:${packages.join('|')})/[\\w./]+`, 'gu');
  write(standIn, text);
  write('test/run.ts', readFileSync(join(folder, 'test/run.ts'), 'utf8').replaceAll(programs, standIn));
}

/** Does what vitest and the reporter do with the noting tests, for tests that are only about the choice of files. */
const notingRunner = `
  import { appendFileSync, existsSync, readFileSync } from 'node:fs';
  for (const subject of readFileSync(process.env.ORRERY_TEST_LIST, 'utf8').split('\\n')) {
    const [, name] = subject.split('/');
    appendFileSync('.git/ran', name);
    const failures = existsSync('.git/fail-' + name) ? [subject] : [];
    process.send({ subject, passed: 1 - failures.length, failures, skipReasons: [] });
  }`;

/**
 * Writes long files that note each of their runs, and fail while a file named after them exists. Their types, format
 * and lint pass unchecked.
 */
function writeNotingTests(costs: Record<string, number>): void {
  const pathOf = (name: string): string => `test/${name}/a.long.test.ts`;
  for (const name of Object.keys(costs)) {
    const lines = [
      "import { appendFileSync, existsSync } from 'node:fs';",
      `${importVitest}test('runs', () => {`,
      `  if (existsSync('.git/kill-${name}')) for (const pid of [process.ppid, process.pid]) process.kill(pid, 'SIGKILL');`,
      `  appendFileSync('.git/ran', '${name}');`,
      `  expect(existsSync('.git/fail-${name}')).toBe(false);`,
      '});\n',
    ];
    write(pathOf(name), lines.join('\n'));
  }
  const entries = Object.entries(costs).map(([name, seconds]) => [pathOf(name), seconds]);
  write('test/tiers/costs.json', JSON.stringify(Object.fromEntries(entries)));
  replacePrograms(['typescript', 'oxfmt', 'oxlint'], '');
  commitAll();
}

function runAndNote(...options: string[]) {
  write('.git/ran', '');
  const ended = runTests(...options);
  return { ...ended, ran: readFileSync(join(folder, '.git/ran'), 'utf8').split('').sort().join('') };
}

test('--all resumes after a kill, repeats what failed, and starts anew after a change', () => {
  write(
    'vitest.config.ts',
    readFileSync(join(folder, 'vitest.config.ts'), 'utf8').replace('maxWorkers: 2', 'maxWorkers: 1'),
  );
  writeNotingTests({ a: 30, b: 20, c: 10 });
  const faults = ['.git/fail-b', '.git/kill-c'];
  for (const path of faults) write(path, '');
  expect(runAndNote('--all')).toMatchObject({ ran: 'ab', status: 1, lastLine: '1 passed, 2 failed' });

  for (const path of faults) rmSync(join(folder, path));
  const resumed = runAndNote('--all');
  expect(resumed).toMatchObject({ ran: 'bc', status: 0, lastLine: '3 passed, 0 failed' });
  expect(resumed.output).toContain('failed in an earlier attempt: test/b/a.long.test.ts > runs');

  write('src/half.ts', half);
  expect(runAndNote('--all')).toMatchObject({ ran: 'abc', lastLine: '3 passed, 0 failed' });
});

test('--all counts a file that ran by name, but only whole and with its sampling', () => {
  replacePrograms(['vitest'], notingRunner);
  writeNotingTests({ a: 30, b: 20, c: 10 });
  expect(runAndNote('--all', 'test/a/').ran).toBe('a');
  expect(runAndNote('--all', 'test/b/', '-t', 'runs').ran).toBe('b');
  expect(runAndNote('--long', 'test/c/').ran).toBe('c');
  expect(runAndNote('--all')).toMatchObject({ ran: 'bc', lastLine: '3 passed, 0 failed' });
  expect(runAndNote('--all', 'test/a/').ran).toBe('a');
});

test('--ci moves on to the next turn only when it is green, and takes what changed since then', () => {
  const cost = ciSecondsMax / 2;
  replacePrograms(['vitest'], notingRunner);
  writeNotingTests({ a: cost, b: cost, c: cost, d: cost, e: cost });
  write('.git/fail-b', '');
  expect(runAndNote('--ci')).toMatchObject({ ran: 'bc', status: 1 });
  rmSync(join(folder, '.git/fail-b'));
  expect(runAndNote('--ci')).toMatchObject({ ran: 'bc', status: 0 });
  write('src/a/half.ts', half);
  commitAll();
  // A list runs nothing, and does not move the turn on.
  const listed = runAndNote('--ci', '--list');
  expect(listed).toMatchObject({ ran: '', status: 0 });
  expect(listed.output).toMatch(/near a change.*\n {2}test\/a\/.*\nTo run in their turn.*\n {2}test\/d\/.*\n$/u);
  expect(runAndNote('--ci')).toMatchObject({ ran: 'ad', status: 0 });
});
