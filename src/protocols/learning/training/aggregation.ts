/**
 * Scenario options for the aggregation rule, and their validation.
 *
 * src/ml/rules/aggregation-rule.ts lists the rules and their requirements. A round never closes with fewer updates than
 * its rule needs, even if the quorum is smaller.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { between, listOf } from '../../../authoring/protocols/message-definitions.ts';
import { shownDefault, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { childKey, seedKey } from '../../../kernel/draws.ts';
import { makeNodeId, parseNodeId } from '../../../kernel/ids.ts';
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import { isModulePath } from '../../../kernel/user-code/modules.ts';
import { warnOnce } from '../../../kernel/user-code/user-calls.ts';
import { decodeDataset, encodeDataset, selectSamples } from '../../../ml/data/dataset.ts';
import { parameterCount, type Model } from '../../../ml/models/models.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import {
  aggregationFields,
  aggregationRuleNames,
  aggregationRuleOf,
  fitRule,
  hasBuckets,
  leastUpdates,
  preAggregationNames,
  preAggregationsMax,
  refusalOf,
  titleOf,
  type AggregationRule,
  type AggregationRuleName,
  type PreAggregation,
  type RobustRule,
} from '../../../ml/rules/aggregation-rule.ts';
import { dependsOnByzantine, leastOfOwnRule, tryOwnRule } from '../../../ml/rules/own-rule.ts';
import type { RootTraining } from '../../../ml/rules/root-training.ts';
import { excessOf } from '../../../ml/rules/rule-work.ts';
import type { ServerRows } from '../../../ml/rules/server-score.ts';
import type { LocalOptions } from '../../../ml/strategies/schedules.ts';
import { permutation, streamOf } from '../../../ml/streams.ts';
import { countQuorum } from './rules.ts';

const about = (text: string) => ({ description: text });
const optional = <Word extends Schema.Top>(word: Word, text: string): Schema.optionalKey<Word> =>
  Schema.optionalKey(word).annotateKey(about(text));

const fileForm = 'the path of a TypeScript file';
const RuleFile = Schema.String.annotate({ expected: fileForm, description: fileForm }).check(
  Schema.isPattern(/\.[cm]?[jt]s$/u, { expected: fileForm }),
);
const Step = Schema.Literals(preAggregationNames);

/** `withRuleDefaults` replaces this 0 under a robust rule. A training that began with 0 keeps it. */
export const Byzantine = withDefault(
  Schema.Union([aggregationFields.byzantine, Schema.Literal('auto')]),
  0,
).annotateKey(shownDefault('auto'));

/** `withRuleDefaults` replaces this 1 under centered clipping, which is the only rule that reads it. */
export const ClippingRadius = withDefault(aggregationFields.clippingRadius, 1).annotateKey(shownDefault('auto'));

/** The part of the section `training` that is about the rule. */
export const aggregationOptionFields = {
  aggregate: withDefault(Schema.Union([Schema.Literals(aggregationRuleNames), RuleFile]), 'mean').annotateKey(
    about('The rule by which updates become one. If you write only `byzantine`, it is trimmed-mean.'),
  ),
  byzantine: Byzantine.annotateKey(
    about('f: how many of the updates may be Byzantine. With auto, as many as the rule can bear, and none under mean.'),
  ),
  clippingRadius: ClippingRadius.annotateKey(
    about('Centered clipping: how far from the last aggregate an update counts in full. With auto, it is the median.'),
  ),
  clippingIterations: withDefault(aggregationFields.clippingIterations, 3).annotateKey(
    about('Centered clipping: steps a round.'),
  ),
  smoothing: withDefault(aggregationFields.smoothing, 1e-6).annotateKey(
    about('Geometric median: the lower bound on distances.'),
  ),
  smoothingIterations: withDefault(aggregationFields.smoothingIterations, 8).annotateKey(
    about('Geometric median: steps a round.'),
  ),
  preAggregate: optional(
    Schema.Union([Step, listOf(Step, preAggregationsMax)]),
    'Steps that updates pass before the rule.',
  ),
  bucketSize: optional(aggregationFields.bucketSize, 'Bucketing: updates in a bucket; 2 by default.'),
  clippingNorm: optional(
    aggregationFields.clippingNorm,
    'Static clipping: the greatest length of an update; 2 by default.',
  ),
  dncFilter: optional(aggregationFields.dncFilter, 'DnC: an iteration drops this multiple of byzantine; 1 by default.'),
  dncCoordinates: optional(
    aggregationFields.dncCoordinates,
    'DnC: coordinates that an iteration draws; 10000 by default.',
  ),
  dncIterations: optional(aggregationFields.dncIterations, 'DnC: iterations a round; 1 by default.'),
  trustedWorker: optional(
    Schema.String,
    'MoNNA: the worker whose update is trusted; by default the one nearest to the median.',
  ),
  rootSamples: optional(
    between(1, 1_000_000),
    'Rows of the server, for FLTrust and for `score` in a rule of your own; 100 by default.',
  ),
  aggregateOptions: optional(aggregationFields.options, 'What the rule of a TypeScript file gets as its options.'),
} as const;

