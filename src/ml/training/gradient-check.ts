/**
 * Checks a user's model before it is trained: its functions must be pure, and its gradients must match its loss.
 *
 * Gradients are compared with central differences. A kink, such as a ReLU's, spoils long steps, and rounding spoils
 * short steps. So a direction passes if any step length agrees, and a tensor is wrong only if it fails at each of three
 * points.
 */
import { childKey, seedKey } from '../../kernel/draws.ts';
import type { Micros } from '../../kernel/time.ts';
import { pathOfModule } from '../../kernel/user-code/modules.ts';
import { timed } from '../../kernel/user-code/user-calls.ts';
import type { Dataset } from '../data/dataset.ts';
import { tensorsOf, type FileModel, type PlacedTensor } from '../models/models.ts';
import { exportOf, ownFirstWeights, ownObjective, refuseFile } from '../models/own-model.ts';
import { drawBetween, streamOf, type Stream } from '../streams.ts';
import type { Objective } from './objective.ts';

const stepLengths = [1e-3, 1e-2, 1e-4, 1e-5];
const pointCount = 3;
const batchSize = 5;
const drawnCoordinates = 6;
const relativeTolerance = 0.02;
/** The float32 rounding error of a difference quotient, for a loss of 1 and the longest step. */
const roundingTolerance = 1e-5;

const makeStream = (purpose: string): Stream => streamOf(childKey(childKey(seedKey(0, 0), 'gradient-check'), purpose));
const drawBatch = (count: number, random: Stream): Uint32Array =>
  Uint32Array.from({ length: batchSize }, () => random() * count);
const areEqual = (a: Float32Array, b: Float32Array): boolean => a.every((value, at) => value === b[at]);

interface Point {
  readonly weights: Float32Array;
  readonly loss: number;
  readonly gradient: Float32Array;
  lossAt(weights: Float32Array): number;
}

/**
 * A random point near `start`. Initial weights are often 0, where many incorrect gradient formulas give the correct
 * value.
 */
function pointNear(
  objective: Pick<Objective, 'gradient'>,
  trained: readonly PlacedTensor[],
  start: Float32Array,
  count: number,
  random: Stream,
): Point {
  const samples = drawBatch(count, random);
  const weights = start.slice();
  for (const { offset, length } of trained) {
    for (let at = offset; at < offset + length; at += 1) weights[at]! += drawBetween(random, -0.02, 0.02);
  }
  const lossAt = (moved: Float32Array, into: Float32Array = new Float32Array(start.length)): number =>
    objective.gradient(moved.slice(), samples, into, makeStream('dropout')).lossSum / batchSize;
  const gradient = new Float32Array(start.length);
  return { weights, loss: lossAt(weights, gradient), gradient, lossAt };
}

/**
 * Compares analytic and numerical derivatives along a unit vector that begins at `offset`; returns a message if they
 * differ.
 */
function disagreement(
  { weights, loss, gradient, lossAt }: Point,
  offset: number,
  direction: Float32Array,
): string | undefined {
  const analytic = direction.reduce((sum, part, at) => sum + part * gradient[offset + at]!, 0);
  const lossAfter = (step: number): number => {
    const moved = weights.slice();
    for (let at = 0; at < direction.length; at += 1) moved[offset + at]! += step * direction[at]!;
    return lossAt(moved);
  };
  let firstNumerical: number | undefined;
  for (const step of stepLengths) {
    const numerical = (lossAfter(step) - lossAfter(-step)) / (2 * step);
    // A short step that changes nothing was lost in rounding, and does not confirm a gradient of 0.
    if (numerical === 0 && step < stepLengths[0]!) break;
    if (Math.abs(numerical - analytic) <= relativeTolerance * Math.abs(analytic) + roundingTolerance * Math.abs(loss)) {
      return undefined;
    }
    firstNumerical ??= numerical;
  }
  return `it is ${analytic.toPrecision(4)}, and finite differences of the loss give ${firstNumerical!.toPrecision(4)}`;
}

