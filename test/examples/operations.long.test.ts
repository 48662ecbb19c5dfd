/** The files and commands of the guide to operations, in a folder outside of the checkout. */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readGuideWithCases } from '../docs/pages.ts';
import { GuideProject } from './guide-project.ts';

const guide = new GuideProject(readGuideWithCases('operations'));

test('the types of the examples are right', () => {
  expect(guide.findTypeErrors()).toBe('');
});

test.each(guide.commands)('orrery %s', async (command, says) => expect(await guide.run(command)).toContain(says));

test('the failure of a hunt with a generator is explained and shrunk after that file is gone', async () => {
  guide.write('gone.ts', readFileSync(join(guide.folder, 'appends.ts'), 'utf8'));
  const scenarioWith = (file: string): string =>
    `load.yaml --set shelf.hasty=true --set workload={"generator":"./${file}"}`;
  const [, seed] = /--seed (\d+)/u.exec(await guide.run(`hunt ${scenarioWith('appends.ts')} --seeds 1..10 --first`))!;
  expect(await guide.runAlone(`run ${scenarioWith('gone.ts')} --seed ${seed} --out failed`)).toContain('verdict=fail');
  rmSync(join(guide.folder, 'gone.ts'));
  expect(await guide.run('why failed')).toMatch(/operation get c\d-\d+ \{key:.\}.* answered: null/u);
  expect(await guide.run('shrink failed')).toMatch(/shrink=minimal .* calls=\d+\.\.2 /u);
  expect(readFileSync(join(guide.folder, 'failed.shrunk.yaml'), 'utf8')).not.toContain('gone.ts');
});

test('--pure finds a generator that counts outside of its memory', async () => {
  const text = "let count = 0;\nexport default () => ({ name: 'get', input: { key: String((count += 1)) } });";
  guide.write('counting.ts', text);
  expect(await guide.run('run load.yaml --pure --set workload={"generator":"./counting.ts"}')).toContain(
    'keep its state in `memory`',
  );
});
