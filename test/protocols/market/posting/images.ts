/** Small data sets and stacks of layers for the tests of convolution and pooling. */
import { seedKey } from '../../../../src/kernel/draws.ts';
import type { PixelDataset } from '../../../../src/ml/data/dataset.ts';
import { sizeOf } from '../../../../src/ml/models/layers.ts';
import { drawBetween, streamOf } from '../../../../src/ml/streams.ts';
import type { LayerJob } from '../../../../src/protocols/market/posting/layer-job.ts';
import type { Form } from '../../../../src/protocols/market/posting/operations.ts';
import { takeStep, type Stepped } from '../../../../src/protocols/market/work-proof/training.ts';

/** Images of noise in three classes. `shape` is CHANNELSxHEIGHTxWIDTH. */
export function noiseImages(count: number, shape: string): PixelDataset {
  const [channels, height, width] = shape.split('x').map(Number) as [number, number, number];
  const stream = streamOf(seedKey(count, width));
  const pixels = Uint8Array.from({ length: count * channels * height * width }, () => drawBetween(stream, 0, 256));
  const labels = Uint8Array.from({ length: count }, (_, sample) => sample % 3);
  return { channels, height, width, classes: 3, mean: 0.4, deviation: 0.3, pixels, labels };
}

/** The shape of the samples, and layers for them. */
export const stacks = [
  ['1x12x12', 'conv 4 3, relu, maxpool 2, conv 5 3, relu, maxpool 2, dense 3'],
  ['3x9x7', 'conv 4 3 padding=same, tanh, conv 2 2x3 stride=2x1 padding=0x2 bias=false, flatten, dense 3'],
  ['2x8x11', 'conv 3 1, maxpool 3x2 stride=2x1 padding=1, leakyrelu 0.2, dense 4, relu, dense 3'],
  ['2x9x8', 'conv 3 2, sigmoid, avgpool 3 stride=2 padding=1, conv 3 2, avgpool all'],
  ['1x11x13', 'conv 2 1, conv 3 2 stride=3 padding=3, avgpool 1x2 stride=3, dense 3'],
  ['3x10x10', 'avgpool 2, maxpool 2 stride=1, conv 4 all, dense 3'],
  ['1x6x6', 'maxpool 2, dense 3'],
  ['1x6x6', 'conv 2 3, conv 2 2 stride=9, dense 3'],
  ['3x1x17', 'conv 4 3 padding=1, relu, maxpool 2, conv 2 3 stride=2, avgpool 2, dense 3'],
  ['1x1x10', 'dense 24, tanh, reshape 2x3x4, conv 4 2, relu, reshape 2x12, conv 2 3, dense 3'],
] as const;

export const formOf = ({ layers, shape }: LayerJob): Form => ({
  layers,
  shape: shape!,
  inputs: sizeOf(shape!),
  outputs: 3,
  encoding: null,
});

/** Takes step 0 of a job, from any state. */
export const stepFrom = ({ code, batches }: LayerJob, state: Uint8Array): Stepped =>
  takeStep({ code, state, batch: batches[0]!, step: 0, stepGas: 1e9 });
