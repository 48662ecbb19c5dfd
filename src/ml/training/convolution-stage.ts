/**
 * One convolution of the cnn with its pooling and ReLU, set up in the memory of the kernels
 * (tools/assembly/convolution.ts).
 */
import { filterSide, stageOutput, valuesOf, type ImageShape } from '../models/convolution-shape.ts';
import type { LayerTensors } from '../models/network.ts';
import { entryBytes, floatBytes, type KernelMemory } from './kernel-memory.ts';

/** Images stored consecutively in kernel memory. */
export interface Images {
  readonly at: number;
  readonly shape: ImageShape;
}

export class ConvolutionStage {
  readonly input: Images;
  readonly output: Images;
  readonly #memory: KernelMemory;
  readonly #layer: LayerTensors;
  readonly #parameters: number;
  /** The number of weights per filter. */
  readonly #taps: number;
  /** The weights as [taps, filters]. */
  readonly #turned: number;
  readonly #offsets: number;
  readonly #winners: number;
  readonly #list: number;

  /** `parameters` is the address of the whole network's parameters; `batch` is the maximum batch size. */
  constructor(memory: KernelMemory, parameters: number, layer: LayerTensors, input: Images, batch: number) {
    const shape = stageOutput(input.shape, layer.bias.length);
    const offsets = tapOffsets(input.shape);
    this.input = input;
    this.output = { at: memory.allocate(batch * bytesOf(shape)), shape };
    this.#memory = memory;
    this.#layer = layer;
    this.#parameters = parameters;
    this.#taps = offsets.length;
    this.#turned = memory.allocate(layer.weight.length * floatBytes);
    this.#offsets = memory.allocate(offsets.byteLength);
    memory.bytesAt(this.#offsets, offsets.byteLength).set(new Uint8Array(offsets.buffer));
    this.#winners = memory.allocate(batch * bytesOf(shape));
    this.#list = memory.allocate(shape.height * shape.width * entryBytes);
  }

  /** Computes the outputs of the first `count` images. */
  forward(count: number): void {
    const { input, output } = this;
    const { kernels } = this.#memory;
    const { weight, bias } = this.#layer;
    const { channels: filters, height, width } = output.shape;
    kernels.turn(this.#parameters + weight.offset * floatBytes, filters, this.#taps, this.#turned);
    for (let image = 0; image < count; image += 1) {
      const at = image * bytesOf(output.shape);
      kernels.convolve(
        input.at + image * bytesOf(input.shape),
        input.shape.width * floatBytes,
        this.#offsets,
        this.#taps,
        this.#turned,
        this.#parameters + bias.offset * floatBytes,
        filters,
        output.at + at,
        this.#winners + at,
        height,
        width,
      );
    }
  }

  /**
   * Backpropagates the output gradient of one image of the last forward pass. Adds to `gradients`, which are in the
   * order of the parameters, and writes the input gradient unless `inputGradient` is 0.
   */
  backward(image: number, outputGradient: number, gradients: number, inputGradient: number): void {
    const { input, output } = this;
    const { weight, bias } = this.#layer;
    const line = input.shape.width * floatBytes;
    const at = image * bytesOf(output.shape);
    this.#memory.kernels.convolveBack(
      input.at + image * bytesOf(input.shape),
      line,
      input.shape.height * line,
      input.shape.channels,
      this.#parameters + weight.offset * floatBytes,
      output.shape.channels,
      output.at + at,
      this.#winners + at,
      outputGradient,
      output.shape.height * output.shape.width,
      this.#list,
      gradients + weight.offset * floatBytes,
      gradients + bias.offset * floatBytes,
      inputGradient,
    );
  }
}

/** Bytes of one image. */
export function bytesOf(shape: ImageShape): number {
  return valuesOf(shape) * floatBytes;
}

/** For each weight of a filter, the byte offset of its pixel from the corner of the patch. */
function tapOffsets({ channels, height, width }: ImageShape): Uint32Array {
  const area = filterSide * filterSide;
  return Uint32Array.from({ length: channels * area }, (_, tap) => {
    const channel = Math.floor(tap / area);
    const row = Math.floor((tap % area) / filterSide);
    const column = tap % filterSide;
    return ((channel * height + row) * width + column) * floatBytes;
  });
}
