/**
 * The momentum that a worker keeps between rounds and sends in place of its update (S. P. Karimireddy, L. He, M. Jaggi,
 * "Learning from History for Byzantine Robust Optimization", ICML 2021).
 */
import type { TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import { personalTensorsOf } from '../strategies/strategy.ts';
import type { TrainInput } from './task-inputs.ts';
import { readVectors, writeVectors } from './vector-blobs.ts';

/**
 * Replaces `update` by m = βm + (1 − β) · update, in place, and gives what the worker keeps of it. m starts at 0.
 * Without `workerMomentum`, it changes nothing and gives undefined.
 */
export function applyMomentum(
  { model, strategy, kept, workerMomentum: beta }: typeof TrainInput.Type,
  update: Float32Array,
  context: TaskContext,
): { readonly momentum: BlobRef } | undefined {
  if (beta === undefined) return undefined;
  const before = readVectors(model, kept?.momentum ?? null, 1, 'momentum of the worker', context)[0]!;
  const momentum = update.map((change, index) => beta * before[index]! + (1 - beta) * change);

  // These changes are distances to the shared values, and not steps. With a momentum, they would overshoot.
  const exempt = [...untrainedTensorsOf(model), ...(strategy ? personalTensorsOf(strategy, model) : [])];
  for (const { offset, length } of exempt) momentum.set(update.subarray(offset, offset + length), offset);
  update.set(momentum);
  return { momentum: writeVectors([momentum], context) };
}
