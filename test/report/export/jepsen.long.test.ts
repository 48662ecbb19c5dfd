/** Clojure reads the exported histories of simulated and live runs. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { toEdn } from '../../../src/report/export/jepsen/edn.ts';
import { outputOf, programOrSkip } from '../../support/outside-programs.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { exportHistory, recordDatabase } from './histories.ts';

test.for([
  ['sim', { txn: 1 }, ':append :kill :r :start :txn'],
  ['memory', { put: 1, get: 1 }, ':kill :r :start :txn :w'],
] as const)('a history of the world %s is well-formed (needs Clojure)', async ([world, mix, functions], context) => {
  const clojure = programOrSkip(context, 'clojure');
  const words = {
    workload: { mix, calls: 200, every: '30ms', from: '100ms' },
    faults: [{ id: 'crash', at: '1s', kill: { db: 1 }, restart: '100ms' }],
  };
  const out = join(temporaryFolder(), 'history.edn');
  await exportHistory(await recordDatabase(words, world), '--out', out);
  expect(outputOf(clojure, [join(import.meta.dirname, 'check-history.clj'), out]).trim()).toBe(functions);
});

test('texts stay texts, and other values keep their types (needs Clojure)', (context) => {
  const text = ':a "b" \\ #=(c) ;d\n\u0000\u2028é😀\uD800';
  const values = [text, 5, 0.5, 1e21, 10n ** 20n, -Infinity, null, new Set([{}, {}]), { a: 1, 'b c': true }];
  const program = `(require 'clojure.edn)
    (let [[text & others] (clojure.edn/read-string (slurp System/in :encoding "UTF-8"))] (prn (map int text) others))`;
  const codes = text.split('').map((unit) => unit.charCodeAt(0));
  expect(outputOf(programOrSkip(context, 'clojure'), ['-e', program], { input: toEdn(values) }).trim()).toBe(
    `(${codes.join(' ')}) (5 0.5 1.0E21 100000000000000000000N ##-Inf nil #{{}} {:a 1, "b c" true})`,
  );
});
