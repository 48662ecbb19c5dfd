/** No benchmark lacks a tiny run, and the check of such a run can fail. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { keptFigures } from '../../../../tools/bench/comparison.ts';
import { benchmarkNames } from '../../../../tools/bench/names.ts';
import { spreadOf } from '../../../../tools/bench/spread.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { listBenchmarks, parts } from './parts.ts';
import { expectFigures } from './tiny-run.ts';

const jsonOf = (...samples: number[][]): string => JSON.stringify({ figures: samples.map(spreadOf) });

test('each benchmark is in one part, and each part has a test file', () => {
  expect(parts.flatMap(listBenchmarks).toSorted()).toEqual(benchmarkNames.toSorted());
  for (const part of parts) {
    expect(readFileSync(new URL(`${part}.long.test.ts`, import.meta.url), 'utf8')).toContain(
      `listBenchmarks('${part}')`,
    );
  }
});

test('a run fails without figures, and with one that is empty or not finite', () => {
  expectFigures(jsonOf([0], [1, 2]));
  expect(() => expectFigures(jsonOf())).toThrow('the number of figures');
  for (const values of [[], [Number.NaN], [1, 2, Infinity]]) {
    expect(() => expectFigures(jsonOf([1], values))).toThrow('not to be null');
  }
});

test('the saved figures of a tiny run are refused as a baseline', () => {
  const file = join(temporaryFolder(), 'figures.json');
  writeFileSync(file, JSON.stringify({ tiny: true, workloads: [] }));
  expect(() => keptFigures(file)).toThrow('measure again without --tiny');
});
