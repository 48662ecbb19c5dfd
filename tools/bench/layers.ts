/**
 * `node tools/bench/layers.ts`: samples that local training takes in a second of processor time, for layers beside the
 * built-in networks.
 */
import { drawDigits } from '../../src/ml/data/digits.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { fittedTo, type Model } from '../../src/ml/models/models.ts';
import { trainLocally } from '../../src/ml/training/local-training.ts';

const [samples, repetitions] = [1_024, 5];
const { train } = drawDigits(1, samples, 1);
const options = { seed: 1, worker: 'worker-1', round: 1, epochs: 1, batch: 32, rate: 0.001, momentum: 0.9 };
const layered = (text: string): Model => ({
  name: 'layers',
  layers: text.split(', '),
  loss: 'cross-entropy',
  ...fittedTo(train),
});

const models: readonly Model[] = [
  { name: 'mlp', inputs: 784, hidden: 100, classes: 10 },
  layered('dense 100, relu, dense 10'),
  layered('dense 100, batchnorm, gelu, dropout 0.2, dense 10'),
  { name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 },
  layered('conv 8 5, maxpool 2, relu, conv 16 5, maxpool 2, relu, dense 10'),
];

/** The median; the first repetition only warms up. */
function paceOf(model: Model, optimizer: 'sgd' | 'adam'): number {
  const weights = firstWeights(model, 1);
  const paces = Array.from({ length: repetitions + 1 }, () => {
    const before = process.cpuUsage();
    trainLocally(model, weights, train, { ...options, optimizer });
    const { user, system } = process.cpuUsage(before);
    return Math.round((samples * 1e6) / (user + system));
  });
  return paces.slice(1).toSorted((a, b) => a - b)[Math.floor(repetitions / 2)]!;
}

for (const model of models) {
  const name = model.name === 'layers' ? model.layers.join(', ') : model.name;
  process.stdout.write(`${name}: ${paceOf(model, 'sgd')} with SGD, ${paceOf(model, 'adam')} with Adam\n`);
}
