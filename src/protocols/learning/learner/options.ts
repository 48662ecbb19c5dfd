/**
 * The keys that all ways of training in local steps share, and their preparation. They have the names and meanings of
 * `training`.
 */
import * as Schema from 'effect/Schema';
import {
  between,
  SectionRefused,
  type PrepareInput,
  type ProgramDefinition,
  type SectionDefinition,
  type SummaryUse,
} from '../../../authoring/protocols/define.ts';
import { described, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { DefaultsInput } from '../../../authoring/protocols/sections/section-defaults.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { Compression } from '../../../ml/compression/compression.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { quadraticSamplesPerWorker } from '../../../ml/models/quadratic.ts';
import { faultOfSchedule } from '../../../ml/strategies/schedules.ts';
import { faultOfSteps } from '../../../ml/tasks/local-training.ts';
import { localStepsMax } from '../../../ml/tasks/task-inputs.ts';
import { partitionAdvice } from '../../data-sets/words.ts';
import { compressionOf, compressionWords } from '../compression-options.ts';
import { deltaAdvice, notesOnDelta } from '../private-training/delta-advice.ts';
import {
  preparePrivate,
  withoutSiteDate,
  privacyHooks,
  privateAdvice,
  privateWords,
  type PrivateOptions,
} from '../private-training/options.ts';
import { dealTables, notesOnTables } from '../private-training/own-tables.ts';
import { notesOnData } from '../training/data.ts';
import { isFlower } from '../training/flower.ts';
import { idleLearningKeys, idlePrivacyKeys, idleSiteKeys } from '../training/idle-keys.ts';
import {
  learningAdvice,
  learningFiles,
  learningWords,
  prepareLearning,
  type LearningOptions,
} from '../training/learning.ts';
import { modelModules } from '../training/model.ts';
import {
  refuseUnmeasurable,
  siteMetricsAdvice,
  siteMetricsWords,
  withDefaultResult,
} from '../training/site-metrics.ts';
import type { TrainingWay } from '../training/site-options.ts';
import { hasSites, siteWords, withPrediction } from '../training/site-shape.ts';
import { refuseBesideSites, siteHooks } from '../training/sites.ts';
import { strategyWords } from '../training/strategy.ts';
import { contradictedProtection } from '../training/summary-check.ts';
import { simulatedTrainerKeys, trainerProgram, trainerWords } from '../training/trainer.ts';
import { prepareWeighing } from '../training/weighing.ts';
import { withSiteDefaults, type SiteDefaults } from './site-defaults.ts';

/** A section spreads these into its schema, and may then give some of them another default or description. */
export const learnerWords = {
  ...learningWords,
  ...trainerWords,
  seed: described(withDefault(between(0, Number.MAX_SAFE_INTEGER), 1), 'Seed of data, first weights and batches.'),
  rounds: described(
    withDefault(between(1, 1_000_000), 20),
    'How many times the model is updated from what workers have learned.',
  ),
  localSteps: described(
    withDefault(between(1, localStepsMax), 10),
    'Steps of its optimiser that a worker takes between two exchanges.',
  ),
  batch: described(withDefault(between(1, 65_536), 32), 'Samples of one step.'),
  optimizer: described(strategyWords.optimizer, 'The optimiser of the workers; sgd where it is left out.'),
  momentum: described(
    withDefault(Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })), 0.9),
    'Momentum of sgd.',
  ),
  weightDecay: strategyWords.weightDecay,
  rateSchedule: strategyWords.rateSchedule,
  evaluateEvery: described(
    withDefault(between(1, 1_000_000), 1),
    'Rounds between two evaluations; the last round always has one.',
  ),
  ...compressionWords,
} as const;

export type LearnerWords = Schema.Struct.Type<typeof learnerWords>;

