/**
 * The part of `learning/merge` that a robust rule does: it reads what the rule needs beside the updates, and runs the
 * rule.
 */
import { childKey, numberedKey, seedKey } from '../../kernel/draws.ts';
import { TaskRefused, type TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';
import { moduleOf } from '../../kernel/user-code/modules.ts';
import { faultOfDelta, requireMergeable, type WeightedUpdate } from '../merging/merge.ts';
import { forwardOperations, parameterCount, type Model } from '../models/models.ts';
import { evaluateQuadratic } from '../models/quadratic.ts';
import { applyUpdate, clearRanges, isNeverSent, untrainedTensorsOf, wideTensorsOf } from '../models/tensor-kinds.ts';
import { aggregateUpdates, fitRule, hasBuckets, type RobustRule, type RuleAids } from '../rules/aggregation-rule.ts';
import { runOwnRule } from '../rules/own-rule.ts';
import type { RootTraining } from '../rules/root-training.ts';
import { copyMemory, isEmptyMemory, type RuleMemory } from '../rules/rule-memory.ts';
import { aggregationWork } from '../rules/rule-work.ts';
import { makeScore, refuseScore, type Score } from '../rules/server-score.ts';
import { trimmedMean } from '../rules/trimmed-mean.ts';
import { aggregateBeside, unmovedRanges, usesNorms, withoutRanges } from '../rules/untrained-tensors.ts';
import { hyperparametersOf } from '../strategies/schedules.ts';
import { personalTensorsOf, type Strategy } from '../strategies/strategy.ts';
import { streamOf, type Stream } from '../streams.ts';
import { evaluateLocally, trainLocally } from '../training/local-training.ts';
import { inSteps } from './local-training.ts';
import { readDataset, readVector } from './task-blobs.ts';

/** The fields of a task's input that rules read. */
export interface RuleInput {
  readonly model: Model;
  readonly weights: BlobRef;
  /** The model before `weights`; null in the first round. */
  readonly before: BlobRef | null;
  /** Given where `readsRound` says so. */
  readonly round?: number;
  readonly strategy?: Strategy;
  /** Given where a strategy moves the model by something other than the aggregate. */
  readonly lastAggregate?: Float32Array | undefined;
  /** The memory of a user's rule, which the committee's merge changes in place. Without it, the rule may keep none. */
  readonly memory?: RuleMemory;
}

/** What a rule knows of earlier rounds. */
export interface RulePast {
  readonly lastAggregate: Float32Array | undefined;
  readonly memory: RuleMemory;
}

type RoundPast = RulePast & { readonly round: number };

/** One application of a rule by a committee, as an analysis sees it. */
export interface WatchedMerge {
  readonly rule: RobustRule;
  readonly round: number;
  readonly updates: readonly WeightedUpdate[];
  /** A copy of what the rule knew before this merge. */
  readonly past: RulePast;
  readonly result: Float32Array;
  /**
   * Runs the rule on other updates, with the same weights, round and rows of the server, and changes `past.memory` in
   * place. It reads no blob, so it also works after the task has ended.
   */
  readonly applyAgain: (updates: readonly WeightedUpdate[], past: RulePast, random: Stream) => Float32Array;
}

/** The context of a task whose merges an analysis watches. */
export interface WatchingContext extends TaskContext {
  readonly watchMerge?: (merge: WatchedMerge) => void;
}

/** Estimated floating-point operations of `aggregateByRule` for `count` updates, over all coordinates. */
export function workOfRule(rule: RobustRule, { model }: Pick<RuleInput, 'model'>, count: number): number {
  const root = rule.name === 'fltrust' ? rule.root : undefined;
  const training = root === undefined ? 0 : 3 * forwardOperations(model) * countRootSamples(root);
  // A rule is taken to score each update, and the model without any.
  const scoring = rule.name === 'file' && rule.root ? (count + 1) * forwardOperations(model) * rule.root.samples : 0;
  return aggregationWork(rule, count, parameterCount(model)) + training + scoring;
}

/** How many samples the committee's training of one round goes through. */
function countRootSamples({ samples, batch, localEpochs, localSteps }: RootTraining): number {
  return localSteps === undefined ? samples * localEpochs : Math.min(batch, samples) * localSteps;
}

/** Aggregates updates, which must be in id order and enough for the rule. Throws `UpdateRefused` or `TaskRefused`. */
export function aggregateByRule(
  rule: RobustRule,
  input: RuleInput,
  updates: readonly WeightedUpdate[],
  context: TaskContext,
): Float32Array {
  const wide = wideTensorsOf(input.model);
  for (const update of updates) requireMergeable(update, wide);
  return ruleOfRound(rule, input, context, 'committee')(updates);
}

/**
 * Merges the reports of a strategy. A rule's radius or trusted update fits changes of weights only, while the trimmed
 * mean holds for vectors of any meaning. FLTrust and SignGuard work without `byzantine`, and then trim down to the
 * median.
 */
export function aggregateReports(rule: RobustRule, reports: readonly Float32Array[]): Float32Array {
  const { name, byzantine } = fitRule(rule, reports.length);
  const most = Math.floor((reports.length - 1) / 2);
  const isUntold = byzantine === 0 && (name === 'fltrust' || name === 'signguard');
  return trimmedMean(reports, isUntold ? most : Math.min(byzantine, most));
}

/**
 * Binds a rule to one round's inputs. An adversary that simulates the rule uses its own random numbers, not the
 * committee's, and an empty memory for each try.
 */
export function ruleOfRound(
  rule: RobustRule,
  input: RuleInput,
  context: WatchingContext,
  user: 'committee' | 'adversary',
): (updates: readonly WeightedUpdate[]) => Float32Array {
  const { model, round = 1 } = input;
  const lasting = context.watchMerge === undefined ? context : withOwnBytes(context);
  const weights = readVector(model, input.weights, 'weights', lasting);
  const before = input.before === null ? undefined : readVector(model, input.before, 'weights before', context);
  const lastAggregate = input.lastAggregate ?? before?.map((earlier, index) => weights[index]! - earlier);
  const untrained = untrainedTensorsOf(model);
  const hidden = untrained.filter((tensor) => usesNorms(rule) || isNeverSent(tensor) || tensor.kind === 'counter');
  const root = rule.name === 'fltrust' ? rootUpdateOf(rule, input, weights, context) : undefined;
  const score = rule.name === 'file' ? prepareScore(rule, model, weights, lasting) : undefined;
  const key = numberedKey(childKey(childKey(seedKey(rule.seed ?? 0, 0), 'aggregate'), user), round);
  const apply = (updates: readonly WeightedUpdate[], past: RoundPast, stream: Stream): Float32Array => {
    const { byzantine } = fitRule(rule, updates.length);
    const trusted = rule.name === 'monna' ? updates.findIndex(({ worker }) => worker === rule.trustedWorker) : -1;
    const own: RuleAids['own'] =
      rule.name !== 'file' || score === undefined
        ? undefined
        : (vectors) =>
            runOwnRule(
              rule.file,
              moduleOf(rule.module),
              vectors,
              {
                ...past,
                weights,
                score,
                byzantine,
                options: rule.options,
                random: stream,
                senders: hasBuckets(rule) ? [] : updates.map(({ worker, samples }) => ({ worker, samples })),
              },
              wideTensorsOf(model),
            );
    const aids = { stream, root, own, trusted: trusted < 0 ? undefined : trusted };
    const deltas = updates.map(({ delta }) => delta);
    const centre = past.lastAggregate && withoutRanges(past.lastAggregate, hidden);
    const aggregate = aggregateBeside(hidden, deltas, (shown) => aggregateUpdates(rule, shown, centre, aids));
    return withoutRanges(aggregate, unmovedRanges(untrained, deltas, byzantine));
  };

  const applyAgain: WatchedMerge['applyAgain'] = (updates, past, stream) => apply(updates, { ...past, round }, stream);
  if (user === 'adversary') {
    return (updates) => rehearse({ round, lastAggregate }, (past) => apply(updates, past, streamOf(key)));
  }

  return (updates) => {
    const { memory = {} } = input;
    const past = context.watchMerge && { lastAggregate: lastAggregate?.slice(), memory: copyMemory(memory) };
    const result = applyAgain(updates, { lastAggregate, memory }, streamOf(key));
    if (rule.name === 'file' && input.memory === undefined && !isEmptyMemory(memory)) {
      const why = 'the tool aggregate of a job keeps none from call to call';
      const remedy = 'merge whole updates with the job merge, or take a rule without a memory';
      throw new TaskRefused(`the rule of ${rule.file} writes to its memory, and ${why}: ${remedy}`);
    }
    if (past !== undefined) context.watchMerge?.({ rule, round, updates, past, result, applyAgain });
    return result;
  };
}

/**
 * Tries a rule with an empty memory, because an adversary does not know the server's. A rule may fill its memory in the
 * first round and rely on that later. If such a rule fails, it is tried as in the first round.
 */
function rehearse(now: Omit<RoundPast, 'memory'>, apply: (past: RoundPast) => Float32Array): Float32Array {
  try {
    return apply({ ...now, memory: {} });
  } catch (error) {
    if (!(error instanceof TaskRefused) || now.round <= 1) throw error;
    const memory = {};
    try {
      const result = apply({ round: 1, lastAggregate: undefined, memory });
      if (!isEmptyMemory(memory)) return result;
    } catch {
      // The failure in the real round says more.
    }
    throw error;
  }
}

/** A context that reads copies, because the bytes of a blob may be reused once its task has ended. */
const withOwnBytes = (context: TaskContext): TaskContext => ({
  read: (ref) => new Uint8Array(context.read(ref)),
  write: (bytes) => context.write(bytes),
});

/** Reads the server's rows, and gives the `score` of a user's rule. */
function prepareScore(
  { root, file, seed = 0 }: Extract<RobustRule, { name: 'file' }>,
  model: Model,
  weights: Float32Array,
  context: TaskContext,
): Score {
  if (root === undefined) {
    const why = 'it did not when Orrery tried it before the run, so the server has no rows';
    return refuseScore(`${why}: add "export const usesScore = true" to ${file}`);
  }
  if (model.name === 'statistics') return refuseScore('statistics have no loss');
  const moveBy = (update?: Float32Array): Float32Array => (update ? applyUpdate(model, weights, update) : weights);
  if (model.name === 'bowl') return makeScore(weights.length, (update) => evaluateQuadratic(moveBy(update), seed));
  const rows = readDataset(model, root.data, 'root data set', context);
  return makeScore(weights.length, (update) => evaluateLocally(model, moveBy(update), rows));
}

function rootUpdateOf(
  { root, seed = 0 }: Extract<RobustRule, { name: 'fltrust' }>,
  input: RuleInput,
  weights: Float32Array,
  context: TaskContext,
): Float32Array {
  if (root === undefined) throw new TaskRefused('FLTrust needs a root data set, and has none');
  const { model, strategy, round = 1 } = input;
  const data = model.name === 'bowl' ? null : readDataset(model, root.data, 'root data set', context);
  const inEpochs = { data, options: { ...hyperparametersOf(root, round), seed, round, worker: 'root' } };
  const begun =
    root.localSteps === undefined ? inEpochs : inSteps(inEpochs, root.localSteps, model, { keepsOrder: true });
  const trained = trainLocally(model, weights, begun.data, begun.options);
  const update = clearRanges(
    trained.weights.map((weight, index) => weight - weights[index]!),
    untrainedTensorsOf(model),
  );
  if (faultOfDelta(update) !== undefined) {
    throw new TaskRefused('FLTrust: training on the root data set diverged; lower the learning rate');
  }
  return strategy === undefined || strategy.averagePersonal
    ? update
    : clearRanges(update, personalTensorsOf(strategy, model));
}
