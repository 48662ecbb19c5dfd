/** The scenarios in the folder `editions` keep their traces, and each trace depends on the behaviours that it pins. */
import { join } from 'node:path';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { allBehaviours } from '../../tools/reference/behaviours.ts';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { listPinnedBy } from './edition-guards.ts';
import { editionPinsFile, editionsFolder, formatPin, listEditionScenarios, readEdition } from './edition-pins.ts';

const pins = pinnedLines(editionPinsFile);

/** The Node that made the pins. Only that version repeats the trace of a program. */
const pinnedNode = 'v24.21.0';

/** Moves a behaviour to the next edition, until the end of the test. */
function postponeBehaviour(name: string): void {
  const { behaviour } = allBehaviours.find((one) => one.name === name)!;
  const { since } = behaviour;
  Object.assign(behaviour, { since: since + 1 });
  onTestFinished(() => void Object.assign(behaviour, { since }));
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

  // A trace's header names the edition, so two hashes would differ even if nothing else did.
  test('has other observations in the edition before', async () => {
    const earlier = await runScenario(file, { set: { edition: readEdition(file)! - 1 } });
    expect(earlier.observations).not.toEqual(run.observations);
  });

  test.each(pinnedBehaviours)('has another trace without %s', async (behaviour) => {
    postponeBehaviour(behaviour);
    expect((await runScenario(file)).trace).not.toBe(run.trace);
  });
});
