/**
 * The interface through which a world runs tasks: on other threads, on its own thread, or from a cache.
 *
 * A task's answer is a pure function of its input, so a run does not depend on where and when it was computed.
 */
import type { Value } from '../kernel/codec.ts';
import type { NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import type { TaskDefinition } from '../kernel/node/tasks.ts';
import { blobBytesIn } from '../kernel/storage/blobs.ts';
import { microsPerSecond, type Micros } from '../kernel/time.ts';
import { isModulePath, roleTitleOf } from '../kernel/user-code/modules.ts';
import type { Abort } from '../kernel/verdicts/aborts.ts';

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

/** What decides how much real time the tasks of a scenario may take. */
export interface TaskLimit {
  /** The scenario's `limits.taskTimeout`. */
  readonly timeoutUs?: Micros | undefined;
  readonly hasOwnCode?: boolean;
}

/** Who has asked for a task, and for how long it may run. */
export interface TaskAsker extends TaskLimit {
  readonly node: NodeId;
}

/** A task with its input and its asker. */
export interface TaskRequest {
  readonly task: TaskDefinition;
  readonly input: Value;
  readonly asker: TaskAsker | undefined;
}

/**
 * The real time that a task may need because of its size, in seconds. `work` misses what a user's code spends on each
 * row, so the bytes of the input count too.
 */
export function allowanceSecondsOf({ task, input, asker }: TaskRequest): number {
  const bytes = asker?.hasOwnCode === true ? blobBytesIn(input) : 0;
  return task.work(input) / limits.taskOperationsPerSecondMin + bytes / limits.taskBytesPerSecondMin;
}

/** The real time after which a task counts as endless. Orrery's own tasks end, so by default they have no limit. */
export function taskSecondsMax(request: TaskRequest): number {
  const { timeoutUs, hasOwnCode = false } = request.asker ?? {};
  if (timeoutUs !== undefined) return timeoutUs / microsPerSecond;
  return hasOwnCode ? limits.taskSecondsOfAnySize + Math.floor(allowanceSecondsOf(request)) : Infinity;
}

/** Such as `the job solved (steps.ts:5) of device-00`, or `the task learning/train with ./model.ts of worker-00`. */
export function describeTask({ task, input, asker }: TaskRequest): string {
  const modules = [...new Set(listModules(input, moduleDepthMax))];
  const ownCode = modules.length === 0 ? '' : ` with ${modules.join(' and ')}`;
  return `${task.title ?? `the task ${task.name}`}${ownCode}${asker === undefined ? '' : ` of ${asker.node}`}`;
}

/** An input names a user's model, rule or strategy in one of its first levels. */
const moduleDepthMax = 3;

function listModules(value: unknown, depth: number): string[] {
  if (typeof value === 'string') return isModulePath(value) ? [value] : [];
  if (depth === 0 || typeof value !== 'object' || value === null || 'length' in value) return [];
  return Object.values(value).flatMap((part) => listModules(part, depth - 1));
}

/** Runs tasks: in threads, in this thread, or from a cache. */
export interface TaskRunner {
  /** Without an `asker`, the task has no time limit. */
  begin(task: TaskDefinition, input: Value, caller?: TaskCaller, asker?: TaskAsker): TaskJob;
  /** Trouble of the real machine that has failed a task. A live node that crashes after it is aborted. */
  trouble?(): Abort | undefined;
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
