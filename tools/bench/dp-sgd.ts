/**
 * Processor time of a DP-SGD step beside a plain step, at batch 64 on digits. The noise is measured apart, as the rest
 * of a noisy step.
 */
import { randomBytes } from 'node:crypto';
import { drawDigits } from '../../src/ml/data/digits.ts';
import { firstWeights } from '../../src/ml/models/first-weights.ts';
import { fittedTo, type Model } from '../../src/ml/models/models.ts';
import { trainPrivately } from '../../src/ml/privacy/dp-sgd.ts';
import { trainLocally } from '../../src/ml/training/local-training.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const [rows, batch] = [bySize(1_024, 128), 64];
const { train } = drawDigits(1, rows, 1);

/** With the epochs of one measurement. */
const models: readonly (readonly [Model, number])[] = [
  [{ name: 'softmax', inputs: 784, classes: 10 }, 40],
  [{ name: 'mlp', inputs: 784, hidden: 100, classes: 10 }, 8],
  [{ name: 'cnn', channels: 1, height: 28, width: 28, classes: 10 }, 4],
  [{ name: 'layers', layers: ['dense 100', 'relu', 'dense 10'], loss: 'cross-entropy', ...fittedTo(train) }, 2],
];

function msPerStep(training: () => { readonly steps: number }): number {
  const before = process.cpuUsage();
  const { steps } = training();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000 / steps;
}

function figuresOf(model: Model, epochs: number, repeat: number): readonly Figure[] {
  const weights = firstWeights(model, 1);
  // A low rate keeps both trainings near the same weights, where the same share of the ReLUs is active.
  const options = { seed: 1, worker: 'worker-1', round: 1, epochs, batch, rate: 0.0001, momentum: 0.9 };
  const privacy = {
    clip: 1,
    samplingRate: batch / rows,
    steps: (epochs * rows) / batch,
    rowsOfPersons: Array<number>(rows).fill(1),
    entropy: randomBytes,
  };
  const runs = Array.from({ length: repeat + 1 }, () => ({
    plain: msPerStep(() => trainLocally(model, weights, train, options)),
    clipped: msPerStep(() => trainPrivately(model, weights, train, options, { ...privacy, noiseMultiplier: 0 })),
    noisy: msPerStep(() => trainPrivately(model, weights, train, options, { ...privacy, noiseMultiplier: 1 })),
  })).slice(1);
  const figure = (what: string, unit: string, of: (run: (typeof runs)[number]) => number): Figure => ({
    name: 'dp-sgd',
    what: `${model.name}: ${what}`,
    unit,
    digits: 2,
    spread: spreadOf(runs.map(of)),
  });
  return [
    figure('plain step', 'ms', ({ plain }) => plain),
    figure('step without noise / plain step', '×', ({ plain, clipped }) => clipped / plain),
    figure('noise of a step', 'ms', ({ clipped, noisy }) => noisy - clipped),
    figure('step with noise / plain step', '×', ({ plain, noisy }) => noisy / plain),
  ];
}

export function dpSgdFigures(repeat: number): readonly Figure[] {
  return models.flatMap(([model, epochs]) => figuresOf(model, bySize(epochs, 1), repeat));
}
