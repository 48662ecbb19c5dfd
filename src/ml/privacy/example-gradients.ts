/**
 * Models that add up per-example gradients, each scaled by a factor that depends on its norm. The gradient of a row
 * never depends on the other rows of its chunk, not even in its rounding.
 */
import { present } from '../../kernel/assert.ts';
import { numberedKey, type DrawKey } from '../../kernel/draws.ts';
import { TaskRefused } from '../../kernel/node/tasks.ts';
import type { Dataset } from '../data/dataset.ts';
import { ModelRefused } from '../models/model-refused.ts';
import type { FileModel, Model, ProcessModel } from '../models/models.ts';
import { networkOf, type Network } from '../models/network.ts';
import { ownObjective } from '../models/own-model.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { streamOf } from '../streams.ts';
import { bytesOf } from '../training/convolution-stage.ts';
import { doubleBytes, floatBytes } from '../training/kernel-memory.ts';
import { columnsFor, KernelNetwork } from '../training/kernel-network.ts';
import { loadLayers } from '../training/layer-network.ts';
import { batchLoss, defaultLoss } from '../training/losses.ts';
import { loadObjective, type LoadedModel, type Objective } from '../training/objective.ts';
import { dpSgdFailures } from '../training/public-failures.ts';

/** The most rows that are computed at once. */
export const chunkRows = 128;
/** Sizes of tools/assembly/clipping.ts. */
const entryBytes = 16;
const stripBytes = 128;

/** The factor of a row's gradient. If the squared norm is not finite, it throws or gives 0. */
export type FactorOf = (row: number, squaredNorm: number) => number;

export interface ExampleGradients extends Omit<LoadedModel, 'gradient'> {
  /** Address of a double for each parameter. */
  readonly sums: number;
  /**
   * Adds the gradients of at most `chunkRows` rows to `sums`. It may overwrite `gradients`. `dropout` is the key of
   * their masks.
   */
  add(rows: Uint32Array, factorOf: FactorOf, dropout: DrawKey): void;
}

/** The caller frees the memory. */
export function loadExampleGradients(
  model: Exclude<Model, ProcessModel | { name: 'bowl' | 'statistics' }>,
  weights: Float32Array,
  shard: Dataset | null,
  skipsUnfit: boolean = false,
): ExampleGradients {
  const data = present(shard, `the shard of model ${model.name}`);
  if (model.name === 'layers') return rowByRow(loadLayers(model, weights, data, 1), weights.length, skipsUnfit);
  if (model.name === 'file') {
    return rowByRow(loadObjective(forgetfulObjective(model, data, weights), weights), weights.length, skipsUnfit);
  }
  return byOuterProducts(networkOf(model), weights, data);
}

/**
 * Undoes what a row did to untrained tensors. It would otherwise reach the update, and other rows' gradients, without
 * noise.
 */
function forgetfulObjective(model: FileModel, data: Dataset, start: Float32Array): Objective {
  const objective = ownObjective(model, data);
  const untrained = untrainedTensorsOf(model);
  return {
    ...objective,
    gradient(weights, samples, into, random) {
      const loss = objective.gradient(weights, samples, into, random);
      for (const { offset, length } of untrained) weights.set(start.subarray(offset, offset + length), offset);
      return loss;
    },
  };
}

function rowByRow(loaded: LoadedModel, count: number, skipsUnfit: boolean): ExampleGradients {
  const {
    memory,
    memory: { kernels },
    parameters,
    gradients,
  } = loaded;
  const sums = memory.allocate(count * doubleBytes);
  const add: ExampleGradients['add'] = (rows, factorOf, dropout) => {
    for (const [index, row] of rows.entries()) {
      try {
        loaded.gradient(rows.subarray(index, index + 1), streamOf(numberedKey(dropout, row, 0)));
      } catch (error) {
        if (!(error instanceof ModelRefused)) throw error;
        if (skipsUnfit) continue;
        // The original error is dropped, because its message may quote the row or its gradient.
        throw new TaskRefused(dpSgdFailures.unfitExample);
      }
      const factor = factorOf(row, kernels.squaredNorm(gradients, count));
      if (factor > 0) kernels.addWidened(sums, gradients, count, factor);
    }
  };
  return { memory, parameters, gradients, sums, add };
}

/**
 * An example's gradient by a dense layer is the outer product of its output gradient and its input. So its norm is the
 * product of theirs, and it need not be formed (Goodfellow, "Efficient Per-Example Gradient Computations", 2015).
 */
