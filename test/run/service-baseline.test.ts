/** What a service's run without faults changes in its scenario. */
import { expect, test } from 'vitest';
import { findServiceLearner } from '../../src/run/service-baseline.ts';
import { runScenario } from '../../src/testing/run-scenario.ts';
import { folderWith } from '../support/programs/programs.ts';

test('a slow service of several programs gets a low latency', async () => {
  const folder = folderWith({
    'api.mjs': "import { createServer } from 'node:http'; createServer(() => {}).listen(3000);",
    'store.mjs': '',
  });
  const roles = {
    api: { program: './api.mjs', http: { port: 3000, operations: { read: 'GET /' } } },
    store: { program: './store.mjs' },
  };
  const words = { name: 'slow', roles, nodes: { api: 1, store: 1 }, workload: { calls: 2, timeout: '1s' } };
  const { scenario, registry, observations } = await runScenario(words, { folder });

  const adjustment = findServiceLearner(scenario, registry)!.adjust?.({ observations, isWritten: () => false });
  expect(adjustment?.settings).toEqual({ 'network.latency': '1ms' });
});
