/** The scenarios in the folder `editions` keep their traces, and each shows something that its edition changed. */
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { pinnedLines } from '../support/simulations/pinned-traces.ts';
import { editionPinsFile, editionsFolder, formatPin, listEditionScenarios, readEdition } from './edition-pins.ts';

const pins = pinnedLines(editionPinsFile);

/** The Node that made the pins. Only that version repeats the trace of a program. */
const pinnedNode = 'v24.21.0';

describe.each(listEditionScenarios())('%s', (name) => {
  const file = join(editionsFolder, name);

  test('keeps its trace, and goes otherwise in the edition before', async () => {
    const run = await runScenario(file);
    const isRepeatable = process.version === pinnedNode || Object.keys(run.scenario.roles).length === 0;
    const comparable = (pin: string): string => (isRepeatable ? pin : pin.replace(/ \w+/u, ''));
    expect(run.findings).toEqual([]);
    expect(comparable(formatPin(name, run))).toBe(comparable(pins.get(name)!.line));

    // A trace's header names the edition, so two hashes would differ even if nothing else did.
    const earlier = await runScenario(file, { set: { draws: readEdition(file)! - 1 } });
    expect(earlier.observations).not.toEqual(run.observations);
  });
});
