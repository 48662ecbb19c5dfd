/** Scenario words with two spellings. */
import { expect, test } from 'vitest';
import { runScenario } from '../../src/testing/run-scenario.ts';

const run = (model: string, always: string) =>
  runScenario({
    name: 'aliases',
    seed: 1,
    nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
    training: { model, dimensions: 4, rounds: 1 },
    expect: [{ always }, { sometimes: 'round-closed' }],
  });

test('both spellings of a property give the same trace', async () => {
  const plain = await run('bowl', 'one log entry at each index');
  expect(plain.verdict).toBe('pass');
  expect(plain.trace).toBe((await run('bowl', 'one decree at each index')).trace);
});

test('a misspelt model gets a suggestion', async () => {
  await expect(run('bovl', 'one log entry at each index')).rejects.toThrow('bowl');
});
