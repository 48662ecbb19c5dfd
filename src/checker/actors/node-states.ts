/**
 * One node between two inputs: its chart, armed timers, disk, and what it waits for.
 *
 * A node state is a plain value with the number of its chart's snapshot in it; commands that
 * concern no other node (arm, cancel, save, compute) are carried out here. node-steps.ts takes what
 * the node sends and observes out of the commands.
 */
import type { RoleDefinition } from '../../authoring/actors/define.ts';
import { persistSnapshot, reviveSnapshot } from '../../host/step.ts';
import type { ChartSnapshot, HostedCommand } from '../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { SaveCommand } from '../../kernel/contract.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { admitSave, applySave } from '../../kernel/storage/saves.ts';
import type { OpenCall } from './calls.ts';
import type { NodeTime } from './node-time.ts';
import type { VaultState } from './node-vault.ts';
import { PairMemory } from './pair-memory.ts';
import { PartTable } from './parts.ts';

/** A save whose answer is outstanding, oldest first in its list. */
export type UnderwaySave = Omit<SaveCommand, 'type'>;
/** A task whose answer is outstanding. */
export type UnderwayTask = { readonly task: string; readonly key: string; readonly input: Value };

export type NodeState = {
  /** Counts the node's incarnations from 0. */
  readonly incarnation: number;
  /** Number of the chart's snapshot; −1 while the node is down. */
  readonly snapshot: number;
  /** Armed timers, [id, event that the chart awaits], in the order of their ids. */
  readonly timers: readonly (readonly [string, string])[];
  /** What a restart would find, by key. */
  readonly records: ValueMap;
  readonly saves: readonly UnderwaySave[];
  /** In the order of task and key. */
  readonly tasks: readonly UnderwayTask[];
  /** Why the node's chart ended in an error; empty while it did not. */
  readonly failure: string;
  /** Absent if the role has none. */
  readonly vault?: VaultState;
  /** The calls that it has not ended, oldest first; absent if there are none. */
  readonly calls?: readonly OpenCall[];
  /** Present in the model of a scenario. */
  readonly time?: NodeTime;
};

/** A node before its first incarnation. */
export const unborn: NodeState = {
  incarnation: -1,
  snapshot: -1,
  timers: [],
  records: {},
  saves: [],
  tasks: [],
  failure: '',
};

/**
 * Whether a node has no timer, stored record or pending work: two such states with one snapshot differ only in
 * incarnation.
 */
export function hasOnlyItsChart({ timers, records, saves, tasks }: NodeState): boolean {
  return timers.length + saves.length + tasks.length === 0 && Object.keys(records).length === 0;
}

/** The numbers of one node's states, and of its chart's snapshots. */
export class NodeStates {
  readonly #role: RoleDefinition;
  readonly #states = new PartTable();
  readonly #snapshots = new PartTable();
  /** xstate snapshots by number; restored from the plain value when only that is known. */
  readonly #live: (ChartSnapshot | undefined)[] = [];
  /** Numbers for times, which do not fit into a word. */
  readonly #moments = new Map<number, number>();
  /** By state and moment. */
  readonly #later = new PairMemory<number>();

  constructor(role: RoleDefinition) {
    this.#role = role;
  }

  numberOf(state: NodeState): number {
    return this.#states.numberOf(state);
  }

  /** The number of a state whose clock has moved on to `nowUs`. */
  numberAt(number: number, nowUs: number): number {
    const state = this.stateOf(number);
    const { time } = state;
    if (time === undefined || time.nowUs === nowUs) return number;
    if (!this.#moments.has(nowUs)) this.#moments.set(nowUs, this.#moments.size);
    return this.#later.of(number, this.#moments.get(nowUs)!, () =>
      this.numberOf({ ...state, time: { ...time, nowUs } }),
    );
  }

  stateOf(number: number): NodeState {
    return this.#states.valueOf(number) as NodeState;
  }

  numberOfSnapshot(snapshot: ChartSnapshot): number {
    const number = this.#snapshots.numberOf(persistSnapshot(this.#role, snapshot));
    this.#live[number] ??= snapshot;
    return number;
  }

  /** The number of a snapshot that is given as a plain value. */
  numberOfPersisted(persisted: Value): number {
    return this.#snapshots.numberOf(persisted);
  }

  persisted(number: number): Value {
    return this.#snapshots.valueOf(number);
  }

  snapshotOf(number: number): ChartSnapshot {
    return (this.#live[number] ??= reviveSnapshot(this.#role, this.#snapshots.valueOf(number)));
  }
}

/** The state after a step's own commands. */
export function afterCommands(state: NodeState, snapshot: number, commands: readonly HostedCommand[]): NodeState {
  const timers = new Map(state.timers);
  const saves = [...state.saves];
  const tasks = [...state.tasks];
  for (const command of commands) {
    if (command.type === 'arm' || command.type === 'cancel') timers.delete(command.id);
    // A timer that is off is armed beyond the end of every run (authoring/actors/delays).
    if (command.type === 'arm' && command.delayUs <= limits.virtualTimeUsMax) timers.set(command.id, command.event);
    if (command.type === 'save') {
      const { type: _, ...save } = admitSave(command);
      saves.push(save);
    }
    if (command.type === 'compute') tasks.push({ task: command.task, key: command.key, input: command.input });
  }
  return {
    ...state,
    snapshot,
    timers: [...timers].sort(([a], [b]) => compareText(a, b)),
    saves,
    tasks: tasks.sort((a, b) => compareText(a.task, b.task) || compareText(a.key, b.key)),
  };
}

/** What is on the disk after some saves, in their order; null removes a record. */
export function withSaved(records: ValueMap, saves: readonly UnderwaySave[]): ValueMap {
  if (saves.length === 0) return records;
  const kept = new Map(Object.entries(records));
  for (const save of saves) applySave(kept, save);
  return Object.fromEntries(kept);
}
