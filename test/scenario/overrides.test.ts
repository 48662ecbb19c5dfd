import { describe, expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { plainChange } from '../../src/analysis/study/settings.ts';
import { loadScenario } from '../../src/scenario/load.ts';
import { baseText, problemsOf, resolved } from './reading.ts';

describe('--set', () => {
  it('replaces a value by keys, and through lists by id or index', () => {
    const scenario = resolved(baseText, [
      'faults.massacre.kill.worker=10',
      'network.loss=1%',
      'expect.2.eventually.accuracy="> 0.5"',
    ]);
    expect(scenario.faults[0]!.effect).toMatchObject({ kind: 'kill', who: { nodes: { length: 10 } } });
    expect(scenario.weather.network.loss).toBe(0.01);
    expect(scenario.expect[2]).toMatchObject({ comparison: '>', bound: 0.5 });
  });

  it('takes flow values and adds keys that are not there', () => {
    const scenario = resolved(baseText, [
      'device.speed=2 GFLOP/s',
      'nodes.worker=[3, 17]',
      'faults.massacre.kill={ id: worker-17 }',
    ]);
    expect(scenario.weather.device.flopsPerSecond).toBe(2_000_000_000);
    expect(scenario.nodes['worker']).toEqual([3, 17]);
  });

  it('the last one wins', () => {
    expect(resolved(baseText, ['seed=3', 'seed=4']).seed).toBe(4);
  });

  it.each([
    ['seed', '--set seed: expected PATH=VALUE'],
    ['=3', '--set =3: expected PATH=VALUE'],
    ['seed=', '--set seed=: has no value after "="'],
    ['seed=[1', '--set seed=[1: this is not valid YAML'],
    [
      'faults.masacre.at=1s',
      '--set faults.masacre.at=1s: no item of this list has the id "masacre"; did you mean "massacre"?',
    ],
    ['name.first=x', '--set name.first=x: cannot set "first" inside a value that is neither a map nor a list'],
    ['network.los=1%', '--set network.los=1%: network.los: unknown key "los"; did you mean "loss"?'],
    ['training.dataset=minst', '--set training.dataset=minst: training.dataset: unknown word "minst"'],
    [
      'faults.massacre.kill.worker=100',
      '--set faults.massacre.kill.worker=100: faults.massacre.kill.worker: asks for 100 nodes',
    ],
  ])('%s names the flag', (override, message) => {
    expect(problemsOf(baseText, [override]).join('\n')).toContain(message);
  });
});

describe('a key under a word', () => {
  const text = `name: words
nodes: { bootstrap: 1, aggregator: 1, worker: 2, client: 1 }
training: { model: mlp, strategy: fedprox, rateSchedule: cosine }
expect: [sometimes: a worker returned, eventually: training finished]`;

  it('keeps the word as the name, or replaces it where there is no name', async () => {
    const overrides = ['training.model.layers=[dense 10]', 'training.rateSchedule.warmup=2'];
    const changes = [plainChange('training.strategy.mu', 0.5, { file: 'study.yaml' })];
    const model = { layers: ['dense 10'] };
    const training = { model, strategy: { name: 'fedprox', mu: 0.5 }, rateSchedule: { name: 'cosine', warmup: 2 } };
    expect(await loadScenario({ file: 'a.yaml', text, overrides, changes, systems })).toMatchObject({
      scenario: { sections: { training } },
    });
  });

  it('is refused at its flag where it is unknown', async () => {
    const loaded = await loadScenario({
      file: 'a.yaml',
      text,
      overrides: ['training.model.layer=[dense 10]'],
      systems,
    });
    const problem = expect.objectContaining({
      at: { file: '--set training.model.layer=[dense 10]' },
      nearest: 'layers',
    });
    expect(loaded).toMatchObject({ problems: expect.arrayContaining([problem]) });
  });
});
