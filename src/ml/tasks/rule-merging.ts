/** The part of `learning/merge` that a robust rule does: it reads what the rule needs beside the updates, and runs the rule. */
import type { BlobRef } from '../../kernel/blobs.ts';
import type { TaskContext } from '../../kernel/tasks.ts';
import { requireMergeable } from '../merging/merge.ts';
import type { WeightedUpdate } from '../merging/merge.ts';
import { parameterCount } from '../models/models.ts';
import type { Model } from '../models/models.ts';
import { aggregateUpdates, aggregationWork } from '../rules/aggregation-rule.ts';
import type { RobustRule } from '../rules/aggregation-rule.ts';
import { readVector } from './task-blobs.ts';

/** The fields of a task's input that rules read. */
export interface RuleInput {
  readonly model: Model;
  readonly weights: BlobRef;
  /** The model before `weights`; null in the first round. */
  readonly before: BlobRef | null;
  /** Given where `readsRound` says so. */
  readonly round?: number;
}

/** Estimated floating-point operations of `aggregateByRule` for `count` updates, over all coordinates. */
export function workOfRule(rule: RobustRule, { model }: Pick<RuleInput, 'model'>, count: number): number {
  return parameterCount(model) * aggregationWork(rule, count);
}

/** The one update that a rule makes of updates in id order, as many as it can serve. Throws `UpdateRefused` or `TaskRefused`. */
export function aggregateByRule(
  rule: RobustRule, input: RuleInput, updates: readonly WeightedUpdate[], context: TaskContext,
): Float32Array {
  for (const update of updates) requireMergeable(update);
  return aggregateUpdates(rule, updates.map(({ delta }) => delta), lastStepOf(input, context));
}

function lastStepOf({ model, weights, before }: RuleInput, context: TaskContext): Float32Array | undefined {
  if (before === null) return undefined;
  const earlier = readVector(model, before, 'weights before', context);
  return readVector(model, weights, 'weights', context).map((weight, index) => weight - earlier[index]!);
}
