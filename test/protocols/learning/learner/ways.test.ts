/** What holds for the scenario of every way of training in local steps. */
import { describe, expect, it } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import { createRegistry } from '../../../../src/scenario/registry.ts';
import { runScenario } from '../../../../src/testing/run-scenario.ts';
import { problemsOf } from '../../../scenario/reading.ts';
import { asynchronousRun } from '../../../support/learning/asynchronous-runs.ts';

const ways = [
  { key: 'swarm', role: 'swarm-peer', others: {} },
  { key: 'asynchronous', role: 'async-worker', others: { 'parameter-server': [2] } },
  { key: 'gossip-averaging', role: 'gossip-learner', others: {} },
];
const registry = createRegistry(systems);
const scenarioOf = (nodes: object) => ({ name: 'ways', nodes, expect: [{ sometimes: 'round-evaluated' }] });
const problemsWith = (nodes: object, ...overrides: string[]): string[] =>
  problemsOf(JSON.stringify(scenarioOf(nodes)), overrides, registry);

describe.each(ways)('$key', ({ key, role, others }) => {
  const nodes = { ...others, [role]: [1, 2, 5, 107] };

  it('trains with a list of indices', async () => {
    const words = {
      model: 'bowl',
      dimensions: 4,
      rounds: 3,
      localSteps: 1,
      ...(key === 'asynchronous' && { buffer: 4 }),
    };
    const { verdict, observations } = await runScenario({ ...scenarioOf(nodes), [key]: words });
    expect(verdict).toBe('pass');
    expect(observations.findLast(({ kind }) => kind === 'round-evaluated')?.data['round']).toBe(3);
  });

  it('is refused beside any other way of training', () => {
    expect(problemsWith(nodes)).toEqual([]);
    for (const other of [...ways.filter((way) => way.key !== key), { key: 'training', role: 'worker' }]) {
      const both = [key, other.key].sort().join(', ');
      expect(problemsWith({ ...nodes, [other.role]: 3 })).toEqual([
        expect.stringContaining(`2 ways of training (${both})`),
      ]);
    }
  });

  it('is suggested for keys under a section that is not in use', () => {
    expect(problemsWith(nodes, 'training.compression=int8')).toEqual([
      expect.stringContaining(`did you mean "${key}.compression"?`),
    ]);
    expect(problemsWith(nodes, 'training.rounds=2', 'training.batch=2')).toEqual([
      expect.stringContaining(`did you mean "${key}"?`),
    ]);
    expect(problemsWith(nodes, 'training.localEpochs=2')).toEqual([expect.stringMatching(/reads this section$/u)]);
  });

  it('says that a key of another way needs other roles', () => {
    const [foreign, owner] = key === 'asynchronous' ? ['divideBySpeed', 'swarm'] : ['buffer', 'asynchronous'];
    expect(problemsWith(nodes, `${key}.${foreign}=1`)).toEqual([
      expect.stringMatching(new RegExp(`roles that use .*${owner}`, 'u')),
    ]);
  });
});

it('a parameter server that restarts remembers what it counted of workers with a list of indices', async () => {
  const faults = [{ id: 'crash', at: 'round 4', kill: { 'parameter-server': 'all' }, restart: '10ms' }];
  const run = await asynchronousRun({ nodes: { 'parameter-server': 1, 'async-worker': [1, 2, 5] }, faults });
  expect([run.broken, run.of('parameter-server-started').length]).toEqual([[], 2]);
});
