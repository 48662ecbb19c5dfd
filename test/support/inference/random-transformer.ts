/** Transformers with random weights, for tests and benchmarks of the kernels. */
import { packLayer, type TensorName } from '../../../src/ml/transformer/packing.ts';
import { sectionsOf, type Precision, type TransformerShape } from '../../../src/ml/transformer/shape.ts';

/** From −`bound` to `bound`. */
export function randomFloats(length: number, seed: number, bound = 1): Float32Array {
  let state = Math.imul(seed + 1, 0x9e37_79b9) | 1;
  return new Float32Array(length).map(() => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state / 0x8000_0000) * bound;
  });
}

type Entry = [TensorName, Float32Array];

export function randomTensors(shape: TransformerShape, layer: number, seed: number): Map<TensorName, Float32Array> {
  return new Map(
    sectionsOf(shape, 'float32', layer)
      .flat()
      .flatMap(({ name, rows, columns }, at): Entry[] => [
        [`${name}.weight`, randomFloats(rows * (columns ?? 1), seed + 2 * at, 2 / Math.sqrt(columns ?? 1))],
        ...(layer === 0 || name === 'embedding'
          ? []
          : [[`${name}.bias`, randomFloats(rows, seed + 2 * at + 1, 0.1)] satisfies Entry]),
      ]),
  );
}

export function randomLayer(shape: TransformerShape, precision: Precision, layer: number, seed: number): Uint8Array[] {
  const tensors = randomTensors(shape, layer, seed);
  return packLayer(shape, precision, layer, (name) => tensors.get(name));
}
