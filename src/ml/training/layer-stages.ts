/**
 * The forward and backward pass of each kind of layer, over the kernels. tools/assembly/layers.ts says how a batch is
 * laid out.
 */
import { present } from '../../kernel/assert.ts';
import type { LayerKind } from '../models/layer-words.ts';
import { sizeOf, type Layer, type Shape } from '../models/layers.ts';
import type { Stream } from '../streams.ts';
import { entryBytes, floatBytes, stripBytesFor, type KernelMemory, type Windows } from './kernel-memory.ts';
import { columnsFor, panelColumns } from './kernel-network.ts';

/** The forward and backward pass of one batch. */
export interface Pass {
  readonly samples: number;
  readonly columns: number;
  /** Bytes of a row. */
  readonly line: number;
  /** Given in training, and not in evaluation. */
  readonly random: Stream | undefined;
}

/** Where a layer's values are in the memory. */
export interface Site {
  readonly memory: KernelMemory;
  readonly layer: Layer;
  /** Columns of the largest batch. */
  readonly columnsMax: number;
  readonly input: number;
  /** The input with one row per sample, which only the first layer has. */
  readonly sampleRows: number | undefined;
  readonly output: number;
  /** The output gradient, which the layer may overwrite. */
  readonly gradient: number;
  readonly inputGradient: number;
  /** Whether an earlier layer has weights, and so needs `inputGradient`. */
  readonly passesBack: boolean;
  /**
   * Addresses of a tensor and of its gradient, which is zeroed before the backward pass. Both are 0 if the layer has no
   * such tensor.
   */
  tensor(name: string): readonly [values: number, gradient: number];
  /** Allocates a matrix with this many rows. */
  matrix(rows: number): number;
}

export interface Stage {
  forward(pass: Pass): void;
  backward(pass: Pass): void;
}

/** Adds a bias to each channel of a stage's output, if the layer has one. */
function withBias({ memory: { kernels }, layer, output, gradient, tensor }: Site, stage: Stage): Stage {
  const [bias, byBias] = tensor('bias');
  if (bias === 0) return stage;
  const channels = layer.output[0]!;
  const places = sizeOf(layer.output.slice(1));
  return {
    forward(pass) {
      stage.forward(pass);
      kernels.activate(output, bias, channels, places * pass.line, -Infinity);
    },
    backward(pass) {
      kernels.sumRows(gradient, channels, places * pass.line, byBias);
      stage.backward(pass);
    },
  };
}

function dense(site: Site): Stage {
  const {
    memory,
    memory: { kernels },
    layer,
    gradient,
    columnsMax,
  } = site;
  const inputs = sizeOf(layer.input);
  const outputs = sizeOf(layer.output);
  const [weight, byWeight] = site.tensor('weight');
  const rows = site.sampleRows ?? site.matrix(inputs);
  const panel = memory.allocate(inputs * panelColumns * floatBytes);
  const spare = memory.allocate(inputs * outputs * floatBytes);
  const lists = memory.allocate(outputs * (columnsMax + 1) * entryBytes);
  const strip = memory.allocate(stripBytesFor(columnsMax));
  return withBias(site, {
    forward({ columns, line }) {
      if (site.sampleRows === undefined) kernels.turn(site.input, inputs, columns, rows);
      kernels.multiplyRows(weight, rows, panel, site.output, outputs, inputs, line);
    },
    backward({ samples, line }) {
      // Without momentum the velocity is the gradient; the weight update goes to a scratch buffer.
      kernels.descendSparse(gradient, line, rows, samples, spare, byWeight, outputs, inputs, 0, lists, strip);
      if (site.passesBack) {
        kernels.multiply(weight, floatBytes, inputs * floatBytes, gradient, site.inputGradient, inputs, outputs, line);
      }
    },
  });
}

/** Height and width, where a sequence is an image of one row. */
export const planar = (sides: Shape, height: number): readonly [number, number] => [
  sides.at(-2) ?? height,
  sides.at(-1)!,
];

/**
 * Builds the table of input rows in each output position's window. Returns a function that gives the kernel arguments
 * for it.
 */
function windowsOf({ memory, layer }: Site): (line: number) => Windows {
  const sliding = present(layer.sliding, `the kernel of ${layer.kind}`);
  const [height, width] = planar(layer.input.slice(1), 1);
  const [rows, columns] = planar(layer.output.slice(1), 1);
  const kernel = planar(sliding.kernel, 1);
  const stride = planar(sliding.stride, 1);
  const padding = planar(sliding.padding, 0);
  const places = rows * columns;
  const area = sizeOf(kernel);
  const seen = new Int32Array(places * area);
  for (let place = 0, at = 0; place < places; place += 1) {
    const top = Math.floor(place / columns) * stride[0] - padding[0];
    const left = (place % columns) * stride[1] - padding[1];
    for (let y = top; y < top + kernel[0]; y += 1) {
      for (let x = left; x < left + kernel[1]; x += 1, at += 1) {
        seen[at] = y >= 0 && y < height && x >= 0 && x < width ? y * width + x : -1;
      }
    }
  }
  const table = memory.copyOf(seen);
  return (line) => [layer.input[0]!, height * width * line, table, places, area, line];
}

