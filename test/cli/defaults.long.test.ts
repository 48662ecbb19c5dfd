/** From a hunt to the explanation of its failure without naming a file or a seed. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { writeCountingRole, writeScenario } from '../end-to-end/scenario-files.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('shrink, why, report and replay take the latest failure or run', async () => {
  const folder = temporaryFolder();
  const file = writeCountingRole(folder, 'context.said === 2 ? null.x : 1');
  writeScenario(folder, `${readFileSync(file, 'utf8')}seed: 1\n`, 'counting.yaml');
  const orrery = (line: string): ReturnType<typeof orreryHere> => orreryHere(line.split(' '), { folder });
  expect((await orrery('hunt --seeds 7..8 --jobs 1')).stderr).toContain('in 1 process.');
  expect((await orrery('shrink')).stdout).toContain('shrink=minimal');
  expect((await orrery('why')).stdout).toContain('seed 7');
  expect((await orrery('report')).stdout).toMatch(/^\S+report\.html\n$/u);
  expect(existsSync(join(folder, 'runs/counting/7/report.html'))).toBe(true);
  const { stderr } = await orrery('run counting --set seed=9 --twice');
  expect(stderr).toContain('The two runs agreed');
  expect(existsSync(new URL(/^Report: (.*)$/mu.exec(stderr)![1]!))).toBe(true);
  expect((await orrery('why')).stdout).toContain('seed 9');
  await orrery('hunt counting --seeds 7..8 --jobs 1');
  const afterBoth = await orrery('why');
  expect(afterBoth.stdout).toContain('seed 9');
  expect(afterBoth.stderr).toContain('For the failure of the latest hunt: npx orrery why counting.yaml --seed 7');
  expect((await orrery('why latest')).stdout).toContain('seed 9');
  expect((await orrery('replay')).stdout).toContain('seed=9');
});
