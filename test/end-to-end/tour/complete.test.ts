/** No verb is missing from the tour. systems.test.ts checks the same for systems. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { createProgram } from '../../../src/cli/program.ts';
import type { Surroundings } from '../../../src/terminal/surroundings.ts';
import { verbsInTitle } from './stop.ts';

function verbsInFile(file: string): string[] {
  const stops = readFileSync(join(import.meta.dirname, file), 'utf8').matchAll(/^test\('(.+)\n.*beginStop\(\)/gmu);
  return [...stops].flatMap(([, title]) => verbsInTitle(title!));
}

test('every verb has a stop on the tour', () => {
  // A name with a further dot, as in .long.test.ts, takes a file out of `npm test`.
  const files = globSync('*.test.ts', { cwd: import.meta.dirname, exclude: ['*.*.test.ts'] });
  files.push(...globSync('../../apps/*/tour.test.ts', { cwd: import.meta.dirname }));
  const verbs = createProgram({} as Surroundings, () => {}).commands.map((command) => command.name());
  const advice = "add test('VERB: …') with beginStop() in its first line, here or in test/apps/SYSTEM/tour.test.ts";
  expect(new Set(files.flatMap(verbsInFile)), advice).toEqual(new Set(verbs));
});
