/**
 * `npm test`: type check, lint, then the tests with coverage; with `--long`, only the long tests.
 *
 * Other arguments go to vitest: `npm test -- --sequence.seed=7` repeats an order of tests.
 *
 * Every step runs even when an earlier one failed, so that one run tells everything. What passes is
 * quiet. The last line is always `N passed, N failed`: the tests as the runner counted them, and one
 * failure more for each other step that failed. Each failure has a line `FAILED …` above it.
 */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';

const root = dirname(dirname(fileURLToPath(import.meta.url)));
const isLong = process.argv.includes('--long');
const givenOptions = process.argv.slice(2).filter((argument) => argument !== '--long');
const failures = [];

if (!isLong) {
  runCheck('type check', ['node_modules/typescript/bin/tsc', '-p', '.']);
  runCheck('lint', ['node_modules/oxlint/bin/oxlint', '--deny-warnings']);
}
// Coverage makes simulations 50 % slower and disables vitest's compile cache, so it is collected only
// from the tests of the pure folders.
const runs = isLong
  ? [['--config', 'vitest.long.config.ts']]
  : [['--project', 'pure folders', '--coverage'], ['--project', 'other folders']].map((run) => [...run, '--passWithNoTests']);
let passed = 0;
for (const options of runs) passed += await runTests([...options, ...givenOptions]);

for (const failure of failures) process.stdout.write(`FAILED ${failure}\n`);
process.exitCode = failures.length === 0 ? 0 : 1;
process.stdout.write(`${passed} passed, ${failures.length} failed\n`);

/** Runs a check that is silent when it passes. */
function runCheck(name, args) {
  const result = spawnSync(process.execPath, args, { cwd: root, encoding: 'utf8', maxBuffer: 64 * 1024 * 1024 });
  if (result.status === 0) return;
  process.stdout.write(`${result.stdout ?? ''}${result.stderr ?? ''}`);
  failures.push(`${name}: ${result.error?.message ?? 'its findings are above'}`);
}

/** Runs vitest and returns how many tests passed; its reporter sends the results over the channel (see test/support/reporter.ts). */
async function runTests(vitestOptions) {
  const args = ['node_modules/vitest/vitest.mjs', 'run', ...vitestOptions];
  // With this variable, threads and scripts that tests start use Node's compile cache too, and strip no types a second time.
  const env = { NODE_COMPILE_CACHE: join(tmpdir(), 'node-compile-cache'), ...process.env };
  const child = spawn(process.execPath, args, { cwd: root, env, stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  let sent;
  child.on('message', (message) => {
    sent = message;
  });
  // The process may be gone before its last message has been read, so both ends are awaited.
  const [[code]] = await Promise.all([once(child, 'close'), once(child, 'disconnect')]);
  if (sent === undefined) failures.push('tests: the runner ended without having counted them');
  // The runner's exit code also covers what is not a test: the coverage threshold, above all.
  else if (code !== 0 && sent.failures.length === 0) failures.push('coverage, or the runner itself: the reason is above');
  else for (const failure of sent.failures) failures.push(`${failure} (order: --sequence.seed=${sent.seed})`);
  return sent?.passed ?? 0;
}
