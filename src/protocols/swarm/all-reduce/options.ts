/**
 * What a scenario may set for all-reduce. The section of the role that embeds it spreads `allReduceWords` among its own
 * keys.
 */
import * as Schema from 'effect/Schema';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { numberBetween } from '../../../authoring/protocols/message-definitions.ts';
import { described, DurationUs, withDefault } from '../../../authoring/protocols/schemas/quantities.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { Compression } from '../../../ml/compression/compression.ts';
import { aggregationRuleNames, fitRule, refusalOf, type AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { excessOf } from '../../../ml/rules/rule-work.ts';
import { aggregationOptionFields, countTolerated, ruleOf } from '../../learning/training/aggregation.ts';
import { membersMax } from './messages.ts';
import type { UntrainedRange } from './spans.ts';

const { byzantine, clippingRadius, clippingIterations, smoothing, smoothingIterations, preAggregate, bucketSize } =
  aggregationOptionFields;

export const allReduceWords = {
  topology: described(
    withDefault(Schema.Literals(['butterfly', 'ring']), 'butterfly'),
    'How the parts of a vector travel in a group.',
  ),
  // FLTrust trains on a whole model, which no reducer of a part can do.
  aggregate: described(
    withDefault(Schema.Literals(aggregationRuleNames.filter((name) => name !== 'fltrust')), 'mean'),
    'The rule by which a part is reduced.',
  ),
  byzantine,
  clippingRadius,
  clippingIterations,
  smoothing,
  smoothingIterations,
  preAggregate,
  bucketSize,
  clippingNorm: aggregationOptionFields.clippingNorm,
  crossCheck: described(
    Schema.optionalKey(Schema.Boolean),
    "Whether each member tests the result against the others' sketches; on unless byzantine is 0.",
  ),
  crossCheckTolerance: described(
    withDefault(numberBetween(0.01, 100), 1),
    'How far a result may lie from the centre of the contributions, as a multiple of their spread.',
  ),
  lostParts: described(
    withDefault(Schema.Literals(['zero', 'local']), 'zero'),
    "What stands in for the part of a silent reducer: zero, which keeps peers alike, or the peer's own values.",
  ),
  slack: described(
    withDefault(DurationUs, '2s'),
    'What each deadline of all-reduce allows for latency and tasks, beside the transfer.',
  ),
} as const;

export type DecodedAllReduce = Schema.Struct.Type<typeof allReduceWords>;

/** The settings of an all-reduce. All members of a group must have the same ones. */
export type AllReduceSettings = {
  readonly topology: 'butterfly' | 'ring';
  readonly rule: AggregationRule;
  readonly compression: Compression | null;
  /** Coordinates of a vector. */
  readonly length: number;
  /** Ascending. Left out where there are none, or where they need no treatment of their own. */
  readonly untrained?: readonly UntrainedRange[];
  /** The tolerance of the cross-check; null without one. */
  readonly tolerance: number | null;
  readonly lostParts: 'zero' | 'local';
  readonly slackUs: Micros;
};

/** Why a group of this size cannot reduce; undefined if it can. */
export function refusalOfGroup(rule: AggregationRule, members: number): string | undefined {
  if (members > membersMax) return `a group has at most ${membersMax} members, and this one has ${members}`;
  const refusal = refusalOf(rule, members, 'Byzantine peer');
  return refusal === undefined ? undefined : `the group is too small for ${refusal}`;
}

/** `peers` is the size of the largest group that can form. Throws `SectionRefused`. */
export function allReduceSettingsOf(
  words: DecodedAllReduce,
  { compression, length, peers }: Pick<AllReduceSettings, 'compression' | 'length'> & { readonly peers: number },
): AllReduceSettings {
  const members = Math.min(peers, membersMax);
  const named = ruleOf(words);
  // Groups and cross-checks need one fixed number of attackers. A majority of the peers must still form a group.
  const rule = named.name === 'mean' ? named : fitRule(named, Math.floor(members / 2) + 1);
  const { topology, lostParts, slack: slackUs, crossCheck = countTolerated(words, rule) > 0 } = words;
  if (rule.name === 'mean' && crossCheck) {
    const advice = 'take a robust rule such as trimmed-mean, or set crossCheck to false';
    throw new SectionRefused(
      `the mean tolerates no Byzantine peer, so it cannot replace a part that fails: ${advice}`,
      ['aggregate'],
    );
  }
  const refusal = refusalOfGroup(rule, members);
  if (refusal !== undefined) throw new SectionRefused(`${refusal}; add peers or lower byzantine`, ['byzantine']);
  const excess = rule.name === 'mean' ? undefined : excessOf(rule, members, length);
  if (excess !== undefined) throw new SectionRefused(excess, ['aggregate']);
  if (slackUs <= 0) {
    throw new SectionRefused('no message arrives at once: give slack at least the time of a round trip', ['slack']);
  }
  return {
    topology,
    rule,
    compression,
    length,
    tolerance: crossCheck ? words.crossCheckTolerance : null,
    lostParts,
    slackUs,
  };
}
