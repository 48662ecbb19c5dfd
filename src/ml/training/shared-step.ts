/**
 * The step that all peers of a swarm take from the mean of their updates. It is deterministic, so they keep the same
 * weights.
 */
import type { PlacedTensor } from '../models/models.ts';
import { settleTensors } from '../models/tensor-kinds.ts';
import { KernelMemory } from './kernel-memory.ts';
import { optimizerOf, type OptimizerOptions, type OptimizerState } from './optimizer.ts';

export type SharedOptimizer =
  | { readonly optimizer: 'nesterov'; readonly rate: number; readonly momentum: number }
  | Pick<OptimizerOptions, 'rate' | 'momentum' | 'optimizer' | 'weightDecay'>;

export interface SharedState extends OptimizerState {
  readonly weights: Float32Array;
}

/**
 * `update` is the mean change of the weights, so its negative serves as the gradient. Running statistics follow no
 * gradient: they change by the mean itself.
 */
export function takeSharedStep(
  before: SharedState,
  update: Float32Array,
  tensors: readonly PlacedTensor[],
  options: SharedOptimizer,
): SharedState {
  const gradient = update.map((change) => -change);
  const statistics = tensors.filter(({ trainable }) => trainable === false);
  for (const { offset, length } of statistics) gradient.fill(0, offset, offset + length);
  const after =
    options.optimizer === 'nesterov'
      ? stepNesterov(before, gradient, options)
      : stepOptimizer(before, gradient, options);
  settleTensors(tensors, before.weights, after.weights, update);
  return after;
}

/** DiLoCo's outer optimiser (Douillard et al. 2023, algorithm 1), in the form of torch.optim.SGD with nesterov=True. */
function stepNesterov(
  before: SharedState,
  gradient: Float32Array,
  { rate, momentum }: { rate: number; momentum: number },
): SharedState {
  const velocity = before.moments[0]!.map((earlier, at) => momentum * earlier + gradient[at]!);
  const weights = before.weights.map((weight, at) => weight - rate * (gradient[at]! + momentum * velocity[at]!));
  return { weights, moments: [velocity], steps: before.steps + 1 };
}

function stepOptimizer(before: SharedState, gradient: Float32Array, options: OptimizerOptions): SharedState {
  const memory = new KernelMemory();
  try {
    const parameters = memory.copyOf(before.weights);
    const gradients = memory.copyOf(gradient);
    const move = optimizerOf({ memory, parameters, gradients }, [], before.weights, { ...options, carried: before });
    move();
    return { ...move.carried().carried!, weights: memory.floatsAt(parameters, gradient.length).slice() };
  } finally {
    memory.free();
  }
}