/** In place of `learnerWords`, for a section whose role trains through the local learner, which applies these keys. */
export const localLearnerWords = {
  ...learnerWords,
  ...siteWords,
  ...siteMetricsWords,
  ...privateWords,
  secureAggregation: described(privateWords.secureAggregation, 'Refused: only the section training has masks.'),
} as const;

type LocalWords = Schema.Struct.Type<typeof localLearnerWords>;

export interface Learners {
  readonly role: string;
  readonly count: number;
  /** Ascending. They are left out where they count from 0 without a gap. */
  readonly indices?: readonly number[];
}

interface Prepared extends LearningOptions, PrivateOptions, Pick<LocalWords, 'siteMetrics' | 'result'> {
  readonly compression: Compression | null;
  /** The nodes of this role share the training set. */
  readonly learners: Learners;
  /** With `privacy`: how often a node is expected to train. */
  readonly plannedTrainings?: number;
}

/** A prepared section with these words. */
export type LearnerOptions<Words extends LearnerWords = LearnerWords> = Omit<Words, keyof Prepared> & Prepared;

interface LearnerSection<Words extends LearnerWords> {
  readonly key: string;
  readonly about: string;
  /** The role that trains. */
  readonly role: string;
  readonly schema: Schema.Codec<Words, unknown> & { readonly fields: object };
  /**
   * Checks the section's own keys, and gives further or changed options. It gets `privacy` and `consent` as they were
   * written, because the noise follows from the `localSteps` that it leaves. Throws `SectionRefused`.
   */
  readonly prepare?: (options: LearnerOptions<Words>, input: PrepareInput) => object;
  /** For how many trainings of one node the default noise is planned; `rounds` if it is left out. */
  readonly plannedTrainings?: (options: LearnerOptions<Words>) => number;
  readonly siteDefaults?: SiteDefaults;
  readonly idleKeys?: SectionDefinition['idleKeys'];
  readonly advise?: (words: Words, counts: PrepareInput['counts']) => readonly string[];
  readonly timeouts?: SectionDefinition['timeouts'];
  /** Modules beside the model's. */
  readonly modules?: (words: Words) => readonly string[];
}

/** Rewrites a sentence about `training` for the section `key`. A file name such as training.csv stays. */
function renameKeys(sentence: string, key: string, fields: object): string {
  return sentence
    .replaceAll(/\btraining\.(\w+)/gu, (whole, word: string) =>
      Object.hasOwn(fields, word) ? `${key}.${word}` : whole,
    )
    .replace(/, or (?:use )?dp-fedavg$/u, '$& in the section training');
}

