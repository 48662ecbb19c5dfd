/**
 * What a training may do to each kind of tensor (docs/reference/topics/training-data.md). Every way of training ends a step with
 * `settleTensors`.
 *
 * A tensor with `trainable: false` and no kind may be frozen or a statistic. It is treated in a way that is right for
 * both: it travels exactly, moves only where workers move it, and is not released under differential privacy.
 */
import { addScaledVectors } from '../vector-arithmetic.ts';
import { tensorsOf, type ListedTensor, type Model, type PlacedTensor } from './models.ts';

/** Consecutive coordinates of a vector. */
export type Range = { readonly offset: number; readonly length: number };

/** One count in an update. It is small, so that counts do not sway the norm of an update. */
const countUnit = 1 / 262_144;

/** What a change of 1 in this tensor is in an update. */
export function unitOf({ kind, wide = 1 }: ListedTensor): number {
  return kind === 'counter' ? countUnit : 1 / wide;
}

/** The tensors that follow no gradient. */
export function untrainedTensorsOf(model: Model): readonly PlacedTensor[] {
  const mayHaveSome = model.name === 'layers' || 'tensors' in model;
  return mayHaveSome ? tensorsOf(model).filter(({ trainable }) => trainable === false) : [];
}

/** Whether no update holds anything of this tensor. */
export const isNeverSent = ({ kind, sameAs }: ListedTensor): boolean => kind === 'frozen' || sameAs !== undefined;

export const isStatistic = ({ kind }: ListedTensor): boolean => kind === 'statistic' || kind === 'variance';

/** Whether it is unknown if the tensor is frozen or a statistic. */
export const isUndeclared = ({ trainable, kind, sameAs }: ListedTensor): boolean =>
  trainable === false && kind === undefined && sameAs === undefined;

/** A larger tensor without a kind is most likely frozen, and its digits would multiply the bytes of a masked update. */
export const undeclaredWideMax = 4_096;

/** The tensors whose changes may have any magnitude (ml/merging/wide-sums.ts), in ascending order. */
export function wideTensorsOf(model: Model): readonly PlacedTensor[] {
  const sent = untrainedTensorsOf(model).filter((tensor) => !isNeverSent(tensor));
  return sent.filter((tensor) => !isUndeclared(tensor) || tensor.length <= undeclaredWideMax);
}

/** Whether a name is like `running_var` or `movingVariance`, and unlike `log_var` or `covariance`. */
export const namesVariance = (name: string): boolean => /(?<![lL]og_?)(?:(?<![a-z])v|V)ar(?:iance)?s?\d*$/u.test(name);

/**
 * The tensors that keep their values under DP-FedAvg: noise would spoil them, and without noise they could betray data.
 */
export function unreleasedRangesOf(model: Model): readonly Range[] {
  const unreleased = untrainedTensorsOf(model).filter((tensor) => !isStatistic(tensor));
  return unreleased.map(({ offset, length }) => ({ offset, length }));
}

/** Sets some ranges to 0, in place. */
export function clearRanges<Values extends Float32Array | Float64Array>(
  vector: Values,
  ranges: readonly Range[],
): Values {
  for (const { offset, length } of ranges) vector.fill(0, offset, offset + length);
  return vector;
}

/** Turns the difference of two models into an update, in place. */
export function encodeDifference(untrained: readonly PlacedTensor[], difference: Float32Array): Float32Array {
  for (const tensor of untrained) {
    const { offset, length } = tensor;
    const unit = unitOf(tensor);
    if (unit !== 1) for (let at = offset; at < offset + length; at += 1) difference[at]! *= unit;
  }
  return clearRanges(difference, untrained.filter(isNeverSent));
}

/** The reverse of `encodeDifference`, in place. */
export function decodeDifference(model: Model, update: Float32Array): Float32Array {
  for (const tensor of untrainedTensorsOf(model)) {
    for (let at = tensor.offset; at < tensor.offset + tensor.length; at += 1) update[at]! /= unitOf(tensor);
  }
  return tieTensors(tensorsOf(model), update);
}

/**
 * Gives the untrained tensors of `after` values that their kinds allow, in place.
 * `update` is what was added to `before`. It is left out where `after` is a mix of models.
 */
