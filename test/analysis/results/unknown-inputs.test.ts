/** Hunts and studies reuse a run only if its key covers all of its inputs, or if the user resumes. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hasUnknownInputs } from '../../../src/analysis/results/unknown-inputs.ts';
import { furtherProgramFile, programFileName } from '../../../src/kernel/user-code/programs.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { mischief, writeScenario } from '../hunt/hunts.ts';
import { smallStudy } from '../study/studies.ts';

test.each([
  [`import { role } from 'orrery'; import 'effect/Schema'; import 'node:assert';`, false],
  [`import 'left-pad';`, true],
  [`import '#rates';`, true],
  [`const pad = require('left-pad');`, true],
  ['await import(name);', true],
  [`import { readFileSync } from 'node:fs';`, true],
  [`import { readFileSync } from 'fs';`, true],
  ['const rate = process.env.RATE;', true],
])('a role whose module has %s has unknown inputs: %s', (code, isUnknown) => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'role.ts'), `import './module.ts';`);
  writeFileSync(join(folder, 'module.ts'), code);
  expect(hasUnknownInputs([join(folder, 'role.ts')], ['rows.csv'])).toBe(isUnknown);
});

test('so has every trainer and project, but no Node program', () => {
  expect(hasUnknownInputs([], [programFileName])).toBe(true);
  expect(hasUnknownInputs([], [furtherProgramFile('0123456789abcdef')])).toBe(true);
  expect(hasUnknownInputs(['/app/server.ts?program=%7B%7D'], [])).toBe(false);
});

/** A role that crashes once the file `broken` exists outside of its project. */
function makeProject(): { readonly folder: string; readonly breakIt: () => void } {
  const [folder, marker] = [temporaryFolder(), join(temporaryFolder(), 'broken')];
  const role = `
    import { existsSync } from 'node:fs';
    import mischief from ${JSON.stringify(mischief.roles.mischief)};
    if (existsSync(${JSON.stringify(marker)})) throw new Error('broken');
    export default mischief;`;
  writeFileSync(join(folder, 'role.ts'), role);
  writeFileSync(join(folder, 'study.yaml'), JSON.stringify(smallStudy));
  writeScenario(folder, { ...mischief, chaos: undefined, roles: { mischief: './role.ts' } });
  return { folder, breakIt: () => writeFileSync(marker, '') };
}

test.each(['hunt mischief.yaml --seeds 1..1', 'study study.yaml'])(
  '%s sees a change outside of the project, unless it resumes',
  async (command) => {
    const { folder, breakIt } = makeProject();
    const passes = async (...flags: string[]): Promise<boolean> =>
      (await orreryHere([...command.split(' '), '--jobs', '1', ...flags], { folder })).exitCode === 0;
    expect(await passes()).toBe(true);

    breakIt();
    expect(await passes('--resume')).toBe(true);
    expect(await passes()).toBe(false);
    // The last command counts, and not one before it.
    expect(await passes('--resume')).toBe(false);
  },
);

test.each([
  ['study.yaml', 'other.yaml'],
  ['other.yaml', 'study.yaml'],
])('study %s %s --resume takes no run from before the last command', async (...files) => {
  const { folder, breakIt } = makeProject();
  writeFileSync(join(folder, 'other.yaml'), JSON.stringify({ ...smallStudy, name: 'other', seeds: 2 }));
  const study = (...words: string[]) =>
    orreryHere(['study', ...words, '--jobs', '1', '--set', 'axes.ticks.values=[1]'], { folder });
  expect((await study('other.yaml')).stdout).toMatch(/study=other .* failed=0/u);

  // This leaves the ledger as a command does that is interrupted before other.yaml.
  breakIt();
  await study('study.yaml');
  expect((await study(...files, '--resume')).stdout).toMatch(/study=other .* failed=1/u);
});

test('a hunt that would begin anew advises --resume with --verbose', async () => {
  const folder = temporaryFolder();
  const role = `
    import 'node:fs';
    import { protocol, role } from 'orrery';
    const start = (node) => {
      node.observe('began', {});
      const draw = node.random();
      if (draw < 0.25) throw new Error('first');
      if (draw < 0.5) throw new Error('second');
      if (draw < 0.75) throw new Error('third');
      throw new Error('fourth');
    };
    export default role('broken', { protocol: protocol('broken', { messages: {}, observations: { began: {} } }), start });`;
  writeFileSync(join(folder, 'role.ts'), role);
  writeScenario(folder, {
    name: 'broken',
    nodes: { broken: 1 },
    roles: { broken: './role.ts' },
    expect: [{ sometimes: 'began' }],
  });
  const { stdout, stderr } = await orreryHere('hunt mischief.yaml --seeds 1..12 --jobs 1'.split(' '), { folder });
  expect(stdout + stderr).toContain('Add --verbose --resume to see more');
});
