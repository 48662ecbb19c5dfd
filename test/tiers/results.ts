/** What runs of tests found, and the lines with which their output ends. */

export interface Results {
  /** The test file, or the name of another step. A file has further results for errors outside of its tests. */
  readonly subject: string;
  readonly passed: number;
  readonly failures: readonly string[];
  /** One for each skipped test. */
  readonly skipReasons: readonly string[];
  /** What a test file has cost, if it ran to its end. */
  readonly processorSeconds?: number | undefined;
}

export const failureOf = (subject: string, failure: string): Results => ({
  subject,
  passed: 0,
  failures: [failure],
  skipReasons: [],
});

export const hasFailures = (results: readonly Results[]): boolean =>
  results.some(({ failures }) => failures.length > 0);

/** The subject of an error that no test file is known to have caused. */
export const unknownFile = 'an unknown file';

/** If only an unknown file failed, repeating the failed files would not meet the error again. */
function hasUnexplainedError(attempt: readonly Results[]): boolean {
  const failed = attempt.filter(({ failures }) => failures.length > 0).map(({ subject }) => subject);
  return failed.includes(unknownFile) && !failed.some((subject) => subject.endsWith('.test.ts'));
}

/** By subject, the results of an attempt in which nothing of that subject failed or was skipped. */
export function completeResults(attempts: readonly (readonly Results[])[]): Map<string, readonly Results[]> {
  const isComplete = ({ failures, skipReasons }: Results): boolean => failures.length + skipReasons.length === 0;
  const groups = attempts
    .filter((attempt) => !hasUnexplainedError(attempt))
    .flatMap((attempt) => [...Map.groupBy(attempt, ({ subject }) => subject)]);
  return new Map(groups.filter(([, results]) => results.every(isComplete)));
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
