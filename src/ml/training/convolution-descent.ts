/** Backpropagation and parameter update for the convolutions of the cnn. */
import type { Network } from '../models/network.ts';
import { bytesOf } from './convolution-stage.ts';
import { floatBytes } from './kernel-memory.ts';
import { columnsFor, type KernelNetwork } from './kernel-network.ts';

export class ConvolutionDescent {
  /** Address where the dense layer writes its input gradient, one column per sample. */
  readonly outputGradient: number;
  readonly #network: Network;
  readonly #loaded: KernelNetwork;
  /** `outputGradient` transposed, one row per sample. */
  readonly #rows: number;
  /** The parameter gradients, in parameter order; 0 between steps. */
  readonly #gradients: number;
  /** Address of each stage's input gradient for one image; 0 for the first stage, which needs none. */
  readonly #inputGradients: readonly number[];

  constructor(network: Network, loaded: KernelNetwork, batch: number) {
    const { memory, stages, layers } = loaded;
    const batchBytes = layers[0]!.inputs * columnsFor(batch) * floatBytes;
    this.#network = network;
    this.#loaded = loaded;
    this.outputGradient = memory.allocate(batchBytes);
    this.#rows = memory.allocate(batchBytes);
    this.#gradients = memory.allocate(network.parameterCount * floatBytes);
    this.#inputGradients = stages.map(({ input }, index) => (index === 0 ? 0 : memory.allocate(bytesOf(input.shape))));
  }

  /** Backpropagates `outputGradient` through the stages, image by image, and then updates their parameters. */
  step(samples: number, parameters: number, velocities: number, momentum: number): void {
    const {
      memory: { kernels },
      stages,
      layers,
    } = this.#loaded;
    const { inputs } = layers[0]!;
    kernels.turn(this.outputGradient, inputs, columnsFor(samples), this.#rows);
    for (let image = 0; image < samples; image += 1) {
      let gradient = this.#rows + image * inputs * floatBytes;
      for (let index = stages.length - 1; index >= 0; index -= 1) {
        stages[index]!.backward(image, gradient, this.#gradients, this.#inputGradients[index]!);
        gradient = this.#inputGradients[index]!;
      }
    }
    for (const { offset, length } of this.#network.convolutions.flatMap(({ weight, bias }) => [weight, bias])) {
      const at = offset * floatBytes;
      kernels.applyGradient(this.#gradients + at, parameters + at, velocities + at, length, momentum);
    }
  }
}
