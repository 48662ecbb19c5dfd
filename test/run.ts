/**
 * `npm test`: type check, format, lint and tests. docs/project/contributing.md#tests has the arguments; those it lacks
 * go to vitest.
 *
 * Every step runs even when another fails, so that one run tells everything. What passes is quiet. The last line is
 * always `N passed, N failed`: the tests as the runner counted them, and one failure more for each other step that
 * failed. Each failure has a line `FAILED …` above it.
 */
import { execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { testSeed } from './support/seed.ts';
import { readCosts } from './tiers/costs.ts';
import { root, testFiles } from './tiers/files.ts';
import { planOf } from './tiers/plan.ts';
import { closingLines, type Results } from './tiers/results.ts';

const given = process.argv.slice(2).flatMap((word) => (word.startsWith('--part=') ? word.split('=') : [word]));

/** Removes a flag from the arguments, with its value if `length` is 2. */
function take(flag: string, length = 1): string | undefined {
  return given.includes(flag) ? (given.splice(given.indexOf(flag), length)[length - 1] ?? '') : undefined;
}

const tier = take('--all') ?? take('--ci') ?? take('--long');
const part = take('--part', 2);
const records = take('--record') !== undefined;
const filters = given.splice(
  0,
  [...given, '-'].findIndex((word) => word.startsWith('-')),
);
const plan = planOf({ tier, part, filters }, { files: testFiles(), costs: readCosts(), seed: testSeed });

const results: Results[] = [];
const fail = (failure: string): void => void results.push({ passed: 0, failures: [failure], skipReasons: [] });

if (typeof plan === 'string') {
  fail(`arguments: ${plan}`);
} else {
  // Each further thread of the compiler would repeat much of the work, and the tests use the other cores.
  const checks = [
    plan.types && runCheck('type check', ['node_modules/typescript/bin/tsc', '-p', plan.types, '--singleThreaded']),
    plan.lints && runCheck('format (npm run format)', ['node_modules/oxfmt/bin/oxfmt', '--check']),
    plan.lints && runCheck('lint', ['node_modules/oxlint/bin/oxlint', '--deny-warnings']),
  ];
  await runTests(plan.covered ?? [], records ? [] : ['--coverage']);
  await runTests(plan.files, []);
  await Promise.all(checks);
}
process.stdout.write(closingLines(results));
process.exitCode = results.some(({ failures }) => failures.length > 0) ? 1 : 0;

/** Runs a check that is silent when it passes. */
function runCheck(name: string, args: readonly string[]): Promise<void> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd: root, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (error !== null) {
        process.stdout.write(stdout + stderr || `${error.message}\n`);
        fail(`${name}: its findings are above`);
      }
      resolve();
    });
  });
}

/** Runs vitest, whose reporter sends the results over the channel (tiers/reporter.ts). */
async function runTests(files: readonly string[], options: readonly string[]): Promise<void> {
  if (files.length === 0) return;
  const folder = mkdtempSync(join(tmpdir(), 'orrery-test-list-'));
  const env = {
    NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
    ...process.env,
    ORRERY_TEST_LIST: join(folder, 'files'),
    ORRERY_TEST_TIER: tier,
    ORRERY_TEST_SEED: String(testSeed),
    ...(tier === '--all' && !records && { ORRERY_TEST_ALL: '1' }),
    ...(records && { ORRERY_TEST_RECORD: '1' }),
  };
  writeFileSync(env.ORRERY_TEST_LIST, files.join('\n'));
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...options, ...given];
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const sent: Results[] = [];
  child.on('message', (message: Results) => sent.push(message));
  // The process may be gone before its last message has been read, so both ends are awaited.
  const [[code]] = await Promise.all([once(child, 'close'), once(child, 'disconnect')]);
  rmSync(folder, { recursive: true });
  results.push(...sent);
  if (sent[0] === undefined) fail('tests: the runner ended without having counted them');
  // The runner's exit code also covers what is not a test: the coverage threshold, above all.
  else if (code !== 0 && sent[0].failures.length === 0) fail('coverage, or the runner itself: the reason is above');
}
