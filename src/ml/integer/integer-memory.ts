/** The kernels of tools/assembly/integers.ts, and the memory in which they work. Addresses count bytes. */
import { loadWasm } from '../../kernel/compiling/web-assembly.ts';
import { integerKernels } from './integer-kernels.ts';

/** An operation's number is its index. */
export const elementwiseNames = [
  'add',
  'sub',
  'mul',
  'div',
  'mod',
  'min',
  'max',
  'shl',
  'shr',
  'and',
  'xor',
  'eq',
  'lt',
  'gt',
  'mask',
  'mulfix',
  'rescale',
  'neg',
  'abs',
  'relu',
  'bits',
] as const;
export const reductionNames = ['sum', 'largest', 'argmax'] as const;

/** In what a kernel returns: a result does not fit 32 bits. */
export const overflowFlag = 1;
/** In what a kernel returns: a divisor is zero, or a shift or an index is out of range. */
export const domainFlag = 2;

export interface IntegerKernels {
  elementwise(
    operation: number,
    left: number,
    leftLine: number,
    leftAlike: boolean,
    right: number,
    rightLine: number,
    rightAlike: boolean,
    into: number,
    rows: number,
    line: number,
    low: number,
    high: number,
  ): number;
  copy(values: number, count: number, into: number): void;
  range(values: number, count: number, into: number): void;
  reduceRows(reduction: number, values: number, rows: number, columns: number, into: number): number;
  reduceColumns(reduction: number, values: number, rows: number, columns: number, into: number, totals: number): number;
  transpose(values: number, rows: number, columns: number, into: number): void;
  gather(table: number, length: number, indices: number, count: number, into: number): number;
  sequence(first: number, step: number, count: number, into: number): void;
  multiply(
    left: number,
    leftTransposed: boolean,
    right: number,
    rightTransposed: boolean,
    into: number,
    rows: number,
    inner: number,
    columns: number,
    scratch: number,
  ): void;
}

export interface IntegerMemory {
  readonly kernels: IntegerKernels;
  readonly words: Int32Array<ArrayBuffer>;
}

const pageBytes = 65_536;

/** The memory never grows, so its views stay valid. The system provides a page only when it is first used. */
export function integerMemory(bytes: number): IntegerMemory {
  const pages = Math.ceil(bytes / pageBytes);
  const memory = new WebAssembly.Memory({ initial: pages, maximum: pages });
  const kernels = loadWasm<IntegerKernels>(integerKernels, memory);
  return { kernels, words: new Int32Array(memory.buffer) };
}
