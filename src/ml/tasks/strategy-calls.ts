/** Calls a function of a strategy of two functions, in TypeScript or in the trainer, with the tools of an own job. */
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { moduleOf } from '../../kernel/user-code/modules.ts';
import { describeValue, isObject } from '../../kernel/user-code/user-calls.ts';
import type { Dataset } from '../data/dataset.ts';
import type { Model } from '../models/models.ts';
import { untrainedTensorsOf } from '../models/tensor-kinds.ts';
import type { OwnJobInput } from '../own-jobs/job-input.ts';
import { callAndRead, type Callee } from '../own-jobs/job-task.ts';
import type { JobTools, ToolSource } from '../own-jobs/job-tools.ts';
import type { VectorPlaces } from '../own-jobs/job-values.ts';
import { scorePredictions, writePredictor } from '../own-jobs/predictor.ts';
import {
  checkTensors,
  findShapeDifference,
  isPlainTensor,
  joinTensors,
  listShapesOfModel,
  mapNamed,
  requireSoundValues,
  ResultRefused,
  type Named,
  type Shapes,
} from '../own-jobs/tensors.ts';
import { hasFunction, type Algorithm, type FunctionName } from '../strategies/algorithm.ts';
import { describeSizes, listDeclaredNames, readDeclarations } from '../strategies/declarations.ts';
import type { Strategy } from '../strategies/strategy.ts';
import { definitionSites, type TwoFunctionStrategy } from '../strategies/two-functions.ts';
import { copyValues, type Values } from '../strategies/values.ts';
import type { Evaluation } from '../training/evaluation.ts';
import type { HeldOutScores, WantedScores } from '../training/held-out-scores.ts';

/** A strategy that has an algorithm. */
export type AlgorithmStrategy = Strategy & { readonly algorithm: Algorithm };

/** The model and the round of a call. */
export interface CallBasis {
  readonly strategy: AlgorithmStrategy;
  readonly model: Model;
  readonly weights: BlobRef;
  readonly round: number;
}

/** What a call has beyond its basis. The defaults are those of the server, which has no rows. */
export interface CallParts extends Partial<Pick<OwnJobInput, 'worker' | 'settings' | 'rule'>> {
  readonly rowsOrigin?: ToolSource['rowsOrigin'];
  readonly values?: Values;
  readonly rows?: Dataset | null;
  /** Is called when the tool `aggregate` applies another rule than the mean. */
  readonly onRule?: () => void;
}

/** Where the result of each function has the tensors of the model. */
function findVectors({ sums }: Algorithm): VectorPlaces {
  const names = [
    'weights',
    'update',
    'personal',
    ...sums.flatMap(({ name, shape }) => (shape === 'model' ? [name] : [])),
  ];
  return { fields: Object.fromEntries(names.map((name) => [name, true])), rest: false };
}

/** Throws `TaskRefused` if the user's code has other names than the training expects of it. */
function findCallee(name: FunctionName, { strategy, model }: CallBasis): Callee {
  const { algorithm } = strategy;
  const who = `the function ${name}`;
  const declaredNames = listDeclaredNames(algorithm);
  if (algorithm.isInTrainer) {
    return { who, definedAt: undefined, run: { name, vectors: findVectors(algorithm), declaredNames } };
  }

  const definition = moduleOf(strategy.module!)['default'] as TwoFunctionStrategy & Values;
  const declared = readDeclarations(strategy.name, definition, describeSizes(model, algorithm.data, strategy.options));
  if (listDeclaredNames(declared).join() !== declaredNames.join() || !declared.functions.includes(name)) {
    throw new TaskRefused(`strategy ${strategy.name} has other names or functions than this training began with`);
  }
  const run = (given: never, tools: JobTools): unknown => definition[name]!(given, tools);
  return { who, definedAt: definitionSites.get(definition), run };
}

const serverSettings = { epochs: 1, batch: 1, rate: 0, momentum: 0 };