function byOuterProducts(network: Network, weights: Float32Array, shard: Dataset): ExampleGradients {
  const batch = columnsFor(Math.min(chunkRows, shard.labels.length));
  const loaded = new KernelNetwork(network, weights, shard, batch);
  const {
    memory,
    memory: { kernels },
    parameters,
  } = loaded;
  const matrix = (rows: number): number => memory.allocate(rows * batch * floatBytes);
  const layers = loaded.layers.map((layer, index) => ({
    ...layer,
    gradient: matrix(layer.outputs),
    inputRows: index === 0 ? loaded.rows : matrix(layer.inputs),
  }));
  const gradients = memory.allocate(weights.byteLength);
  const sums = memory.allocate(weights.length * doubleBytes + stripBytes);
  const lists = memory.allocate(Math.max(...layers.map(({ outputs }) => outputs)) * (batch + 1) * entryBytes);
  const strip = memory.allocate(batch * stripBytes);
  const factorsAt = memory.allocate(batch * doubleBytes);
  const convolutions = loaded.stages.length === 0 ? undefined : convolutionGradients(network, loaded, batch, gradients);
  const sumsOf = (tensor: number): number => sums + (tensor / floatBytes) * doubleBytes;

  const backward = (rows: Uint32Array, columns: number, line: number): void => {
    writeLossGradient(loaded, shard, rows, layers.at(-1)!.gradient);
    for (let index = layers.length - 1; index >= 0; index -= 1) {
      const { weight, gradient, inputRows, inputs, outputs } = layers[index]!;
      const before = layers[index - 1];
      const into = before?.gradient ?? convolutions?.outputGradient;
      if (into === undefined) break;
      kernels.multiply(parameters + weight, floatBytes, inputs * floatBytes, gradient, into, inputs, outputs, line);
      if (before === undefined) break;
      kernels.passBack(into, before.output, inputs * line);
      kernels.turn(before.output, inputs, columns, inputRows);
    }
    convolutions?.begin(columns);
  };

  const add: ExampleGradients['add'] = (rows, factorOf) => {
    const count = rows.length;
    const columns = columnsFor(rows.length);
    const line = columns * floatBytes;
    backward(rows, columns, line);
    // Each holds the squared norm of a row's gradient by the dense layers, until its factor is known.
    const factors = memory.doublesAt(factorsAt, count).fill(0);
    for (const { gradient, inputRows, outputs, inputs } of layers) {
      kernels.addDenseSquares(gradient, line, inputRows, count, outputs, inputs, factorsAt);
    }
    for (let index = 0; index < count; index += 1) {
      factors[index] = factorOf(rows[index]!, factors[index]! + (convolutions?.write(index) ?? 0));
      if (factors[index] === 0) clearRow(memory, layers, index, columns);
      else if (convolutions !== undefined) kernels.addWidened(sums, gradients, convolutions.count, factors[index]!);
    }
    for (const { gradient, inputRows, outputs, inputs, weight, bias } of layers) {
      kernels.addOuterProducts(
        gradient,
        line,
        inputRows,
        count,
        outputs,
        inputs,
        factorsAt,
        sumsOf(weight),
        sumsOf(bias),
        lists,
        strip,
      );
    }
  };
  return { memory, parameters, gradients, sums, add };
}

type DenseBuffers = Readonly<Record<'gradient' | 'inputRows' | 'inputs' | 'outputs', number>>;

/** A factor of 0 does not remove a row whose numbers are not finite. */
function clearRow(memory: LoadedModel['memory'], layers: readonly DenseBuffers[], row: number, columns: number): void {
  for (const { gradient, inputRows, inputs, outputs } of layers) {
    memory.floatsAt(inputRows + row * inputs * floatBytes, inputs).fill(0);
    const byOutput = memory.floatsAt(gradient, outputs * columns);
    for (let output = 0; output < outputs; output += 1) byOutput[output * columns + row] = 0;
  }
}

/** Runs the rows forward, and writes the gradient of each row's loss by its scores to `address`. */
function writeLossGradient(network: KernelNetwork, shard: Dataset, rows: Uint32Array, address: number): void {
  const scores = network.scoresOf(rows);
  const gradient = network.memory.floatsAt(address, scores.length).fill(0);
  batchLoss(defaultLoss(shard), shard, rows, scores, gradient, 1, 1);
}

interface ConvolutionGradients {
  /** The parameters of the convolutions, which are the first of the network. */
  readonly count: number;
  /** Address where the dense layer writes its input gradient, one column per sample. */
  readonly outputGradient: number;
  begin(columns: number): void;
  /** Writes one image's gradient, and returns its squared norm. */
  write(image: number): number;
}

/** The cnn's filters are few, and its kernels backpropagate image by image anyway. So these gradients are formed. */
function convolutionGradients(
  network: Network,
  loaded: KernelNetwork,
  batch: number,
  into: number,
): ConvolutionGradients {
  const {
    memory,
    memory: { kernels },
    stages,
  } = loaded;
  const { inputs } = loaded.layers[0]!;
  const count = network.convolutions.reduce((sum, { weight, bias }) => sum + weight.length + bias.length, 0);
  const outputGradient = memory.allocate(inputs * batch * floatBytes);
  const rows = memory.allocate(inputs * batch * floatBytes);
  const inputGradients = stages.map(({ input }, index) => (index === 0 ? 0 : memory.allocate(bytesOf(input.shape))));
  return {
    count,
    outputGradient,
    begin: (columns) => kernels.turn(outputGradient, inputs, columns, rows),
    write(image) {
      memory.floatsAt(into, count).fill(0);
      for (let index = stages.length - 1; index >= 0; index -= 1) {
        stages[index]!.backward(
          image,
          inputGradients[index + 1] ?? rows + image * inputs * floatBytes,
          into,
          inputGradients[index]!,
        );
      }
      return kernels.squaredNorm(into, count);
    },
  };
}
