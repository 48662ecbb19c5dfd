/**
 * Prepares a strategy of two functions (ml/strategies/two-functions.ts) for a training, and refuses the keys that cannot
 * go with what it declares.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused, type PrepareInput } from '../../../authoring/protocols/define.ts';
import { parseReply, programFileName } from '../../../kernel/user-code/programs.ts';
import type { Model } from '../../../ml/models/models.ts';
import {
  functionNames,
  hasFunction,
  hasPersonalModels,
  hasSharedPredictor,
  predictsPersonally,
  sendsReplies,
  sendsUpdate,
  type Algorithm,
} from '../../../ml/strategies/algorithm.ts';
import { describeSizes, readDeclarations } from '../../../ml/strategies/declarations.ts';
import type { Strategy } from '../../../ml/strategies/strategy.ts';
import { compressionOf, type RawCompressionOptions } from '../compression-options.ts';
import { sumsSecurely, type RawPrivateOptions } from '../private-training/options.ts';
import type { LearningOptions } from './learning.ts';
import { noisesMetrics } from './site-metrics.ts';
import type { RawStrategyOptions } from './strategy.ts';

type Fields = Readonly<Record<string, unknown>>;

/** The name under `strategy` of the one that the trainer defines. */
export const trainerStrategyName = 'trainer';

/** What the trainer's first reply says of its strategy. */
const Declared = Schema.StructWithRest(
  Schema.Struct({ functions: Schema.Array(Schema.Literals(functionNames)), options: Schema.Unknown }),
  [Schema.Record(Schema.String, Schema.Unknown)],
);

/** The strategy in the trainer's first reply, in the form of one in TypeScript; undefined if there is none. */
export function findStrategyOfTrainer({ files }: PrepareInput): Fields | undefined {
  const bytes = files.get(programFileName);
  const declared = bytes && parseReply(bytes)?.head['strategy'];
  if (!Schema.is(Declared)(declared)) return undefined;
  const { functions, ...declarations } = declared;
  return { ...declarations, ...Object.fromEntries(functions.map((name) => [name, () => {}])) };
}

/** What a strategy of two functions needs to know of its training. */
export interface AlgorithmSurroundings {
  readonly model: Model;
  readonly seed: number;
  readonly workers: number;
  readonly data: Algorithm['data'];
}

/** Adds the declarations of a definition to its strategy. Throws `TaskRefused`. */
export function withAlgorithm(strategy: Strategy, definition: Fields, around: AlgorithmSurroundings): Strategy {
  const { model, ...ofTraining } = around;
  const declared = readDeclarations(strategy.name, definition, describeSizes(model, around.data, strategy.options));
  return {
    ...strategy,
    algorithm: { ...declared, ...ofTraining, isInTrainer: strategy.module === undefined },
    updateVectors: declared.sums.filter(({ shape }) => shape === 'model').length,
    ...(hasFunction({ algorithm: declared }, 'combine') && { stateVectors: 0 }),
    ...(declared.weighs === 'equally' && { samples: around.workers }),
  };
}

/** The keys of a section that the refusals read. */
type Keys = Partial<
  Record<'earlyStopping' | 'workerMomentum' | 'gradientNormMax' | 'l2Penalty' | 'adaptivePenalty', unknown>
> &
  RawCompressionOptions &
  RawPrivateOptions &
  RawStrategyOptions &
  Parameters<typeof noisesMetrics>[0] & { readonly aggregate: unknown; readonly preAggregate?: unknown };

/** A key, whether it is at odds with the strategy, and then the end of a sentence that begins with the strategy. */
type Conflict = readonly [key: string, isAtOdds: unknown, why: string];

function listConflictsOfReplies(raw: Keys, { isInTrainer }: Algorithm, input: PrepareInput): Conflict[] {
  const sends = 'sends single replies';
  const toSums = 'declare sums in place of replies';
  const isRobust = raw.aggregate !== 'mean' || raw.preAggregate !== undefined;
  return [
    ['privacy', raw.privacy, `${sends}, and noise is added only to sums: ${toSums}`],
    [
      'secureAggregation',
      sumsSecurely(raw),
      `${sends}, which masks would hide: ${toSums}, or write secureAggregation: off`,
    ],
    ['compression', compressionOf(raw), `${sends}, and only sums are compressed: ${toSums}`],
    ['aggregate', isRobust && isInTrainer, `${sends}, and a trainer has no tool that applies a rule: ${toSums}`],
    ['strategy', input.withoutData?.length, `${sends}, whose shapes an attacker without data does not know: ${toSums}`],
  ];
}

