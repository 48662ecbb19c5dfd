/** `workerMomentum` in `learning/train`. */
import { expect, it } from 'vitest';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { makeStore, runTask } from '../federation.ts';

const store = makeStore();
const read = (ref) => [...floatsOfBytes(store.get(ref))];
const scaffold = {
  name: 'scaffold',
  options: { repair: 0 },
  updateVectors: 2,
  stateVectors: 1,
  personal: [],
  averagePersonal: false,
  samples: 1,
};
const train = (round: number, more: object) =>
  runTask(store, 'train', {
    model: { name: 'bowl', dimensions: 4 },
    weights: store.put(bytesOfFloats(Float32Array.of(round, -1, 2 * round, 0))),
    shard: null,
    seed: 1,
    worker: 'worker-00',
    round,
    epochs: 1,
    batch: 1,
    rate: 0.1,
    momentum: 0,
    ...more,
  });

it.each([{}, { strategy: scaffold }])('sends βm + (1 − β) · update, and leaves a report as it is: %#', (more) => {
  let [momentum, kept] = [[0, 0, 0, 0], {}];
  for (const round of [1, 2, 3]) {
    const plain = read(train(round, { ...more, kept }).update);
    const result = train(round, { ...more, kept, workerMomentum: 0.75 });
    momentum = momentum.map((value, index) => 0.75 * value + 0.25 * plain[index]);
    expect(read(result.update)).toEqual([...momentum, ...plain.slice(4)].map((value) => expect.closeTo(value, 6)));
    expect(read(result.kept.momentum)).toEqual(read(result.update).slice(0, 4));
    kept = result.kept;
  }
});
