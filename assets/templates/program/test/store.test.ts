/** Whole runs of the service. More: node_modules/orrery/docs/guides/testing.md. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runScenario } from 'orrery/testing';

test('the scenario passes with seed 1', async () => {
  const { verdict, findings } = await runScenario('scenarios/store.yaml', { seed: 1 });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
});

test('a write survives a loss of power', async () => {
  const operations = { put: { request: 'PUT /kv/a', body: 'x' }, get: 'GET /kv/a' };
  const { verdict, findings } = await runScenario({
    name: 'power-cut',
    roles: { store: { program: './src/store.ts', http: { port: 8080, operations } } },
    nodes: { store: 1 },
    operate: [
      { at: '1s', name: 'put', expect: 'answered' },
      { at: '5s', name: 'get', expect: { result: 'x' } },
    ],
    faults: [{ id: 'cut', at: '2s', powerOff: { store: 1 }, restart: '1s' }],
  });
  assert.deepEqual({ verdict, findings }, { verdict: 'pass', findings: [] });
});
