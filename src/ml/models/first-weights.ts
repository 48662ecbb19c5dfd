/**
 * Initial weights, keyed by the training seed: uniform in ±1/sqrt(fan-in), as in PyTorch's `nn.Linear` (Kaiming uniform
 * with a = sqrt(5) comes to this bound, and biases use it as well). Embeddings begin standard normal and normalisations
 * as the identity, also as in PyTorch.
 *
 * Each tensor draws from a stream keyed by its name, so adding a layer changes no other layer.
 */
import { inverseNormal } from '../../kernel/arithmetic.ts';
import { childKey, drawWord, numberedKey, purposes, seedKey } from '../../kernel/draws.ts';
import { drawBetween, streamOf } from '../streams.ts';
import { parameterCount, tensorsOf, type Model } from './models.ts';
import { ownFirstWeights } from './own-model.ts';
import { firstPosition } from './quadratic.ts';

/** Half the spacing of a stream's uniform values; adding it avoids 0. */
const halfStep = 0.5 / 0x1_0000_0000;

/** The seed of the first weights of a further model, such as that of one cluster. */
export const seedOfFurtherWeights = (seed: number, index: number): number =>
  drawWord(numberedKey(childKey(seedKey(seed, 0), 'further weights'), index), purposes.selection);

/** The parameter vector that training starts from. */
export function firstWeights(model: Model, seed: number): Float32Array {
  if (model.name === 'bowl') return firstPosition(model.dimensions, seed);
  if (model.name === 'file') return ownFirstWeights(model, seed);
  const key = childKey(seedKey(seed, 0), 'first-weights');
  const parameters = new Float32Array(parameterCount(model));
  for (const { name, offset, length, fanIn, first } of tensorsOf(model)) {
    const stream = streamOf(childKey(key, name));
    const bound = 1 / Math.sqrt(fanIn);
    for (let index = offset; index < offset + length; index += 1) {
      parameters[index] =
        first === 'normal' ? inverseNormal(stream() + halfStep) : (first ?? drawBetween(stream, -bound, bound));
    }
  }
  return parameters;
}
