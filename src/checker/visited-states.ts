/**
 * Every state that an exploration has met, in 14 bytes and a slot of a hash table.
 *
 * A state is kept as its fingerprint, the number of the state that it was first reached from and the
 * position of the action that led there; from these links a path is rebuilt by taking the actions
 * again (path.ts), as TLC does (Yu, Manolios, Lamport, "Model checking TLA+ specifications", 1999).
 * Numbers are given in the order of meeting, from 0. The table has open addressing with linear probes,
 * and is at most 70 % full. A slot holds a number plus one. The bits that no number needs repeat those
 * of the fingerprint's high half, so that most probes need not read the entry of another state.
 */
import { assert } from '../kernel/assert.ts';

/** Entries are kept in blocks, so that growing copies nothing but the table. */
const blockBits = 12;
const blockLength = 1 << blockBits;
const blockMask = blockLength - 1;

/** Fields of up to 4,096 states. */
interface Block {
  readonly low: Int32Array;
  readonly high: Int32Array;
  readonly parent: Int32Array;
  readonly action: Uint16Array;
}

const bytesOfBlock = blockLength * 14;

/** The most actions that a state may have, since positions are kept in 16 bits. */
export const actionsMax = 65_535;

export class VisitedStates {
  readonly #blocks: Block[] = [];
  #table = new Int32Array(1 << 12);
  #count = 0;

  /** How many states there are. */
  get count(): number {
    return this.#count;
  }

  /** Bytes of the table and of all blocks. */
  get bytes(): number {
    return this.#table.byteLength + this.#blocks.length * bytesOfBlock;
  }

  /** The number of a state, or −1 when it was not met. */
  find(low: number, high: number): number {
    return (this.#table[this.#slotOf(low, high)]! & (this.#table.length - 1)) - 1;
  }

  /**
   * Adds a state unless it is there. Returns its number when it is new, and −1 otherwise. The parent
   * of an initial state is −1 − n, for the n-th initial state of the model.
   */
  add(low: number, high: number, parent: number, action: number): number {
    const slot = this.#slotOf(low, high);
    if (this.#table[slot] !== 0) return -1;
    const number = this.#count;
    if ((number & blockMask) === 0) this.#blocks.push(newBlock());
    const block = this.#blocks[number >>> blockBits]!;
    const at = number & blockMask;
    block.low[at] = low;
    block.high[at] = high;
    block.parent[at] = parent;
    block.action[at] = action;
    this.#table[slot] = (high & -this.#table.length) | (number + 1);
    this.#count = number + 1;
    if (this.#count > this.#table.length * 0.7) this.#growTable();
    return number;
  }

  /** Whether the state of this number has this fingerprint. */
  matches(number: number, low: number, high: number): boolean {
    const block = this.#blocks[number >>> blockBits]!;
    return block.low[number & blockMask] === low && block.high[number & blockMask] === high;
  }

  /** The state from which this one was first reached; negative for an initial state. */
  parentOf(number: number): number {
    return this.#blocks[number >>> blockBits]!.parent[number & blockMask]!;
  }

  /** Position of the action that led here, among those of the parent. */
  actionOf(number: number): number {
    return this.#blocks[number >>> blockBits]!.action[number & blockMask]!;
  }

  /** The slot where a state is stored, or the free one where it belongs. */
  #slotOf(low: number, high: number): number {
    const table = this.#table;
    const mask = table.length - 1;
    let slot = low & mask;
    for (;;) {
      const entry = table[slot]!;
      if (entry === 0) return slot;
      if (((entry ^ high) & ~mask) === 0 && this.matches((entry & mask) - 1, low, high)) return slot;
      slot = (slot + 1) & mask;
    }
  }

  #growTable(): void {
    const length = this.#table.length * 2;
    assert(length <= 0x4000_0000, 'more states than a table of 2^30 slots can hold');
    const table = new Int32Array(length);
    for (let number = 0; number < this.#count; number += 1) {
      const { low, high } = this.#blocks[number >>> blockBits]!;
      let slot = low[number & blockMask]! & (length - 1);
      while (table[slot] !== 0) slot = (slot + 1) & (length - 1);
      table[slot] = (high[number & blockMask]! & -length) | (number + 1);
    }
    this.#table = table;
  }
}

function newBlock(): Block {
  return {
    low: new Int32Array(blockLength),
    high: new Int32Array(blockLength),
    parent: new Int32Array(blockLength),
    action: new Uint16Array(blockLength),
  };
}
