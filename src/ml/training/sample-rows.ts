/** Writes samples into kernel memory as normalised network inputs, one row each. */
import { featuresPerSample, normalisedPixels, type Dataset } from '../data/dataset.ts';
import { floatBytes, type KernelMemory } from './kernel-memory.ts';

export class SampleRows {
  readonly #memory: KernelMemory;
  readonly #dataset: Dataset;
  readonly #features: number;
  /** Addresses of the lookup table from pixel values to floats, and of one sample's pixels. */
  readonly #table: number;
  readonly #pixels: number;

  constructor(memory: KernelMemory, dataset: Dataset) {
    this.#memory = memory;
    this.#dataset = dataset;
    this.#features = featuresPerSample(dataset);
    const table = 'values' in dataset ? new Float32Array() : normalisedPixels(dataset);
    this.#table = memory.allocate(table.byteLength);
    memory.floatsAt(this.#table, table.length).set(table);
    this.#pixels = memory.allocate(this.#features);
  }

  write(samples: Uint32Array, into: number): void {
    const [memory, features] = [this.#memory, this.#features];
    const pixels = memory.bytesAt(this.#pixels, features);
    for (let row = 0; row < samples.length; row += 1) {
      const sample = samples[row]!;
      const at = into + row * features * floatBytes;
      const [first, end] = [sample * features, (sample + 1) * features];
      if ('values' in this.#dataset) {
        memory.floatsAt(at, features).set(this.#dataset.values.subarray(first, end));
      } else {
        pixels.set(this.#dataset.pixels.subarray(first, end));
        memory.kernels.look(this.#pixels, features, this.#table, at);
      }
    }
  }
}
