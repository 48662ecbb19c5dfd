/**
 * The memory of failures: what hunts found and `orrery shrink --keep` made small, in scenarios/found.
 *
 * A file whose comment has a line `# Fixed: …` tells of a bug that is gone, and has to pass. Any other is
 * open: it has to fail as its first line says, so that nobody mends a bug without noticing.
 */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { TrialRunner, trialEnd } from '../../src/run/trial.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { repositoryRoot } from '../tidy/sources.ts';

const runner = new TrialRunner();

/** What a kept file ends in now. */
async function endOf(file: string): Promise<string> {
  const loaded = await loadScenario({ file: join(repositoryRoot, file), overrides: [], systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const { verdict, findings } = trialEnd(
    await runner.execute(loaded.scenario, { registry: loaded.registry, files: new Map() }),
  );
  return verdict === 'pass' ? 'pass' : `${verdict}: ${findings[0]!.property || findings[0]!.message}`;
}

const files = globSync('scenarios/found/*.yaml', { cwd: repositoryRoot }).sort();
const textOf = (file: string): string => readFileSync(join(repositoryRoot, file), 'utf8');
const isFixed = (file: string): boolean => /^# Fixed: \S.{9,}$/mu.test(textOf(file));

test('every kept failure tells its story', () => {
  for (const file of files) expect(textOf(file), file).toMatch(/^# \S.{9,}\n(?:#.*\n)+/u);
});

for (const file of files.filter(isFixed)) {
  test(`${file} is mended and passes`, async () => expect(await endOf(file)).toBe('pass'));
}

for (const file of files.filter((one) => !isFixed(one))) {
  test(`${file} is open and fails as it says; a fixed one has a line "# Fixed: …"`, async () => {
    const property = /^# "(?<property>[^"]+)" is broken/u.exec(textOf(file))?.groups?.['property'];
    const end = await endOf(file);
    expect(end).not.toBe('pass');
    expect(end).toContain(
      property ?? /^# (?:The run|It) ends as (?<verdict>[a-z]+)/u.exec(textOf(file))!.groups!['verdict']!,
    );
  });
}
