/**
 * Runs the tasks of simulated nodes in virtual time.
 *
 * A task's duration comes from a model of the node's device, and not from the real machine. The task is begun at once
 * on a pool of threads, and its result is awaited only when it is due. So the order of events never depends on which
 * thread was faster.
 */
import type { DeviceEnvironment } from '../../faults/environment.ts';
import {
  taskAskedFor,
  type TaskCaller,
  type TaskJob,
  type TaskLimit,
  type TaskRunner,
} from '../../host/task-runner.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { ComputeCommand } from '../../kernel/contract.ts';
import { drawUniform, logNormal, purposes } from '../../kernel/draws.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { MachineRoutes } from '../../kernel/network/machines.ts';
import { deviceFailed, type TaskDefinition } from '../../kernel/node/tasks.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { Chance } from '../chance.ts';
import type { SimWorldOptions } from '../world-options.ts';

interface UnderWay {
  readonly incarnation: number;
  readonly command: ComputeCommand;
  job: TaskJob;
}

const clearedJob: TaskJob = { answer: () => ({ refused: deviceFailed }), ready: () => Promise.resolve() };

export class SimCompute {
  readonly #environment: DeviceEnvironment;
  readonly #chance: Chance;
  readonly #taskOf: (node: NodeId, name: string) => TaskDefinition | undefined;
  readonly #runner: TaskRunner;
  readonly #limit: TaskLimit | undefined;
  readonly #ways: MachineRoutes | undefined;
  /** By node; a node has few at a time. */
  readonly #underWay = new Map<NodeId, UnderWay[]>();
  /** Caches the definitions of tasks, by node and name. */
  readonly #definitions = new Map<NodeId, NameTable<TaskDefinition | undefined>>();
  readonly #speeds = new Map<NodeId, number>();
  /** The nodes that have called the scenario's program. */
  readonly #callers = new Map<NodeId, TaskCaller>();

  constructor(
    environment: DeviceEnvironment,
    chance: Chance,
    { tasks, runner, taskLimit }: Pick<SimWorldOptions, 'tasks' | 'runner' | 'taskLimit'>,
    versionOf: (node: NodeId) => string | undefined = () => undefined,
    ways?: MachineRoutes,
  ) {
    this.#ways = ways;
    this.#taskOf = (node, name) => taskAskedFor(tasks, node, name, versionOf(node));
    this.#environment = environment;
    this.#chance = chance;
    this.#runner = runner;
    this.#limit = taskLimit;
  }

