/** Each of the thirty known faults is found under its name and shrunk, and the sound system passes the same hunt. */
import { assert, expect, test } from 'vitest';
import { sizesOf } from '../../src/analysis/shrink/passes.ts';
import { shrinkScenario } from '../../src/analysis/shrink/shrink.ts';
import type { ResolvedScenario } from '../../src/scenario/resolved.ts';
import { checkMarket, endOf, knownFaults, runWith } from '../support/bugs/known-faults.ts';
import { randomInt } from '../support/random.ts';
import { sampled } from '../support/sampled.ts';
import { seedsFrom } from '../support/simulations/shipped-scenarios.ts';
import { blockUs } from './known-faults/parts.ts';

const seeds = seedsFrom(1, 40);
const never = new AbortController().signal;

async function firstFailure(planted: string): ReturnType<typeof runWith> {
  for (const seed of seeds) {
    const run = await runWith(planted, seed);
    if (run.verdict !== 'pass') return run;
  }
  return expect.unreachable(`${planted} was not found by ${seeds.length} seeds`);
}

const mended = (scenario: ResolvedScenario): ResolvedScenario => ({
  ...scenario,
  sections: { ...scenario.sections, knownFaults: { ...scenario.sections['knownFaults'], planted: 'none' } },
});

const faults = sampled(Object.entries(knownFaults), 8);

test.each(faults)('%s is found and shrunk as "%s"', async (planted, property) => {
  const { scenario, registry, verdict, findings } = await firstFailure(planted);
  expect([verdict, findings[0]!.property]).toEqual(['fail', property]);
  const shrunk = await shrinkScenario({
    scenario,
    registry,
    files: new Map(),
    interrupted: never,
    timeOver: never,
    onProgress() {},
  });
  assert(shrunk.kind === 'shrunk');
  expect([shrunk.finding.property, shrunk.cut]).toEqual([property, null]);
  expect(shrunk.after.nodes).toBeLessThanOrEqual(2);
  expect(shrunk.after.faults).toBeLessThan(shrunk.before.faults);
  const sizeOf = (one: ResolvedScenario, ...names: string[]): number =>
    names.reduce((sum, name) => sum + (sizesOf(one, registry).find(({ option }) => option === name)?.size ?? 1), 0);
  for (const names of [['jobs'], ['sponsors', 'workers', 'auditors', 'strangers']]) {
    expect(sizeOf(shrunk.scenario, ...names), names.join()).toBeLessThan(sizeOf(scenario, ...names));
  }
  expect(sizeOf(shrunk.scenario, 'blocks')).toBeLessThanOrEqual(Math.ceil(findings[0]!.at / blockUs));
  expect((await endOf(mended(shrunk.scenario), registry)).findings).toEqual([]);
});

test('the sound system passes the same hunt, in which each of the thirty properties applies', async () => {
  let idle: readonly string[] = Object.values(knownFaults);
  for (const seed of [...seeds, ...seedsFrom(1, 5).map(() => randomInt(1e9))]) {
    const { findings, summary } = await runWith('none', seed);
    expect(findings, `seed ${seed}`).toEqual([]);
    idle = idle.filter((name) => summary.unexercised.includes(name));
  }
  expect(idle).toEqual([]);
});

test('the sound rules pass the exhaustive check', () => {
  expect(checkMarket({})).toEqual({ outcome: 'pass', broken: undefined, path: undefined });
});

const shortest = [
  ['P1', 2],
  ['P2', 7],
  ['P3', 10],
  ['P4', 8],
  ['P5', 3],
  ['P6', 8],
  ['P7', 7],
  ['P8', 8],
] as const;

test.each(shortest)('the checker finds %s in %i steps', (plant, steps) => {
  const { broken, path } = checkMarket({ plant, steps: 1, failures: 1 });
  expect([broken, path?.length]).toEqual([knownFaults[plant], steps]);
});

test.each([
  ['none', 'pass', undefined],
  ['optional-plant', 'fail', 'a worker reveals other checkpoints than it showed exactly when it had to plant'],
  ['paid-concession', 'fail', 'an auditor of a trial is paid only if it sealed the root of the paid work'],
])('the check of rules 2 with the fault %s ends with %s', (plant, outcome, broken) => {
  expect(checkMarket({ rules: 2, plant, steps: 1, failures: 1 })).toMatchObject({ outcome, broken });
});
