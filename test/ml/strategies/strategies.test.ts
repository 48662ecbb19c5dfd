import { describe, expect, test } from 'vitest';
import { TaskRefused } from '../../../src/kernel/node/tasks.ts';
import type { BlobRef } from '../../../src/kernel/storage/blobs.ts';
import { decodeDataset } from '../../../src/ml/data/dataset.ts';
import type { AfterTraining, ServerStep } from '../../../src/ml/strategies/definition.ts';
import { factorOf, type Schedule } from '../../../src/ml/strategies/schedules.ts';
import { strategyTensorsOf } from '../../../src/ml/strategies/strategy.ts';
import { mergeFields, updateFields } from '../../../src/protocols/learning/training/strategy.ts';
import { distance, everyWorker, onTable, Rounds } from './rounds.ts';

const mergeOf = (rounds: Rounds, ...updates: number[][]): Rounds =>
  rounds.merge(updates.map((update) => ({ update: rounds.write(update), samples: 200 })));

function tensorIn(rounds: Rounds, name: string, ref?: BlobRef): number[] {
  const { offset, length } = strategyTensorsOf(rounds.options.model).find((tensor) => tensor.name === name)!;
  return rounds.read(ref).slice(offset, offset + length);
}

describe('the server', () => {
  const betas = { beta1: 0.5, beta2: 0.75, tau: 1 };
  test.each([
    [{ name: 'fedavg' }, 4 - 1],
    [{ name: 'fedavgm', momentum: 0.5 }, 4 + (2 - 1)],
    [{ name: 'fedadagrad', tau: 1 }, 4 / 5 - 1 / (Math.sqrt(17) + 1)],
    [{ name: 'fedadam', ...betas }, 2 / 3 + 0.5 / (Math.sqrt(3.25) + 1)],
    [{ name: 'fedyogi', ...betas }, 2 / 3 + 0.5 / (Math.sqrt(3.75) + 1)],
  ])('of %o follows its formula through the updates 4 and −1', (strategy, moved) => {
    const rounds = new Rounds({ strategy, serverRate: 0.5 });
    const [first, second] = rounds.read();
    mergeOf(mergeOf(rounds, [4, 0]), [-1, 0]);
    expect(rounds.read()).toEqual([expect.closeTo(first! + 0.5 * moved, 6), second]);
  });

  test('gives the same bits for fedavg, for fedprox without μ and for an empty strategy as without any', () => {
    const plain = new Rounds(onTable).play(3).latest;
    for (const strategy of ['fedavg', { name: 'fedprox', mu: 0 }]) {
      expect(new Rounds({ ...onTable, strategy }).play(3).latest).toEqual(plain);
    }
    expect(new Rounds(onTable, {}).play(3).latest).toEqual(plain);
  });

  test.each(['fedyogi', 'scaffold'])(
    'of %s makes the same of updates, of partial sums and of their total',
    (strategy) => {
      const rounds = new Rounds({ ...onTable, strategy }).play(1);
      const updates = everyWorker.map((worker) => ({ ...rounds.train(worker), worker: `worker-0${worker}` }));
      const summing = { seed: 1, round: 2, ...updateFields(rounds.options) };
      const parts = [updates.slice(0, 1), updates.slice(1)].map((some, member) => ({
        member: `${member}`,
        ...rounds.run<object>('sum-updates', { ...summing, updates: some }),
      }));
      const common = {
        seed: 1,
        weights: rounds.latest.weights,
        ...mergeFields(rounds.options, { round: 2, state: rounds.latest.state! }),
      };
      const led = rounds.run<{ total: BlobRef }>('merge-sums', { ...common, parts });
      expect(led).toMatchObject(rounds.merge(updates).latest);
      expect(rounds.run('apply-sum', { ...common, total: led.total, samples: 48 })).toMatchObject(rounds.latest);
    },
  );

  test('clips around the last aggregate, and not around its own last step', () => {
    const rounds = new Rounds({ serverRate: 0.5, aggregate: 'centered-clipping', clippingIterations: 1 });
    const [first] = rounds.read();
    expect(mergeOf(mergeOf(rounds, [9, 0]), [9, 0]).read()[0]).toBeCloseTo(first! + 0.5 * (1 + 2), 6);
  });
});

test('FedProx keeps a worker the closer to the shared model, the larger μ is', () => {
  const [free, held] = [0, 2].map((mu) => {
    const rounds = new Rounds({ strategy: { name: 'fedprox', mu }, momentum: 0, localEpochs: 500 });
    return rounds.read(rounds.train(0).update)[0]!;
  });
  expect(held! / free!).toBeCloseTo(0.25 / (0.25 + 2), 4); // The first coordinate has the curvature 0.25.
});