export function settleTensors(
  tensors: readonly PlacedTensor[],
  before: Float32Array,
  after: Float32Array,
  update?: ArrayLike<number>,
): Float32Array {
  for (const tensor of tensors) {
    if (tensor.trainable === false) settleTensor(tensor, before, after, update);
  }
  return tieTensors(tensors, after);
}

/** `settleTensors` for the chunk of a model that begins at coordinate `first`. `tieTensors` follows the last one. */
export function settleChunk(
  untrained: readonly PlacedTensor[],
  first: number,
  before: Float32Array,
  after: Float32Array,
  update: () => ArrayLike<number>,
): void {
  let change: ArrayLike<number> | undefined;
  for (const tensor of untrained) {
    const offset = Math.max(0, tensor.offset - first);
    const length = Math.min(after.length, tensor.offset + tensor.length - first) - offset;
    if (length <= 0) continue;
    settleTensor(
      { ...tensor, offset, length },
      before,
      after,
      tensor.kind === 'frozen' ? undefined : (change ??= update()),
    );
  }
}

/** Gives each tied tensor the values of its source, in place. */
export function tieTensors(tensors: readonly PlacedTensor[], after: Float32Array): Float32Array {
  for (const { offset, length, sameAs } of tensors) {
    const source = sameAs === undefined ? undefined : tensors.find(({ name }) => name === sameAs);
    if (source !== undefined) after.copyWithin(offset, source.offset, source.offset + length);
  }
  return after;
}

function settleTensor(
  tensor: PlacedTensor,
  before: Float32Array,
  after: Float32Array,
  update?: ArrayLike<number>,
): void {
  const { name, kind, offset, length } = tensor;
  const isVariance = kind === 'variance' || (kind === undefined && namesVariance(name));
  const unit = unitOf(tensor);
  for (let at = offset; at < offset + length; at += 1) {
    const earlier = before[at]!;
    const moved = update === undefined ? after[at]! : earlier + update[at]! / unit;
    after[at] = moved;
    if (kind === 'counter') {
      after[at] = Math.round(moved);
    } else if (kind === 'frozen' || after[at] === earlier) {
      after[at] = earlier; // Adding 0 turns −0 into 0.
    } else if (isVariance && after[at]! < 0) {
      // Noise, stale updates or a forgery took away more than there was.
      after[at] = Math.abs(earlier) / 2;
    }
  }
}

/** `settleTensors` for a model, which costs nothing where all tensors are trained. */
export function settleModel(
  model: Model,
  before: Float32Array,
  after: Float32Array,
  update?: () => ArrayLike<number>,
): Float32Array {
  return untrainedTensorsOf(model).length === 0 ? after : settleTensors(tensorsOf(model), before, after, update?.());
}

/** The update that leads from the weights `before` to the weights `after`. */
export function computeUpdate(model: Model, before: Float32Array, after: Float32Array): Float32Array {
  return encodeDifference(
    untrainedTensorsOf(model),
    addScaledVectors([
      [1, after],
      [-1, before],
    ]),
  );
}

/** The weights after an update. */
export function applyUpdate(model: Model, before: Float32Array, update: Float32Array): Float32Array {
  const after = addScaledVectors([
    [1, before],
    [1, update],
  ]);
  return settleModel(model, before, after, () => update);
}

/** What is contradictory in the tensors of a user's model; undefined if nothing is. */
export function faultOfTensors(tensors: readonly ListedTensor[]): string | undefined {
  const wide = tensors.find((tensor) => tensor.wide !== undefined && !isStatistic(tensor));
  if (wide !== undefined) return `"${wide.name}" is wide, which needs the kind statistic or variance`;
  const sources = new Set(tensors.filter(({ viewOf }) => viewOf === undefined).map(({ name }) => name));
  for (const { name, shape, trainable, kind, sameAs, viewOf } of tensors) {
    if (viewOf !== undefined && !sources.has(viewOf)) {
      return `viewOf of "${name}" must name a tensor that has no viewOf itself`;
    }
    if (kind !== undefined && trainable === (kind !== 'trained')) {
      return `"${name}" has the kind ${kind} and trainable: ${trainable}; leave trainable out`;
    }
    if (sameAs === undefined) continue;
    const source = tensors.find((tensor) => tensor.name === sameAs && tensor.sameAs === undefined);
    if (source?.shape.join() !== shape.join()) {
      return `sameAs of "${name}" must name a tensor of the same shape that has no sameAs itself`;
    }
  }
  return undefined;
}
