/**
 * `npm test`: format, lint and tests, and in CI the type check. docs/project/contributing.md#tests has the arguments;
 * those it lacks go to vitest.
 *
 * Every step runs even when another fails, so that one run tells everything. What passes is quiet. The last line of a
 * run is `N passed, N failed`: the tests as the runner counted them, and one failure more for each other step that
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
import { openAttempts, readHistory, saveHistory } from './tiers/history.ts';
import { readImports } from './tiers/imports.ts';
import { describePlan, planOf, type Plan } from './tiers/plan.ts';
import { closingLines, completeResults, failureOf, hasFailures, type Results } from './tiers/results.ts';
import type { Choice } from './tiers/rotation.ts';

const given = process.argv.slice(2).flatMap((word) => (word.startsWith('--part=') ? word.split('=') : [word]));

/** Removes a flag from the arguments, with its value if `length` is 2. */
function take(flag: string, length = 1): string | undefined {
  return given.includes(flag) ? (given.splice(given.indexOf(flag), length)[length - 1] ?? '') : undefined;
}

const tier = take('--all') ?? take('--ci') ?? take('--long');
const part = take('--part', 2);
const records = take('--record') !== undefined;
const lists = take('--list') !== undefined;
const filters = given.splice(
  0,
  [...given, '-'].findIndex((word) => word.startsWith('-')),
);
const history = readHistory();
const suite = { files: testFiles(), costs: readCosts(), history, importsOf: readImports };
const plan = planOf({ tier, part, filters }, suite);

// An option of vitest may leave tests out, so such a run is not saved.
const attempts = tier === '--all' && !records && !lists && given.length === 0 ? openAttempts() : undefined;
// A file that is named is to run now, even if it has passed.
const earlier = filters.length === 0 ? (attempts?.earlier ?? []) : [];
const complete = completeResults(earlier);
const results: Results[] = [];

if (typeof plan === 'string') fail('arguments', plan);
else if (lists) listPlan(plan);
else await runPlan(plan);
if (!lists || hasFailures(results)) process.stdout.write(closingLines(results));
process.exitCode = hasFailures(results) ? 1 : 0;

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}

function add(result: Results): void {
  results.push(result);
  attempts?.save(result);
}

function fail(subject: string, reason: string): void {
  add(failureOf(subject, `${subject}: ${reason}`));
}

function listPlan(listed: Plan): void {
  if (listed.choice !== undefined) {
    say(`${history.changed.length} paths changed since ${history.base.slice(0, 12)}. The files of npm test also run.`);
  }
  for (const line of describePlan(listed, suite.costs)) say(line);
}

async function runPlan({ checksTypes, lints, files, covered = [], choice }: Plan): Promise<void> {
  if (choice !== undefined) sayChoice(choice);
  // Coverage needs all of its files in one run.
  const kept = new Set([...files, ...(complete.has('coverage') ? covered : [])].filter((file) => complete.has(file)));
  for (const file of kept) results.push(...complete.get(file)!);
  if (kept.size > 0) {
    say(`${kept.size} files passed in earlier attempts. To run them again, remove ${attempts!.folder}`);
  }

  // Each further thread of the compiler would repeat much of the work, and the tests use the other cores.
  const checks = [
    checksTypes && runCheck('type check', ['node_modules/typescript/bin/tsc', '-p', '.', '--singleThreaded']),
    lints && runCheck('format (npm run format)', ['node_modules/oxfmt/bin/oxfmt', '--check']),
    lints && runCheck('lint', ['node_modules/oxlint/bin/oxlint', '--deny-warnings']),
  ];
  await runTests(
    files.filter((file) => !kept.has(file)),
    [],
  );
  const measures = covered.length > 0 && !records && !complete.has('coverage');
  const hasPassed = await runTests(
    covered.filter((file) => !kept.has(file)),
    measures ? ['--coverage'] : [],
  );
  if (measures && hasPassed) add({ subject: 'coverage', passed: 0, failures: [], skipReasons: [] });
  await Promise.all(checks);

  if (tier === '--all') {
    const seconds = results.reduce((sum, { processorSeconds = 0 }) => sum + processorSeconds, 0);
    say(`The test files took ${Math.round(seconds)} processor seconds.`);
  }
  // A kill fails tests too, so only the reader can tell whether one of these fails now and then.
  const earlierFailures = earlier.flat().flatMap(({ failures }) => failures);
  for (const failure of new Set(earlierFailures)) say(`failed in an earlier attempt: ${failure}`);
  if (choice !== undefined && given.length === 0) saveHistory(history, choice, results);
  if (choice?.leftOut.length) say(`${choice.leftOut.length} due files were left for later runs`);
}

function sayChoice({ near, inTurn, leftOut, unchangedProofs }: Choice): void {
  say(`Rotating files for ORRERY_TEST_BASE=${history.base.slice(0, 12)} ORRERY_TEST_TURN=${history.turn}`);
  const groups = {
    'failed before, or near a change': near,
    'in turn': inTurn,
    'due, but left out for lack of time': leftOut,
    'skipped as proofs whose imports are unchanged': unchangedProofs,
  };
  for (const [title, files] of Object.entries(groups)) {
    if (files.length > 0) say(`  ${files.length} ${title}: ${files.join(' ')}`);
  }
}

/** Runs a check that is silent when it passes. */
function runCheck(name: string, args: readonly string[]): Promise<void> {
  return new Promise((resolve) => {
    execFile(process.execPath, args, { cwd: root, maxBuffer: 64 * 1024 * 1024 }, (error, stdout, stderr) => {
      if (error !== null) {
        process.stdout.write(stdout + stderr || `${error.message}\n`);
        fail(name, 'its findings are above');
      }
      resolve();
    });
  });
}

/** Runs vitest, whose reporter sends the results over the channel (tiers/reporter.ts). True if it succeeded. */
async function runTests(files: readonly string[], options: readonly string[]): Promise<boolean> {
  if (files.length === 0) return true;
  const folder = mkdtempSync(join(tmpdir(), 'orrery-test-list-'));
  const env = {
    NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'),
    ...process.env,
    ORRERY_TEST_LIST: join(folder, 'files'),
    ORRERY_TEST_SEED: String(testSeed),
    ...(tier === '--all' && !records && { ORRERY_TEST_ALL: '1' }),
    ...(records && { ORRERY_TEST_RECORD: '1' }),
  };
  writeFileSync(env.ORRERY_TEST_LIST, files.join('\n'));
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...options, ...given];
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const sent: Results[] = [];
  child.on('message', (message: Results) => {
    sent.push(message);
    add(message);
  });
  // The process may be gone before its last message has been read, so both ends are awaited.
  const [[code]] = await Promise.all([once(child, 'close'), once(child, 'disconnect')]);
  rmSync(folder, { recursive: true });

  const missing = files.filter((file) => !sent.some(({ subject }) => subject === file));
  if (missing.length > 0) {
    fail('tests', `the runner ended without the results of ${missing.length} files, such as ${missing[0]}`);
  }
  // The runner's exit code also covers what is not a test: the coverage threshold, above all.
  else if (code !== 0 && !hasFailures(sent)) fail('coverage, or the runner itself', 'the reason is above');
  return code === 0 && missing.length === 0;
}
