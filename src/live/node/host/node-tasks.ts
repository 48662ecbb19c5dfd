/** The tasks of a live node: its runner computes them, and the node gets each result as an input. */
import type { ComputeFault } from '../../../faults/faults.ts';
import { taskAskedFor, type TaskCaller, type TaskLimit, type TaskRunner } from '../../../host/task-runner.ts';
import { assert } from '../../../kernel/assert.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { ComputeCommand, InputEvent } from '../../../kernel/contract.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../../kernel/draws.ts';
import { limits } from '../../../kernel/limits.ts';
import { deviceFailed, type TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { StepName } from './journal-entry.ts';
import type { NodeJournal } from './node-journal.ts';
import type { Inform } from './pending.ts';

export interface TasksParts {
  readonly tasks: ReadonlyMap<string, TaskDefinition>;
  /** The version of the node's role, whose tasks go first. */
  readonly version?: string;
  readonly runner: TaskRunner;
  readonly taskLimit?: TaskLimit | undefined;
  readonly root: DrawKey;
  readonly journal: NodeJournal;
  readonly inform: Inform;
  readonly warn?: ((line: string) => void) | undefined;
  /** Receives errors of a task or of its threads, which end the node. */
  readonly failed: (error: unknown) => void;
}

export class NodeTasks {
  readonly #parts: TasksParts;
  /** Running tasks, by task and key: the blobs of their inputs are in use. */
  readonly #underWay = new Map<string, ComputeCommand>();
  readonly #faults = new Map<string, ComputeFault>();
  /** Enters the draws, so that tasks with the same key, such as a second attempt, fail independently. */
  #answers = 0;
  #clearing = new AbortController();
  #caller: TaskCaller | undefined;

  constructor(parts: TasksParts) {
    this.#parts = parts;
  }

  begin(command: ComputeCommand, cause: StepName): void {
    const { task: name, key, input } = command;
    const { tasks, runner, inform, failed } = this.#parts;
    const task = taskAskedFor(tasks, cause.node, name, this.#parts.version);
    assert(task !== undefined, () => `${cause.node} asked for the task "${name}", which no role defines`);
    const id = `${name} ${key}`;
    assert(!this.#underWay.has(id), () => `${cause.node} asked for ${name} "${key}" while it was under way`);
    assert(
      this.#underWay.size < limits.tasksPerNodeMax,
      () => `${cause.node} has more than ${limits.tasksPerNodeMax} tasks under way`,
    );
    this.#underWay.set(id, command);
    const { signal } = this.#clearing;
    this.#caller ??= { node: cause.node, clears: cause.incarnation, signal };
    const job = runner.begin(task, input, this.#caller, { node: cause.node, ...this.#parts.taskLimit });
    job
      .ready()
      .then(() => {
        if (signal.aborted) return;
        const answer = job.answer()!;
        this.#underWay.delete(id);
        const trouble = 'refused' in answer ? runner.trouble?.() : undefined;
        if (trouble !== undefined) this.#parts.warn?.(trouble.message);
        if ('refused' in answer) inform({ type: 'computeFailed', task: name, key, reason: answer.refused }, cause);
        else inform(this.#answerOf(name, key, answer.result, cause), cause);
      })
      .catch(failed);
  }

  /** See `ComputePort.clear`. */
  clear(cause: StepName): void {
    this.#clearing.abort();
    this.#parts.runner.clear?.();
    this.#clearing = new AbortController();
    this.#caller &&= { ...this.#caller, clears: this.#caller.clears + 1, signal: this.#clearing.signal };
    const ended = [...this.#underWay.values()];
    this.#underWay.clear();
    for (const { task, key } of ended) {
      this.#parts.inform({ type: 'computeFailed', task, key, reason: deviceFailed }, cause);
    }
  }

  /** The result, unless a fault of the device replaces it by a failure. */
  #answerOf(task: string, key: string, result: Value, { node, incarnation }: StepName): InputEvent {
    const strongest = [...this.#faults].sort(([, a], [, b]) => b.fail - a.fail)[0];
    const draw = childKey(this.#parts.root, `${node} task ${task} ${key} ${incarnation} ${(this.#answers += 1)}`);
    const fails = strongest !== undefined && drawUniform(draw, purposes.deviceFailure) < strongest[1].fail;
    if (!fails) return { type: 'computed', task, key, result };
    this.#parts.journal.hit(strongest[0], 'taskFailed');
    return { type: 'computeFailed', task, key, reason: deviceFailed };
  }

  /** Starts a fault of the device; null ends it. */
  fault(id: string, compute: ComputeFault | null): void {
    if (compute === null) this.#faults.delete(id);
    else this.#faults.set(id, compute);
  }

  values(): Iterable<Value> {
    return Array.from(this.#underWay.values(), ({ input }) => input);
  }
}