function convolution(site: Site): Stage {
  const {
    memory,
    memory: { kernels },
    layer,
    input,
    matrix,
  } = site;
  const filters = layer.output[0]!;
  const taps = layer.tensors[0]!.fanIn;
  const [weight, byWeight] = site.tensor('weight');
  const windows = windowsOf(site);
  const padded = columnsFor(filters);
  const patch = matrix(taps);
  const slice = matrix(padded);
  const turned = matrix(padded);
  const sums = memory.allocate(taps * padded * floatBytes);
  const turnedSums = memory.allocate(taps * padded * floatBytes);
  const inputGradient = site.passesBack ? site.inputGradient : 0;
  return withBias(site, {
    forward: ({ line }) => kernels.filter(input, ...windows(line), weight, filters, patch, slice, site.output),
    backward({ line }) {
      kernels.filterBack(
        input,
        ...windows(line),
        weight,
        filters,
        patch,
        slice,
        site.gradient,
        turned,
        sums,
        inputGradient,
      );
      kernels.turn(sums, taps, padded, turnedSums);
      memory.copy(turnedSums, byWeight, filters * taps * floatBytes);
    },
  });
}

function pooling(site: Site): Stage {
  const {
    memory: { kernels },
    layer,
  } = site;
  const windows = windowsOf(site);
  const winners = layer.kind === 'maxpool' ? site.matrix(sizeOf(layer.output)) : 0;
  return {
    forward: ({ line }) => kernels.pool(site.input, ...windows(line), winners, site.output),
    backward: ({ line }) => kernels.poolBack(site.inputGradient, ...windows(line), winners, site.gradient),
  };
}

/** How far running statistics move towards those of a batch: PyTorch's default. */
export const statisticsMomentum = 0.1;

/** Batch (Ioffe and Szegedy, ICML 2015), layer (Ba et al., 2016) and group normalisation (Wu and He, ECCV 2018). */
function normalisation(site: Site): Stage {
  const {
    memory,
    memory: { kernels },
    layer,
    input,
    gradient,
    matrix,
    tensor,
  } = site;
  const size = sizeOf(layer.input);
  const groups = layer.groups ?? 1;
  const count = sizeOf(layer.tensors[0]!.shape);
  const rows = size / groups;
  const span = layer.kind === 'layernorm' ? 1 : size / count;
  const overBatch = layer.kind === 'batchnorm';
  const [weight, byWeight] = tensor('weight');
  const [bias, byBias] = tensor('bias');
  const [runningMean] = tensor('running_mean');
  const [runningVariance] = tensor('running_var');
  const standard = matrix(size);
  const moments = matrix(2 * groups);
  const sums = matrix(2);
  // One value has no variance, and the last batch of a shard may be one sample: it is normalised as in evaluation.
  const measures = ({ random, samples }: Pass): boolean => !overBatch || (random !== undefined && samples * rows > 1);
  const exchangeStatistics = (pass: Pass): void => {
    const { columns, samples } = pass;
    const means = memory.floatsAt(runningMean, groups);
    const variances = memory.floatsAt(runningVariance, groups);
    const found = memory.floatsAt(moments, 2 * groups * columns);
    for (let group = 0, at = 0; group < groups; group += 1, at += 2 * columns) {
      if (measures(pass)) {
        means[group]! += statisticsMomentum * (found[at]! - means[group]!);
        variances[group]! +=
          statisticsMomentum * ((found[at + columns]! * samples * rows) / (samples * rows - 1) - variances[group]!);
      } else {
        // Forged updates can make a variance negative.
        found
          .fill(means[group]!, at, at + columns)
          .fill(Math.max(0, variances[group]!), at + columns, at + 2 * columns);
      }
    }
  };
  const eachGroup = (line: number, act: (at: number, ownMoments: number) => void): void => {
    for (let group = 0; group < groups; group += 1) act(group * rows * line, moments + 2 * group * line);
  };
  return {
    forward(pass) {
      const { line } = pass;
      const pooled = overBatch ? pass.samples : 0;
      if (measures(pass)) eachGroup(line, (at, own) => kernels.measure(input + at, rows, line, pooled, own));
      if (overBatch) exchangeStatistics(pass);
      eachGroup(line, (at, own) => kernels.standardise(input + at, rows, line, own, standard + at));
      kernels.rescale(standard, size * line, span * line, count, weight, bias, site.output);
    },
    backward(pass) {
      const { line } = pass;
      const pooled = overBatch ? pass.samples : 0;
      kernels.rescaleBack(standard, size * line, span * line, count, weight, gradient, byWeight, byBias);
      eachGroup(line, (at, own) =>
        kernels.standardiseBack(gradient + at, standard + at, rows, line, pooled, measures(pass), own, sums),
      );
      memory.copy(gradient, site.inputGradient, size * line);
    },
  };
}

