/**
 * The learning tasks: what a role may `compute`, as pure functions of values and blobs.
 *
 * This is the list only. Every error in an input or a blob becomes `TaskRefused`.
 */
import { compressUpdateTask } from './compressed-updates.ts';
import { forgeTask } from './forging-tasks.ts';
import { applySumTask, inspectUpdatesTask, mergeSumsTask, mergeTask, sumUpdatesTask } from './merging-tasks.ts';
import { cutShardsTask, cutShardTask } from './shard-tasks.ts';
import type { LearningTaskDefinition } from './task-definition.ts';
import { evaluateTask, firstWeightsTask, trainTask } from './training-tasks.ts';

/** All learning tasks. */
export const learningTasks: readonly LearningTaskDefinition[] = [
  firstWeightsTask,
  cutShardTask,
  cutShardsTask,
  trainTask,
  compressUpdateTask,
  mergeTask,
  sumUpdatesTask,
  inspectUpdatesTask,
  mergeSumsTask,
  applySumTask,
  evaluateTask,
  forgeTask,
];
