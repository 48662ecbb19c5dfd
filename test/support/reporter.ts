/**
 * The reporter of the tests: says nothing of what passes, shows failures in full, names what was
 * skipped and why, and ends with the one line `N passed, N failed`.
 *
 * Under test/run.mjs the results go to that script, which adds its own checks and prints the line.
 * A file that cannot be loaded and an error outside of every test count as failures.
 */
import type { SerializedError } from 'vitest';
import { MinimalReporter } from 'vitest/node';
import type { TestModule, TestRunEndReason } from 'vitest/node';
import { readThreats, unconfirmed } from '../operator/threat-table.ts';

interface TestResults {
  readonly passed: number;
  readonly failures: readonly string[];
}

const failureLengthMax = 600;

/** One line: the place, then the start of the message, where a property names its seed. */
function failureLine(place: string, message: string): string {
  return `${place}: ${message}`.replaceAll(/\s+/gu, ' ').slice(0, failureLengthMax);
}

/** Counts the tests that passed, and names each failure, also those outside of tests. */
function resultsOf(modules: readonly TestModule[], errorsOutside: readonly SerializedError[]): TestResults {
  let passed = 0;
  const failures = errorsOutside.map(({ message }) => failureLine('outside of all tests', message));
  for (const module of modules) {
    const file = module.relativeModuleId;
    for (const test of module.children.allTests()) {
      const { state, errors } = test.result();
      if (state === 'passed') passed += 1;
      else if (state !== 'skipped') failures.push(failureLine(`${file} > ${test.fullName}`, errors?.[0]?.message ?? 'it did not end'));
    }
    for (const suite of [module, ...module.children.allSuites()]) {
      for (const { message } of suite.errors()) failures.push(failureLine(file, message));
    }
  }
  return { passed, failures };
}

export class CountingReporter extends MinimalReporter {
  override onTestRunEnd(
    modules: readonly TestModule[],
    unhandledErrors: readonly SerializedError[],
    reason: TestRunEndReason,
  ): void {
    super.onTestRunEnd(modules, unhandledErrors, reason);
    for (const module of modules) this.#nameSkipped(module);
    const { passed, failures } = resultsOf(modules, unhandledErrors);
    const { seed } = this.ctx.config.sequence;
    if (process.send !== undefined) process.send({ passed, failures: [...failures, ...this.#nameUnconfirmed(modules)], seed });
    // Coverage is printed after this moment, so the last line waits for the end of the process.
    else process.once('exit', () => process.stdout.write(`${passed} passed, ${failures.length} failed\n`));
  }

  /** Names the tests that threats cite and that did not run. One that the runner did not even know is a failure. */
  #nameUnconfirmed(modules: readonly TestModule[]): string[] {
    const results = new Map(modules.filter((module) => module.errors().length === 0).map((module) =>
      [module.relativeModuleId, Array.from(module.children.allTests(), (test) => ({ name: test.name, state: test.result().state }))]));
    const found = unconfirmed(readThreats(), results);
    for (const { words } of found) this.log(words);
    return found.filter(({ isAbsent }) => isAbsent).map(({ words }) => words);
  }

  #nameSkipped(module: TestModule): void {
    for (const test of module.children.allTests('skipped')) {
      const result = test.result();
      const why = result.state === 'skipped' && result.note !== undefined ? `: ${result.note}` : '';
      this.log(`skipped ${module.relativeModuleId} > ${test.fullName}${why}`);
    }
  }
}
