/** The instructions that compute tensors. Each checks shapes, charges gas, takes memory and computes, in this order. */
import { assert } from '../../../kernel/assert.ts';
import { domainFlag, elementwiseNames, overflowFlag, reductionNames } from '../../../ml/integer/integer-memory.ts';
import type { Instruction } from './bytecode.ts';
import { choices, prices, type Mnemonic } from './instructions.ts';
import { elementsMax, factorMax, integerMax, type Trap } from './limits.ts';
import { scratch, trap, type Slot, type State } from './state.ts';
import { elementTypes, isDimension, wideType } from './tensors.ts';

/**
 * A matrix product that has passed all checks. Its arrays are views of the machine's memory, valid only during the
 * hook.
 */
export interface Product {
  readonly rows: number;
  readonly inner: number;
  readonly columns: number;
  /** Stored as rows × inner, or as inner × rows if it is transposed. */
  readonly left: Int32Array;
  /** Stored as inner × columns, or as columns × inner if it is transposed. */
  readonly right: Int32Array;
  readonly leftTransposed: boolean;
  readonly rightTransposed: boolean;
  /** No entry of the true product has a larger magnitude. */
  readonly bound: number;
}

/**
 * Returns the rows × columns entries with which the run continues: those of `multiply`, which are a view too, or
 * claimed ones.
 */
export type ProductHook = (product: Product, multiply: () => Int32Array) => Int32Array;

export type Operation = (state: State, instruction: Instruction, hook: ProductHook | undefined) => void;

const roundedUp = (length: number, multiple: number): number => Math.ceil(length / multiple) * multiple;

function checkSize(rows: number, columns: number): void {
  if (rows * columns > elementsMax) trap('tensorTooLarge');
}

function checkFlags(flags: number, outsideDomain: Trap = 'badIndex'): void {
  if ((flags & domainFlag) !== 0) trap(outsideDomain);
  if ((flags & overflowFlag) !== 0) trap('overflow');
}

function broadcast(a: number, b: number): number {
  return a === b || b === 1 ? a : a === 1 ? b : trap('shapeMismatch');
}

function binary(name: (typeof elementwiseNames)[number]): Operation {
  const operation = elementwiseNames.indexOf(name);
  const outsideDomain = name === 'div' || name === 'mod' ? 'divisionByZero' : 'badShift';
  const saturates = name === 'rescale';
  return (state, { kind, operand }) => {
    const a = state.peek(1);
    const b = state.peek(0);
    const rows = broadcast(a.rows, b.rows);
    const columns = broadcast(a.columns, b.columns);
    const size = rows * columns;
    checkSize(rows, columns);
    // Unless an operand repeats along one side only, the kernel takes all elements as one row.
    const flat = (a.size === size || a.size === 1) && (b.size === size || b.size === 1);
    state.chargeElements(kind.rate, flat ? size : size + 16 * rows);
    const result = state.allocate(Math.max(a.rank, b.rank), rows, columns, saturates ? operand : wideType);
    const { low, high } = elementTypes[result.type]!;
    const flags = state.kernels.elementwise(
      operation,
      a.at,
      a.rows === 1 ? 0 : 4 * a.columns,
      (flat ? a.size : a.columns) === 1,
      b.at,
      b.rows === 1 ? 0 : 4 * b.columns,
      (flat ? b.size : b.columns) === 1,
      result.at,
      flat ? 1 : rows,
      4 * (flat ? size : columns),
      saturates ? low : operand,
      high,
    );
    checkFlags(flags, outsideDomain);
    state.replace(2, result);
  };
}

function unary(name: (typeof elementwiseNames)[number]): Operation {
  const operation = elementwiseNames.indexOf(name);
  return (state, { kind }) => {
    const a = state.peek(0);
    state.chargeElements(kind.rate, a.size);
    const result = state.allocate(a.rank, a.rows, a.columns);
    checkFlags(state.kernels.elementwise(operation, a.at, 0, false, a.at, 0, true, result.at, 1, 4 * a.size, 0, 0));
    state.replace(1, result);
  };
}

