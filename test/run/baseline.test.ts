/** A runner repeats no baseline run, and never takes that of another scenario. */
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { TrialRunner } from '../../src/run/trial.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { resolved } from '../scenario/reading.ts';

const registry = createRegistry(systems);
const options = { registry, files: new Map() };

const text = `name: bounded
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: bowl, dimensions: 4, rounds: 1 }
expect: [{ atEnd: { loss: "<= baseline + 1" } }]
`;

/** Counts the runs that it makes. */
class CountingRunner extends TrialRunner {
  runs = 0;

  override machineFor(...args) {
    this.runs += 1;
    return super.machineFor(...args);
  }

  async learnLoss(sets, signal?) {
    const scenario = await this.learnBaseline(resolved(text, sets, {}, registry), { ...options, signal });
    return scenario.expect[0].baseline.value;
  }
}

test('the baseline of the same scenario is made once, and that of another scenario anew', async () => {
  const runner = new CountingRunner();
  const first = await runner.learnLoss([]);
  expect([await runner.learnLoss([]), runner.runs]).toEqual([first, 1]);
  expect(await runner.learnLoss(['training.rounds=2'])).toBeLessThan(first);
  expect(runner.runs).toBe(2);
});

test('an interrupted baseline is not kept', async () => {
  const runner = new CountingRunner();
  expect(await runner.learnLoss([], AbortSignal.abort())).toBeUndefined();
  expect(await runner.learnLoss([])).toBeGreaterThan(0);
});