export function learnerSection<Words extends LearnerWords>(definition: LearnerSection<Words>): SectionDefinition {
  const { key, about, role, schema } = definition;
  const way = { key, role };
  // A user's section may have keys such as `privacy` with a meaning of its own.
  const isLocal = Object.hasOwn(schema.fields, 'siteMetrics');
  const wordsOf = (section: ValueMap): Words => section as ValueMap & Words;
  const renamed = (sentence: string): string => renameKeys(sentence, key, schema.fields);

  function prepare(words: Words, input: PrepareInput): object {
    if (isLocal) refuseWhatCannotWork(words);
    const { prepared, rowsPerWorker } = prepareLearner(words, way, input);
    const common = { ...withoutShape(words, isLocal), ...prepared };
    const options = { ...common, ...definition.prepare?.(common, input) };
    if (!isLocal) return options;

    const trainings = definition.plannedTrainings?.(options) ?? options.rounds;
    return {
      ...withoutSiteDate(options),
      // Unlike a federated round, a learner has no limit on its weight unless the scenario declares one.
      ...((words as LocalWords).consent?.rowsAt && prepareWeighing(words, prepared, { ...input, way })),
      ...prepareProtection(words, options, { rowsPerWorker, trainings }),
      ...dealTables(words, input, role),
      ...(options.privacy && { plannedTrainings: trainings }),
    };
  }

  return {
    key,
    about,
    schema,
    sizes: ['rounds'],
    simulatedKeys: simulatedTrainerKeys,
    ...siteHooks(way, (section) => learningFiles(wordsOf(section))),
    ...(isLocal && privacyHooks(way)),
    ...(isLocal && {
      withDefaults: (section: ValueMap, input: DefaultsInput) =>
        withSiteDefaults(withDefaultResult(section, input), input, definition),
    }),
    summaryFor: (section, node) => summaryUseOf(wordsOf(section), parseNodeId(node)?.role === role),
    modules: (section) => [...modelModules(wordsOf(section)), ...(definition.modules?.(wordsOf(section)) ?? [])],
    notesOnFiles(section, input) {
      const words = wordsOf(section);
      const ofPersons = isLocal ? [...notesOnTables(words, { ...input, way }), ...notesOnDelta(words, input)] : [];
      return [...notesOnData(words, { ...input, way }), ...ofPersons].map(renamed);
    },
    program: (section) => programOf(wordsOf(section), role),
    prepare(section, input) {
      try {
        return prepare(wordsOf(section), input) as ValueMap;
      } catch (error) {
        throw error instanceof SectionRefused ? new SectionRefused(renamed(error.message), error.path) : error;
      }
    },
    ...(definition.timeouts && { timeouts: definition.timeouts }),
    isBetweenSites: ({ dataset }) => dataset === 'sites',
    idleKeys: [
      ...(isLocal ? [...idleSiteKeys, ...idlePrivacyKeys] : []),
      ...idleLearningKeys,
      ...(definition.idleKeys ?? []),
    ],
    advise(section, counts) {
      const words = wordsOf(section);
      const ofPrivacy = isLocal ? privacyAdvice(words, counts[role] ?? 0) : [];
      const own = definition.advise?.(words, counts) ?? [];
      return [...learningAdvice(words), ...partitionAdvice(words), ...ofPrivacy, ...own].map(renamed);
    },
  };
}

/** Prepared options have the key `sites` only if there are sites, and then not as it was written. */
function withoutShape<Words extends LocalWords>(words: Words, isLocal: boolean): Words {
  const { sites: _, ...rest } = words;
  return isLocal ? (rest as Words) : words;
}

const privacyAdvice = (words: LocalWords, workers: number): string[] =>
  words.secureAggregation === undefined
    ? [...privateAdvice(words), ...siteMetricsAdvice(words), ...deltaAdvice(words, workers)]
    : [];

function refuseWhatCannotWork(words: LocalWords): void {
  const why = 'masks cancel only in the sum of a federated round';
  if (words.secureAggregation !== undefined) {
    const remedy = 'use the section training, or protect each update by privacy with dp-sgd';
    throw new SectionRefused(`${why}: ${remedy}`, ['secureAggregation']);
  }
  if (words.privacy?.mechanism === 'dp-fedavg') {
    const remedy = 'take dp-sgd, or use the section training';
    throw new SectionRefused(`dp-fedavg needs masks, and ${why}: ${remedy}`, ['privacy', 'mechanism']);
  }
  if (hasSites(words)) refuseBesideSites(words);
  refuseUnmeasurable(words);
}

function programOf(words: LocalWords, role: string): ProgramDefinition | undefined {
  const program = trainerProgram({ ...words, ...(hasSites(words) && { stretched: ['trainerTimeout'] }) }, role);
  if (program === undefined || !isFlower(words.trainer)) return program;
  return {
    ...program,
    opening() {
      const why = 'a Flower client has its own loop, and cannot take a given number of steps';
      throw new SectionRefused(`${why}: use the section training`, ['trainer']);
    },
  };
}

/** Prepares `privacy` and `consent`. Throws `SectionRefused`. */
function prepareProtection(
  words: LocalWords,
  { model, learners, localSteps }: Pick<LearnerOptions, 'model' | 'learners' | 'localSteps'>,
  { rowsPerWorker, trainings }: { readonly rowsPerWorker: number; readonly trainings: number },
): PrivateOptions {
  return preparePrivate(
    { ...words, localEpochs: 1 },
    {
      model,
      aggregate: { name: 'mean' },
      role: learners.role,
      workers: learners.count,
      rowsPerWorker,
      vectors: 1,
      keepsState: false,
      plan: { steps: localSteps, trainings },
    },
  );
}

