/** What the server's step gives to a strategy, and what it keeps out of the strategy's hands. */
import { expect, test } from 'vitest';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { registerModule } from '../../../src/kernel/user-code/modules.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { lastAggregateOf, stepServer } from '../../../src/ml/tasks/server-step.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { contextOf } from '../federation.ts';

const context = contextOf(new BlobStore(sha256Node));
const write = (...values) => context.write(bytesOfFloats(Float32Array.from(values)));
const read = (ref) => [...floatsOfBytes(context.read(ref))];
const tensors = [
  { name: 'a', shape: [1] },
  { name: 'b', shape: [1] },
  { name: 'mean', shape: [1], trainable: false, kind: 'statistic' },
];
const input = { model: { name: 'file', tensors }, weights: write(10, 20, 30), serverRate: 2, round: 7 };
const plain = {
  name: 'fedavg',
  options: {},
  updateVectors: 1,
  stateVectors: 0,
  personal: [],
  averagePersonal: false,
  samples: 40,
};

test.each([
  [{}, [12, 24, 33]],
  [{ personal: ['b'] }, [12, 20, 33]],
  [{ personal: ['b'], averagePersonal: true }, [12, 22, 33]],
])("with %j the server's rate applies only to shared, trained tensors", (keys, weights) => {
  expect(read(stepServer({ ...plain, ...keys }, input, Float64Array.of(1, 2, 3), 10, context).weights)).toEqual(
    weights,
  );
});

test('a strategy gets the update, the report, its state and the share of the samples, and the aggregate is kept behind its state', () => {
  const seen = [];
  const definition = {
    serverState: ['kept', 'sent'],
    broadcast: 'sent',
    reports: true,
    afterTraining: ({ update }) => ({ report: update }),
    serverStep(step) {
      seen.push([step.round, step.share, [...step.update], [...step.report], [...step.state.sent]]);
      return { weights: step.weights, state: { sent: [7, 8, 9] } };
    },
  };
  const { id } = registerModule('watching-server.ts', '0', { default: definition });
  const strategy = { ...plain, name: 'watching', module: id, updateVectors: 2, stateVectors: 3 };
  const withState = { ...input, state: write(1, 1, 1, 2, 2, 2, 3, 3, 3) };
  const step = (samples) => stepServer(strategy, withState, Float64Array.of(1, 2, 3, 4, 5, 6), samples, context);
  const { state, broadcast } = step(10);
  step(50);
  expect(seen).toEqual([0.25, 1].map((share) => [7, share, [1, 2, 0], [4, 5, 0], [2, 2, 2]]));
  expect([read(state), read(broadcast)]).toEqual([
    [1, 1, 1, 7, 8, 9, 1, 2, 3],
    [7, 8, 9],
  ]);
  expect([...lastAggregateOf(strategy, { ...input, state }, context)]).toEqual([1, 2, 3]);
  expect(lastAggregateOf(strategy, input, context)).toBeUndefined();
});
