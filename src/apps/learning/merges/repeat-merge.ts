/**
 * Runs a merging task again to capture the inputs and the result of its aggregation rule, if the task's answer does not
 * show them.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { TaskContext } from '../../../kernel/node/tasks.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import type { WatchedMerge, WatchingContext } from '../../../ml/tasks/rule-merging.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import type { AnsweredTask } from '../../../scenario/merge-watch.ts';

/** A repetition runs on the thread of the simulator, which a task of more floating-point operations would block. */
const repeatedWorkMax = 2_000_000_000;

/**
 * The merges of a task. The rule `mean` never calls `watchMerge`, so `average` stands in for it, and the caller
 * must weigh the updates itself. What the task writes stays out of the run. Throws if the task cannot be repeated.
 */
export function repeatMerges({ task, input }: AnsweredTask, read: TaskContext['read']): WatchedMerge[] {
  if (task.asksProgram?.(input) === true) throw new Error('a program outside of Orrery takes part in it');
  if (task.work(input) > repeatedWorkMax) throw new Error('it is too costly to compute a second time');

  const { rule } = input as { readonly rule: AggregationRule };
  const written = new BlobStore(sha256Node);
  const merges: WatchedMerge[] = [];
  const context: WatchingContext = {
    read: (ref) => (written.has(ref) ? written.get(ref) : read(ref)),
    write: (bytes) => written.put(bytes),
    sha256: sha256Node,
    watchMerge: (merge) => merges.push(merge),
  };
  task.run(rule.name === 'mean' ? { ...(input as ValueMap), rule: { name: 'average', byzantine: 0 } } : input, context);
  return merges;
}