/** Gives what `read` makes of the function's result. Throws `TaskRefused`, with a line of the user's code. */
export function callStrategy<Read>(
  name: FunctionName,
  basis: CallBasis,
  { values, rows, rowsOrigin, onRule = () => {}, ...parts }: CallParts,
  context: TaskContext,
  read: (result: unknown) => Read,
): Read {
  const { strategy, model, weights, round } = basis;
  const { seed, data } = strategy.algorithm;
  // Every member of a committee must draw the same numbers, so none uses its own name.
  const input: OwnJobInput = {
    model,
    data,
    seed,
    round,
    worker: 'aggregator',
    tag: '',
    drawsBatchesByTag: false,
    given: { weights },
    on: name === 'local' ? 'train' : null,
    rows: null,
    settings: serverSettings,
    rule: { name: 'mean' },
    ...parts,
  };
  const source: ToolSource = {
    name,
    input,
    context,
    onRule,
    data: rows ?? undefined,
    rowsOrigin,
    values: { ...values, options: { ...strategy.options } },
    whyNoLabels: name === 'predict' ? 'predict gets no labels' : undefined,
  };
  return callAndRead(findCallee(name, basis), source, read);
}

/** The fields of a result, of which each must have one of these names. Throws `ResultRefused`. */
export function readFields(result: unknown, names: readonly string[]): Values {
  const expected = `{ ${[...new Set(names)].join(', ')} }`;
  if (!isObject(result) || Array.isArray(result) || isPlainTensor(result)) {
    throw new ResultRefused(`${describeValue(result)}, and must return values by name, of ${expected}`);
  }
  const unknown = Object.keys(result).find((name) => !names.includes(name));
  if (unknown === undefined) return result;
  throw new ResultRefused(`${describeValue(unknown)}, which the strategy does not declare: it may return ${expected}`);
}

/** The first values of all states. */
export function callStart(basis: CallBasis, context: TaskContext): Values {
  if (!hasFunction(basis.strategy, 'start')) return {};
  const { serverState, broadcast, addressed, workerState } = basis.strategy.algorithm;
  // A worker computes the first broadcast itself, perhaps rounds after the server, and must draw as the server did.
  return callStrategy('start', { ...basis, round: 1 }, {}, context, (result) => {
    const early = addressed.find((name) => isObject(result) && name in result);
    if (early !== undefined) {
      throw new ResultRefused(`${early}, but only combine addresses values, which are null in round 1`);
    }
    return copyValues(readFields(result, [...serverState, ...broadcast, ...workerState]));
  });
}

/** The numbers of some tensors in the order of their names. Throws `ResultRefused` unless they have these shapes. */
export function readShaped(
  value: unknown,
  what: string,
  shapes: Shapes,
  owner: string,
  spare: Named = {},
): Float32Array {
  const named = { ...spare, ...checkTensors(value, what) };
  const difference = findShapeDifference(
    mapNamed(named, ({ shape }) => shape),
    shapes,
    owner,
  );
  if (difference !== undefined) throw new ResultRefused(`${what} with ${difference}`);
  for (const [name, tensor] of Object.entries(named)) requireSoundValues(tensor, `${what}.${name}`);
  return joinTensors(named);
}

/** The numbers of a value that has the tensors of the model. An untrained one that it lacks is as in `usual`, or 0. */
export function readModelShaped(value: unknown, what: string, model: Model, usual?: Float32Array): Float32Array {
  const spare = untrainedTensorsOf(model).map(({ name, shape, offset, length }) => [
    name,
    { shape, values: usual?.subarray(offset, offset + length) ?? new Float32Array(length) },
  ]);
  return readShaped(value, what, listShapesOfModel(model), 'the model', Object.fromEntries(spare));
}

/** Scores the strategy's `predict` on some rows. `values` are what it gets beside the weights. */
export function scorePredictor(
  basis: CallBasis,
  values: Values,
  rows: Dataset,
  context: TaskContext,
  wanted?: WantedScores,
): Evaluation & HeldOutScores {
  return callStrategy('predict', basis, { values, rows }, context, (result) => scorePredictions(result, rows, wanted));
}

/** The blob of a model file that holds all that `predict` is given. */
export function writeStrategyPredictor(
  { strategy, model, weights }: Omit<CallBasis, 'round'>,
  values: Values,
  context: TaskContext,
): BlobRef {
  const input = { model, given: { weights }, delivers: { weights } };
  return writePredictor('predict', input, context, { ...values, options: strategy.options });
}