/** A row of the table for each token, or the mean of these rows. */
function embedding({ memory, layer, input, output, gradient, tensor }: Site): Stage {
  const [tokens, size] = layer.tensors[0]!.shape as [number, number];
  const length = sizeOf(layer.input);
  const outputs = sizeOf(layer.output);
  const [step, share] = layer.kind === 'embedding' ? [size, 1] : [0, 1 / length];
  const [weight, byWeight] = tensor('weight');
  const eachToken = (columns: number, act: (inTable: number, inBatch: number) => void): void => {
    const ids = memory.floatsAt(input, length * columns);
    for (let at = 0; at < ids.length; at += 1) {
      act(ids[at]! * size, Math.floor(at / columns) * step * columns + (at % columns));
    }
  };
  return {
    forward({ columns }) {
      const table = memory.floatsAt(weight, tokens * size);
      const batch = memory.floatsAt(output, outputs * columns).fill(0);
      eachToken(columns, (inTable, inBatch) => {
        for (let at = 0; at < size; at += 1) batch[inBatch + at * columns]! += share * table[inTable + at]!;
      });
    },
    backward({ columns }) {
      const table = memory.floatsAt(byWeight, tokens * size);
      const batch = memory.floatsAt(gradient, outputs * columns);
      eachToken(columns, (inTable, inBatch) => {
        for (let at = 0; at < size; at += 1) table[inTable + at]! += share * batch[inBatch + at * columns]!;
      });
    },
  };
}

function rectifier({ memory: { kernels }, layer, input, output, gradient, inputGradient }: Site): Stage {
  const size = sizeOf(layer.input);
  const leak = layer.fraction ?? 0;
  return {
    forward: ({ line }) => kernels.rectify(input, input, output, size * line, leak),
    backward: ({ line }) => kernels.rectify(input, gradient, inputGradient, size * line, leak),
  };
}

/** An elementwise layer whose forward pass stores its derivatives. */
function elementwise(site: Site, forward: (slopes: number, bytes: number, pass: Pass) => void): Stage {
  const size = sizeOf(site.layer.input);
  const slopes = site.matrix(size);
  return {
    forward: (pass) => forward(slopes, size * pass.line, pass),
    backward: ({ line }) => site.memory.kernels.multiplyEach(site.gradient, slopes, site.inputGradient, size * line),
  };
}

const smooth =
  (kind: 'elu' | 'gelu' | 'silu' | 'sigmoid' | 'tanh') =>
  (site: Site): Stage =>
    elementwise(site, (slopes, bytes) => site.memory.kernels[kind](site.input, site.output, slopes, bytes));

/** Srivastava et al., JMLR 2014, scaled in training as PyTorch does. */
function dropout(site: Site): Stage {
  const { memory, layer, input, output } = site;
  return elementwise(site, (mask, bytes, { random }) => {
    if (random === undefined) {
      memory.copy(input, output, bytes);
    } else {
      memory.kernels.drawMask(mask, bytes, random() * 0x1_0000_0000, layer.fraction ?? 0);
      memory.kernels.multiplyEach(input, mask, output, bytes);
    }
  });
}

function transposition({ memory, layer, input, output, gradient, inputGradient }: Site): Stage {
  const swap = (from: number, into: number, shape: Shape, line: number): void => {
    const [rows, length] = planar(shape, 1);
    for (let at = 0; at < rows * length; at += 1) {
      memory.copy(from + at * line, into + ((at % length) * rows + Math.floor(at / length)) * line, line);
    }
  };
  return {
    forward: ({ line }) => swap(input, output, layer.input, line),
    backward: ({ line }) => swap(gradient, inputGradient, layer.output, line),
  };
}

/** Null for layers that only change the shape. */
export const stageMakers: Readonly<Record<LayerKind, ((site: Site) => Stage) | null>> = {
  dense,
  conv: convolution,
  maxpool: pooling,
  avgpool: pooling,
  batchnorm: normalisation,
  layernorm: normalisation,
  groupnorm: normalisation,
  embedding,
  embeddingbag: embedding,
  dropout,
  relu: rectifier,
  leakyrelu: rectifier,
  elu: smooth('elu'),
  gelu: smooth('gelu'),
  silu: smooth('silu'),
  sigmoid: smooth('sigmoid'),
  tanh: smooth('tanh'),
  flatten: null,
  reshape: null,
  transpose: transposition,
};
