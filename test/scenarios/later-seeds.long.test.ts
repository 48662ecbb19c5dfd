/**
 * The later nineteen of the twenty seeds over which every scenario that ships keeps its promises; see
 * test/scenarios.test.ts. Each scenario has the same budget, so one of many events runs fewer of them.
 */
import { describe, expect, test } from 'vitest';
import { sweep } from '../support/sampled.ts';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { faithfulScenarioFiles, seedsFrom, verdictOf } from '../support/simulations/shipped-scenarios.ts';

const eventsPerSecond = 5_000;
const pins = pinnedLines();

/** Seeds whose drawn faults leave a part of their scenario unexercised. */
const unjudgedSeeds: Readonly<Record<string, number>> = {
  // The only validator stops while it saves a block, so that pay and profits cannot be judged.
  'scenarios/market-chaos.yaml': 12,
  // A partition cuts the third route off, and it is not in use when the censor closes it.
  'scenarios/training-under-censorship.yaml': 13,
  // The registrar stops during the submission, so no second training runs.
  'scenarios/invited-hospital.yaml': 6,
  // A drawn kill has already stopped the peer that the fault `crash` is to kill.
  'scenarios/private-swarm.yaml': 11,
};

function seedsOf(file: string): readonly number[] {
  const events = Number(pins.get(file)?.line.split(' ').at(-1) ?? 0);
  const seeds = seedsFrom(2, 20).filter((seed) => seed !== unjudgedSeeds[file]);
  return sweep(seeds, { secondsEach: 0.1 + events / eventsPerSecond, secondsMax: 0.75 }, file);
}

describe.each(faithfulScenarioFiles('scenarios/**/*.yaml', 'examples/lease/*.yaml'))('%s', (file) => {
  test.each(seedsOf(file))('passes with seed %i', async (seed) => {
    expect(await verdictOf(file, seed, 'surrogate')).toMatchObject({ findings: [], verdict: 'pass' });
  });
});
