/**
 * The scenarios in the folder `editions` keep their traces. Each behaviour that a scenario pins changes its trace, and at
 * least one of them also changes what the nodes observe.
 */
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { beforeAll, describe, expect, test } from 'vitest';
import { runScenario, type ScenarioRun } from '../../src/testing/run-scenario.ts';
import { allBehaviours } from '../../tools/reference/behaviours.ts';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { listPinnedBy } from './edition-guards.ts';
import { editionPinsFile, editionsFolder, formatPin, listEditionScenarios } from './edition-pins.ts';

const pins = pinnedLines(editionPinsFile);

/** The Node that made the pins. Only that version repeats the trace of a program. */
const pinnedNode = 'v24.21.0';

/** Runs a scenario while a behaviour is moved to the next edition. */
async function runWithout(name: string, file: string): Promise<ScenarioRun> {
  const { behaviour } = allBehaviours.find((one) => one.name === name)!;
  const { since } = behaviour;
  Object.assign(behaviour, { since: since + 1 });
  return runScenario(file).finally(() => Object.assign(behaviour, { since }));
}

describe.each(listEditionScenarios())('%s', (name) => {
  const file = join(editionsFolder, name);
  const pinnedBehaviours = listPinnedBy(name);
  let run;

  beforeAll(async () => {
    run = await runScenario(file);
  });

  test('keeps its trace', () => {
    const isRepeatable = process.version === pinnedNode || Object.keys(run.scenario.roles).length === 0;
    const comparable = (pin: string): string => (isRepeatable ? pin : pin.replace(/ \w+/u, ''));
    expect(run.findings).toEqual([]);
    expect(comparable(formatPin(name, run))).toBe(comparable(pins.get(name)!.line));
  });

  if (pinnedBehaviours.length === 0) return;

  test(`has another trace without each of ${pinnedBehaviours.join(', ')}`, async () => {
    let hasOtherObservations = false;
    for (const behaviour of pinnedBehaviours) {
      const { trace, observations } = await runWithout(behaviour, file);
      expect(trace, behaviour).not.toBe(run.trace);
      hasOtherObservations ||= !isDeepStrictEqual(observations, run.observations);
    }
    // A trace's header has the resolved scenario, so two hashes may differ although nothing else does.
    expect(hasOtherObservations, 'one of them changes what is observed').toBe(true);
  });
});