describe('SCAFFOLD', () => {
  const steps = { momentum: 0, localEpochs: 10, rate: 0.3 };
  const optimum = new Rounds(steps).play(40).read();
  const halves = (round: number): number[] => (round % 2 === 0 ? [0, 1] : [2, 3]);
  const scaffold = (repair: number): Rounds => new Rounds({ ...steps, strategy: { name: 'scaffold', repair } });

  test.each([0, 0.9])('reaches the optimum of all data, from which FedAvg drifts away, at momentum %d', (momentum) => {
    const convex = {
      ...onTable,
      model: 'softmax',
      weightDecay: 0.3,
      momentum,
      rate: momentum === 0 ? 0.1 : 0.02,
      localEpochs: 10,
    };
    const central = new Rounds({ ...convex, localEpochs: 1, rate: 0.7 }).play(60).read();
    expect(distance(new Rounds({ ...convex, strategy: 'scaffold' }).play(50).read(), central)).toBeLessThan(1e-4);
    expect(distance(new Rounds(convex).play(50).read(), central)).toBeGreaterThan(0.02);
  });

  test('keeps c the mean of all control variates when workers take turns, as in the paper', () => {
    const rounds = new Rounds({ ...steps, strategy: 'scaffold' }).play(3, halves);
    const total = everyWorker.reduce((sum, worker) => sum + rounds.read(rounds.kept.get(worker)!.state)[0]!, 0);
    expect(rounds.read(rounds.latest.broadcast)[0]).toBeCloseTo(total / 4, 5);
  });

  test('without repair also reaches it when workers take turns', () => {
    expect(distance(scaffold(0).play(60, halves).read(), optimum)).toBeLessThan(1e-4);
    expect(distance(new Rounds(steps).play(60, halves).read(), optimum)).toBeGreaterThan(0.005);
  });

  test.each<[string, (rounds: Rounds) => unknown]>([
    [
      'an update that came too late',
      (rounds) => rounds.merge(everyWorker.map((worker) => rounds.train(worker)).slice(1)),
    ],
    ['a lost disk', (rounds) => rounds.play(1).kept.delete(0)],
  ])('recovers from %s only by its repair', (_, lose) => {
    const [unrepaired, repaired] = [scaffold(0), scaffold(0.1)].map((rounds) => {
      lose(rounds);
      return distance(rounds.play(80).read(), optimum);
    });
    expect(unrepaired).toBeGreaterThan(0.02);
    expect(repaired).toBeLessThan(1e-4);
  });

  test('with full repair, an absence moves the model further than in the paper, until later rounds undo it', () => {
    const [published, repaired] = [scaffold(0), scaffold(1)].map((rounds) => rounds.play(40).play(2, () => [1, 2, 3]));
    expect(distance(published!.read(), optimum)).toBeLessThan(1e-4);
    expect(distance(repaired!.read(), optimum)).toBeGreaterThan(0.02);
    expect(distance(repaired!.play(40).read(), optimum)).toBeLessThan(1e-4);
  });

  test.each([{ aggregate: 'median', byzantine: 1 }, { aggregate: 'signguard' }, { aggregate: 'fltrust' }])(
    'keeps a forged report out of the control variate under %j',
    (rule) => {
      const rounds = new Rounds({ strategy: 'scaffold', ...rule });
      mergeOf(rounds, [1, 1, 1, 1], [1, 1, 2, 2], [1, 1, 3, 3], [1, 1, 60, -60]);
      expect(rounds.read(rounds.latest.broadcast)).toEqual([2.5, 1.5]);
    },
  );

  test('is attacked in its reports by what harms their trimmed mean, whatever the rule', () => {
    const reportAgainst = (aggregate: string): number[] => {
      const rounds = new Rounds({ strategy: 'scaffold', aggregate, byzantine: 1 });
      const senders = everyWorker.map((worker) => `worker-0${worker}`);
      const { update } = rounds.run<{ update: BlobRef }>('forge', {
        seed: 1,
        round: 1,
        worker: senders[3],
        workers: 4,
        liars: 1,
        attack: { name: 'optimal-alie', evaluations: 20, search: 'wide' },
        own: null,
        honest: [1, 2, 3].map((value) => rounds.write([value, value, value, value])),
        defence: { rule: rounds.options.aggregate, weights: rounds.latest.weights, before: null, senders },
      });
      return rounds.read(update).slice(2);
    };
    expect(reportAgainst('mda')).toEqual(reportAgainst('trimmed-mean'));
  });

  test('stands still at a rate of 0', () => {
    expect(new Rounds({ strategy: 'scaffold', rate: 0 }).play(2).read()).toEqual(new Rounds({}).read());
  });
});

