/**
 * A process that makes runs for a hunt or a study ends when its parent wants it, and not by what reaches all of their
 * group.
 */
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import type { ProcessSetup } from '../../src/analysis/processes/process-messages.ts';
import { skipWithout } from '../support/platform.ts';

it('outlives the signals of a terminal, so that no run is taken for lost', async () => {
  skipWithout('signals');
  const child = fork(fileURLToPath(new URL('../../src/analysis/processes/run-process.ts', import.meta.url)));
  onTestFinished(() => void child.kill('SIGKILL'));
  const setup: ProcessSetup = { kind: 'setup', scenarios: [], dataFolder: null, measures: [] };
  child.send(setup);
  await once(child, 'message');
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) child.kill(signal);
  child.send(setup);
  await once(child, 'message');
  child.disconnect();
  expect(await once(child, 'exit')).toEqual([0, null]);
});
