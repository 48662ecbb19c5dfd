/** What runs of tests found, and the lines with which their output ends. */

export interface Results {
  readonly passed: number;
  readonly failures: readonly string[];
  /** One for each skipped test. */
  readonly skipReasons: readonly string[];
}

export function closingLines(results: readonly Results[]): string {
  const passed = results.reduce((sum, result) => sum + result.passed, 0);
  const failures = results.flatMap((result) => result.failures);
  const skips = Map.groupBy(results.flatMap((result) => result.skipReasons).sort(), (reason) => reason);
  return [
    ...Array.from(skips, ([reason, { length }]) => `${length} skipped: ${reason}`),
    ...failures.map((failure) => `FAILED ${failure}`),
    `${passed} passed, ${failures.length} failed\n`,
  ].join('\n');
}