function reduction(name: (typeof reductionNames)[number]): Operation {
  const index = reductionNames.indexOf(name);
  return (state, { kind, operand }) => {
    const a = state.peek(0);
    const axis = choices.axis[operand];
    if (axis !== 'all' && a.rank !== 2) trap('badRank');
    const rows = axis === 'rows' ? a.rows : 1;
    const columns = axis === 'columns' ? a.columns : 1;
    state.chargeElements(kind.rate, a.size + 2 * rows * columns);
    const result = state.allocate(axis === 'all' ? 0 : 2, rows, columns);
    if (axis === 'columns') checkFlags(state.kernels.reduceColumns(index, a.at, a.rows, a.columns, result.at, scratch));
    else checkFlags(state.kernels.reduceRows(index, a.at, rows, a.size / rows, result.at));
    state.replace(1, result);
  };
}

function rangeOf(state: State, { at, size }: Slot): { readonly low: number; readonly high: number } {
  state.kernels.range(at, size, scratch);
  return { low: state.words[scratch >> 2]!, high: state.words[(scratch >> 2) + 1]! };
}

function peakOf(state: State, slot: Slot): number {
  const { low, high } = rangeOf(state, slot);
  return Math.max(0 - low, high);
}

function putInteger(state: State, operands: number, value: number): void {
  const result = state.allocate(0, 1, 1);
  if (value > integerMax) trap('overflow');
  state.words[result.at >> 2] = value;
  state.replace(operands, result);
}

const matmul: Operation = (state, { kind, operand }, hook) => {
  const a = state.peek(1);
  const b = state.peek(0);
  if (a.rank !== 2 || b.rank !== 2) trap('badRank');
  const leftTransposed = (operand & 2) !== 0;
  const rightTransposed = (operand & 1) !== 0;
  const rows = leftTransposed ? a.columns : a.rows;
  const inner = leftTransposed ? a.rows : a.columns;
  const columns = rightTransposed ? b.rows : b.columns;
  if (inner !== (rightTransposed ? b.columns : b.rows)) trap('shapeMismatch');
  checkSize(rows, columns);
  // The kernel works in tiles, so a thin matrix costs as much as one of eight lines.
  const m = roundedUp(rows, 8);
  const k = roundedUp(inner, 8);
  const n = roundedUp(columns, 8);
  state.chargeElements(kind.rate, m * k + k * n + m * n);
  state.charge((m * k * n) / prices.multiplyAdds);
  const result = state.allocate(2, rows, columns);
  // The operands alone decide on overflow, so a checker of a claimed product meets the same trap without multiplying.
  const leftPeak = peakOf(state, a);
  const rightPeak = peakOf(state, b);
  const bound = inner * leftPeak * rightPeak;
  if (leftPeak > factorMax || rightPeak > factorMax || bound > integerMax) trap('overflow');
  const multiply = (): void =>
    state.kernels.multiply(a.at, leftTransposed, b.at, rightTransposed, result.at, rows, inner, columns, scratch);
  if (hook === undefined) multiply();
  else {
    const into = state.valuesOf(result);
    const product = {
      rows,
      inner,
      columns,
      left: state.valuesOf(a),
      right: state.valuesOf(b),
      leftTransposed,
      rightTransposed,
      bound,
    };
    const entries = hook(product, () => {
      multiply();
      return into;
    });
    assert(entries.length === result.size, 'the hook of a product returns one value for each entry');
    if (entries !== into) into.set(entries);
  }
  state.replace(2, result);
};

/** The shape that the top `rank` values give. */
function shapeOnTop(state: State, rank: number): { readonly rows: number; readonly columns: number } {
  const rows = rank === 2 ? state.integerOf(state.peek(1)) : 1;
  const columns = rank === 0 ? 1 : state.integerOf(state.peek(0));
  if (!isDimension(rows) || !isDimension(columns)) trap('badDimension');
  return { rows, columns };
}

