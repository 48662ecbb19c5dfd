/**
 * What `local` and `combine` are given in a round, and what becomes of their results. The four workers have 6, 10, 14
 * and 18 rows.
 */
import { describe, expect, it } from 'vitest';
import { parseValues } from '../../../src/ml/strategies/values.ts';
import { combineMeans, cutAddressed } from '../../../src/ml/tasks/combine-step.ts';
import { contextOf } from '../federation.ts';
import { onTable, Rounds } from '../strategies/rounds.ts';

const indexOf = (worker: string): number => Number(worker.slice(-2));
const fill = (named, change: (value: number) => number) =>
  Object.fromEntries(Object.entries(named).map(([name, one]) => [name, { ...one, values: one.values.map(change) }]));

/** Rounds of a strategy, with a list of all that its `combine` was given. */
function watch(strategy, words = {}) {
  const seen = [];
  const combine = (given, tools) => {
    seen.push(given);
    return strategy.combine?.(given, tools) ?? {};
  };
  return { rounds: new Rounds({ ...onTable, ...words }, { ...strategy, combine }), seen };
}

describe('combine', () => {
  const counting = {
    sums: { a: [], b: [2] },
    local: ({ worker }) => ({ a: 8 * indexOf(worker), b: [1, -indexOf(worker)] }),
  };

  it('gets means, sums and the share of the round by rows, and need not change the model', () => {
    const { rounds, seen } = watch(counting);
    const before = rounds.read();
    rounds.play(1, () => [0, 1]);
    expect(seen[0]).toMatchObject({ mean: { a: 5 }, sum: { a: 80 }, share: 16 / 48, workers: 4 });
    expect([...seen[0].sum.b.values]).toEqual([16, -10]);
    expect(rounds.read()).toEqual(before);
  });

  it('gets sums and the share by the count of workers, if it weighs them equally', () => {
    const { rounds, seen } = watch({ ...counting, weighs: 'equally' });
    const { model, strategy } = rounds.options;
    const input = { model, strategy, weights: rounds.latest.weights, count: 2 };
    combineMeans(input, Float64Array.of(4, 1, 0), 16, contextOf(rounds.store));
    expect(seen[0]).toMatchObject({ mean: { a: 4 }, sum: { a: 8 }, share: 2 / 4, count: 2 });
  });

  it('gets the result of a robust rule for each sum', () => {
    const local = ({ worker }) => ({
      a: [1, 2, 900][indexOf(worker)],
      b: [
        [7, 0],
        [-900, 1],
        [5, 3],
      ][indexOf(worker)],
    });
    const { rounds, seen } = watch({ ...counting, local }, { aggregate: 'median' });
    rounds.play(1, () => [0, 1, 2]);
    expect([seen[0].mean.a, ...seen[0].mean.b.values]).toEqual([2, 5, 1]);
  });

  it('gets each reply with its sender and rows, and nothing that the worker only keeps', () => {
    const { rounds, seen } = watch({ replies: ['a'], workerState: ['secret'], local: () => ({ a: 1, secret: 2 }) });
    rounds.play(1, () => [0, 1]);
    expect(seen[0].replies).toEqual([
      { a: 1, from: 'worker-00', samples: 6 },
      { a: 1, from: 'worker-01', samples: 10 },
    ]);
  });

  it('is refused if it gets replies and ignores the robust rule', () => {
    const { rounds } = watch({ replies: ['a'], local: () => ({ a: 1 }) }, { aggregate: 'median' });
    expect(() => rounds.play(1)).toThrow('training.aggregate has no effect');
  });

  it('keeps a state that it does not return, and broadcasts only what it declares so', () => {
    const { rounds, seen } = watch({
      ...counting,
      serverState: ['kept', 'hidden'],
      broadcast: ['shown'],
      start: () => ({ kept: 7, hidden: 1, shown: 10 }),
      combine: ({ hidden, shown }) => ({ hidden: hidden + 1, shown: shown + 10 }),
    });
    rounds.play(2, () => [0]);
    expect(seen[1]).toMatchObject({ kept: 7, hidden: 2, shown: 20 });
    expect(parseValues(rounds.store.get(rounds.latest.broadcast))).toEqual({ shown: 30 });
  });

  it('gives each worker only what is addressed to it', () => {
    const address = (note) => watch({ ...counting, addressed: ['note'], combine: () => ({ note }) }).rounds;
    const { latest, store } = address({ 'worker-00': 'x', 'worker-02': 'y' }).play(1, () => [0]);
    const blobs = cutAddressed(latest.state, ['note'], ['worker-02', 'worker-01'], contextOf(store));
    expect(blobs.map((blob) => parseValues(store.get(blob)))).toEqual([{ note: 'y' }, { note: null }]);
    expect(() => address({ 'worker-00': 1, all: 2 }).play(1, () => [0])).toThrow('the ids of workers');
  });
});

