/**
 * The reporter of the tests: says nothing of what passes, shows failures in full, sums what was
 * skipped by its reason, and ends with the one line `N passed, N failed`.
 *
 * Under test/run.ts the results go to that script, which adds its own checks and prints the line.
 * A file that cannot be loaded and an error outside of every test count as failures.
 */
import type { SerializedError } from 'vitest';
import { MinimalReporter, type TestCase, type TestModule, type TestRunEndReason } from 'vitest/node';
import { readThreats, unconfirmed } from '../../tools/reference/threat-table.ts';
import { testSeed } from '../support/seed.ts';
import { readCosts, recordCost } from './costs.ts';
import { closingLines, type Results } from './results.ts';
import { tierOf } from './tiers.ts';

const failureLengthMax = 600;

/** One line: the place, then the start of the message, and the seed that repeats it. */
function failureLine(place: string, message: string): string {
  const line = `${place}: ${message}`.replaceAll(/\s+/gu, ' ').slice(0, failureLengthMax);
  return `${line} (ORRERY_TEST_SEED=${testSeed})`;
}

/** The note of `skip(…)`, or the words `(needs …)` in the title of a test or suite with `skipIf`. */
function skipReasonOf(test: TestCase): string {
  const result = test.result();
  const note = result.state === 'skipped' ? result.note : undefined;
  return note ?? /\((needs [^)]+)\)/u.exec(test.fullName)?.[1] ?? `left out of ${test.module.relativeModuleId}`;
}

/** Counts the tests that passed, and names each failure, also those outside of tests. */
function resultsOf(modules: readonly TestModule[], errorsOutside: readonly SerializedError[]): Results {
  const skipReasons: string[] = [];
  let passed = 0;
  const failures = errorsOutside.map(({ message }) => failureLine('outside of all tests', message));
  for (const module of modules) {
    const file = module.relativeModuleId;
    for (const test of module.children.allTests()) {
      const { state, errors } = test.result();
      if (state === 'passed') passed += 1;
      else if (state === 'skipped') skipReasons.push(skipReasonOf(test));
      else failures.push(failureLine(`${file} > ${test.fullName}`, errors?.[0]?.message ?? 'it did not end'));
    }
    for (const suite of [module, ...module.children.allSuites()]) {
      for (const { message } of suite.errors()) failures.push(failureLine(file, message));
    }
  }
  return { passed, failures, skipReasons };
}

/** `--ci` repeats some files of `npm test` for their coverage. They count again only if they fail. */
function withoutRepeats(modules: readonly TestModule[]): readonly TestModule[] {
  if (process.env['ORRERY_TEST_TIER'] !== '--ci') return modules;
  const costs = readCosts();
  return modules.filter((module) => !module.ok() || tierOf(module.relativeModuleId, costs) !== 'quick');
}

export class CountingReporter extends MinimalReporter {
  override onTestModuleEnd(module: TestModule): void {
    super.onTestModuleEnd(module);
    const { processorSeconds } = module.meta();
    if (process.env['ORRERY_TEST_RECORD'] === undefined || processorSeconds === undefined) return;
    const file = module.relativeModuleId;
    // A file that did not run whole may cost more than it did here.
    const isWhole = [...module.children.allTests()].every((test) => test.result().state === 'passed');
    recordCost(file, isWhole ? processorSeconds : Math.max(processorSeconds, readCosts()[file] ?? 0));
  }

  override onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly SerializedError[],
    reason: TestRunEndReason,
  ): void {
    super.onTestRunEnd(modules, unhandledErrors, reason);
    const results = resultsOf(withoutRepeats(modules), unhandledErrors);
    if (process.send !== undefined) {
      process.send({ ...results, failures: [...results.failures, ...this.#nameUnconfirmed(modules)] });
    }
    // Coverage is printed after this moment, so the last line waits for the end of the process.
    else process.once('exit', () => process.stdout.write(closingLines([results])));
  }

  /** Names the threats whose tests did not all run. A test that the runner did not even know is a failure. */
  #nameUnconfirmed(modules: readonly TestModule[]): string[] {
    const results = new Map(
      modules
        .filter((module) => module.errors().length === 0)
        .map((module) => [
          module.relativeModuleId,
          Array.from(module.children.allTests(), (test) => ({ name: test.name, state: test.result().state })),
        ]),
    );
    const found = unconfirmed(readThreats(), results);
    const skipped = new Set(
      found.filter(({ isAbsent }) => !isAbsent).map(({ words }) => /^threat (\S+):/u.exec(words)![1]),
    );
    if (skipped.size > 0) this.log(`threats with a skipped test: ${[...skipped].join(', ')}`);
    return found.filter(({ isAbsent }) => isAbsent).map(({ words }) => words);
  }
}
