/**
 * What the learning tasks accept, as schemas: the contract between roles and src/ml.
 *
 * Parts of these values come from messages, so every bound that keeps a task finite is here.
 * A model blob, an update and a position of the quadratic model are float32 vectors (see models.ts and floats.ts);
 * shards and test sets are encoded datasets (see dataset.ts).
 */
import * as Exit from 'effect/Exit';
import * as Schema from 'effect/Schema';
import { limits } from '../../kernel/limits.ts';
import { Compression } from '../compression/compression.ts';
import { samplesUnitMax } from '../merging/merge.ts';
import { Model } from '../models/models.ts';
import { AggregationRule } from '../rules/aggregation-rule.ts';
import { Strategy } from '../strategies/strategy.ts';
import { optimizerNames } from '../training/optimizer.ts';

export const integer = (minimum: number, maximum: number) => Schema.Int.check(Schema.isBetween({ minimum, maximum }));
const number = (minimum: number, maximum: number) => Schema.Finite.check(Schema.isBetween({ minimum, maximum }));

export const Blob = Schema.Struct({
  blob: Schema.String.check(Schema.isPattern(/^[0-9a-f]{64}$/u)),
  bytes: integer(0, limits.modelBlobBytesMax),
});
export const Seed = integer(0, Number.MAX_SAFE_INTEGER);
export const Round = integer(0, Number.MAX_SAFE_INTEGER);
/** The weight of an update or of a sum of updates, in samples. A merge refuses more than it can weigh. */
const Samples = integer(1, Number.MAX_SAFE_INTEGER);

/** `learning/first-weights`: gives `{ weights }`. If `start` is given, its weights are used. */
export const FirstWeightsInput = Schema.Struct({
  model: Model,
  seed: Seed,
  start: Schema.NullOr(Blob).pipe(Schema.withDecodingDefaultKey(Exit.succeed(null))),
});

export const localStepsMax = 100_000;

/** β of a worker's momentum. At 1, the momentum would stay 0. */
export const WorkerMomentum = Schema.Finite.check(Schema.isGreaterThanOrEqualTo(0), Schema.isLessThan(1));

/** See `OptimizerOptions`. */
export const GradientNormMax = number(0.000_001, 1_000_000);

/** The largest `L2Penalty`. */
export const penaltyMax = 1_000;

/** The weight decay of a shard of one row. */
export const L2Penalty = number(0, penaltyMax);

/** The inputs that a backdoor's trigger sets. A value is a pixel from 0 to 255, or else a number as the model sees it. */
export type Trigger = typeof Trigger.Type;
const Trigger = Schema.Array(Schema.Struct({ input: integer(0, 1_000_000), value: Schema.Finite }));

/** See attacks/backdoor.ts. */
export type Backdoor = typeof Backdoor.Type;
const Backdoor = Schema.Struct({
  target: integer(0, 65_535),
  trigger: Trigger,
  share: number(0, 1),
  factor: number(0, 1e6),
});

/** `learning/train`: gives a `TrainResult` (local-training.ts). */
export const TrainInput = Schema.Struct({
  model: Model,
  weights: Blob,
  /** Null for the quadratic model. */
  shard: Schema.NullOr(Blob),
  seed: Seed,
  worker: Schema.String,
  round: Round,
  /** See `LocalTrainingOptions`. */
  tag: Schema.optionalKey(Schema.String),
  epochs: integer(1, 1_000),
  /**
   * Replaces `epochs` by a number of full batches. They continue the worker's passes over the shard from its earlier
   * rounds.
   */
  steps: Schema.optionalKey(integer(1, localStepsMax)),
  /** Takes the batches of `steps` in their order. Otherwise the samples of all steps are shuffled together. */
  keepsOrder: Schema.optionalKey(Schema.Literal(true)),
  /**
   * If present, the result has the optimiser's state. The value is the state from the previous result, or null at
   * first.
   */
  optimizerState: Schema.optionalKey(Schema.NullOr(Schema.Struct({ moments: Blob, steps: Round }))),
  batch: integer(1, 65_536),
  rate: number(0, 1_000),
  momentum: number(0, 1),
  /** If present, the update is the momentum that the worker keeps between rounds: see worker-momentum.ts. */
  workerMomentum: Schema.optionalKey(WorkerMomentum),
  /** Set for an attacker that holds no data. Nothing is trained: the update is 0, and weighs this many samples. */
  claimedSamples: Schema.optionalKey(Samples),
  /** If present, an update is refused if most of it would be lost to rounding in a sum with this unit. */
  samplesUnit: Schema.optionalKey(integer(1, samplesUnitMax)),
  /** Flipped labels are an attack: see attacks/flipped-labels.ts. */
  labels: Schema.optionalKey(Schema.Literals(['given', 'flipped'])),
  backdoor: Schema.optionalKey(Backdoor),
  optimizer: Schema.optionalKey(Schema.Literals(optimizerNames)),
  weightDecay: Schema.optionalKey(number(0, 1_000)),
  /** This value, divided by the rows of the shard, is added to `weightDecay`. */
  l2Penalty: Schema.optionalKey(L2Penalty),
  /** Raises the weight decay of the mlp, depending on its loss and its weights: see training/weight-decay.ts. */
  adaptivePenalty: Schema.optionalKey(L2Penalty),
  gradientNormMax: Schema.optionalKey(GradientNormMax),
  strategy: Schema.optionalKey(Strategy),
  /** In place of a strategy: adds `strength / 2 · ‖w − weights‖²` to the loss. */
  near: Schema.optionalKey(Schema.Struct({ weights: Blob, strength: number(0, 1_000) })),
  /** Whether the result also has the trained `weights`. */
  addsWeights: Schema.optionalKey(Schema.Boolean),
  /** What the strategy's server sent with the model. */
  broadcast: Schema.optionalKey(Blob),
  /** What it sent to this worker alone. */
  addressed: Schema.optionalKey(Blob),
  /** Set if a round has counted a state that the worker no longer has. */
  isStateLost: Schema.optionalKey(Schema.Literal(true)),
  /** At a site: the rows on which a personal model is scored. */
  test: Schema.optionalKey(Schema.NullOr(Blob)),
  /** The `kept` field of this worker's previous training result. */
  kept: Schema.optionalKey(
    Schema.Struct({
      state: Schema.optionalKey(Blob),
      personal: Schema.optionalKey(Blob),
      trainer: Schema.optionalKey(Blob),
      momentum: Schema.optionalKey(Blob),
    }),
  ),
  /** The share of the shard that is not trained on. */
  heldOut: Schema.optionalKey(number(0, 1)),
  /** Asks for the training metrics, or also for the worker's own model. */
  measure: Schema.optionalKey(Schema.Literals(['training', 'models'])),
  /** Whether the result has a `report`. */
  isReported: Schema.optionalKey(Schema.Boolean),
});

