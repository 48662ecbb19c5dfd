/** What `flower:…` means under `trainer` and `strategy` (docs/learning/flower-bridge.md). */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { compareText } from '../../../kernel/ids.ts';
import { builtInStrategies } from '../../../ml/strategies/built-in.ts';
import type { Strategy } from '../../../ml/strategies/strategy.ts';
import { compressionOf, type RawCompressionOptions } from '../compression-options.ts';
import type { RawStrategyOptions } from './strategy.ts';

export type RawFlowerOptions = RawStrategyOptions &
  RawCompressionOptions & {
    readonly trainer?: string;
    readonly rounds?: number;
    readonly aggregate?: unknown;
    readonly preAggregate?: unknown;
    readonly secureAggregation?: unknown;
    readonly privacy?: unknown;
    readonly siteMetrics?: 'shared' | 'noised' | 'local';
  };

const prefix = 'flower:';
/** MODULE:NAME, or a script. A shell finds nothing to interpret in either. */
const codeForm = /^flower:(?:\w[\w.-]*:\w[\w.]*|(?:\w[\w.-]*\/)*\w[\w.-]*\.py)$/u;
const builtInForm = /^flower:\w+$/u;

export const isFlower = (word: unknown): word is `flower:${string}` =>
  typeof word === 'string' && word.startsWith(prefix);

/** Whether a trainer or a strategy names a file or a module of the user's Flower project. */
export const namesFlowerCode = (word: string): boolean => codeForm.test(word);

const choiceOf = ({ strategy = {} }: RawStrategyOptions): Readonly<Record<string, string | number>> =>
  typeof strategy === 'string' ? { name: strategy } : strategy;

/** The name of the scenario's strategy, if it is one of Flower's. */
export const flowerStrategyName = (raw: RawStrategyOptions): string | undefined =>
  [choiceOf(raw)['name']].find(isFlower);

/** The shell command for the value of `trainer`. */
export const commandOfTrainer = (trainer: string): string =>
  codeForm.test(trainer) ? `exec "\${ORRERY_PYTHON:-python3}" -m orrery_trainer.flower ${trainer}` : trainer;

/** What a Flower strategy gets: a round's `aggregate`, all `updates`, or (`notes`) each with its client's metrics. */
function givenToStrategy(raw: RawFlowerOptions): NonNullable<Strategy['process']> {
  const { aggregate, preAggregate, secureAggregation, privacy, siteMetrics } = raw;
  if (aggregate !== 'mean' || (preAggregate ?? secureAggregation ?? privacy) !== undefined) return 'aggregate';
  return compressionOf(raw) === null && siteMetrics !== 'local' ? 'notes' : 'updates';
}

/**
 * Makes the strategy that stands for Flower's strategy of this name. Throws `SectionRefused` if it does not fit the
 * section.
 */
export function flowerStrategy(name: string, raw: RawFlowerOptions): Strategy {
  if (!isFlower(raw.trainer)) {
    throw new SectionRefused('a Flower strategy needs Flower clients, as in trainer: flower:client_app:app', [
      'strategy',
    ]);
  }
  for (const key of ['serverRate', 'serverRateSchedule', 'personal'] as const) {
    if (raw[key] === undefined) continue;
    throw new SectionRefused('a Flower strategy takes the whole step of the server: leave this key out', [key]);
  }
  if (raw.aggregate === 'centered-clipping') {
    throw new SectionRefused('this rule needs the last aggregate, which a Flower strategy does not keep', [
      'aggregate',
    ]);
  }
  const plain = { options: {}, updateVectors: 1, stateVectors: 0, personal: [], averagePersonal: false } as const;
  return { ...plain, name, samples: 1, process: givenToStrategy(raw) };
}

function refuseUnfit({ trainer = '', ...raw }: RawFlowerOptions, readsItself: boolean): void {
  const forms = 'flower:MODULE:NAME or flower:SCRIPT.py';
  if (!codeForm.test(trainer)) throw new SectionRefused(`expected ${forms}, as in flower:client_app:app`, ['trainer']);
  if (!readsItself) {
    const remedy = 'under training, write dataset: sites, without columns, shape or format';
    throw new SectionRefused(`a Flower client reads its own data: ${remedy}`, ['trainer']);
  }
  const name = String(choiceOf(raw)['name']);
  if (isFlower(name) && !codeForm.test(name) && !builtInForm.test(name)) {
    throw new SectionRefused(`expected a strategy of Flower's, as in flower:FedAdam, or ${forms}`, ['strategy']);
  }
  if (builtInStrategies.get(name)?.beforeTraining !== undefined) {
    const remedy = "take one of Flower's, such as flower:FedProx";
    throw new SectionRefused(`a Flower client does not add the terms of ${name}: ${remedy}`, ['strategy']);
  }
}

const Entry = Schema.Struct({ dtype: Schema.String, shape: Schema.Array(Schema.Int) });

interface Surroundings {
  readonly workers: number;
  readonly readsItself: boolean;
  /** The header of the model file that the training starts or resumes from, by tensor. */
  readonly earlier: Readonly<Record<string, unknown>> | undefined;
  readonly isResumed: boolean;
}

/** The key `flower` of the first request. Throws `SectionRefused`. */
export function flowerOpening(
  raw: RawFlowerOptions,
  { workers, readsItself, earlier, isResumed }: Surroundings,
): ValueMap {
  refuseUnfit(raw, readsItself);
  const { name, ...options } = choiceOf(raw);
  const given = isFlower(name) ? givenToStrategy(raw) : 'aggregate';
  const start = Object.entries(earlier ?? {})
    .sort(([a], [b]) => compareText(a, b))
    .flatMap(([tensor, entry]) =>
      Schema.is(Entry)(entry) ? [{ name: tensor, shape: entry.shape, isInteger: !entry.dtype.includes('F') }] : [],
    );
  return {
    workers,
    isResumed,
    rounds: raw.rounds ?? 1,
    isPrivate: raw.privacy !== undefined,
    choosesAggregation: name !== undefined || raw.aggregate !== 'mean',
    getsEach: given !== 'aggregate',
    sharesMetrics: given === 'notes',
    ...(isFlower(name) && { strategy: name.slice(prefix.length), options }),
    ...(start.length > 0 && { start }),
  };
}
