/**
 * The keys that all ways of training in local steps share, and their preparation. They have the names and meanings of
 * `training`.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { limits } from '../../../kernel/limits.ts';
import type { Compression } from '../../../ml/compression/compression.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { parameterCount } from '../../../ml/models/models.ts';
import { faultOfSchedule } from '../../../ml/strategies/schedules.ts';
import { faultOfSteps } from '../../../ml/tasks/local-training.ts';
import { localStepsMax } from '../../../ml/tasks/task-inputs.ts';
import { between, SectionRefused, type PrepareInput, type SectionDefinition } from '../../define.ts';
import { described, withDefault } from '../../quantities.ts';
import { compressionOf, compressionWords } from '../compression-options.ts';
import { idleLearningKeys } from '../training/idle-keys.ts';
import {
  learningAdvice,
  learningFiles,
  learningWords,
  notesOnData,
  partitionAdvice,
  prepareLearning,
  type LearningOptions,
} from '../training/learning.ts';
import { modelModules } from '../training/model.ts';
import { strategyWords } from '../training/strategy.ts';
import { simulatedTrainerKeys, trainerProgram, trainerWords } from '../training/trainer.ts';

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

export interface Learners {
  readonly role: string;
  readonly count: number;
  /** Ascending. They are left out where they count from 0 without a gap. */
  readonly indices?: readonly number[];
}

interface Prepared extends LearningOptions {
  readonly compression: Compression | null;
  /** The nodes of this role share the training set. */
  readonly learners: Learners;
}

/** A prepared section with these words. */
export type LearnerOptions<Words extends LearnerWords = LearnerWords> = Omit<Words, keyof Prepared> & Prepared;

interface LearnerSection<Words extends LearnerWords> {
  readonly key: string;
  readonly about: string;
  /** The role that trains. */
  readonly role: string;
  readonly schema: Schema.Codec<Words, unknown> & { readonly fields: object };
  /** Checks the section's own keys, and gives further or changed options. Throws `SectionRefused`. */
  readonly prepare?: (options: LearnerOptions<Words>, input: PrepareInput) => object;
  readonly idleKeys?: SectionDefinition['idleKeys'];
  readonly advise?: (words: Words, counts: PrepareInput['counts']) => readonly string[];
  readonly timeouts?: SectionDefinition['timeouts'];
  /** Modules beside the model's. */
  readonly modules?: (words: Words) => readonly string[];
}

export function learnerSection<Words extends LearnerWords>(definition: LearnerSection<Words>): SectionDefinition {
  const { key, about, role, schema } = definition;
  const wordsOf = (section: ValueMap): Words => section as ValueMap & Words;
  // Only keys are renamed: a sentence may also name a file such as training.csv.
  const renamed = (sentence: string): string =>
    sentence.replaceAll(/\btraining\.(\w+)/gu, (whole, word: string) =>
      Object.hasOwn(schema.fields, word) ? `${key}.${word}` : whole,
    );
  return {
    key,
    about,
    schema,
    sizes: ['rounds'],
    simulatedKeys: simulatedTrainerKeys,
    files: (section) => learningFiles(wordsOf(section)),
    modules: (section) => [...modelModules(wordsOf(section)), ...(definition.modules?.(wordsOf(section)) ?? [])],
    notesOnFiles: (section, input) => notesOnData(wordsOf(section), input).map(renamed),
    program: (section) => trainerProgram(wordsOf(section)),
    prepare(section, input) {
      try {
        const options = { ...wordsOf(section), ...prepareLearner(wordsOf(section), role, input) };
        return { ...options, ...definition.prepare?.(options, input) } as ValueMap & typeof options;
      } catch (error) {
        throw error instanceof SectionRefused ? new SectionRefused(renamed(error.message), error.path) : error;
      }
    },
    ...(definition.timeouts && { timeouts: definition.timeouts }),
    idleKeys: [...idleLearningKeys, ...(definition.idleKeys ?? [])],
    advise(section, counts) {
      const words = wordsOf(section);
      return [...learningAdvice(words), ...partitionAdvice(words), ...(definition.advise?.(words, counts) ?? [])].map(
        renamed,
      );
    },
  };
}

function prepareLearner(words: LearnerWords, role: string, input: PrepareInput): Prepared {
  const count = input.counts[role] ?? 0;
  if (count === 0) throw new SectionRefused(`a training needs at least one ${role}, and the scenario has none`, []);
  const fault = faultOfSchedule(words.rateSchedule ?? 'constant');
  if (fault !== undefined) throw new SectionRefused(fault, ['rateSchedule']);
  const refuseLongRounds = (train: Dataset): void => {
    const tooLong = faultOfSteps(train, words.localSteps, Math.min(words.batch, train.labels.length));
    if (tooLong !== undefined) throw new SectionRefused(tooLong, ['localSteps']);
  };
  const learning = prepareLearning(words, { ...input, counts: { worker: count } }, refuseLongRounds);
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
  return { ...learning, partition, compression: compressionOf(words), learners };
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
