/** A hunt's list of attacks goes by the measures that the scenario bounds. */
import { expect, test } from 'vitest';
import { countEvidence, findUnusedRule, noEvidence, sumEvidence } from '../../../src/analysis/results/evidence.ts';
import { tabulateAttacks } from '../../../src/report/hunt/attacks.ts';

const countRun = (words: string, bounded: object[], more = {}) => {
  const attacks = [{ as: words.split(' ')[0], words, quality: 0.5, bounded, ...more }];
  const evidence = { expectations: [], shortfalls: [], dueAfterFault: null, operations: {}, attacks };
  return countEvidence({ evidence, complete: true, summary: { findings: [] } });
};
const loss = (value: number | null, isMissed = false) => ({ measure: 'loss', worse: 'higher', value, isMissed });
const personal = (value: number) => ({ measure: 'personalAccuracy', worse: 'lower', value, isMissed: false });

test('attacks are ranked by their worst value on the side of the bound, in any order of the runs', () => {
  const runs = [
    countRun('ipm with factor 8', [loss(3)], { quality: 0.9 }),
    countRun('ipm with factor 100', [loss(2)], { quality: 0.2 }),
    countRun('alie', [loss(2.5)], { quality: 0.1 }),
    countRun('fang', [loss(null)]),
  ];
  expect(sumEvidence(runs)).toEqual(sumEvidence(runs.toReversed()));
  expect(tabulateAttacks(sumEvidence(runs))).toMatchObject({
    columns: ['attack', 'runs', 'failed runs', 'highest loss', 'in a run of'],
    rows: [
      ['ipm', 2, 0, '3.000', 'ipm with factor 8'],
      ['alie', 1, 0, '2.500', 'alie'],
      ['fang', 1, 0, '', 'fang'],
    ],
  });
});

test('of several bounds the first ranks, unless only a later one was missed', () => {
  const rank = (isMissed: boolean) => {
    const runs = [countRun('alie', [personal(0.9), loss(5, isMissed)]), countRun('ipm', [personal(0.8), loss(1)])];
    const { columns, rows } = tabulateAttacks(sumEvidence(runs));
    return [columns[3], rows[0][0]];
  };
  expect(rank(false)).toEqual(['lowest personalAccuracy', 'ipm']);
  expect(rank(true)).toEqual(['highest loss', 'alie']);
});

test('without a bound, and in evidence of an earlier version, accuracy ranks', () => {
  const stored = { ...noEvidence, attacks: [{ name: 'zero', runs: 1, failedRuns: 0, qualityMin: 0.3, worst: 'zero' }] };
  const { columns, rows } = tabulateAttacks(sumEvidence([countRun('alie', []), stored]));
  expect([columns[3], ...rows.map((row) => `${row[0]} ${row[3]}`)]).toEqual([
    'lowest accuracy',
    'zero 0.300',
    'alie 0.500',
  ]);
});

test('a rule is unused only if no attacked run has applied it', () => {
  const unused = countRun('ipm', [], { unusedRule: 'median' });
  expect(findUnusedRule(sumEvidence([unused, unused]))).toBe('median');
  expect(findUnusedRule(sumEvidence([unused, countRun('ipm', [])]))).toBeUndefined();
  expect(findUnusedRule(sumEvidence([unused, countRun('alie', [])]))).toBeUndefined();
});
