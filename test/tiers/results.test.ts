import { expect, test } from 'vitest';
import { completeResults, failureOf, unknownFile } from './results.ts';

const pass = { subject: 'a.test.ts', passed: 1, failures: [], skipReasons: [] };

test.each([
  ['passed', [[pass, failureOf('b.test.ts', 'no')]], true],
  ['passed at the second attempt', [[failureOf('a.test.ts', 'no')], [pass]], true],
  ['skipped a test', [[{ ...pass, skipReasons: ['needs Tor'] }]], false],
  ['threw outside of its tests', [[failureOf('a.test.ts', 'no'), pass]], false],
  ['may have caused an error', [[pass, failureOf(unknownFile, 'no')]], false],
])('whether a file that %s is complete', (_, attempts, isComplete) => {
  expect(completeResults(attempts).has('a.test.ts')).toBe(isComplete);
});
