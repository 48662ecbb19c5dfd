/**
 * The state of one node between two inputs: its chart, armed timers, disk, and pending saves and tasks.
 *
 * A node state is a plain value that refers to its chart's snapshot by number. The commands that concern no other node
 * (arm, cancel, save, compute) are carried out here. node-steps.ts extracts the node's messages and observations from
 * the commands.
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
  /** The durable records that a restart would find, by key. */
  readonly records: ValueMap;
  readonly saves: readonly UnderwaySave[];
  /** In the order of task and key. */
  readonly tasks: readonly UnderwayTask[];
  /** Why the node's chart ended in an error; empty without an error. */
  readonly failure: string;
  /** Absent if the role has no vault. */
  readonly vault?: VaultState;
  /** The calls that the node has not ended, oldest first; absent without such calls. */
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
  /** xstate snapshots by number. A missing snapshot is revived from its plain value on demand. */
  readonly #revivedSnapshots: (ChartSnapshot | undefined)[] = [];
  /** A small number for each time, because a time does not fit into a word. */
  readonly #timeNumbers = new Map<number, number>();
  /** A cache for `numberAt`, by state and number of the time. */
  readonly #statesAtTime = new PairMemory<number>();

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
    if (!this.#timeNumbers.has(nowUs)) this.#timeNumbers.set(nowUs, this.#timeNumbers.size);
    return this.#statesAtTime.of(number, this.#timeNumbers.get(nowUs)!, () =>
      this.numberOf({ ...state, time: { ...time, nowUs } }),
    );
  }

  stateOf(number: number): NodeState {
    return this.#states.valueOf(number) as NodeState;
  }

  numberOfSnapshot(snapshot: ChartSnapshot): number {
    const number = this.#snapshots.numberOf(persistSnapshot(this.#role, snapshot));
    this.#revivedSnapshots[number] ??= snapshot;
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
    return (this.#revivedSnapshots[number] ??= reviveSnapshot(this.#role, this.#snapshots.valueOf(number)));
  }
}

/** The state after the commands of a step that concern only the node itself. */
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
