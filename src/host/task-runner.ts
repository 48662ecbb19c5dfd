/**
 * The interface through which a world runs tasks: on other threads, on its own thread, or from a cache.
 *
 * A task's answer is a pure function of its input, so a run does not depend on where and when it was computed.
 */
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { roleTitleOf } from '../kernel/user-code/modules.ts';

/** The answer of a task: its result, or why it was refused. */
export type TaskAnswer = { readonly result: Value } | { readonly refused: string };

/** One task under way somewhere. */
export interface TaskJob {
  /** The answer, or undefined until it is ready. Large results are in the world's blob store by then. */
  answer(): TaskAnswer | undefined;
  /** Resolves when the answer is ready, or rejects when the pool has failed. */
  ready(): Promise<void>;
}

/**
 * The node that asks for tasks. It stays the same object from a start or an erasure until the next start or erasure.
 */
export interface TaskCaller {
  readonly node: NodeId;
  /** How often a stop or an erasure has cleared the variables of the node's program. */
  readonly clears: number;
  /**
   * At a live node, an erasure aborts this signal. The caller's jobs then need no answer, and must stop reading their
   * input.
   */
  readonly signal?: AbortSignal;
}

/** Runs tasks: in threads, in this thread, or from a cache. */
export interface TaskRunner {
  /** A simulated world also names the `node` that asks, for a runner that watches the tasks. */
  begin(task: TaskDefinition, input: Value, caller?: TaskCaller, node?: NodeId): TaskJob;
  /**
   * After an erasure at a live node, ends the processes of its program, including the processes of earlier
   * incarnations. The simulator names the `node`, and then only the processes of a packed program that no other node
   * uses are ended.
   */
  clear?(node?: NodeId): void;
}

/** The key of a task that only one role knows by this name, in the table of all tasks. */
export const taskNameOf = (role: string, name: string): string => `${role} ${name}`;

/**
 * Looks up the task that a node asks for. A task of the node's own role and version hides a general task of the same
 * name.
 */
export function taskAskedFor(
  tasks: ReadonlyMap<string, TaskDefinition>,
  node: NodeId,
  name: string,
  version?: string,
): TaskDefinition | undefined {
  const role = roleTitleOf({ name: node.slice(0, node.lastIndexOf('-')), versionFile: version });
  return tasks.get(taskNameOf(role, name)) ?? tasks.get(name);
}
