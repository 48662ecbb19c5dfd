/** A training on dealt rows whose rounds were all skipped has learned nothing, and must not pass. */
import { expect, test } from 'vitest';
import { ResumedProject } from '../../../support/learning/resumed-project.ts';

test('a run fails if no round drew enough workers for a sum', async () => {
  const privacy = { mechanism: 'dp-fedavg', epsilon: 50, noiseMultiplier: 3, samplingRate: '25%' };
  const project = new ResumedProject({ rounds: 1, privacy, secureAggregation: { threshold: 4 } });
  const nodes = { bootstrap: 1, aggregator: 1, worker: 16, client: 1 };
  const { exitCode, stderr } = await project.attempt('run', {}, '', { nodes });
  expect(stderr).toContain('no worker contributed to the training (every round was skipped');
  expect(exitCode).not.toBe(0);
});
