/**
 * The state of one run: stack, locals, gas, and the memory that holds their values.
 *
 * Tensors never change, so copies on the stack and in locals share their values. New values go to the top of the heap.
 * When the heap is twice as large as what was alive at the last compaction, the living values move down; so a run moves
 * no more than it has paid to write.
 */
import { integerMemory, type IntegerKernels, type IntegerMemory } from '../../../ml/integer/integer-memory.ts';
import { prices } from './instructions.ts';
import { dimensionMax, elementsMax, heldMax, stackMax, type Trap } from './limits.ts';
import { elementTypes, typeOf, wideType, type Tensor } from './tensors.ts';

/** A tensor in the machine. A vector has one row, and a scalar also one column. All types take 32 bits an element. */
export interface Slot {
  readonly rank: number;
  readonly rows: number;
  readonly columns: number;
  readonly size: number;
  readonly type: number;
  /** The address of its values, which compaction changes. */
  at: number;
}

/** Thrown inside a run and caught at its end. It is no Error, because a stack trace costs more than a small run. */
export class Trapped {
  readonly trap: Trap;

  constructor(name: Trap) {
    this.trap = name;
  }
}

export function trap(name: Trap): never {
  throw new Trapped(name);
}

/** Where kernels keep what they need for one instruction. The two packed operands of a product are the most. */
export const scratch = 64;
const paddedElementsMax = elementsMax + 16 * dimensionMax;
const heapStart = scratch + 128 + 2 * 2 * paddedElementsMax;
/** A heap of this size is not compacted. */
const smallHeapBytes = 1 << 19;
/** Kernels read up to eight rows behind an operand. */
const memoryBytes = heapStart + smallHeapBytes + 2 * 4 * heldMax + 8 * 4 * dimensionMax;

let memory: IntegerMemory | undefined;

export const shapeOf = ({ rank, rows, columns }: Slot): number[] =>
  rank === 2 ? [rows, columns] : rank === 1 ? [columns] : [];

/** Below this count a loop copies faster than a call of the engine. */
const fewElements = 32;

export class State {
  readonly kernels: IntegerKernels;
  readonly words: Int32Array<ArrayBuffer>;
  readonly stack: Slot[] = [];
  readonly locals: (Slot | undefined)[] = [];
  readonly gasLimit: number;
  gas = 0;
  steps = 0;
  /** The index of the instruction that runs, or that runs next. */
  at = 0;
  /** Elements on the stack and in locals. */
  held = 0;
  localsSet = 0;
  #top = heapStart;
  #compactAt = heapStart + smallHeapBytes;

  constructor(gasLimit: number) {
    ({ kernels: this.kernels, words: this.words } = memory ??= integerMemory(memoryBytes));
    this.gasLimit = gasLimit;
  }

  /** A run that cannot pay uses up its gas. */
  charge(gas: number): void {
    this.gas += gas;
    if (this.gas <= this.gasLimit) return;
    this.gas = this.gasLimit;
    trap('outOfGas');
  }

  chargeElements(rate: number, elements: number): void {
    this.charge(Math.ceil((rate * elements) / 16));
  }

  chargeCopies(tensors: number, elements: number): void {
    this.charge(prices.copiedTensor * tensors + Math.ceil((prices.copyRate * elements) / 16));
  }

  /** The value that has `depth` others above it. */
  peek(depth: number): Slot {
    return depth < this.stack.length ? this.stack[this.stack.length - 1 - depth]! : trap('stackUnderflow');
  }

  integerOf(slot: Slot): number {
    return slot.rank === 0 ? this.words[slot.at >> 2]! : trap('badRank');
  }

  valuesOf({ at, size }: Slot): Int32Array<ArrayBuffer> {
    return this.words.subarray(at >> 2, (at >> 2) + size);
  }

  pop(): Slot {
    const slot = this.stack.pop() ?? trap('stackUnderflow');
    this.held -= slot.size;
    return slot;
  }

  push(slot: Slot): void {
    if (this.held + slot.size > heldMax) trap('outOfMemory');
    if (this.stack.length === stackMax) trap('stackOverflow');
    this.held += slot.size;
    this.stack.push(slot);
  }

  /** Puts a result in the place of its operands. */
  replace(operands: number, result: Slot): void {
    for (let count = 0; count < operands; count++) this.pop();
    this.push(result);
  }

  store(local: number): void {
    const slot = this.pop();
    while (this.locals.length <= local) this.locals.push(undefined);
    if (this.locals[local] === undefined) this.localsSet++;
    this.held += slot.size - (this.locals[local]?.size ?? 0);
    this.locals[local] = slot;
  }

  /**
   * Room for a result, which the caller must fill. Operands must still be on the stack, and their addresses may change.
   */
  allocate(rank: number, rows: number, columns: number, type = wideType): Slot {
    const size = rows * columns;
    if (this.held + size > heldMax) trap('outOfMemory');
    if (this.#top + 4 * size > this.#compactAt) this.#compact(4 * size);
    const at = this.#top;
    this.#top += 4 * size;
    return { rank, rows, columns, size, type, at };
  }

  #compact(needed: number): void {
    const living = [...new Set([...this.stack, ...this.locals])]
      .filter((slot) => slot !== undefined)
      .sort((a, b) => a.at - b.at);
    let top = heapStart;
    let from = 0;
    let to = 0;
    for (const slot of living) {
      // A reshaped or cast tensor has the address and the size of its origin.
      if (slot.at !== from) {
        [from, to] = [slot.at, top];
        if (from !== to) this.kernels.copy(from, slot.size, to);
        top += 4 * slot.size;
      }
      slot.at = to;
    }
    this.#top = top;
    this.#compactAt = heapStart + smallHeapBytes + 2 * (top - heapStart + needed);
  }

  copyIn({ shape, values }: Tensor): void {
    const rank = shape.length;
    const slot = this.allocate(rank, rank === 2 ? shape[0]! : 1, rank === 0 ? 1 : shape[rank - 1]!, typeOf(values));
    const first = slot.at >> 2;
    if (slot.size > fewElements) this.words.set(values, first);
    else for (let index = 0; index < slot.size; index++) this.words[first + index] = values[index]!;
    this.push(slot);
  }

  copyOut(slot: Slot): Tensor {
    const values = new elementTypes[slot.type]!.array(slot.size);
    const first = slot.at >> 2;
    if (slot.size > fewElements) values.set(this.valuesOf(slot));
    else for (let index = 0; index < slot.size; index++) values[index] = this.words[first + index]!;
    return { shape: shapeOf(slot), values };
  }
}
