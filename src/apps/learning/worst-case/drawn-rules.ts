/** Binds a rule to drawn rounds, which have no model and no rows. */
import { TaskRefused } from '../../../kernel/node/tasks.ts';
import { moduleOf } from '../../../kernel/user-code/modules.ts';
import type { SearchedRule } from '../../../ml/attacks/worst-case/search.ts';
import type { WeightedUpdate } from '../../../ml/merging/merge.ts';
import { aggregateUpdates, hasBuckets, type AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { averageBySamples } from '../../../ml/rules/geometry.ts';
import { runOwnRule, type OwnRuleContext } from '../../../ml/rules/own-rule.ts';

type Setting = Pick<OwnRuleContext, 'byzantine' | 'options'>;

const makeWeights = ([first]: readonly WeightedUpdate[]): Float32Array => new Float32Array(first!.delta.length);

function score(): never {
  throw new TaskRefused('score needs a model and its rows');
}

const listSenders = (updates: readonly WeightedUpdate[]): OwnRuleContext['senders'] =>
  updates.map(({ worker, samples }) => ({ worker, samples }));

/** FLTrust's root update is what the last attacker would send if it were honest. */
const findRoot = (honest: readonly WeightedUpdate[]): Float32Array => honest.at(-1)!.delta;

/** A user's function, or one that `makeRule` has made. */
export function bindFunction(rule: unknown, setting: Setting): SearchedRule['bindToDrawn'] {
  return (round, honest) => (updates, past, random) => {
    const context = {
      ...setting,
      ...past,
      round,
      weights: makeWeights(updates),
      random,
      score,
      senders: listSenders(updates),
      root: findRoot(honest),
    };
    const deltas = updates.map(({ delta }) => delta);
    return runOwnRule('the test', { aggregate: rule }, deltas, context);
  };
}

/** The rule of a scenario, with its steps. */
export function bindRule(rule: AggregationRule): SearchedRule['bindToDrawn'] {
  if (rule.name === 'mean') return () => averageBySamples;
  return (round, honest) => (updates, past, random) => {
    const runFile = (vectors: readonly Float32Array[]): Float32Array => {
      const { file, module, byzantine, options } = rule as Extract<AggregationRule, { name: 'file' }>;
      const senders = hasBuckets(rule) ? [] : listSenders(updates);
      return runOwnRule(file, moduleOf(module), vectors, {
        ...past,
        byzantine,
        options,
        round,
        weights: makeWeights(updates),
        random,
        score,
        senders,
      });
    };
    const trusted = rule.name === 'monna' ? updates.findIndex(({ worker }) => worker === rule.trustedWorker) : -1;
    const aids = { stream: random, root: findRoot(honest), own: runFile, trusted: trusted < 0 ? undefined : trusted };
    const deltas = updates.map(({ delta }) => delta);
    return aggregateUpdates(rule, deltas, past.lastAggregate, aids);
  };
}
