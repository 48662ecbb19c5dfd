/**
 * A strategy as two functions: `local` at each worker, and `combine` at the aggregator. docs/learning/algorithms.md
 * describes them, and algorithm.ts is what a training knows of such a strategy.
 */
import type { JobTools } from '../own-jobs/job-tools.ts';
import type { Named, PlainTensor, Shapes } from '../own-jobs/tensors.ts';
import type { DefinitionSite } from '../own-jobs/user-lines.ts';
import type { StrategyOption } from './definition.ts';

/** Tensors, numbers and texts, also in lists and under names. It is null until a function has given it a value. */
export type StrategyValue = any;

type Fields<Name extends string> = Readonly<Record<Name, StrategyValue>>;

/** The shape of a sum: the tensors of the model, one tensor, or tensors by name. `[]` is a number. */
export type SumShape = 'model' | readonly number[] | Shapes;

/** What the shapes of the sums may depend on. `shapes` are those of the model's tensors. */
export type SumSizes<Option extends string = string> = Pick<JobTools, 'inputShape' | 'outputs'> & {
  readonly shapes: Shapes;
  readonly options: Readonly<Record<Option, number>>;
};

/** What every function of such a strategy is given. */
export interface GivenToAll<Tensor, Option extends string> {
  /** The shared model. */
  readonly weights: Named<Tensor>;
  readonly options: Readonly<Record<Option, number>>;
}

/** What `local` is given beside its state, and the state of the server. */
export interface GivenToLocal<Tensor, Option extends string> extends GivenToAll<Tensor, Option> {
  /** The id of this worker, such as `worker-03`. */
  readonly worker: string;
  /** Whether an earlier round has counted a state that this worker has lost. Its state then begins anew. */
  readonly isStateLost: boolean;
}

/** What `combine` is given beside the state of the server. */
export interface GivenToCombine<Tensor, Option extends string> extends GivenToAll<Tensor, Option> {
  /** Under `sums`: their weighted means, or the results of a robust rule. */
  readonly mean: Fields<string>;
  /** Each mean, multiplied by the weights of all counted workers. */
  readonly sum: Fields<string>;
  /** Under `replies`: the reply of each counted worker, in the order of their ids. `samples` is its weight. */
  readonly replies: readonly (Fields<string> & { readonly from: string; readonly samples: number })[];
  /** The number of workers that this round counts, and that of all workers. */
  readonly count: number;
  readonly workers: number;
  /** The weights of the counted workers, as a share of those of all workers. */
  readonly share: number;
  /** `training.serverRate`, after its schedule. */
  readonly rate: number;
}

/** A strategy needs `local` or `combine`. The other one is then that of FedAvg. */
export interface TwoFunctionStrategy<
  Option extends string = string,
  Server extends string = string,
  Sent extends string = string,
  Own extends string = string,
  Worker extends string = string,
  Tensor = PlainTensor,
  Tools = JobTools,
> {
  readonly options?: Readonly<Record<Option, StrategyOption>>;
  /** The names that only `combine` keeps. */
  readonly serverState?: readonly Server[];
  /** The names that `combine` keeps, and that every worker gets. */
  readonly broadcast?: readonly Sent[];
  /** The names under which `combine` keeps a value for each worker, by its id. A worker gets only its own. */
  readonly addressed?: readonly Own[];
  /** The names that each worker keeps. The name `personal` is a model, which is scored and saved. */
  readonly workerState?: readonly Worker[];
  /** What `local` returns to be added up. A name in a list has the shape of the model. The default is `['update']`. */
  readonly sums?:
    | readonly string[]
    | Readonly<Record<string, SumShape>>
    | ((sizes: SumSizes<NoInfer<Option>>) => Readonly<Record<string, SumShape>>);
  /** In place of `sums`: what `local` returns for `combine` to see singly, in any shape. */
  readonly replies?: readonly string[];
  /** The weight of a worker: its number of rows, which is the default, or 1. */
  readonly weighs?: 'rows' | 'equally';
  /** Gives the first values of any state. `weights` are those of the first round of the node that needs them. */
  start?(given: GivenToAll<Tensor, Option>, tools: Tools): Partial<Fields<NoInfer<Server | Sent | Worker>>>;
  /** Returns the sums or replies, and any state that changes. Trained `weights` may take the place of `update`. */
  local?(given: GivenToLocal<Tensor, Option> & Fields<Sent | Own | Worker>, tools: Tools): Fields<string>;
  /** Returns the next `weights`, and any state that changes. */
  combine?(
    given: GivenToCombine<Tensor, Option> & Fields<Server | Sent | Own>,
    tools: Tools,
  ): Partial<Fields<NoInfer<'weights' | Server | Sent | Own>>>;
  /** Returns the outputs for the rows of `tools.rows()`, where the weights alone do not predict. */
  predict?(given: GivenToAll<Tensor, Option> & Fields<Sent | Own | Worker>, tools: Tools): Tensor;
}

/** The type of `defineStrategy` for strategies of two functions over some kind of tensors. */
export type TwoFunctionMaker<Tensor, Tools> = <
  Option extends string = never,
  const Server extends string = never,
  const Sent extends string = never,
  const Own extends string = never,
  const Worker extends string = never,
>(
  definition: TwoFunctionStrategy<Option, Server, Sent, Own, Worker, Tensor, Tools>,
) => TwoFunctionStrategy<Option, Server, Sent, Own, Worker, Tensor, Tools>;

/** Whether a definition has that form. */
export const hasTwoFunctions = (definition: object): definition is TwoFunctionStrategy =>
  'local' in definition || 'combine' in definition;

/** Where the user's code defines each such strategy, for messages. */
export const definitionSites = new WeakMap<object, DefinitionSite | undefined>();
