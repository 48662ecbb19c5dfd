/** Costly tests of a fixed list run a part of it, so that the long tests stay within their hour. */
import * as fc from 'fast-check';

/** So many of the cases, drawn for each run of the tests; all of them if ORRERY_TEST_ALL is set. A test's title names its case. */
export function sampled<Case>(cases: readonly Case[], count: number): Case[] {
  const length = process.env['ORRERY_TEST_ALL'] === undefined ? Math.min(count, cases.length) : cases.length;
  return fc.sample(fc.noBias(fc.subarray([...cases], { minLength: length, maxLength: length })), 1)[0]!;
}
