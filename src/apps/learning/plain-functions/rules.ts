/** The built-in aggregation rules as plain functions, with the signature of a user's own rule. */
import * as Schema from 'effect/Schema';
import { seedKey } from '../../../kernel/draws.ts';
import {
  aggregateUpdates,
  aggregationRuleNames,
  hasBuckets,
  refusalOf,
  type AggregationRule,
} from '../../../ml/rules/aggregation-rule.ts';
import { averageBySamples } from '../../../ml/rules/geometry.ts';
import type { OwnRuleContext } from '../../../ml/rules/own-rule.ts';
import { excessOf } from '../../../ml/rules/rule-work.ts';
import { streamOf } from '../../../ml/streams.ts';
import { aggregationOptionFields, ruleOf } from '../../../protocols/learning/training/aggregation.ts';
import { toUpdates } from './updates.ts';

/** A built-in rule with its keys, as in the section `training`. */
export interface RuleWords {
  readonly aggregate: string;
  readonly preAggregate?: string | readonly string[];
  readonly bucketSize?: number;
  readonly clippingNorm?: number;
  readonly clippingRadius?: number | 'auto';
  readonly clippingIterations?: number;
  readonly smoothing?: number;
  readonly smoothingIterations?: number;
  readonly dncFilter?: number;
  readonly dncCoordinates?: number;
  readonly dncIterations?: number;
  readonly trustedWorker?: string;
}

/** An `OwnRule` whose context is optional. Only FLTrust needs `root` there, which is the update that it trusts. */
export type PlainRule = (
  updates: readonly ArrayLike<number>[],
  context?: Partial<OwnRuleContext> & { readonly root?: ArrayLike<number> },
) => Float32Array;

function decodeRule(words: RuleWords): AggregationRule {
  if (!aggregationRuleNames.some((name) => name === words.aggregate)) {
    throw new TypeError(
      `makeRule: aggregate is ${words.aggregate}: expected one of ${aggregationRuleNames.join(', ')}`,
    );
  }
  if ('byzantine' in words) {
    throw new TypeError('makeRule: give byzantine to the rule, as in rule(updates, { byzantine })');
  }

  const bare = { byzantine: 'auto', clippingRadius: 'auto' };
  const rule = ruleOf(Schema.decodeUnknownSync(Schema.Struct(aggregationOptionFields))({ ...bare, ...words }));
  const steps = new Set([words.preAggregate ?? []].flat());
  const used = new Set(['aggregate', 'preAggregate', ...Object.keys(rule)]);
  if (steps.has('bucketing')) used.add('bucketSize');
  if (steps.has('static-clipping')) used.add('clippingNorm');
  const idle = Object.keys(words).find((key) => !used.has(key));
  if (idle !== undefined) throw new TypeError(`makeRule: ${idle} has no effect on this rule: remove it`);
  return rule;
}

/**
 * A built-in rule as a function. It throws if it gets fewer updates than it needs. Without `byzantine`, it tolerates
 * as many attackers as it can bear. Without `random`, every call makes the same draws.
 *
 * @example
 * ```ts
 * import { makeRule } from 'orrery/ml';
 *
 * const median = makeRule({ aggregate: 'median' });
 * median([[1], [2], [60]]); // Float32Array [2]
 * ```
 */
export function makeRule(words: RuleWords): PlainRule {
  const decoded = decodeRule(words);
  return (given, { byzantine, senders = [], lastAggregate, root, random = streamOf(seedKey(1, 0)) } = {}) => {
    const updates = toUpdates(given, words.aggregate);
    if (decoded.name === 'mean') {
      return averageBySamples(updates.map((delta, place) => ({ delta, samples: senders[place]?.samples ?? 1 })));
    }
    if (byzantine !== undefined && (!Number.isInteger(byzantine) || byzantine < 0)) {
      throw new RangeError(`${words.aggregate}: byzantine is ${byzantine}: expected a whole number from 0`);
    }

    const { bearsMost: _, ...fixed } = decoded;
    const rule = byzantine === undefined ? decoded : { ...fixed, byzantine };
    const refusal =
      refusalOf(rule, updates.length, 'Byzantine worker') ?? excessOf(rule, updates.length, updates[0]!.length);
    if (refusal !== undefined) throw new RangeError(refusal);
    if (rule.name === 'fltrust' && root?.length !== updates[0]!.length) {
      throw new TypeError('FLTrust needs the update that it trusts: give root, of the same length, in the context');
    }

    const { trustedWorker } = words;
    const trusted =
      trustedWorker === undefined ? undefined : senders.findIndex(({ worker }) => worker === trustedWorker);
    if (trusted === -1 || (trusted !== undefined && hasBuckets(rule))) {
      throw new TypeError(`MoNNA finds no update of ${trustedWorker}: name it under senders, and use no bucketing`);
    }
    return aggregateUpdates(rule, updates, lastAggregate, {
      stream: random,
      root: root && Float32Array.from(root),
      trusted,
    });
  };
}
