/**
 * Builds the commands that start the computations of a node that trains, and declares the types of their results. Each
 * command takes a `key`, by which the role recognises the result.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { ComputeCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { hyperparametersOf } from '../../../ml/strategies/schedules.ts';
import type { TrainResult } from '../../../ml/tasks/local-training.ts';
import { askTrainerForOutputs } from './observations.ts';
import { learnersOf, type LearnerOptions } from './options.ts';

const command = (name: string, key: string, input: object): ComputeCommand => ({
  type: 'compute',
  task: `learning/${name}`,
  key,
  input: input as ValueMap,
});

/** Gives `{ weights }`, the same at every node. */
export const firstWeightsCommand = ({ model, seed, start }: LearnerOptions, key: string): ComputeCommand =>
  command('first-weights', key, { model, seed, start });

/** The shard is null for the quadratic model. A node with 0 samples has nothing to train on. */
export type OwnShard = { readonly shard: BlobRef | null; readonly samples: number };

/** Gives an `OwnShard`. */
export function shardCommand(options: LearnerOptions, key: string, worker: NodeId): ComputeCommand {
  const { model, train, seed, partition } = options;
  return command('cut-shard', key, { model, train, seed, partition, workers: learnersOf(options), worker });
}

export type StoredOptimizerState = NonNullable<TrainResult['optimizerState']>;

export interface LocalSteps {
  readonly worker: NodeId;
  readonly weights: BlobRef;
  readonly shard: BlobRef | null;
  /** From 1. It decides the learning rate, and the samples unless `turn` is given. */
  readonly round: number;
  /** Which of its trainings this is, from 1, for a worker that does not train once in every round. */
  readonly turn?: number;
  /**
   * The optimiser's state from the previous result, or null at first. If it is left out, the optimiser starts from 0
   * each time.
   */
  readonly optimizerState?: StoredOptimizerState | null;
}

/** `update` is the weights after the steps minus those before; `samples` is the size of the shard. */
export type TrainedUpdate = Pick<TrainResult, 'update' | 'samples' | 'loss' | 'optimizerState'>;

/** Takes `localSteps` steps, and gives a `TrainedUpdate`. */
export function trainCommand(options: LearnerOptions, key: string, steps: LocalSteps): ComputeCommand {
  const { model, seed, localSteps, optimizer = 'sgd', momentum } = options;
  const { worker, weights, shard, round, turn = round, optimizerState } = steps;
  const hasState = optimizerState !== undefined && (optimizer !== 'sgd' || momentum > 0);
  return command('train', key, {
    model,
    seed,
    worker,
    weights,
    shard,
    round: turn,
    steps: localSteps,
    ...hyperparametersOf({ ...options, localEpochs: 1 }, round),
    ...(hasState && { optimizerState }),
  });
}

/** Gives what `roundEvaluated` takes. `round` is that of the weights. */
export function evaluateCommand(
  options: LearnerOptions,
  key: string,
  weights: BlobRef,
  round: number = 0,
): ComputeCommand {
  const { model, test, seed } = options;
  return command('evaluate', key, {
    model,
    weights,
    test,
    seed,
    ...askTrainerForOutputs(options, round >= options.rounds),
  });
}

/** Only a method with error feedback gives a residual. */
export type Compressed = { readonly update: BlobRef; readonly residual?: BlobRef };

export interface UpdateToSend {
  readonly update: BlobRef;
  /** The residual from the previous result, or null at first. */
  readonly residual: BlobRef | null;
  /** These two key the draws of stochastic rounding. */
  readonly worker: NodeId;
  readonly round: number;
}

/** Gives a `Compressed`. Only for options with a `compression`: without one, the update is sent as it is. */
export const compressCommand = (
  { model, seed, compression }: LearnerOptions,
  key: string,
  update: UpdateToSend,
): ComputeCommand => command('compress-update', key, { model, seed, compression, ...update });