/**
 * With these fields, a task that makes a model applies the strategy's server step. Its result then includes the
 * strategy's `state` and `broadcast`, if the strategy has them.
 */
const serverFields = {
  strategy: Schema.optionalKey(Strategy),
  serverRate: Schema.optionalKey(Schema.Finite),
  /** For an algorithm: the number of counted workers. Under DP-FedAvg, the expected number replaces it. */
  count: Schema.optionalKey(number(0, limits.nodesMax)),
  /** For an algorithm: the aggregator that asks. It keeps a simulation from giving one member's result to the others. */
  member: Schema.optionalKey(Schema.String),
  /** See `PartialSum`. */
  samplesUnit: Schema.optionalKey(integer(1, samplesUnitMax)),
  /** Null before the first step. It also holds the memory of a user's rule: see stored-memory.ts. */
  state: Schema.optionalKey(Schema.NullOr(Blob)),
} as const;

/** The updates of one round, one for each worker. Their order does not affect the result. */
const Updates = Schema.Array(Schema.Struct({ update: Blob, samples: Samples, worker: Schema.String })).check(
  Schema.isMinLength(1),
  Schema.isMaxLength(limits.nodesMax),
);

/**
 * `learning/merge`: gives `{ weights }`. It is refused if any update is unmergeable, or if there are too few for the
 * rule.
 */
export const MergeInput = Schema.Struct({
  ...serverFields,
  model: Model,
  weights: Blob,
  /**
   * The model before `weights`, from which centered clipping derives the previous aggregate; null in the first round.
   */
  before: Schema.NullOr(Blob),
  updates: Updates,
  compression: Schema.optionalKey(Compression),
  /** Only the mean weights updates by their samples. */
  rule: AggregationRule,
  round: Schema.optionalKey(Round),
});

/**
 * `learning/sum-updates`: gives `{ sum, samples, fingerprint, counted, refused }`, where `sum` is a packed
 * sum (see packed-sums.ts) of the counted updates, or null if there are none.
 * `learning/inspect-updates`: gives `{ counted, refused }`.
 */
export const UpdatesInput = Schema.Struct({
  model: Model,
  seed: Seed,
  round: Round,
  updates: Updates,
  strategy: serverFields.strategy,
  samplesUnit: serverFields.samplesUnit,
  compression: MergeInput.fields.compression,
});

/**
 * `learning/merge-sums`: gives `{ weights, total, samples, fingerprint }`. The order of the parts does not affect the
 * result.
 */
export const MergeSumsInput = Schema.Struct({
  ...serverFields,
  model: Model,
  weights: Blob,
  seed: Seed,
  round: Round,
  parts: Schema.Array(Schema.Struct({ member: Schema.String, sum: Blob, samples: Samples })).check(
    Schema.isMinLength(1),
    Schema.isMaxLength(limits.nodesMax),
  ),
});

/** `learning/apply-sum`: gives `{ weights, fingerprint }`. */
export const ApplySumInput = Schema.Struct({
  ...serverFields,
  model: Model,
  weights: Blob,
  seed: Seed,
  round: Round,
  total: Blob,
  samples: Samples,
});

/** `learning/evaluate`: gives `{ accuracy, loss }`. */
export const EvaluateInput = Schema.Struct({
  model: Model,
  weights: Blob,
  /** The test set; null for the quadratic model, and where a site's trainer reads it. */
  test: Schema.NullOr(Blob),
  /** The training seed; only the quadratic model uses it. */
  seed: Seed,
  /** The state that the site's trainer has kept from its last training. */
  kept: Schema.optionalKey(Blob),
  /** At a site: the node that evaluates, and the round of the model. */
  worker: Schema.optionalKey(TrainInput.fields.worker),
  round: Schema.optionalKey(Round),
  /** Set where the strategy's `predict` takes the place of the model. */
  predictor: Schema.optionalKey(Schema.Struct({ strategy: Strategy, broadcast: Schema.NullOr(Blob) })),
  /** Whether the result also has `HeldOutSums`. */
  wantsSums: Schema.optionalKey(Schema.Boolean),
  /** These two fields apply only with `wantsSums`. See `WantedScores`. */
  wantsAllFigures: Schema.optionalKey(Schema.Boolean),
  groupMin: Schema.optionalKey(Schema.Int.check(Schema.isGreaterThanOrEqualTo(1))),
});
