/** A network in kernel memory: its parameters and the activations of one batch. */
import type { Dataset } from '../data/dataset.ts';
import { copyFloats } from '../floats.ts';
import { inputsOf } from '../models/models.ts';
import type { Network } from '../models/network.ts';
import { ConvolutionStage, type Images } from './convolution-stage.ts';
import { alignment, floatBytes, KernelMemory } from './kernel-memory.ts';
import { SampleRows } from './sample-rows.ts';

export interface DenseLayer {
  readonly outputs: number;
  readonly inputs: number;
  /** Byte offsets of its weights and biases from the first parameter. */
  readonly weight: number;
  readonly bias: number;
  /** Address of its output for a batch, one column per sample. */
  readonly output: number;
}

/** The kernels take this many columns at once; the last ones of a batch may be padding. */
export const columnsAtOnce = 8;
/** Rounds a number of samples up to a multiple of the columns that the kernels compute at once. */
export const columnsFor = (samples: number): number => Math.ceil(samples / columnsAtOnce) * columnsAtOnce;
/** The number of samples that `multiplyRows` transposes at once. */
export const panelColumns = 16;

/**
 * Room for one float per parameter, such that the weights of the first dense layer begin at a cache line. The room
 * holds `values`, or zeros if none are given.
 */
export function allocateParameters(
  memory: KernelMemory,
  { parameterCount, dense }: Network,
  values?: Float32Array,
): number {
  const paddingBytes = alignment - ((dense[0]!.weight.offset * floatBytes) % alignment);
  // Optimisers work on whole vectors of floats, so they need room behind the last parameter too.
  const bytes = paddingBytes + parameterCount * floatBytes + alignment;
  if (values === undefined) return memory.allocate(bytes) + paddingBytes;

  const at = memory.reserve(bytes);
  const room = memory.bytesAt(at, bytes);
  room.fill(0, 0, paddingBytes);
  room.fill(0, paddingBytes + values.byteLength);
  copyFloats(memory.floatsAt(at + paddingBytes, parameterCount), values);
  return at + paddingBytes;
}

export class KernelNetwork {
  readonly memory = new KernelMemory();
  readonly stages: readonly ConvolutionStage[];
  readonly layers: readonly DenseLayer[];
  /** Where the parameters begin, in the order of the parameter vector. */
  readonly parameters: number;
  /** Address of the first dense layer's input, one row per sample: the samples, or the output of the convolutions. */
  readonly rows: number;
  readonly #samples: SampleRows;
  readonly #sampleRows: number;
  /** Space for `panelColumns` of `rows`, transposed. */
  readonly #panel: number;

  /** `batch` is the maximum batch size. */
  constructor(network: Network, weights: Float32Array, data: Dataset, batch: number) {
    const { memory } = this;
    const columns = columnsFor(batch);
    const matrix = (rows: number): number => memory.allocate(rows * columns * floatBytes);
    this.parameters = allocateParameters(memory, network, weights);
    this.#samples = new SampleRows(memory, data);
    this.#sampleRows = matrix(inputsOf(network.model));
    this.stages = this.#stagesOf(network, columns);
    this.rows = this.stages.at(-1)?.output.at ?? this.#sampleRows;
    this.layers = network.dense.map(({ weight, bias }) => {
      const [outputs, inputs] = weight.shape as [number, number];
      return {
        outputs,
        inputs,
        weight: weight.offset * floatBytes,
        bias: bias.offset * floatBytes,
        output: matrix(outputs),
      };
    });
    this.#panel = memory.allocate(this.layers[0]!.inputs * panelColumns * floatBytes);
  }

  #stagesOf({ model, convolutions }: Network, batch: number): readonly ConvolutionStage[] {
    if (model.name !== 'cnn') return [];
    let images: Images = { at: this.#sampleRows, shape: model };
    return convolutions.map((layer) => {
      const stage = new ConvolutionStage(this.memory, this.parameters, layer, images, batch);
      images = stage.output;
      return stage;
    });
  }

  /**
   * The scores of these samples, one row of `columnsFor(samples.length)` values per class. Valid until the next call.
   */
  scoresOf(samples: Uint32Array): Float32Array {
    const {
      memory: { kernels },
      layers,
      parameters,
    } = this;
    const columns = columnsFor(samples.length);
    const line = columns * floatBytes;
    this.#samples.write(samples, this.#sampleRows);
    for (const stage of this.stages) stage.forward(samples.length);
    for (const [index, { outputs, inputs, weight, bias, output }] of layers.entries()) {
      if (index === 0) kernels.multiplyRows(parameters + weight, this.rows, this.#panel, output, outputs, inputs, line);
      else {
        kernels.multiply(
          parameters + weight,
          inputs * floatBytes,
          floatBytes,
          layers[index - 1]!.output,
          output,
          outputs,
          inputs,
          line,
        );
      }
      // ReLU follows every layer except the last.
      kernels.activate(output, parameters + bias, outputs, line, index === layers.length - 1 ? -Infinity : 0);
    }
    const { output, outputs } = layers.at(-1)!;
    return this.memory.floatsAt(output, outputs * columns);
  }

  free(): void {
    this.memory.free();
  }
}