describe('personal layers', () => {
  test('are not sent, and a worker goes on from its own', () => {
    const rounds = new Rounds({ ...onTable, strategy: 'fedadam', personal: ['layer2'] });
    const first = tensorIn(rounds, 'layer2.bias');
    const result = rounds.train(0, { measure: 'models' });
    expect(tensorIn(rounds, 'layer2.bias', result.update)).toEqual([0, 0, 0]);
    mergeOf(
      rounds,
      rounds.read().map(() => 1),
    );
    expect(tensorIn(rounds, 'layer2.bias')).toEqual(first);
    const { weights } = rounds.train(0, { measure: 'models', rate: 0 }).own!;
    expect(tensorIn(rounds, 'layer2.bias', weights)).toEqual(tensorIn(rounds, 'layer2.bias', result.own!.weights));
    expect(tensorIn(rounds, 'layer2.bias', weights)).not.toEqual(first);
    expect(tensorIn(rounds, 'layer1.bias', weights)).toEqual(tensorIn(rounds, 'layer1.bias'));
  });

  test('are averaged into the shared model on request, which changes nothing for the workers', () => {
    const words = { ...onTable, strategy: 'scaffold', personal: ['layer2.bias'] };
    const rounds = new Rounds({ ...words, averagePersonal: true }).play(3);
    expect(rounds.kept).toEqual(new Rounds(words).play(3).kept);
    const total = [6, 10, 14, 18].reduce(
      (sum, samples, worker) => sum + samples * rounds.read(rounds.kept.get(worker)!.personal)[0]!,
      0,
    );
    expect(tensorIn(rounds, 'layer2.bias')[0]).toBeCloseTo(total / 48, 6);
  });
});

describe('a model with batch normalisation', () => {
  const words = { dataset: onTable.dataset, model: { layers: ['dense 4', 'batchnorm', 'relu', 'dense 3'] } };

  test('has all four of its tensors personal under FedBN', () => {
    const rounds = new Rounds({ ...words, strategy: 'fedbn' }).play(2);
    const { personal } = rounds.options.strategy!;
    expect(personal.map((name) => name.split('.').at(-1))).toEqual(['bias', 'running_mean', 'running_var', 'weight']);
    expect(tensorIn(rounds, personal[2]!)).toEqual([1, 1, 1, 1]);
    expect(new Set([...rounds.kept.values()].map((kept) => kept.personal!.blob)).size).toBe(4);
  });

  test.each([
    { aggregate: 'fltrust' },
    { aggregate: 'signguard' },
    { aggregate: 'centered-clipping' },
    { preAggregate: 'arc', byzantine: 1 },
  ])('has its weights judged and scaled without its running statistics under %j', (rule) => {
    const after = (changes: readonly number[]): Rounds => {
      const rounds = new Rounds({ ...words, ...rule });
      const { offset, length } = strategyTensorsOf(rounds.options.model).find(({ name }) => name === '1.running_var')!;
      const updates = changes.map((change, worker) =>
        rounds.read(rounds.train(worker).update).fill(change, offset, offset + length),
      );
      return mergeOf(rounds, ...updates);
    };
    const [still, moved] = [after([0, 0, 0, 0]), after([20, 22, 24, -60])];
    expect(tensorIn(moved, '0.weight')).toEqual(tensorIn(still, '0.weight'));
    expect(tensorIn(moved, '0.weight')).not.toEqual(tensorIn(new Rounds(words), '0.weight'));
    expect(tensorIn(moved, '1.running_var')).toEqual([22, 22, 22, 22]);
  });

  test('sends personal statistics that are far from their average in one step', () => {
    const rounds = new Rounds({ ...words, strategy: 'fedbn', averagePersonal: true });
    rounds.kept.set(0, { personal: rounds.write([0, 0, 500, 1].flatMap((value) => [value, value, value, value])) });
    const { update, kept } = rounds.train(0);
    const own = [...rounds.read(kept!.personal!)].slice(8, 12);
    expect(Math.min(...own)).toBeGreaterThan(400);
    expect(tensorIn(rounds, '1.running_var', update)).toEqual(own.map((variance) => Math.fround(variance - 1)));
  });

  test('has its running statistics averaged under a server optimiser', () => {
    const [adam, plain] = [new Rounds({ ...words, strategy: 'fedadam' }).play(1), new Rounds(words).play(1)];
    const { name } = strategyTensorsOf(plain.options.model).find(({ trainable }) => !trainable)!;
    expect(tensorIn(adam, name)).toEqual(tensorIn(plain, name));
    expect(adam.read()).not.toEqual(plain.read());
  });
});