const RawAggregationOptions = Schema.Struct(aggregationOptionFields);
type RawAggregationOptions = typeof RawAggregationOptions.Type;

/** The rule that a section describes, without what `prepareAggregation` takes from data and files. */
export function ruleOf(raw: RawAggregationOptions): AggregationRule {
  if (raw.byzantine !== 'auto') return buildRule({ ...raw, byzantine: raw.byzantine });
  const rule = buildRule({ ...raw, byzantine: 0 });
  // A merge that cannot bear even one attacker would not be robust, so a round waits for more updates.
  return rule.name === 'mean' || !isRobustByName(rule) ? rule : { ...rule, byzantine: 1, bearsMost: true };
}

/** The rules and steps that promise nothing against a number of attackers. */
const blindToByzantine: ReadonlySet<string> = new Set(['average', 'file', 'bucketing', 'static-clipping']);

const isRobustByName = (rule: RobustRule): boolean =>
  [rule, ...(rule.preAggregate ?? [])].some(({ name }) => !blindToByzantine.has(name));

/** The number of attackers that every merge tolerates, for the parts of a protocol that need one fixed number. */
export function countTolerated({ byzantine }: Pick<RawAggregationOptions, 'byzantine'>, rule: AggregationRule): number {
  if (byzantine !== 'auto') return byzantine;
  return rule.name === 'mean' ? 0 : rule.byzantine;
}

/** Makes a rule robust by its name alone: its unwritten keys then follow from the updates of each merge. */
export function withRuleDefaults(section: ValueMap, { isWritten }: DefaultsInput, key: string): ValueMap {
  const { name } = ruleOf(section as RawAggregationOptions);
  return {
    ...section,
    ...(name !== 'mean' && !isWritten([key, 'byzantine']) && { byzantine: 'auto' }),
    ...(name === 'centered-clipping' && !isWritten([key, 'clippingRadius']) && { clippingRadius: 'auto' }),
  };
}

/** A scenario that asks to tolerate attackers and names no rule gets a robust one, because the mean tolerates none. */
export function withDefaultRule(section: ValueMap, { isWritten }: DefaultsInput, key: string): ValueMap {
  const namesRule = isWritten([key, 'aggregate']) || section['preAggregate'] !== undefined;
  return namesRule || section['byzantine'] === 0 ? section : { ...section, aggregate: 'trimmed-mean' };
}

function buildRule(raw: RawAggregationOptions & { readonly byzantine: number }): AggregationRule {
  const { aggregate, byzantine, bucketSize: size = 2, clippingNorm: norm = 2, aggregateOptions: options = {} } = raw;
  const steps = [raw.preAggregate ?? []].flat().map((name): PreAggregation => {
    if (name === 'bucketing') return { name, size };
    return name === 'static-clipping' ? { name, norm } : { name };
  });
  const rule: AggregationRule = isModulePath(aggregate)
    ? { name: 'file', byzantine, file: aggregate, module: '', options, least: 1 }
    : aggregationRuleOf(aggregate as AggregationRuleName, raw);
  if (steps.length === 0) return rule;
  // A mixed update has no number of samples to be weighed by.
  return rule.name === 'mean' ? { name: 'average', byzantine, preAggregate: steps } : { ...rule, preAggregate: steps };
}

/** The path of the user's rule, if the section names one. */
export function aggregationModules({ aggregate }: Pick<RawAggregationOptions, 'aggregate'>): readonly string[] {
  return isModulePath(aggregate) ? [aggregate] : [];
}

/** The other prepared options that a rule depends on. */
interface Training extends LocalOptions {
  /** The steps of FLTrust's own training, in place of as many epochs as match `localEpochs`. */
  readonly rootSteps?: number | undefined;
  readonly seed: number;
  readonly model: Model;
  readonly train: BlobRef | null;
  readonly privacy?: unknown;
  readonly consent?: unknown;
}

