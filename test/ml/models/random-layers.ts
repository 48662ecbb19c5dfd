/** Small models of layers with data that fit them, drawn from a seed. */
import { seedKey } from '../../../src/kernel/draws.ts';
import type { NumberDataset } from '../../../src/ml/data/dataset.ts';
import { layersOf } from '../../../src/ml/models/layers.ts';
import { ModelRefused } from '../../../src/ml/models/model-refused.ts';
import { fittedTo, type LayersModel } from '../../../src/ml/models/models.ts';
import { streamOf } from '../../../src/ml/streams.ts';

export interface Case {
  readonly model: LayersModel;
  readonly data: NumberDataset;
}

type Sample = Pick<NumberDataset, 'channels' | 'height' | 'width' | 'vocabulary'>;
export const vectors: Sample = { channels: 1, height: 1, width: 12 };
const kindsOfSample: readonly Sample[] = [
  vectors,
  { ...vectors, vocabulary: 7 },
  { ...vectors, channels: 2 },
  { channels: 2, height: 7, width: 6 },
  { channels: 1, height: 5, width: 8 },
];

/** 29 samples with three outputs. */
export function caseOf(
  layers: readonly string[],
  sample: Sample = vectors,
  loss: LayersModel['loss'] = 'cross-entropy',
): Case {
  const random = streamOf(seedKey(1, 0));
  const { channels, height, width, vocabulary } = sample;
  const value = (): number => (vocabulary === undefined ? 4 * random() - 2 : Math.floor(vocabulary * random()));
  const values = Float32Array.from({ length: 29 * channels * height * width }, value);
  const wanted =
    loss === 'cross-entropy'
      ? { labels: Uint8Array.from({ length: 29 }, () => 3 * random()) }
      : { labels: new Uint8Array(29), targets: Float32Array.from({ length: 29 * 3 }, () => 4 * random() - 2) };
  const data = { ...sample, classes: 3, values, ...wanted };
  return { data, model: { name: 'layers', layers, loss, ...fittedTo(data) } };
}

function fits(model: LayersModel): boolean {
  try {
    return layersOf(model).length > 0;
  } catch (error) {
    if (error instanceof ModelRefused) return false;
    throw error;
  }
}

/** The first layer has weights, so that a gradient passes back through every other one. */
export function randomCase(seed: number, dropout: number): Case {
  const random = streamOf(seedKey(seed, 1));
  const pick = <Item>(...items: readonly Item[]): Item => items[Math.floor(random() * items.length)]!;
  const sample = pick(...kindsOfSample);
  const { model, data } = caseOf([], sample, pick('cross-entropy', 'cross-entropy', 'mse', 'mae', 'huber'));
  const sliding = (): string =>
    `${pick('2', '3', '2x3')} stride=${pick('1', '2', '2x1')} padding=${pick('0', '1', 'same')}`;
  const conv = (): string => `conv ${pick(3, 4, 10)} ${sliding()} bias=${pick(true, false)}`;
  const dense = (): string => `dense ${pick(7, 12, 34)} bias=${pick(true, false)}`;
  const first = (): string =>
    sample.vocabulary === undefined ? conv() : pick('embedding 6', 'embedding 5 tokens=9', 'embeddingbag 12');
  const next = (): string =>
    pick(
      conv(),
      conv(),
      dense(),
      `maxpool ${sliding()}`,
      `avgpool ${sliding()}`,
      pick('maxpool 2', 'avgpool all'),
      'batchnorm',
      'layernorm',
      `groupnorm ${pick(1, 2)}`,
      `dropout ${dropout}`,
      'relu',
      'leakyrelu 0.2',
      'elu',
      'gelu',
      'silu',
      'sigmoid',
      'tanh',
      'flatten',
      pick('reshape 2x6', 'reshape 1x3x4'),
      'transpose',
    );
  const layers = sample === vectors ? [dense()] : [];
  while (layers.length < 5) {
    const layer = layers.length === 0 ? first() : next();
    if (fits({ ...model, layers: [...layers, layer, 'dense 3'] })) layers.push(layer);
  }
  return { data, model: { ...model, layers: [...layers, 'dense 3'] } };
}