  /** A node's own speed: nodes differ, and a node keeps its speed for the whole run. */
  #flopsPerSecond(node: NodeId, flopsPerSecond = this.#environment.flopsPerSecond): number {
    const { sigma } = this.#environment;
    let speed = this.#speeds.get(node);
    if (speed === undefined) {
      const key = this.#chance.fixedKey(`${this.#ways?.firstOf(node) ?? node} device`);
      speed = logNormal(drawUniform(key, purposes.device), flopsPerSecond, sigma);
      this.#speeds.set(node, speed);
    }
    return speed;
  }

  /** Begins a task and returns its virtual duration. `medianSpeed` is that of the node's device, if it has its own. */
  begin(node: NodeId, incarnation: number, command: ComputeCommand, slowFactor: number, medianSpeed?: number): Micros {
    let definitions = this.#definitions.get(node);
    if (definitions === undefined) this.#definitions.set(node, (definitions = new NameTable()));
    const task = definitions.get(command.task) ?? definitions.add(command.task, this.#taskOf(node, command.task));
    assert(task !== undefined, () => `${node} asked for the task "${command.task}", which is not defined`);
    const tasks = this.#tasksOf(node);
    const isNew = placeOf(tasks, incarnation, command.task, command.key) < 0;
    assert(isNew, () => `${node} asked for ${command.task} "${command.key}" while it was under way`);
    assert(
      tasks.length < limits.tasksPerNodeMax,
      () => `${node} has more than ${limits.tasksPerNodeMax} tasks under way`,
    );
    if (task.asksProgram?.(command.input) && !this.#callers.has(node)) this.#callers.set(node, { node, clears: 0 });
    tasks.push({ incarnation, command, job: this.#beginJob(node, task, command.input) });
    const seconds = (task.work(command.input) / this.#flopsPerSecond(node, medianSpeed)) * slowFactor;
    return Math.max(1, Math.ceil(seconds * microsPerSecond));
  }

  #beginJob(node: NodeId, task: TaskDefinition, input: Value): TaskJob {
    return this.#runner.begin(task, input, this.#callers.get(node), { node, ...this.#limit });
  }

  /** The job that is due, which may not be ready yet; undefined when its node has died since. */
  findJob(node: NodeId, incarnation: number, task: string, key: string): TaskJob | undefined {
    const tasks = this.#tasksOf(node);
    const place = placeOf(tasks, incarnation, task, key);
    return place < 0 ? undefined : tasks[place]!.job;
  }

  /** Takes the job that is due out; undefined when its node has died since. */
  finish(node: NodeId, incarnation: number, task: string, key: string): Pick<UnderWay, 'command' | 'job'> | undefined {
    const tasks = this.#tasksOf(node);
    const place = placeOf(tasks, incarnation, task, key);
    return place < 0 ? undefined : tasks.splice(place, 1)[0];
  }

  #tasksOf(node: NodeId): UnderWay[] {
    let tasks = this.#underWay.get(node);
    if (tasks === undefined) this.#underWay.set(node, (tasks = []));
    return tasks;
  }

  /** See `ComputePort.clear`. The tasks fail when they are due. */
  clear(node: NodeId): void {
    for (const task of this.#tasksOf(node)) task.job = clearedJob;
    const caller = this.#callers.get(node);
    if (caller === undefined) return;
    this.#callers.set(node, { node, clears: caller.clears + 1 });
    this.#runner.clear?.(node);
  }

  /** Forgets what a dead incarnation had asked for. */
  abandon(node: NodeId): void {
    this.clear(node);
    this.#underWay.delete(node);
    this.#definitions.delete(node);
  }

  *values(): Generator<Value> {
    for (const tasks of this.#underWay.values()) for (const { command } of tasks) yield command.input;
  }

  /** The callers, then the pending tasks, which a restored world computes again. */
  save(): Value {
    const callers = inIdOrder(this.#callers.keys()).map((node) => ({ node, clears: this.#callers.get(node)!.clears }));
    const tasks = inIdOrder(this.#underWay.keys()).flatMap((node) =>
      this.#tasksOf(node).map(({ incarnation, job, command: { task, key, input } }) => ({
        node,
        incarnation,
        task,
        key,
        input,
        ...(job === clearedJob && { isCleared: true }),
      })),
    );
    return [...callers, ...tasks];
  }

  load(saved: Value): void {
    type SavedTask = { node: NodeId; incarnation: number; task: string; key: string; input: Value; isCleared?: true };
    this.#underWay.clear();
    this.#definitions.clear();
    this.#callers.clear();
    for (const entry of saved as (SavedTask | { node: NodeId; clears: number })[]) {
      if ('clears' in entry) {
        this.#callers.set(entry.node, { ...entry });
        continue;
      }
      const { node, incarnation, task, key, input, isCleared } = entry;
      const definition = this.#taskOf(node, task);
      assert(definition !== undefined, () => `a checkpoint names the task "${task}", which is not defined`);
      this.#tasksOf(node).push({
        incarnation,
        command: { type: 'compute', task, key, input },
        job: isCleared ? clearedJob : this.#beginJob(node, definition, input),
      });
    }
  }
}

function placeOf(tasks: readonly UnderWay[], incarnation: number, task: string, key: string): number {
  return tasks.findIndex(
    (one) => one.command.task === task && one.command.key === key && one.incarnation === incarnation,
  );
}
