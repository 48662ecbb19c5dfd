/**
 * The layout of a state: one word for each node, inbox, property and budget, and one for the partition.
 *
 * Unset budgets have no word, so states of simple systems stay short.
 */
import { present } from '../../kernel/assert.ts';
import type { BudgetName, CheckedSystem } from './system.ts';

/** A state: numbers of its parts. It is never changed after it was made. */
export type CheckedState = Int32Array;

const budgetNames: readonly BudgetName[] = ['losses', 'duplications', 'crashes', 'partitions', 'firings', 'calls'];

/**
 * States share buffers, because allocating one for each state costs more than a step. A state that is still in use keeps
 * its whole buffer in memory.
 */
const statesInBuffer = 16;

export class StateLayout {
  readonly nodes: number;
  readonly properties: number;
  /** Words of a state. */
  readonly width: number;
  /** Budgets that limit something, and with how much they begin. */
  readonly budgets: readonly (readonly [BudgetName, number])[];
  readonly #budgetAt: ReadonlyMap<BudgetName, number>;
  /** Index of the partition word; 0 if partitions are disabled. */
  readonly #cutAt: number;
  #buffer = new ArrayBuffer(0);
  #bytesTaken = 0;

  constructor({ nodes, budgets = {} }: CheckedSystem, properties: number) {
    this.nodes = nodes.length;
    this.properties = properties;
    this.budgets = budgetNames.flatMap((name) => ((budgets[name] ?? 0) > 0 ? [[name, budgets[name]!] as const] : []));
    const budgetsAt = 2 * this.nodes + properties;
    this.#budgetAt = new Map(this.budgets.map(([name], index) => [name, budgetsAt + index]));
    const end = budgetsAt + this.budgets.length;
    this.#cutAt = this.#budgetAt.has('partitions') ? end : 0;
    this.width = end + (this.#cutAt === 0 ? 0 : 1);
  }

  /** A state in which no node has begun. */
  empty(properties: readonly number[]): CheckedState {
    const state = new Int32Array(this.width);
    state.set(properties, 2 * this.nodes);
    for (const [name, count] of this.budgets) state[this.#budgetAt.get(name)!] = count;
    return state;
  }

  /** A state of zeros, to be filled. */
  blank(): CheckedState {
    const bytes = this.width * Int32Array.BYTES_PER_ELEMENT;
    if (this.#bytesTaken + bytes > this.#buffer.byteLength) {
      this.#buffer = new ArrayBuffer(statesInBuffer * bytes);
      this.#bytesTaken = 0;
    }
    this.#bytesTaken += bytes;
    return new Int32Array(this.#buffer, this.#bytesTaken - bytes, this.width);
  }

  inboxAt(node: number): number {
    return this.nodes + node;
  }

  propertyAt(index: number): number {
    return 2 * this.nodes + index;
  }

  budgetOf(state: CheckedState, name: BudgetName): number {
    const at = this.#budgetAt.get(name);
    return at === undefined ? 0 : state[at]!;
  }

  spend(state: CheckedState, name: BudgetName): void {
    const at = present(this.#budgetAt.get(name), `the budget of ${name}`);
    state[at] = state[at]! - 1;
  }

  /** The nodes of one side as bits; 0 while the network is whole. */
  cutOf(state: CheckedState): number {
    return this.#cutAt === 0 ? 0 : state[this.#cutAt]!;
  }

  setCut(state: CheckedState, side: number): void {
    state[this.#cutAt] = side;
  }
}
