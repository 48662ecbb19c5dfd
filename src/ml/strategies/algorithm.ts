/**
 * What a training knows of a strategy of two functions: its declarations, as data. A strategy in TypeScript and one in a
 * trainer have the same, so only the call of a function differs between them (tasks/strategy-calls.ts).
 */
import * as Schema from 'effect/Schema';
import type { Model } from '../models/models.ts';
import type { Range } from '../models/tensor-kinds.ts';
import { countNumbers, listShapesOfModel, type Shapes } from '../own-jobs/tensors.ts';
import { addUp } from '../training/held-out-sums.ts';
import type { SumShape } from './two-functions.ts';

/** The most names in one list. */
export const namesMax = 64;

const Names = Schema.Array(Schema.String).check(Schema.isMaxLength(namesMax));
const Shape = Schema.Array(Schema.Int.check(Schema.isGreaterThanOrEqualTo(0)));

export const SumShapeSchema = Schema.Union([Schema.Literal('model'), Shape, Schema.Record(Schema.String, Shape)]);
export const functionNames = ['start', 'local', 'combine', 'predict'] as const;
export type FunctionName = (typeof functionNames)[number];

/** The lists of names, which say where each value goes. */
export const nameLists = {
  serverState: Names,
  broadcast: Names,
  addressed: Names,
  workerState: Names,
  replies: Names,
} as const;

export const Algorithm = Schema.Struct({
  ...nameLists,
  functions: Schema.Array(Schema.Literals(functionNames)),
  isInTrainer: Schema.Boolean,
  /** In the order of a worker's vector: `update`, the others with the model's shape, and then the rest. */
  sums: Schema.Array(Schema.Struct({ name: Schema.String, shape: SumShapeSchema })).check(Schema.isMaxLength(namesMax)),
  weighs: Schema.Literals(['rows', 'equally']),
  workers: Schema.Int,
  seed: Schema.Int,
  /** Null for the quadratic model, and for a trainer that reads its own data. */
  data: Schema.NullOr(
    Schema.Struct({
      shape: Shape,
      classes: Schema.Int,
      predict: Schema.Literals(['classes', 'numbers', 'text']),
      vocabulary: Schema.optionalKey(Schema.Int),
      isText: Schema.optionalKey(Schema.Boolean),
    }),
  ),
});
export type Algorithm = typeof Algorithm.Type;

type MayHaveAlgorithm = { readonly algorithm?: Algorithm } | undefined;

export const hasFunction = (
  strategy: { readonly algorithm?: Pick<Algorithm, 'functions'> } | undefined,
  name: FunctionName,
): boolean => strategy?.algorithm?.functions.includes(name) === true;

/** Whether workers send single replies, and no vector of a known length. */
export const sendsReplies = (strategy: MayHaveAlgorithm): boolean => (strategy?.algorithm?.replies.length ?? 0) > 0;

/** Whether a worker's vector begins with a change of the model. */
export const sendsUpdate = (strategy: MayHaveAlgorithm): boolean =>
  strategy?.algorithm === undefined || strategy.algorithm.sums[0]?.name === 'update';

/** Whether `predict` gets something of a single worker, so that there is no shared model to score. */
export function predictsPersonally(strategy: MayHaveAlgorithm): boolean {
  if (!hasFunction(strategy, 'predict')) return false;
  const { workerState, addressed } = strategy!.algorithm!;
  return workerState.length + addressed.length > 0;
}

/** Whether each worker has a model or a predictor of its own. */
export const hasPersonalModels = (strategy: MayHaveAlgorithm): boolean =>
  predictsPersonally(strategy) || strategy?.algorithm?.workerState.includes('personal') === true;

/** Whether `predict` takes the place of the shared model. */
export const hasSharedPredictor = (strategy: MayHaveAlgorithm): boolean =>
  hasFunction(strategy, 'predict') && !predictsPersonally(strategy);

/** A sum with its place in a worker's vector. A single tensor has the name `''` among the `shapes`. */
export interface PlacedSum extends Range {
  readonly name: string;
  readonly shape: SumShape;
  readonly shapes: Shapes;
}

export function placeSums({ sums }: Algorithm, model: Model): PlacedSum[] {
  let end = 0;
  return sums.map(({ name, shape }) => {
    const shapes =
      shape === 'model' ? listShapesOfModel(model) : Array.isArray(shape) ? { '': shape } : (shape as Shapes);
    const length = countNumbers(shapes);
    return { name, shape, shapes, length, offset: (end += length) - length };
  });
}

/** The numbers in a worker's vector behind those sums that have the model's shape. */
export function countOtherNumbers(strategy: MayHaveAlgorithm, model: Model): number {
  if (strategy?.algorithm === undefined) return 0;
  return addUp(placeSums(strategy.algorithm, model).map(({ shape, length }) => (shape === 'model' ? 0 : length)));
}
