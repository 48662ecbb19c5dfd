/** What the scenarios of selection and the example of docs/learning/ways-of-training.md are there to show. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { findSection } from '../docs/sections.ts';
import { largeScenario, verdictOf } from '../support/simulations/shipped-scenarios.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

it('ten thousand clients keep their promises', async () => {
  expect(await verdictOf(largeScenario, 1, 'trained')).toMatchObject({ findings: [], verdict: 'pass' });
});

it('Oort finishes sooner than a random selection where half of the workers straggle', async () => {
  const timeBy = async (by: string): Promise<number> =>
    (await verdictOf('scenarios/straggling-half.yaml', 1, 'surrogate', { set: [`training.selection.by=${by}`] }))
      .virtualSeconds;
  expect(await timeBy('oort')).toBeLessThan(0.75 * (await timeBy('random')));
});

it('the example of the manual selects phones, waits, selects tablets and finishes early', async () => {
  const page = readFileSync(new URL('../../docs/learning/ways-of-training.md', import.meta.url), 'utf8');
  const manual = findSection(page, 'Selecting workers and stopping early');
  const [scenario, traces] = [...manual.matchAll(/```\w+\n(.*?)```/gsu)].map((block) => block[1]!);
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'devices.csv'), traces!);
  const { verdict, observations } = await runScenario(scenario!, {
    folder,
    records: ['workers-selected', 'selection-delayed'],
  });
  expect(verdict).toBe('pass');
  const story = observations.flatMap(
    ({ data }) =>
      (data['workers'] as string[] | undefined)?.map((worker) => (/[02468]$/u.test(worker) ? 'phone' : 'tablet')) ?? [
        'none',
      ],
  );
  expect(story.filter((one, index) => one !== story[index - 1])).toEqual(['phone', 'none', 'tablet']);
});
