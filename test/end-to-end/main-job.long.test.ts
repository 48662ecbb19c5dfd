/**
 * The scenario of `npm start` on MNIST. test/docs/readme.long.test.ts runs it on the built-in digits, and compares its
 * trace with the README. same-traces.long.test.ts compares the models of different numbers of threads.
 */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery, verdictIn } from './orrery-process.ts';

const data = process.env['ORRERY_DATA'];

test.skipIf(data === undefined)(
  'the main job learns MNIST t10k to 0.90 within its rounds (needs files of ORRERY_DATA)',
  async () => {
    const folder = temporaryFolder();
    const scenario = join(repositoryRoot, 'scenarios', 'kill-five-workers.yaml');
    const words = ['run', scenario, '--quiet', '--out', 'mnist', '--set', 'training.dataset=mnist'];
    const { exitCode, stderr } = await orrery(words, { folder, environment: { ORRERY_DATA: data! } });
    expect(exitCode, stderr).toBe(0);

    const verdict = verdictIn(join(folder, 'mnist'));
    expect(verdict).toMatchObject({ verdict: 'pass', rounds: 20 });
    expect(verdict['accuracy']).toBeGreaterThanOrEqual(0.9);
  },
);
