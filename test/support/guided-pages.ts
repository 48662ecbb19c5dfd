/** Follows a page whose commands end with a comment that has a part of what they print. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';

/** Runs Orrery with these words in the reader's folder, and gives all that it printed. */
export type Orrery = (words: readonly string[]) => string | Promise<string>;

const stepPattern = /^npx orrery (?<command>.+?) {2}# (?<says>.+)$|^```diff\n-(?<wrong>.+)\n\+(?<right>.+)$/gmu;

/** Goes through the README of the template `program`, which lies in `folder`. */
export async function followProgramReadme(folder: string, orrery: Orrery): Promise<void> {
  const source = join(folder, 'src/store.ts');
  const steps = [...readFileSync(join(folder, 'README.md'), 'utf8').matchAll(stepPattern)];
  const printed: string[] = [];
  for (const { command, says, wrong, right } of steps.map(({ groups }) => groups!)) {
    if (command === undefined) {
      writeFileSync(source, readFileSync(source, 'utf8').replace(wrong!, right!));
      continue;
    }
    const seed = /--seed (\d+)/u.exec(printed[1] ?? '')?.[1] ?? '';
    printed.push(await orrery(command.replace('SEED', seed).split(' ')));
    expect(printed.at(-1)).toContain(says);
  }
  expect(printed).toHaveLength(7);
  expect(printed[2]).toMatch(/ faults=\d+\.\.1 .*calls=\d+\.\.[2-6] /u);
}
