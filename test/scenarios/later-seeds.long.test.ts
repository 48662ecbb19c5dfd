/**
 * The later nineteen of the twenty seeds over which every scenario that ships keeps its promises; see test/scenarios.test.ts.
 * A scenario of many events takes six of them, drawn for each run of the tests, unless ORRERY_ALL_SEEDS is set.
 */
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { pinnedLines } from '../support/pinned-traces.ts';
import { faithfulScenarioFiles, seedsFrom, verdictOf } from '../support/shipped-scenarios.ts';

const [manyEvents, drawnSeeds] = [5_000, 6];
const pins = pinnedLines();

function seedsOf(file: string): readonly number[] {
  const seeds = seedsFrom(2, 20);
  const events = Number(pins.get(file)?.line.split(' ').at(-1) ?? 0);
  if (events < manyEvents || process.env['ORRERY_ALL_SEEDS'] !== undefined) return seeds;
  return fc.sample(fc.noBias(fc.subarray([...seeds], { minLength: drawnSeeds, maxLength: drawnSeeds })), 1)[0]!;
}

describe.each(faithfulScenarioFiles('scenarios/**/*.yaml', 'examples/lease/*.yaml'))('%s', (file) => {
  test.each(seedsOf(file))('passes with seed %i', async (seed) => {
    expect(await verdictOf(file, seed, 'surrogate')).toMatchObject({ findings: [], verdict: 'pass' });
  });
});
