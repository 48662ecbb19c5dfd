/** A live run whose time is over before its work is done. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { TrainerProject } from '../../support/learning/trainer-project.ts';
import { runInWorld } from '../../support/simulations/run-in-world.ts';

test('a node that is shut down with the run has not finished', async () => {
  const words = { training: { model: 'bowl', rounds: 100_000 }, limits: { virtualTime: '300ms' } };
  const { folder } = new TrainerProject({ trainer: undefined }, words);
  const { verdict } = await runInWorld(join(folder, 'small.yaml'), { world: 'memory', pack: 1 });
  expect(verdict.findings.map(({ message }) => message).join('\n')).toContain('client-00 had not finished');
});