function listConflictsOfAddressed(raw: Keys): Conflict[] {
  const why =
    "addresses values to single workers, with which an aggregator could find one worker's part of a masked sum";
  return [
    ['privacy', raw.privacy?.mechanism === 'dp-fedavg', `${why}: declare them under broadcast`],
    ['secureAggregation', sumsSecurely(raw), `${why}: declare them under broadcast, or write secureAggregation: off`],
  ];
}

function listConflictsOfLocal(raw: Keys, strategy: Strategy): Conflict[] {
  const trains = 'trains in its own function local';
  const lacksUpdate = !sendsUpdate(strategy);
  const noUpdate = 'has no sum named update, and this key works on a change of the model';
  return [
    [
      'privacy',
      raw.privacy?.mechanism === 'dp-sgd',
      `${trains}, whose steps get no noise: take the mechanism dp-fedavg`,
    ],
    ['personal', strategy.personal.length, `${trains}: keep these layers under workerState`],
    ['gradientNormMax', raw.gradientNormMax, `${trains}: remove this key, and clip there`],
    ['l2Penalty', raw.l2Penalty, `${trains}: remove this key, or write weightDecay instead`],
    ['adaptivePenalty', raw.adaptivePenalty, `${trains}: remove this key, or write weightDecay instead`],
    ['workerMomentum', lacksUpdate && raw.workerMomentum, noUpdate],
    ['aggregate', lacksUpdate && raw.aggregate === 'fltrust', noUpdate],
    [
      'compression',
      strategy.updateVectors === 0 && compressionOf(raw),
      'has no sum with the shape of the model, and others are not compressed',
    ],
  ];
}

function listConflictsOfScores(raw: Keys, strategy: Strategy, learning: LearningOptions): Conflict[] {
  const { data, broadcast } = strategy.algorithm!;
  const isDealt = learning.train !== null;
  const hasPredictor = hasFunction(strategy, 'predict');
  return [
    [
      'siteMetrics',
      hasPredictor && noisesMetrics(raw),
      'has predict, and only the weights get a noised score: write siteMetrics: local',
    ],
    [
      'clientMetrics',
      hasPredictor && raw.clientMetrics,
      'has predict, and this key scores the weights alone: remove it',
    ],
    [
      'privacy',
      hasPersonalModels(strategy) && isDealt && raw.privacy,
      'has personal models, whose scores would have no noise: train it at sites',
    ],
    ['strategy', hasPredictor && data === null, 'has predict, which needs rows that Orrery reads itself'],
    [
      'strategy',
      hasPersonalModels(strategy) && isDealt && !raw.clientTest,
      'has personal models, which are scored on rows that each worker holds out: write clientTest: 20%',
    ],
    [
      'earlyStopping',
      predictsPersonally(strategy) && raw.earlyStopping,
      'predicts with what each worker keeps, so no shared model has a score',
    ],
    [
      'strategy',
      hasSharedPredictor(strategy) && broadcast.length > 0 && learning.sites,
      'predicts with a broadcast, which sites do not get with the finished model: keep a copy under workerState',
    ],
  ];
}

/** Throws `SectionRefused` for the first key that cannot go with the strategy. */
export function refuseUnfitForAlgorithm(
  raw: Keys,
  strategy: Strategy | undefined,
  learning: LearningOptions,
  input: PrepareInput,
): void {
  if (strategy?.algorithm === undefined) return;
  const conflicts = [
    ...(sendsReplies(strategy) ? listConflictsOfReplies(raw, strategy.algorithm, input) : []),
    ...(hasFunction(strategy, 'local') ? listConflictsOfLocal(raw, strategy) : []),
    ...listConflictsOfScores(raw, strategy, learning),
    ...(strategy.algorithm.addressed.length > 0 ? listConflictsOfAddressed(raw) : []),
  ];
  const [key, , why] = conflicts.find(([, isAtOdds]) => isAtOdds) ?? [];
  if (key !== undefined) throw new SectionRefused(`strategy ${strategy.name} ${why}`, [key]);
}
