/**
 * The reporter of the tests: says nothing of what passes, shows failures in full, sums what was
 * skipped by its reason, and ends with the one line `N passed, N failed`.
 *
 * Under test/run.ts each file's results go to that script, which adds its own checks and prints the line.
 * A file that cannot be loaded and an error outside of every test count as failures.
 */
import { posix } from 'node:path';
import type { SerializedError } from 'vitest';
import { MinimalReporter, type TestCase, type TestModule, type TestRunEndReason } from 'vitest/node';
import { readThreats, unconfirmed } from '../../tools/reference/threat-table.ts';
import { testSeed } from '../support/seed.ts';
import { readCosts, recordCost } from './costs.ts';
import { closingLines, failureOf, unknownFile, type Results } from './results.ts';

const failureLengthMax = 600;

/** One line: the place, then the start of the message, and the seed that repeats it. */
function failureLine(place: string, message: string): string {
  const line = `${place}: ${message}`.replaceAll(/\s+/gu, ' ').slice(0, failureLengthMax);
  return `${line} (ORRERY_TEST_SEED=${testSeed})`;
}

/** The note of `skip(…)`, or the words `(needs …)` in the title of a test or suite with `skipIf`. */
function skipReasonOf(test: TestCase): string {
  if (test.project.globalConfig.testNamePattern !== undefined) return 'left out by -t, or for a reason of their own';
  const result = test.result();
  const note = result.state === 'skipped' ? result.note : undefined;
  return note ?? /\((needs [^)]+)\)/u.exec(test.fullName)?.[1] ?? `left out of ${test.module.relativeModuleId}`;
}

/** Counts the tests of a file that passed, and names each failure. */
function resultsOf(module: TestModule): Results {
  const file = module.relativeModuleId;
  const skipReasons: string[] = [];
  const failures: string[] = [];
  let passed = 0;
  for (const test of module.children.allTests()) {
    const { state, errors } = test.result();
    if (state === 'passed') passed += 1;
    else if (state === 'skipped') skipReasons.push(skipReasonOf(test));
    else failures.push(failureLine(`${file} > ${test.fullName}`, errors?.[0]?.message ?? 'it did not end'));
  }
  for (const suite of [module, ...module.children.allSuites()]) {
    for (const { message } of suite.errors()) failures.push(failureLine(file, message));
  }
  if (['queued', 'pending'].includes(module.state())) failures.push(failureLine(file, 'it did not end'));
  return { subject: file, passed, failures, skipReasons, processorSeconds: module.meta().processorSeconds };
}

function recordCostOf(module: TestModule): void {
  const { processorSeconds } = module.meta();
  if (processorSeconds === undefined) return;
  const file = module.relativeModuleId;
  // A file that did not run whole may cost more than it did here.
  const isWhole = [...module.children.allTests()].every((test) => test.result().state === 'passed');
  recordCost(file, isWhole ? processorSeconds : Math.max(processorSeconds, readCosts()[file] ?? 0));
}

export class CountingReporter extends MinimalReporter {
  readonly #threats = readThreats();
  readonly #skippedThreats = new Set<string>();
  /** The files and errors that are among the results. */
  readonly #counted = new Set<unknown>();
  readonly #results: Results[] = [];

  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module);
    this.#countErrors(this.ctx.state.getUnhandledErrors() as SerializedError[]);
    this.#countFile(module);
    if (process.env['ORRERY_TEST_RECORD'] !== undefined) recordCostOf(module);
  }

  override onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly SerializedError[],
    reason: TestRunEndReason,
  ): void {
    super.onTestRunEnd(modules, unhandledErrors, reason);
    this.#countErrors(unhandledErrors);
    for (const module of modules) this.#countFile(module);
    if (this.#skippedThreats.size > 0) this.log(`threats with a skipped test: ${[...this.#skippedThreats].join(', ')}`);
    // Coverage is printed after this moment, so the last line waits for the end of the process.
    if (process.send === undefined) process.once('exit', () => process.stdout.write(closingLines(this.#results)));
  }

  #report(results: Results): void {
    this.#results.push(results);
    process.send?.(results);
  }

  #countFile(module: TestModule): void {
    if (this.#counted.has(module.moduleId)) return;
    this.#counted.add(module.moduleId);
    const results = resultsOf(module);
    this.#report({ ...results, failures: [...results.failures, ...this.#checkThreats(module)] });
  }

  /** An error outside of all tests counts against the file during which it was thrown. */
  #countErrors(errors: readonly SerializedError[]): void {
    for (const error of errors.filter((one) => !this.#counted.has(one))) {
      this.#counted.add(error);
      const path = error['VITEST_TEST_PATH'];
      const subject = typeof path === 'string' ? posix.relative(this.ctx.config.root, path) : unknownFile;
      this.#report(failureOf(subject, failureLine(`${subject}, outside of all tests`, error.message)));
    }
  }

  /** Notes the threats with a skipped test. Gives a failure for each cited test that the runner did not even know. */
  #checkThreats(module: TestModule): string[] {
    if (module.errors().length > 0) return [];
    const tests = Array.from(module.children.allTests(), (test) => ({ name: test.name, state: test.result().state }));
    const found = unconfirmed(this.#threats, new Map([[module.relativeModuleId, tests]]));
    for (const { isAbsent, words } of found) {
      if (!isAbsent) this.#skippedThreats.add(/^threat (\S+):/u.exec(words)![1]!);
    }
    return found.filter(({ isAbsent }) => isAbsent).map(({ words }) => words);
  }
}