describe('local', () => {
  it('sends the change of the weights that it returns, or the update that it states', () => {
    const shift = (weights) => fill(weights, (value) => value + 0.25);
    const byWeights = new Rounds(onTable, { local: ({ weights }) => ({ weights: shift(weights), loss: 3 }) });
    const trained = byWeights.train(1);
    expect(trained).toMatchObject({ samples: 10, loss: 3 });
    for (const value of byWeights.read(trained.update)) expect(value).toBeCloseTo(0.25, 6);

    const local = ({ weights }) => ({ weights, update: fill(weights, () => 2), loss: Number.NaN });
    const byUpdate = new Rounds(onTable, { local });
    const stated = byUpdate.train(1, { isReported: true });
    expect(new Set(byUpdate.read(stated.update))).toEqual(new Set([2]));
    expect(stated).toMatchObject({ loss: 0, report: { unmeasured: ['loss', 'accuracy'] } });
  });

  it("begins with the values of start, and then has its own state and the server's broadcast", () => {
    const seen = [];
    const { rounds } = watch({
      sums: { a: [] },
      serverState: ['hidden'],
      broadcast: ['shown'],
      workerState: ['visits', 'list'],
      start: () => ({ hidden: 1, shown: 10, visits: 0, list: [1] }),
      local({ hidden, shown, visits, list }) {
        seen.push([hidden, shown, visits, list.pop()]);
        return { a: 1, visits: visits + 1 };
      },
      combine: ({ shown }) => ({ shown: shown + 10 }),
    });
    rounds.play(2, (round) => (round === 1 ? [0] : [0, 1]));
    expect(seen).toEqual([
      [undefined, 10, 0, 1],
      [undefined, 20, 1, 1],
      [undefined, 20, 0, 1],
    ]);

    // Without a broadcast, start is called again, and must not replace the worker's state.
    rounds.latest = { weights: rounds.latest.weights };
    rounds.train(0);
    expect(seen.at(-1)).toEqual([undefined, 10, 2, 1]);
  });

  it('begins its personal model at the shared one, and keeps what it makes of it', () => {
    const local = ({ weights, personal }) => ({ weights, personal: fill(personal, (value) => 2 * value) });
    const rounds = new Rounds({ ...onTable, clientTest: '20%' }, { workerState: ['personal'], local });
    rounds.train(0);
    expect(rounds.read(rounds.train(0).kept.personal)).toEqual(rounds.read().map((value) => 4 * value));
  });

  it.each([
    [{}, 'no a'],
    [{ a: [1, 2], b: 1 }, 'does not declare'],
    [{ a: [1, 2], weights: {} }, 'does not declare'],
    [{ a: [1, 2, 3] }, 'sums declares [2]'],
    [{ a: [1, Number.NaN] }, 'NaN in a'],
    [{ a: [1, 2 ** 64] }, 'which no sum holds'],
    [{ a: [1, 2], samples: 1_000 }, 'Orrery counts the rows'],
  ])('is refused if it returns %j for a sum of two numbers', (result, reason) => {
    expect(() => watch({ sums: { a: [2] }, local: () => result }).rounds.train(0)).toThrow(reason);
  });

  it('is not called for a coordinator that declares its state to be a reply', () => {
    const { rounds } = watch({ replies: ['a'], workerState: ['secret'], local: () => ({ a: 1, secret: 2 }) });
    const own = rounds.options.strategy;
    const strategy = { ...own, algorithm: { ...own.algorithm, replies: ['a', 'secret'], workerState: [] } };
    expect(() => rounds.train(0, { strategy })).toThrow('other names or functions');
  });
});
