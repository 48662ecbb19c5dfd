/**
 * The main job in full on MNIST: real training of forty workers. test/docs/readme.long.test.ts runs it on its own data,
 * and compares its trace with the README.
 */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { orrery, verdictIn, verdictLineOf } from './orrery-process.ts';

const data = process.env['ORRERY_DATA'];

test.skipIf(data === undefined)(
  'the main job learns MNIST t10k to 0.90 within its rounds (needs files of ORRERY_DATA)',
  async () => {
    const folder = temporaryFolder();
    const scenario = join(repositoryRoot, 'scenarios', 'kill-five-workers.yaml');
    const words = ['run', scenario, '--quiet', '--out', 'mnist', '--set', 'training.dataset=mnist'];
    const { exitCode, stdout, stderr } = await orrery(words, { folder, environment: { ORRERY_DATA: data! } });
    expect(exitCode, stderr).toBe(0);

    const verdict = verdictIn(join(folder, 'mnist'));
    expect(verdict).toMatchObject({ verdict: 'pass', rounds: 20, trace: verdictLineOf(stdout)['trace'] });
    expect(verdict['accuracy']).toBeGreaterThanOrEqual(0.9);
  },
);
