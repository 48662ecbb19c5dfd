/** Runs of the scenario with checkpoints in docs/learning/ways-of-training.md, through the command line. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { engine } from '../../src/cli/built-in-engine.ts';
import type { VerdictFile } from '../../src/run/folder/verdict-file.ts';
import { orrery, type Ended } from '../cli/console.ts';
import { findSection } from '../docs/sections.ts';
import { writeScenario } from '../end-to-end/scenario-files.ts';

const page = readFileSync(new URL('../../docs/learning/ways-of-training.md', import.meta.url), 'utf8');
export const inTwoParts: string = /```yaml\n([^`]*)```/u.exec(findSection(page, 'Checkpoints'))![1]!;

/** Runs it with other words under `training`, into the folder `out` under `place`. */
export function attempt(
  place: string,
  out: string,
  training: string | undefined,
  ...flags: readonly string[]
): Promise<Ended> {
  const text =
    training === undefined ? inTwoParts : inTwoParts.replace(/^training: .*$/mu, `training: { ${training} }`);
  return orrery(
    ['run', writeScenario(place, text), '--out', join(place, out), '--no-report', '--threads', '1', ...flags],
    engine,
  );
}

export async function passed(...parameters: Parameters<typeof attempt>): Promise<VerdictFile> {
  const { exitCode, words } = await attempt(...parameters);
  expect(exitCode, words.join('\n')).toBe(0);
  return JSON.parse(readFileSync(join(parameters[0], parameters[1], 'verdict.json'), 'utf8')) as VerdictFile;
}