test('numbers are learned at a lower rate than classes, unless one is given', () => {
  const numbers = { ...onTable, predict: 'numbers', label: 'y' };
  expect([onTable, numbers, { ...numbers, rate: 0.5 }].map((words) => new Rounds(words).options.rate)).toEqual([
    0.1, 0.01, 0.5,
  ]);
});

test('a worker holds the same samples out of every round', () => {
  const rounds = new Rounds({ ...onTable, batch: 1, localEpochs: 1 });
  const { own, metrics, samples } = rounds.train(1, { measure: 'models', heldOut: 0.3 });
  expect([samples, metrics!.steps, decodeDataset(rounds.store.get(own!.test!), 'test').labels.length]).toEqual([
    10, 7, 3,
  ]);
  expect(rounds.play(1).train(1, { measure: 'models', heldOut: 0.3 }).own!.test).toEqual(own!.test);
});

test.each<[Schedule, number[]]>([
  [{ name: 'constant', warmup: 2 }, [0.5, 1, 1, 1]],
  [{ name: 'inverse-sqrt' }, [1, 0.7071, 0.5774, 0.5]],
  [{ name: 'exponential', factor: 0.5 }, [1, 0.5, 0.25, 0.125]],
  [{ name: 'step', factor: 0, every: 2 }, [1, 1, 0, 0]],
  [{ name: 'cosine' }, [1, 0.8536, 0.5, 0.1464]],
  [{ name: 'linear', to: 0.2, rounds: 2 }, [1, 0.6, 0.2, 0.2]],
])('the schedule %o has the factors %o', (schedule, factors) => {
  expect([1, 2, 3, 4].map((round) => factorOf(schedule, round, 4))).toEqual(
    factors.map((factor) => expect.closeTo(factor, 4)),
  );
});

describe("a user's strategy", () => {
  test('may change what it is given, and no blob changes with it', () => {
    const rounds = new Rounds(
      {},
      {
        serverState: ['count'],
        afterTraining: ({ update, weights }: AfterTraining) => ({ update: update.fill(weights.fill(1)[0]!) }),
        serverStep: ({ weights, state, update }: ServerStep) => ({
          weights: weights.fill((state['count']![0]! += update[0]!)),
        }),
      },
    ).play(2);
    const { weights, state } = rounds.latest;
    expect([rounds.play(1).read(), rounds.read(weights), rounds.read(state)]).toEqual([
      [3, 3],
      [2, 2],
      [2, 0],
    ]);
  });

  test.each<[object, string]>([
    [
      { serverStep: () => ({ weights: [0, Number.NaN] }) },
      'serverStep returned NaN in weights[1] (position); expected a finite float32',
    ],
    [{ serverStep: () => ({ weights: [1e39, 0] }) }, 'serverStep returned 1e+39 in weights[0]'],
    [{ serverStep: () => ({ weights: [null, 0] }) }, 'serverStep returned null in weights[0]'],
    [{ serverStep: () => ({ weights: [0] }) }, 'serverStep returned a list of 1 as weights; expected 2 numbers'],
    [{ serverStep: () => [0, 0] }, 'serverStep returned a list of 2; expected { weights, state }'],
    [
      { serverStep: () => ({ weights: [0, 0], state: { m: [0, 0] } }) },
      'serverStep returned the key "m" as state; expected none',
    ],
    [{ serverStep: () => Promise.reject(new Error('late')) }, 'serverStep returned a promise'],
    [{ serverStep: () => new Float32Array(-1) }, 'serverStep threw RangeError: '],
    [{ beforeTraining: () => ({ proximal: -1 }) }, 'beforeTraining returned -1 as proximal'],
    [{ beforeTraining: () => undefined }, 'beforeTraining returned undefined; expected { proximal, correction }'],
    [
      { afterTraining: () => ({ update: [64, 0] }) },
      'afterTraining returned 64 in update[0] (position); expected a number within ±64',
    ],
    [{ reports: true, afterTraining: () => ({}) }, 'afterTraining returned undefined as report'],
    [
      { workerState: ['e'], afterTraining: () => ({ state: { e: [Infinity, 0] } }) },
      'afterTraining returned Infinity in state.e[0]',
    ],
  ])('is refused in one message: %#', (own, message) => {
    const rounds = new Rounds({}, own);
    expect(() => rounds.play(1)).toThrow(TaskRefused);
    expect(() => rounds.play(1)).toThrow(`strategy mine: ${message}`);
  });
});