type Input = PrepareInput & {
  readonly read: (written: BlobRef) => Uint8Array;
  /** Set where a user's roles choose the updates of a merge, which may be few. Each merge then checks its own work. */
  readonly choosesUpdates?: true;
};

/** The rule as the committee runs it on up to this many `updates` a round. Throws `SectionRefused`. */
export function prepareAggregation(
  raw: RawAggregationOptions,
  training: Training,
  updates: number,
  input: Input,
): AggregationRule {
  const rule = ruleOf(raw);
  if (rule.name === 'mean') return rule;
  const { seed, model } = training;
  const excess = excessOf(rule, input.choosesUpdates ? leastUpdates(rule) : updates, parameterCount(model));
  if (excess !== undefined) throw new SectionRefused(excess, ['aggregate']);
  if (rule.name === 'monna') refuseUntrustable(rule, input.counts['worker'] ?? 0);
  if (rule.name === 'fltrust') return { ...rule, seed, root: writeRootTraining(raw, training, input) };
  return { ...(rule.name === 'file' ? importAndTryRule(rule, raw, training, { ...input, updates }) : rule), seed };
}

function refuseUntrustable(rule: Extract<RobustRule, { name: 'monna' }>, workers: number): void {
  const { trustedWorker } = rule;
  if (trustedWorker === undefined) return;
  const parts = parseNodeId(trustedWorker);
  if (parts === undefined || parts.index >= workers || makeNodeId('worker', parts.index) !== trustedWorker) {
    const known = `${makeNodeId('worker', 0)} to ${makeNodeId('worker', workers - 1)}`;
    throw new SectionRefused(`there is no worker ${JSON.stringify(trustedWorker)}: expected one of ${known}`, [
      'trustedWorker',
    ]);
  }
  if (!hasBuckets(rule)) return;
  throw new SectionRefused(`bucketing mixes the update of ${trustedWorker} with others: remove it or trustedWorker`, [
    'trustedWorker',
  ]);
}

/** Draws the root data set from the training data, which has `all` rows. */
function writeRootRows(
  { rootSamples }: RawAggregationOptions,
  { train, seed }: Training,
  { read, write }: Input,
): { readonly rows: ServerRows; readonly all?: number } {
  if (train === null) return { rows: { data: null, samples: quadraticSamplesPerWorker } };
  const dataset = decodeDataset(read(train), 'training set');
  const all = dataset.labels.length;
  const samples = rootSamples ?? Math.min(100, all);
  if (samples > all) {
    throw new SectionRefused(`${samples} root samples cannot be drawn from ${all} training samples`, ['rootSamples']);
  }
  const drawn = [...permutation(all, streamOf(childKey(seedKey(seed, 0), 'root data'))).subarray(0, samples)];
  return { rows: { samples, data: write(encodeDataset(selectSamples(dataset, drawn))) }, all };
}

/** How FLTrust trains on the root data set. As in the paper, the committee takes about as many steps as a worker. */
function writeRootTraining(raw: RawAggregationOptions, training: Training, input: Input): RootTraining {
  const { model, rounds, localEpochs, batch, rate, momentum, rateSchedule, optimizer, weightDecay } = training;
  if (model.name === 'process') {
    throw new SectionRefused(
      'FLTrust trains at the committee, which runs no trainer process: take another rule or model',
      ['aggregate'],
    );
  }
  const options = {
    rounds,
    batch,
    rate,
    momentum,
    ...(rateSchedule && { rateSchedule }),
    ...(optimizer && { optimizer }),
    ...(weightDecay !== undefined && { weightDecay }),
    ...(training.rootSteps !== undefined && { localSteps: training.rootSteps }),
  };
  const { rows, all } = writeRootRows(raw, training, input);
  if (all === undefined) return { ...options, localEpochs, ...rows };
  const steps = localEpochs * Math.ceil(all / (input.counts['worker'] ?? 1) / batch);
  const epochs = Math.min(1_000, Math.max(1, Math.round(steps / Math.ceil(rows.samples / batch))));
  return { ...options, localEpochs: epochs, ...rows };
}