const shaping = {
  push: (state, { operand }) => putInteger(state, 0, operand),
  table(state, { kind, integers }) {
    state.chargeElements(kind.rate, integers.length);
    const result = state.allocate(1, 1, integers.length);
    for (let index = 0; index < integers.length; index++) state.words[(result.at >> 2) + index] = integers[index]!;
    state.push(result);
  },
  cast(state, { kind, operand: type }) {
    const a = state.peek(0);
    state.chargeElements(kind.rate, a.size);
    const { low, high } = rangeOf(state, a);
    if (low < elementTypes[type]!.low || high > elementTypes[type]!.high) trap('overflow');
    state.replace(1, { rank: a.rank, rows: a.rows, columns: a.columns, size: a.size, type, at: a.at });
  },
  peak(state, { kind }) {
    const a = state.peek(0);
    state.chargeElements(kind.rate, a.size);
    putInteger(state, 1, peakOf(state, a));
  },
  transpose(state, { kind }) {
    const a = state.peek(0);
    if (a.rank !== 2) trap('badRank');
    state.chargeElements(kind.rate, a.size);
    const result = state.allocate(2, a.columns, a.rows);
    state.kernels.transpose(a.at, a.rows, a.columns, result.at);
    state.replace(1, result);
  },
  gather(state, { kind }) {
    const table = state.peek(1);
    const indices = state.peek(0);
    state.chargeElements(kind.rate, indices.size);
    const result = state.allocate(indices.rank, indices.rows, indices.columns);
    checkFlags(state.kernels.gather(table.at, table.size, indices.at, indices.size, result.at));
    state.replace(2, result);
  },
  slice(state, { kind }) {
    const a = state.peek(2);
    const first = state.integerOf(state.peek(1));
    const count = state.integerOf(state.peek(0));
    if (a.rank === 0) trap('badRank');
    if (!isDimension(count)) trap('badDimension');
    const width = a.rank === 2 ? a.columns : 1;
    if (first < 0 || (first + count) * width > a.size) trap('badIndex');
    state.chargeElements(kind.rate, count * width);
    const result = a.rank === 2 ? state.allocate(2, count, width) : state.allocate(1, 1, count);
    state.kernels.copy(a.at + 4 * first * width, result.size, result.at);
    state.replace(3, result);
  },
  reshape(state, { operand: rank }) {
    const a = state.peek(rank);
    const { rows, columns } = shapeOnTop(state, rank);
    if (rows * columns !== a.size) trap('shapeMismatch');
    state.replace(rank + 1, { rank, rows, columns, size: a.size, type: a.type, at: a.at });
  },
  fill(state, { kind, operand: rank }) {
    const value = state.integerOf(state.peek(rank));
    const { rows, columns } = shapeOnTop(state, rank);
    checkSize(rows, columns);
    state.chargeElements(kind.rate, rows * columns);
    const result = state.allocate(rank, rows, columns);
    state.kernels.sequence(value, 0, result.size, result.at);
    state.replace(rank + 1, result);
  },
  iota(state, { kind }) {
    const { columns } = shapeOnTop(state, 1);
    state.chargeElements(kind.rate, columns);
    const result = state.allocate(1, 1, columns);
    state.kernels.sequence(0, 1, columns, result.at);
    state.replace(1, result);
  },
  dim(state, { operand }) {
    const a = state.peek(0);
    if (operand >= a.rank) trap('badRank');
    putInteger(state, 1, operand === a.rank - 1 ? a.columns : a.rows);
  },
} satisfies Partial<Record<Mnemonic, Operation>>;

export const tensorOperations = {
  ...shaping,
  matmul,
  add: binary('add'),
  sub: binary('sub'),
  mul: binary('mul'),
  div: binary('div'),
  mod: binary('mod'),
  min: binary('min'),
  max: binary('max'),
  shl: binary('shl'),
  shr: binary('shr'),
  and: binary('and'),
  xor: binary('xor'),
  eq: binary('eq'),
  lt: binary('lt'),
  gt: binary('gt'),
  mask: binary('mask'),
  mulfix: binary('mulfix'),
  rescale: binary('rescale'),
  neg: unary('neg'),
  abs: unary('abs'),
  relu: unary('relu'),
  bits: unary('bits'),
  sum: reduction('sum'),
  largest: reduction('largest'),
  argmax: reduction('argmax'),
} satisfies Partial<Record<Mnemonic, Operation>>;
