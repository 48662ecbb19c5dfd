/**
 * The traces of the scenarios that ship, as they are kept in scenarios/pinned-traces.txt.
 *
 * A line is `file trace model events` of a run with seed 1, with the surrogate where the scenario trains.
 * Above it stands why it last changed, so that no behaviour changes unnoticed or without a word.
 */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { VerdictFile } from '../../../src/run/folder/verdict-file.ts';
import { scenarioFiles, verdictOf } from './shipped-scenarios.ts';

export const pinnedFile = fileURLToPath(new URL('../../../scenarios/pinned-traces.txt', import.meta.url));

/**
 * The numbers of PyTorch and NumPy depend on their versions and on the processor, so these traces cannot be pinned.
 * test/end-to-end/deployed/from-the-package.long.test.ts runs the examples as they ship.
 */
const examplesInPython = new Set(['examples/learning/fedproto.yaml', 'examples/learning/newton.yaml']);

/** The scenarios whose traces are pinned. */
export const pinnedScenarios = (): readonly string[] =>
  scenarioFiles('scenarios/**/*.yaml', 'examples/**/*.yaml').filter((file) => !examplesInPython.has(file));

/** The line of a run. */
export function lineOf(
  file: string,
  { trace, modelHash, events }: Pick<VerdictFile, 'trace' | 'modelHash' | 'events'>,
): string {
  return `${file} ${trace} ${String(modelHash)} ${events}`;
}

/** Runs a scenario and gives its line. */
export async function traceLine(file: string): Promise<string> {
  return lineOf(file, await verdictOf(file, 1, 'surrogate'));
}

/** The pinned lines by file, each with the reason above it. */
export function pinnedLines(
  list: string = pinnedFile,
): ReadonlyMap<string, { readonly line: string; readonly reason: string }> {
  const lines = readFileSync(list, 'utf8').split('\n');
  const pins = new Map<string, { line: string; reason: string }>();
  let reason = '';
  for (const line of lines) {
    if (line.startsWith('# ')) reason = line.slice(2);
    else if (line !== '') pins.set(line.split(' ')[0]!, { line, reason });
  }
  return pins;
}

/** The text of the file. */
export function pinnedText(pins: ReadonlyMap<string, { readonly line: string; readonly reason: string }>): string {
  const entries = [...pins].sort(([a], [b]) => (a < b ? -1 : 1));
  return entries.map(([, { line, reason }]) => `# ${reason}\n${line}\n`).join('');
}
