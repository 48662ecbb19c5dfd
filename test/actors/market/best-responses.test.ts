/**
 * Under the defaults of rules 2, honesty is the best response. These tests read the gallery's tables;
 * gallery.long.test.ts runs every strategy again, and fails if the code has left those tables behind.
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { sides } from '../../../src/protocols/market/economy/sides.ts';
import { strategiesOf } from '../../../src/protocols/market/economy/strategies.ts';

const textOf = (path: string): string => readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8');

/** The 95 % intervals of a measure in a study of two axes. */
function intervalsOf(study: string, measure: string) {
  const rows = textOf(`docs/gallery/${study}/table.csv`)
    .split('\n')
    .map((line) => line.split(','));
  return rows
    .filter((row) => row[2] === measure)
    .map((row) => ({ cell: row[0]!, mean: Number(row[5]), low: Number(row[6]), high: Number(row[7]) }));
}

const estimateOf = (measure: string, label: string) =>
  intervalsOf('honesty-against-all', measure).find(({ cell }) => cell === label)!;

test.each(sides)('the study plays every strategy of a %s, and an honest one makes a profit', (side) => {
  for (const strategy of Object.keys(strategiesOf[side])) {
    expect(textOf('sims/honesty-against-all.yaml')).toMatch(new RegExp(`${side}s(?:\\.|: \\{ )${strategy}: 1`, 'u'));
  }
  expect(estimateOf(`honest-${side}`, 'all honest').low).toBeGreaterThan(0);
});

/** What the deviating participant gains over itself on the same seeds. A ring's first move is its worker's. */
const ownGains = sides.flatMap((side) =>
  intervalsOf('honesty-against-all', `${side}-gain`).filter(({ cell }) =>
    cell.replace(/^ring/u, 'worker').startsWith(side),
  ),
);

test('every strategy is a loss for its player, except three that show no gain', () => {
  const unbeaten = ownGains.filter(({ high }) => high >= 0);
  expect(ownGains).toHaveLength(intervalsOf('honesty-against-all', 'gain').length - 1);
  expect(unbeaten.map(({ cell }) => cell)).toEqual(['sponsor is silent', 'worker copies', 'ring tips off']);
  expect(unbeaten.filter(({ low }) => low >= 0)).toEqual([]);
});

test('a ring that cheats loses as a whole', () => {
  expect(estimateOf('gain', 'ring cheats').high).toBeLessThan(0);
});

test('the defaults leave few models spoiled, and redoing saves some long jobs', () => {
  const under = (rules: string, measure: string) =>
    intervalsOf('rules-2-against-rules-1', measure).filter(({ cell }) => cell === rules);
  const [short] = under('rules 2', 'jobs-spoiled');
  expect(short!.high).toBeLessThan(under('rules 2 without rechecks', 'jobs-spoiled')[0]!.low);
  expect(short!.high).toBeLessThan(0.025 * 160);
  expect(under('rules 2', 'jobs-saved')[1]!.low).toBeGreaterThan(0);
});

test.each(['lazy-verifier-gain', 'front-runner-gain'])(
  '%s is a gain under rules 1, and a loss under rules 2',
  (gain) => {
    const under = (rules: string) => intervalsOf('rules-2-against-rules-1', gain).filter(({ cell }) => cell === rules);
    expect(under('rules 1').map(({ low }) => low > 0)).toEqual([true, true]);
    expect(under('rules 2').map(({ high }) => high < 0)).toEqual([true, true]);
  },
);