/** With sites, every deployed node takes the model and the first weights from `orrery deploy`. */
function summaryUseOf(words: LocalWords, isSite: boolean): SummaryUse | undefined {
  if (!hasSites(words)) return undefined;
  return {
    callsProgram: isSite,
    blobsUnder: ['model', 'start', 'modelProvenance'],
    isBinding: true,
    contradictedKey(section) {
      const prepared = section as ValueMap & LearnerOptions;
      if (prepared.localSteps > words.localSteps) return 'localSteps';
      if (prepared.sites === undefined) return 'sites';
      // Neither figure matters once the noise is known.
      const plan = { rowsPerWorker: 0, trainings: 1 };
      return contradictedProtection(words, prepared, (own) => prepareProtection(own, prepared, plan));
    },
  };
}

function prepareLearner(
  words: LearnerWords,
  way: TrainingWay,
  input: PrepareInput,
): { readonly prepared: Prepared; readonly rowsPerWorker: number } {
  const { role } = way;
  // Unlike the counts, the indices include nodes that are invited later.
  const count = input.indices?.[role]?.length ?? input.counts[role] ?? 0;
  if (count === 0) throw new SectionRefused(`a training needs at least one ${role}, and the scenario has none`, []);
  const fault = faultOfSchedule(words.rateSchedule ?? 'constant');
  if (fault !== undefined) throw new SectionRefused(fault, ['rateSchedule']);

  let rowsPerWorker = quadraticSamplesPerWorker;
  const inspectData = (train: Dataset): void => {
    rowsPerWorker = train.labels.length / count;
    const tooLong = faultOfSteps(train, words.localSteps, Math.min(words.batch, train.labels.length));
    if (tooLong !== undefined) throw new SectionRefused(tooLong, ['localSteps']);
  };
  const counts = { ...input.counts, worker: count };
  const learning = prepareLearning(withPrediction(words), { ...input, counts, way }, inspectData);
  if (learning.start !== null && learning.start.bytes > limits.blobBytesMax) {
    const sizes = `the model has ${learning.start.bytes / 4} weights, and this way of training takes ${limits.blobBytesMax / 4}`;
    throw new SectionRefused(`${sizes}: use federated rounds, or a smaller model`, []);
  }
  const indices = input.indices?.[role];
  const last = indices?.at(-1) ?? count - 1;
  const learners = { role, count, ...(indices !== undefined && last >= count && { indices }) };
  // A given partition assigns clients by a node's index, so each index must be among those that get some.
  const partition =
    learning.partition.name === 'given' ? { ...learning.partition, workers: last + 1 } : learning.partition;
  return { prepared: { ...learning, partition, compression: compressionOf(words), learners }, rowsPerWorker };
}

/** The prepared section `key` of a node's configuration. */
export const learnerOptionsOf = <Options extends LearnerOptions>(config: ValueMap, key: string): Options =>
  config[key] as ValueMap & Options;

/** The nodes that train, in id order. */
export const learnersOf = ({ learners: { role, count, indices } }: Pick<LearnerOptions, 'learners'>): NodeId[] =>
  Array.from({ length: count }, (_, place) => makeNodeId(role, indices?.[place] ?? place));

/** How many numbers the model, and an update of it, has. */
export const lengthOf = ({ model }: Pick<LearnerOptions, 'model'>): number => parameterCount(model);

export const isEvaluated = (
  { rounds, evaluateEvery }: Pick<LearnerOptions, 'rounds' | 'evaluateEvery'>,
  round: number,
): boolean => round % evaluateEvery === 0 || round >= rounds;
