/**
 * The pinned traces of the small scenarios in the folder `editions`, which cover what no shipped scenario does.
 *
 * The list has the form of scenarios/pinned-traces.txt. A release makes the pins of its edition (record.ts).
 */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import type { ScenarioRun } from '../../src/testing/run-scenario.ts';
import { lineOf } from '../support/simulations/pinned-traces.ts';

export const editionsFolder = join(import.meta.dirname, 'editions');
export const editionPinsFile = join(editionsFolder, 'pinned-traces.txt');

/** The edition that no release has yet. `npm run pin` renews its pins, and no others. */
export const openEdition = 8;

/** The names of the folder's scenario files. */
export function listEditionScenarios(): string[] {
  return readdirSync(editionsFolder)
    .filter((name) => name.endsWith('.yaml'))
    .toSorted();
}

/** The edition that a scenario file names, in either spelling. */
export function readEdition(path: string): number | undefined {
  const { edition, draws } = parse(readFileSync(path, 'utf8'));
  return edition ?? draws;
}

/** The line of the list that pins this run. */
export function formatPin(name: string, { trace, execution }: ScenarioRun): string {
  return lineOf(name, { trace, modelHash: execution.outcome.modelHash, events: execution.events });
}