/** Why the server of a training cannot score a model, with the remedy; undefined if it can. */
function whyNoScore({ model, train, privacy, consent }: Training): string | undefined {
  const otherRule = 'take a rule without score';
  if (train === null && model.name !== 'bowl') {
    return `the server has no rows where all data stay at their sites: ${otherRule}, or simulate with a data set`;
  }
  if (model.name === 'process') {
    return `a merge cannot ask a trainer process: take a built-in model or one in TypeScript, or ${otherRule}`;
  }
  const key = privacy === undefined ? consent && 'consent' : 'privacy';
  if (!key) return undefined;
  return `the server's rows are copies of training rows, which training.${key} would not cover: remove it, or ${otherRule}`;
}

/**
 * Warns that `rootSamples` has no effect. Only a trial call shows whether a rule uses `score`, so the rules for idle
 * keys cannot give this warning.
 */
function warnOfIdleRows(file: string): void {
  const remedy = 'remove the key, or add "export const usesScore = true" if the rule calls score in later rounds';
  warnOnce(`rootSamples has no effect, because the rule of ${file} does not call score: ${remedy}`);
}

/** Imports a user's rule and tries it, so that its mistakes show before the run. A rule that scores gets its rows. */
function importAndTryRule(
  named: Extract<RobustRule, { name: 'file' }>,
  raw: RawAggregationOptions,
  training: Training,
  input: Input & { readonly updates: number },
): RobustRule {
  const { updates } = input;
  const { id, exports } = input.module(named.file);
  try {
    const rule = { ...named, module: id, least: leastOfOwnRule(named, exports) };
    const refusal = refusalOf(rule, updates);
    if (refusal !== undefined) throw new SectionRefused(refusal, ['byzantine']);
    const count = Math.min(updates, Math.max(rule.least, 4 * rule.byzantine + 3, 50));
    const dimensions = parameterCount(training.model);
    const trial = { count, dimensions, hasSenders: !hasBuckets(rule), timeoutUs: input.taskTimeoutUs };
    if (raw.byzantine === 'auto' && dependsOnByzantine(rule, exports, trial)) {
      const remedy = 'write how many attackers it must tolerate, or 0 for none';
      throw new SectionRefused(`the rule of ${named.file} depends on byzantine: ${remedy}`, ['byzantine']);
    }
    if (!tryOwnRule(rule, exports, trial).callsScore && exports['usesScore'] !== true) {
      if (raw.rootSamples !== undefined) warnOfIdleRows(named.file);
      return rule;
    }

    const why = whyNoScore(training);
    if (why !== undefined) throw new TaskRefused(`the rule of ${named.file} calls score, but ${why}`);
    return { ...rule, root: writeRootRows(raw, training, input).rows };
  } catch (error) {
    throw error instanceof TaskRefused ? new SectionRefused(error.message, ['aggregate']) : error;
  }
}

/** Throws `SectionRefused`, with the arithmetic, for a rule that needs more updates than there are workers. */
export function refuseUnservable(raw: RawAggregationOptions, workers: number): void {
  const refusal = refusalOf(ruleOf(raw), workers);
  if (refusal !== undefined) throw new SectionRefused(refusal, ['byzantine']);
}

/** Says how many attackers a rule tolerates among this many `updates`, unless the scenario states a number above 0. */
export function adviseOnByzantine(raw: RawAggregationOptions, updates: number): string[] {
  const rule = ruleOf(raw);
  if (rule.name === 'mean' || !isRobustByName(rule)) return [];
  if (rule.bearsMost === true) {
    const most = `${fitRule(rule, updates).byzantine} among ${updates}`;
    return [`With training.byzantine auto, ${titleOf(rule)} tolerates as many attackers as a merge can bear: ${most}.`];
  }
  // These two rules do not use the number.
  if (rule.byzantine > 0 || rule.name === 'fltrust' || rule.name === 'signguard') return [];
  const remedy = 'set training.byzantine to the number to tolerate';
  return [`training.aggregate ${raw.aggregate} assumes no Byzantine workers: ${remedy}.`];
}

/** Warnings about settings that may not do what the user expects. */
export function aggregationAdvice(raw: RawAggregationOptions & { readonly quorum: number }, workers: number): string[] {
  const rule = ruleOf(raw);
  if (rule.name === 'mean') return [];
  const advice = adviseOnByzantine(raw, workers);
  const least = leastUpdates(rule);
  const quorum = countQuorum(raw.quorum, workers);
  if (least > quorum && least <= workers) {
    const ruleText = `training.aggregate ${raw.aggregate} with byzantine ${raw.byzantine}`;
    advice.push(`${ruleText} closes no round of fewer than ${least} updates, although the quorum is ${quorum}.`);
  }
  return advice;
}
