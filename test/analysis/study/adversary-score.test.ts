/** The one measure that reads what wrapped nodes record. */
import { expect, it } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import type { MeasureWatch } from '../../../src/analysis/study/measures/define.ts';
import { studyMeasures } from '../../../src/analysis/study/measures/registry.ts';
import { createRegistry } from '../../../src/scenario/registry.ts';
import type { Counters } from '../../../src/simulator/watching/recorder.ts';

const registry = createRegistry(systems);
const measure = studyMeasures(registry).get('adversary-score')!;

function measured(...records: readonly (readonly [kind: string, auc: number, honest: boolean])[]): number | null {
  const watch = measure.start({ of: 'leakage-measured', field: 'auc' }, registry);
  for (const [kind, auc, honest] of records) {
    watch.observe!(
      { sequence: 0, at: 0, node: 'aggregator-00', role: 'aggregator', honest, kind, data: { auc } },
      {} as Counters,
    );
  }
  return watch.end({} as Parameters<MeasureWatch['end']>[0], true);
}

it('is the last score of its kind that a wrapped node recorded', () => {
  const kind = 'leakage-measured';
  expect(measured([kind, 0.6, false], [kind, 0.7, false], [kind, 0.8, true], ['round-evaluated', 0.9, false])).toBe(
    0.7,
  );
  expect(measured([kind, 0.8, true])).toBeNull();
  expect(measured([kind, 0.6, false], [kind, 7, false])).toBeNull();
});

it('refuses a kind that no role records', () => {
  expect(measure.refuse!({ of: 'leakage-measure', field: 'auc' }, registry)).toMatchObject({
    nearest: 'leakage-measured',
  });
});