function checkTensorAt(point: Point, { name, offset, length }: PlacedTensor, random: Stream): string | undefined {
  const tensorGradient = point.gradient.subarray(offset, offset + length);
  const steepest = tensorGradient.reduce(
    (best, value, at) => (Math.abs(value) > Math.abs(tensorGradient[best]!) ? at : best),
    0,
  );
  const drawn = Array.from({ length: drawnCoordinates }, () => Math.floor(random() * length));
  for (const at of new Set([steepest, 0, length - 1, ...drawn])) {
    const mismatch = disagreement(point, offset + at, Float32Array.of(1));
    if (mismatch !== undefined) return `the gradient of "${name}" is wrong: at index ${at} ${mismatch}`;
  }
  const mismatch = disagreement(
    point,
    offset,
    tensorGradient.map(() => (random() < 0.5 ? -1 : 1) / Math.sqrt(length)),
  );
  return mismatch === undefined
    ? undefined
    : `the gradient of "${name}" is wrong: along a random direction ${mismatch}`;
}

/**
 * A message naming the gradients that do not match the loss, on batches drawn from `count` samples; undefined if all
 * match.
 */
export function wrongGradient(
  objective: Pick<Objective, 'gradient'>,
  tensors: readonly PlacedTensor[],
  start: Float32Array,
  count: number,
): string | undefined {
  const random = makeStream('points');
  const trained = tensors.filter(({ trainable }) => trainable !== false);
  const suspects = new Map(trained.map((tensor) => [tensor, '']));
  for (let tried = 0; tried < pointCount; tried += 1) {
    const point = pointNear(objective, trained, start, count, random);
    for (const tensor of suspects.keys()) {
      const mismatch = checkTensorAt(point, tensor, random);
      if (mismatch === undefined) suspects.delete(tensor);
      else suspects.set(tensor, mismatch);
    }
    if (suspects.size === 0) return undefined;
  }
  const otherNames = [...suspects.keys()].slice(1, 9).map(({ name }) => `"${name}"`);
  return `${suspects.values().next().value!}${otherNames.length === 0 ? '' : ` (also wrong: ${otherNames.join(', ')})`}`;
}

/** The models that passed in this process. A hunt prepares the same model for every seed. */
const passedModels = new Set<string>();

/** Throws `ModelRefused` unless the file is fit to be trained on these data, and `RunAborted` if it is endless. */
export function checkOwnModel(model: FileModel, data: Dataset, seed: number, timeoutUs?: Micros): void {
  const key = JSON.stringify([model, data.targets === undefined]);
  if (passedModels.has(key)) return;
  const impure = (name: string): never =>
    refuseFile(
      model,
      `${name} gives two answers to the same arguments; keep no state, and draw only from the argument random`,
    );
  const start = ownFirstWeights(model, seed);
  const objective = ownObjective(model, data);
  const tensors = tensorsOf(model);
  if (!areEqual(start, ownFirstWeights(model, seed))) impure('firstWeights');
  const samples = drawBatch(data.labels.length, makeStream('purity'));
  const limit = { timeoutUs, inputBytes: start.byteLength };
  for (const name of ['gradients', 'evaluate']) {
    const answer = (): { readonly loss: string; readonly gradient: Float32Array } => {
      const weights = start.slice();
      const gradient = new Float32Array(start.length);
      const loss =
        name === 'evaluate'
          ? objective.evaluate(weights, samples)
          : objective.gradient(weights, samples, gradient, makeStream(name));
      return { loss: JSON.stringify(loss), gradient };
    };
    const firstAnswer = timed.call(`\`${name}\` of ${pathOfModule(model.module)}`, limit, answer);
    const secondAnswer = answer();
    if (firstAnswer.loss !== secondAnswer.loss || !areEqual(firstAnswer.gradient, secondAnswer.gradient)) impure(name);
  }
  const isDerived = exportOf(model)['hasAutomaticGradients'] === true;
  const wrong = isDerived ? undefined : wrongGradient(objective, tensors, start, data.labels.length);
  if (wrong !== undefined) refuseFile(model, `${wrong}; return the gradient of the batch's mean loss`);
  passedModels.add(key);
}
