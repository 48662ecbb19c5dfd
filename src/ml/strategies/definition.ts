/**
 * What a strategy is: pure functions that run before and after a worker's training, and at the server's step.
 *
 * Every vector has one number for each parameter of the model. A function gets copies, which it may change. The
 * built-in strategies (built-in.ts) and users' strategies have the same form, which docs/reference/topics/algorithms.md
 * describes. A user's strategy may instead have the form of two-functions.ts.
 */
import { isObject } from '../../kernel/user-code/user-calls.ts';
import { findCaller } from '../own-jobs/user-lines.ts';
import type { optimizerNames } from '../training/optimizer.ts';
import { definitionSites, hasTwoFunctions, type TwoFunctionStrategy } from './two-functions.ts';

export type NumericVector = Float32Array | Float64Array | readonly number[];

/** A tensor of the model, with the offset of its values in every vector. */
export interface StrategyTensor {
  readonly name: string;
  readonly shape: readonly number[];
  readonly offset: number;
  readonly length: number;
  /** Whether the tensor belongs to a normalisation layer. */
  readonly normalisation: boolean;
  /** False for a tensor without a gradient, such as running statistics. */
  readonly trainable: boolean;
}

/** The input common to all functions of a strategy. */
export interface StrategyInput<Option extends string = string, State extends string = string> {
  /** From 1. */
  readonly round: number;
  readonly options: Readonly<Record<Option, number>>;
  readonly tensors: readonly StrategyTensor[];
  /** The model that the round began with; at a worker, with its personal layers. */
  readonly weights: Float32Array;
  /** The vectors that the server or the worker keeps from round to round; zeros at first. */
  readonly state: Readonly<Record<State, Float32Array>>;
  /** The learning rate of the server or the worker in this round, after its schedule. */
  readonly rate: number;
}

/** What a strategy sees at a worker before its local training. */
export interface BeforeTraining<Option extends string = string, State extends string = string> extends StrategyInput<
  Option,
  State
> {
  readonly worker: string;
  /** The vector of the server's state that the strategy broadcasts; zeros at first. */
  readonly broadcast: Float32Array;
}

/** What a strategy sees at a worker after its local training. */
export interface AfterTraining<Option extends string = string, State extends string = string> extends BeforeTraining<
  Option,
  State
> {
  /** The trained weights minus `weights`. */
  readonly update: Float32Array;
  readonly steps: number;
  readonly momentum: number;
  readonly samples: number;
  readonly loss: number;
}

/** What a strategy sees at the server when it computes a round's model. */
export interface ServerStep<Option extends string = string, State extends string = string> extends StrategyInput<
  Option,
  State
> {
  /** The result of the aggregation rule. */
  readonly update: Float64Array;
  /** The mean of the workers' reports; zeros if the strategy has no reports. */
  readonly report: Float64Array;
  /** The share of all training samples that the merged updates were trained on, up to 1. */
  readonly share: number;
}

/** Changes to the objective of a worker. */
export interface LocalObjective {
  /** μ of a term μ/2 · ‖w − weights‖² in the loss. */
  readonly proximal?: number;
  /** Added to every gradient. */
  readonly correction?: NumericVector;
}

type NewState<State extends string> = { readonly state?: Readonly<Partial<Record<NoInfer<State>, NumericVector>>> };

/** A number that a scenario may set: its default, alone or with bounds. */
export type StrategyOption = number | { readonly default: number; readonly min?: number; readonly max?: number };

/** Every part is optional: `{}` is FedAvg. */
export interface StrategyDefinition<
  Option extends string = string,
  Server extends string = string,
  Worker extends string = string,
> {
  readonly options?: Readonly<Record<Option, StrategyOption>>;
  /** The default of `training.serverRate`; 1 where it is left out. */
  readonly serverRate?: number;
  /** Names of the vectors that the committee keeps with the model. */
  readonly serverState?: readonly Server[];
  /** The server state vector that is sent to workers with the model. */
  readonly broadcast?: NoInfer<Server>;
  /** Names of the vectors that each worker keeps on its disk. */
  readonly workerState?: readonly Worker[];
  /** Whether `afterTraining` gives a second vector, `report`, which travels with the update. */
  readonly reports?: boolean;
  /** The workers' optimiser, if the strategy works with only one optimiser. */
  readonly optimizer?: (typeof optimizerNames)[number];
  /** Whether each worker keeps this tensor to itself. */
  personal?(tensor: StrategyTensor): boolean;
  beforeTraining?(input: BeforeTraining<Option, Worker>): LocalObjective;
  afterTraining?(
    input: AfterTraining<Option, Worker>,
  ): NewState<Worker> & { readonly update?: NumericVector; readonly report?: NumericVector };
  /** Computes the next model. By default it is weights + rate · update. */
  serverStep?(input: ServerStep<Option, Server>): NewState<Server> & { readonly weights: NumericVector };
}

/**
 * Defines an algorithm, as the default export of the file that `training.strategy` names. `local` runs at each worker,
 * and `combine` at the aggregator.
 *
 * @example
 * ```ts
 * import { defineStrategy } from 'orrery/ml';
 *
 * export default defineStrategy({
 *   local: ({ weights }, { minimize, modelGradients }) => minimize(weights, modelGradients),
 *   combine: ({ weights, mean }, { weightedSum }) => ({ weights: weightedSum(weights, [0.5, mean.update]) }),
 * });
 * ```
 */
export function defineStrategy<
  Option extends string = never,
  const Server extends string = never,
  const Sent extends string = never,
  const Own extends string = never,
  const Worker extends string = never,
>(
  definition: TwoFunctionStrategy<Option, Server, Sent, Own, Worker> & ({ local: unknown } | { combine: unknown }),
): TwoFunctionStrategy<Option, Server, Sent, Own, Worker>;
/**
 * Defines a strategy that keeps the built-in training, and changes the vectors before and after it.
 *
 * @example
 * ```ts
 * import { defineStrategy } from 'orrery/ml';
 *
 * export default defineStrategy({
 *   options: { damping: 0.5 },
 *   serverStep: ({ weights, update, options }) => ({
 *     weights: weights.map((weight, index) => weight + options.damping * update[index]!),
 *   }),
 * });
 * ```
 */
export function defineStrategy<
  Option extends string = never,
  const Server extends string = never,
  const Worker extends string = never,
>(definition: StrategyDefinition<Option, Server, Worker>): StrategyDefinition<Option, Server, Worker>;
export function defineStrategy(definition: object): object {
  if (isObject(definition) && hasTwoFunctions(definition)) definitionSites.set(definition, findCaller(defineStrategy));
  return definition;
}
