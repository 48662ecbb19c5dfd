/**
 * Compares a training that the coordinator has prepared with its scenario.
 *
 * A node judges the scenario, but acts on the prepared options. So those that protect its data or name code must be
 * the ones that follow from the scenario.
 */
import * as Option from 'effect/Option';
import * as Schema from 'effect/Schema';
import { encode, type Value } from '../../../kernel/codec.ts';
import { equalBytes } from '../../../kernel/encoding/bytes.ts';
import {
  isAtSites,
  noiseRange,
  preparePrivate,
  type PrivateOptions,
  type PrivateWords,
} from '../private-training/options.ts';
import { flowerStrategy, flowerStrategyName, type FlowerWords } from './flower.ts';
import type { TrainingOptions } from './options.ts';
import { hasFullResult, sharesMetrics } from './site-metrics.ts';
import type { StatisticsWords } from './statistics.ts';
import { keepsWorkerState, vectorsOfUpdate } from './strategy.ts';

type Words = Pick<TrainingOptions, 'workerMomentum'> &
  Parameters<typeof preparePrivate>[0] &
  Parameters<typeof sharesMetrics>[0] &
  FlowerWords &
  StatisticsWords;

const isSame = (a: unknown, b: unknown): boolean =>
  equalBytes(encode((a ?? null) as Value), encode((b ?? null) as Value));

/** The time-out of a secure sum grows with the model. */
const masksOf = ({ secureAggregation }: PrivateOptions) =>
  secureAggregation && { ...secureAggregation, stepTimeout: 0 };

function expectedProtection(words: Words, prepared: TrainingOptions, workers: number): PrivateOptions {
  return preparePrivate(words, {
    model: prepared.model,
    aggregate: { name: 'mean' },
    workers,
    rowsPerWorker: 0,
    vectors: vectorsOfUpdate(prepared),
    keepsState: keepsWorkerState(prepared),
  });
}

const readPlan = Schema.decodeUnknownOption(Schema.fromJsonString(Schema.Struct({ server: Schema.String })));

/** An aggregator's trainer imports the `server` of Flower's plan. */
function hasItsStrategy(words: Words, { strategy, model }: TrainingOptions): boolean {
  const name = flowerStrategyName(words);
  if (name === undefined) return strategy?.process === undefined;
  if (model.name !== 'process' || strategy?.process !== flowerStrategy(name, words).process) return false;
  const server = Option.getOrUndefined(readPlan(model.plan))?.server ?? '';
  const shortName = server.replace(/^flwr\.server(?:app)?\.strategy:(?=\w+$)/u, '');
  return name === `flower:${server}` || name === `flower:${shortName}`;
}

type Protected = PrivateOptions & Parameters<typeof sharesMetrics>[0];

const firstUnkept = (isKept: Readonly<Record<string, boolean>>): string | undefined =>
  Object.entries(isKept).find(([, kept]) => !kept)?.[0];

/**
 * In any way of training, the first key that protects a site and that the prepared section does not keep. `prepare`
 * gives the protection that follows from the words. Throws `SectionRefused`.
 */
export function contradictedProtection<Written extends PrivateWords & Parameters<typeof sharesMetrics>[0]>(
  words: Written,
  prepared: Protected,
  prepare: (words: Written) => PrivateOptions,
): string | undefined {
  if (isAtSites(words) !== isAtSites(prepared)) return 'dataset';
  if (!isAtSites(words)) return undefined;

  const { noiseMultiplier = 1 } = prepared.privacy ?? {};
  if (noiseMultiplier < noiseRange[0] || noiseMultiplier > noiseRange[1]) return 'privacy';

  // Finding the least noise takes seconds, and a site's budget is charged for whichever it adds.
  const noise = prepared.privacy && { noiseMultiplier };
  const expected = prepare({ ...words, ...(words.privacy && { privacy: { ...noise, ...words.privacy } }) });
  return firstUnkept({
    privacy: isSame(prepared.privacy, expected.privacy),
    secureAggregation: isSame(masksOf(prepared), masksOf(expected)),
    consent: prepared.consent === undefined,
    siteMetrics: sharesMetrics(prepared) === sharesMetrics(words),
    result: hasFullResult(prepared) === hasFullResult(words),
  });
}

/** The first key that the prepared training does not keep. Throws `SectionRefused`. */
export function contradictedKey(words: Words, prepared: TrainingOptions, workers: number): string | undefined {
  const ofProtection = contradictedProtection(words, prepared, (own) => expectedProtection(own, prepared, workers));
  if (ofProtection !== undefined || !isAtSites(words)) return ofProtection;
  return firstUnkept({
    localSteps: prepared.localSteps === words.localSteps,
    workerMomentum: prepared.workerMomentum === words.workerMomentum,
    clientMetrics: words.clientMetrics === true || !prepared.clientMetrics,
    selection: words.selection?.by === 'oort' || prepared.selection?.by !== 'oort',
    strategy: hasItsStrategy(words, prepared),
    statistics: words.statistics === (prepared.model.name === 'statistics' ? prepared.model.of : undefined),
  });
}
