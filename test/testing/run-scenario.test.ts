import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { counter, counterClient, hastyCounter } from '../../examples/counter/counter.ts';
import { runScenario, scenarioOf, ScenarioRefused } from '../../src/testing/run-scenario.ts';

const folder = fileURLToPath(new URL('../../examples/counter', import.meta.url));
const file = `${folder}/counting.yaml`;
const words = {
  name: 'plain',
  nodes: { counter: 1, 'counter-client': 2 },
  expect: [{ sometimes: 'an increment was answered' }],
};
const roles = [counter, counterClient];

describe('a scenario run inside a test', () => {
  it('is the same run from its path, its text and what that means', async () => {
    const [path, text] = await Promise.all([
      runScenario(file, { seed: 7 }),
      runScenario(readFileSync(file, 'utf8'), { seed: 7, folder }),
    ]);
    expect(path.verdict).toBe('pass');
    expect(path.shape).toBeNull();
    expect(path.faultHits).toEqual({ crash: 1 });
    expect(text.trace).toBe(path.trace);
    const object = await runScenario({ ...words, seed: 7 }, { roles });
    expect(object.verdict).toBe('pass');
    expect(object.observations.filter(({ kind }) => kind === 'increment-answered')).toHaveLength(6);
  });

  it('takes seed and settings before those of the file, and brings back what is asked for', async () => {
    const options = { roles, seed: 8, set: { 'counter.increments': 1 }, records: ['increment-answered'] };
    const run = await runScenario({ ...words, seed: 7 }, options);
    expect(run.scenario.seed).toBe(8);
    expect(run.observations.map(({ kind }) => kind)).toEqual(['increment-answered', 'increment-answered']);
  });

  it('puts faults behind those of the scenario', async () => {
    const faults = [{ id: 'late', at: '1ms', pause: { id: 'counter-00' }, for: '100ms' }];
    const loaded = await scenarioOf(file, { faults });
    expect(loaded.scenario.faults.map(({ id }) => id)).toEqual(['crash', 'late']);
    expect((await scenarioOf(words, { roles, faults })).scenario.faults.map(({ id }) => id)).toEqual(['late']);
  });

  it('runs a given role in the place of the file that the scenario names', async () => {
    const seed = 5;
    expect((await runScenario(file, { seed })).verdict).toBe('pass');
    const hasty = await runScenario(file, { seed, roles: [hastyCounter] });
    expect(hasty.verdict).toBe('fail');
    expect(hasty.findings[0]!.property).toBe('each total is given once');
    expect(hasty.shape).toMatchObject({ class: 'fail', property: 'each total is given once' });
  });

  it('trains where a role trains', async () => {
    const run = await runScenario({
      name: 'small',
      nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 },
      training: { model: 'bowl', rounds: 2, dimensions: 16 },
      expect: [{ sometimes: 'a round closed without full attendance' }],
    });
    // Everybody attended, so that the run shows less than it promised: it is vacuous, and it trained.
    expect(run.verdict).toBe('vacuous');
    expect(run.measures['accuracy']).toBeGreaterThan(0);
  });

  it('is refused with every problem in words', async () => {
    const faults = [{ id: 'a', kill: { id: 'counter-00' } }];
    const wrong = await runScenario({ ...words, nodes: { counter: 1, clerk: 2 }, faults }, { roles }).catch(
      (error: unknown) => error,
    );
    expect(wrong).toBeInstanceOf(ScenarioRefused);
    expect(String(wrong)).toMatch(/nodes.*clerk/u);
    await expect(runScenario('nowhere.yaml')).rejects.toThrow('nowhere.yaml: does not exist');
    await expect(runScenario({ ...words, world: 'tcp' }, { roles })).rejects.toThrow(/runs in the simulator/u);
  });
});
