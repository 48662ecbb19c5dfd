/** `orrery hunt-worker` with a PGlite queue. That serves one command at a time, so the test sends the batch itself. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { planScenario } from '../../../src/analysis/hunt/plan.ts';
import { QueueLink } from '../../../src/analysis/queue/link.ts';
import { queuedWork } from '../../../src/analysis/queue/served-work.ts';
import { codeId } from '../../../src/scenario/identity.ts';
import { systemsOnDemand as systems } from '../../../src/scenario/systems-on-demand.ts';
import { patienceMs } from '../../support/patience.ts';
import { pinnedLines } from '../../support/simulations/pinned-traces.ts';
import { repositoryRoot } from '../../tidy/sources.ts';
import { beginStop } from './stop.ts';

const address = 'pglite:queue';

async function withQueue<Result>(use: (link: QueueLink) => Promise<Result>): Promise<Result> {
  const { signal } = new AbortController();
  const waiting = { connectMsMax: patienceMs, meanwhile: '', tell: () => {}, signal };
  const link = await QueueLink.open({ address, code: codeId(), ...waiting });
  return use(link).finally(() => link.close());
}

test('hunt-worker: a queued seed is run, and its result is delivered', async () => {
  const shell = beginStop();
  cpSync(join(repositoryRoot, 'examples/ping'), shell.folder, { recursive: true });
  const seeds = [1];
  const planned = await planScenario('ping.yaml', { overrides: [], seeds, systems, dataFolder: undefined });
  if (planned.kind === 'refused') throw new Error(JSON.stringify(planned.problems));
  const work = queuedWork(codeId(), planned.scenario, shell.folder);
  await withQueue(({ queue }) => queue.send([{ version: 1, work, repeats: false, seeds }], 3_600));

  const summary = await shell.run(`hunt-worker --queue ${address} --once --jobs 1 --run-seconds 600`);
  expect(summary).toContain('worker=done batches=1 runs=1 undelivered=0');
  const events = Number(pinnedLines().get('examples/ping/ping.yaml')!.line.split(' ').at(-1));
  const delivered = await withQueue(({ results }) => results.read(work, seeds));
  expect(delivered).toMatchObject([{ seed: 1, verdict: 'pass', events }]);
});
