/**
 * How fast a worker learns: samples a second of local training, beside nothing but its matrix products.
 *
 * The network is 784-100-10 with batches of 32. Bare are products of as many operations as a dense step has, by the
 * kernel of the forward pass: forward, and the gradients by both weights. A step leaves out gradients that are 0, so
 * its share can pass 100 %. Both are processor time of one thread, taken in turns.
 */
import { BlobStore } from '../../src/kernel/blobs.ts';
import { encodeDataset } from '../../src/ml/data/dataset.ts';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { bytesOfFloats } from '../../src/ml/floats.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { networkOf } from '../../src/ml/models/network.ts';
import { trainTask } from '../../src/ml/tasks/training-tasks.ts';
import { floatBytes, KernelMemory } from '../../src/ml/training/kernel-memory.ts';
import { trainNetwork } from '../../src/ml/training/training.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import type { Figure } from './figure.ts';
import { spreadOf } from './spread.ts';

const model = { name: 'mlp', inputs: 784, hidden: 100, classes: 10 } as const;
const batch = 32;
const samples = 100 * batch;
const options = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch, rate: 0.1, momentum: 0.9 };

/** Samples a second of the thread's own time. */
function paceOf(work: () => void): number {
  const before = process.threadCpuUsage();
  work();
  const { user, system } = process.threadCpuUsage(before);
  return (samples * 1_000_000) / (user + system);
}

/** The same as workers do it: tasks of 200 samples and two epochs, each of which loads weights and stores an update. */
function tasksOfWorkers(): () => void {
  const blobs = new BlobStore(sha256Node);
  const context = { read: blobs.get.bind(blobs), write: blobs.put.bind(blobs) };
  const shard = blobs.put(encodeDataset(drawDigits(1, 200, 1).train));
  const weights = blobs.put(bytesOfFloats(firstWeights(model, 1)));
  return () => {
    for (let round = 1; round <= samples / 400; round += 1) {
      trainTask.run({ ...options, epochs: 2, model, weights, shard, round }, context);
    }
  };
}

/**
 * As many operations as a step's products have, as often as a pass over the samples has steps: each product forward,
 * twice.
 */
function bareProducts(): void {
  const memory = new KernelMemory();
  try {
    const matrix = (rows: number, columns: number): number => {
      const at = memory.allocate(rows * columns * floatBytes);
      memory.floatsAt(at, rows * columns).fill(0.5);
      return at;
    };
    const panel = matrix(model.inputs, batch);
    const products = (
      [
        [model.hidden, model.inputs],
        [model.classes, model.hidden],
      ] as const
    ).flatMap(([outputs, inputs]) => {
      const product = {
        outputs,
        inputs,
        weight: matrix(outputs, inputs),
        input: matrix(inputs, batch),
        output: matrix(outputs, batch),
      };
      return [product, product];
    });
    for (let step = 0; step < samples / batch; step += 1) {
      for (const { outputs, inputs, weight, input, output } of products) {
        memory.kernels.multiplyRows(weight, input, panel, output, outputs, inputs, batch * floatBytes);
      }
    }
  } finally {
    memory.free();
  }
}

/** The first repetition only warms up. */
export function learningSpeed(repeat: number): Promise<readonly Figure[]> {
  const network = networkOf(model);
  const weights = firstWeights(model, 1);
  const { train } = drawDigits(1, samples, 1);
  const asTasks = tasksOfWorkers();
  const [paces, tasks, bare, shares]: [number[], number[], number[], number[]] = [[], [], [], []];
  for (let repetition = 0; repetition <= repeat; repetition += 1) {
    const pace = paceOf(() => void trainNetwork(network, weights, train, options));
    const products = paceOf(bareProducts);
    const task = paceOf(asTasks);
    if (repetition === 0) continue;
    paces.push(pace);
    bare.push(products);
    tasks.push(task);
    shares.push((pace / products) * 100);
  }
  const name = 'learning';
  return Promise.resolve([
    { name, what: 'training of 784-100-10 in batches of 32', unit: 'samples/s', digits: 0, spread: spreadOf(paces) },
    { name, what: 'the same in tasks of 400 samples', unit: 'samples/s', digits: 0, spread: spreadOf(tasks) },
    { name, what: 'its matrix products alone', unit: 'samples/s', digits: 0, spread: spreadOf(bare) },
    { name, what: 'training, of the pace of its products', unit: '%', digits: 0, spread: spreadOf(shares) },
  ]);
}
