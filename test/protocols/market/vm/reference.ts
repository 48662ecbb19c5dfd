/**
 * A slow interpreter that follows docs/reference/topics/vm.md, on BigInt and plain lists. It imports nothing of the
 * machine, and reads opcodes, operands and rates from that page's table.
 */
import { readFileSync } from 'node:fs';

export const manual = readFileSync(new URL('../../../../docs/reference/topics/vm.md', import.meta.url), 'utf8');

export interface Plain {
  readonly type: string;
  readonly shape: readonly number[];
  readonly values: readonly bigint[];
}

export type Ending = { gas: number; steps: number } & (
  | { kind: 'halted'; outputs: Plain[] }
  | { kind: 'trapped'; trap: string; at: number }
);

export const documented = Array.from(
  manual.matchAll(/^\| `([a-z]+) ?([A-Z]*)` \| ([\da-f]{2}) \|([^|]*)\| (\d+) \|/gmu),
  ([, name, operand, opcode, stack, rate]) => ({
    name: name!,
    operand: operand!,
    opcode: Number.parseInt(opcode!, 16),
    rate: Number(rate),
    takes: stack!
      .split('→')[0]!
      .split(' ')
      .filter((word) => word !== '' && word !== 'dimensions').length,
  }),
);

type Read = (typeof documented)[number] & { readonly argument: number; readonly list: readonly bigint[] };

const ranges = new Map([
  ['u8', [0n, 255n]],
  ['i8', [-128n, 127n]],
  ['i16', [-(2n ** 15n), 2n ** 15n - 1n]],
  ['i32', [-(2n ** 31n), 2n ** 31n - 1n]],
] as [string, [bigint, bigint]][]);
const types = [...ranges.keys()];
const choiceCounts: Record<string, number> = { LOCAL: 256, BITS: 32, TYPE: 4, AXIS: 3, FORM: 4, RANK: 3, INDEX: 2 };

class Stop extends Error {}

function demand(holds: boolean, trap: string): asserts holds {
  if (!holds) throw new Stop(trap);
}

function read(code: Uint8Array): Read[] {
  const rest = [...code].toReversed();
  const take = (count: number): bigint => {
    demand(rest.length >= count, 'malformedCode');
    return Array.from({ length: count }, (_, index) => BigInt(rest.pop()!) * 256n ** BigInt(index)).reduce(
      (a, b) => a + b,
    );
  };
  demand(String.fromCodePoint(Number(take(1)), Number(take(1)), Number(take(1))) === 'OVM', 'malformedCode');
  demand(take(1) === 1n, 'unknownVersion');
  const program: Read[] = [];
  while (rest.length > 0) {
    const opcode = Number(take(1));
    const row = documented.find((one) => one.opcode === opcode);
    demand(row !== undefined, 'malformedCode');
    const width = { '': 0, INTEGER: 0, LABEL: 2, INTEGERS: 2 }[row.operand] ?? 1;
    const argument = width === 0 ? 0 : Number(take(width));
    demand(
      argument < (choiceCounts[row.operand] ?? Infinity) && (row.operand !== 'INTEGERS' || argument > 0),
      'malformedCode',
    );
    const length = { INTEGER: 1, INTEGERS: argument }[row.operand] ?? 0;
    program.push({ ...row, argument, list: Array.from({ length }, () => BigInt.asIntN(32, take(4))) });
  }
  demand(program.length > 0, 'emptyProgram');
  demand(
    program.every(({ operand, argument }) => operand !== 'LABEL' || argument <= program.length),
    'malformedCode',
  );
  return program;
}

const floor = (a: bigint, b: bigint): bigint => (a % b !== 0n && a < 0n !== b < 0n ? a / b - 1n : a / b);
const nearest = (a: bigint, bits: bigint): bigint => floor(2n * a + 2n ** bits, 2n * 2n ** bits);
const smaller = (a: bigint, b: bigint): bigint => (a < b ? a : b);
const larger = (a: bigint, b: bigint): bigint => (a > b ? a : b);
const magnitude = (a: bigint): bigint => larger(a, -a);
const peak = ({ values }: Plain): bigint => values.map(magnitude).reduce(larger);
const total = (values: readonly bigint[]): bigint => values.reduce((a, b) => a + b);
const count = (shape: readonly number[]): number => shape.reduce((a, b) => a * b, 1);
const sides = ({ shape }: Plain): [number, number] => [shape.at(-2) ?? 1, shape.at(-1) ?? 1];
const entry = (a: Plain, row: number, column: number): bigint => a.values[row * sides(a)[1] + column]!;
const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index);
const grid = (rows: number, columns: number, at: (row: number, column: number) => bigint): bigint[] =>
  upTo(rows).flatMap((row) => upTo(columns).map((column) => at(row, column)));

const pairwise: Record<string, (a: bigint, b: bigint, argument: number) => bigint> = {
  add: (a, b) => a + b,
  sub: (a, b) => a - b,
  mul: (a, b) => a * b,
  div: floor,
  mod: (a, b) => a - b * floor(a, b),
  min: smaller,
  max: larger,
  shl: (a, b) => a * 2n ** b,
  shr: (a, b) => floor(a, 2n ** b),
  and: (a, b) => a & b,
  xor: (a, b) => a ^ b,
  eq: (a, b) => BigInt(a === b),
  lt: (a, b) => BigInt(a < b),
  gt: (a, b) => BigInt(a > b),
  mask: (a, b) => (b > 0n ? a : 0n),
  mulfix: (a, b, bits) => nearest(a * b, BigInt(bits)),
  rescale: (a, b, type) => larger(ranges.get(types[type]!)![0], smaller(ranges.get(types[type]!)![1], nearest(a, b))),
};
const single: Record<string, (a: bigint) => bigint> = {
  neg: (a) => -a,
  abs: magnitude,
  relu: (a) => larger(a, 0n),
  bits: (a) => (a === 0n ? 0n : BigInt(magnitude(a).toString(2).length)),
};
const reducing: Record<string, (values: readonly bigint[]) => bigint> = {
  sum: total,
  largest: (values) => values.reduce(larger),
  argmax: (values) => BigInt(values.indexOf(values.reduce(larger))),
};

/** What is known of a result before it is paid for. */
interface Plan {
  readonly shape: readonly number[];
  readonly values: () => readonly bigint[];
  readonly type?: string;
  readonly elements?: number;
  readonly extraGas?: number;
}

function scalars(operands: readonly Plain[]): number[] {
  demand(
    operands.every(({ shape }) => shape.length === 0),
    'badRank',
  );
  return operands.map(({ values }) => Number(values[0]));
}

function dimensions(lengths: number[]): number[] {
  demand(
    lengths.every((length) => length >= 1 && length <= 65_536),
    'badDimension',
  );
  return lengths;
}

function planPairwise({ name, argument }: Read, a: Plain, b: Plain): Plan {
  const [rows, columns] = [0, 1].map((side) => {
    const [one, other] = [sides(a)[side]!, sides(b)[side]!];
    demand(one === other || Math.min(one, other) === 1, 'shapeMismatch');
    return Math.max(one, other);
  }) as [number, number];
  const repeats = [a, b].some(({ values }) => values.length > 1 && values.length < rows * columns);
  const spread = (x: Plain, row: number, column: number): bigint => entry(x, row % sides(x)[0], column % sides(x)[1]);
  return {
    shape: [rows, columns].slice(2 - Math.max(a.shape.length, b.shape.length)),
    type: name === 'rescale' ? types[argument]! : 'i32',
    elements: rows * columns + (repeats ? 16 * rows : 0),
    values() {
      demand(!['div', 'mod'].includes(name) || !b.values.includes(0n), 'divisionByZero');
      demand(
        !['shl', 'shr', 'rescale'].includes(name) || b.values.every((shift) => shift >= 0n && shift <= 31n),
        'badShift',
      );
      return grid(rows, columns, (row, column) =>
        pairwise[name]!(spread(a, row, column), spread(b, row, column), argument),
      );
    },
  };
}

function planReduction({ name, argument }: Read, a: Plain): Plan {
  demand(argument === 0 || a.shape.length === 2, 'badRank');
  const [rows, columns] = sides(a);
  const shape = [[], [rows, 1], [1, columns]][argument]!;
  const lines = (): (readonly bigint[])[] => {
    if (argument === 1) return upTo(rows).map((row) => upTo(columns).map((column) => entry(a, row, column)));
    return argument === 2 ? upTo(columns).map((column) => upTo(rows).map((row) => entry(a, row, column))) : [a.values];
  };
  return { shape, elements: a.values.length + 2 * count(shape), values: () => lines().map(reducing[name]!) };
}

const turned = (a: Plain): Plain => ({
  ...a,
  shape: a.shape.toReversed(),
  values: grid(a.shape[1]!, a.shape[0]!, (row, column) => entry(a, column, row)),
});

function planProduct({ argument }: Read, operands: readonly Plain[]): Plan {
  demand(
    operands.every(({ shape }) => shape.length === 2),
    'badRank',
  );
  const form = ['nn', 'nt', 'tn', 'tt'][argument]!;
  const [a, b] = operands.map((one, index) => (form[index] === 't' ? turned(one) : one)) as [Plain, Plain];
  const [[rows, inner], [other, columns]] = [sides(a), sides(b)];
  demand(inner === other, 'shapeMismatch');
  const [m, k, n] = [rows, inner, columns].map((side) => side + ((8 - (side % 8)) % 8)) as [number, number, number];
  return {
    shape: [rows, columns],
    elements: m * k + k * n + m * n,
    extraGas: (m * k * n) / 32,
    values() {
      demand(larger(peak(a), peak(b)) <= 32_767n && BigInt(inner) * peak(a) * peak(b) < 2n ** 31n, 'overflow');
      return grid(rows, columns, (row, column) =>
        total(upTo(inner).map((index) => entry(a, row, index) * entry(b, index, column))),
      );
    },
  };
}

function planSlice(a: Plain, rest: readonly Plain[]): Plan {
  const [first, length] = scalars(rest) as [number, number];
  demand(a.shape.length > 0, 'badRank');
  const shape = [...dimensions([length]), ...a.shape.slice(1)];
  demand(first >= 0 && first + length <= a.shape[0]!, 'badIndex');
  const width = count(a.shape.slice(1));
  return { shape, values: () => a.values.slice(first * width, (first + length) * width) };
}

function planOf(instruction: Read, operands: readonly Plain[]): Plan {
  const { name, argument, list } = instruction;
  const [a, b] = operands as [Plain, Plain];
  if (name in pairwise) return planPairwise(instruction, a, b);
  if (name in single) return { shape: a.shape, values: () => a.values.map(single[name]!) };
  if (name in reducing) return planReduction(instruction, a);
  if (name === 'matmul') return planProduct(instruction, operands);
  if (name === 'slice') return planSlice(a, operands.slice(1));
  if (name === 'push' || name === 'table') return { shape: name === 'push' ? [] : [list.length], values: () => list };
  if (name === 'cast') return { shape: a.shape, type: types[argument]!, values: () => a.values };
  if (name === 'peak') return { shape: [], elements: a.values.length, values: () => [peak(a)] };
  if (name === 'gather') {
    const at = (index: bigint): bigint => {
      demand(index >= 0n && index < a.values.length, 'badIndex');
      return a.values[Number(index)]!;
    };
    return { shape: b.shape, values: () => b.values.map(at) };
  }
  if (name === 'transpose' || name === 'dim') {
    demand(a.shape.length > (name === 'dim' ? argument : 1), 'badRank');
    if (name === 'dim') return { shape: [], values: () => [BigInt(a.shape[argument]!)] };
    return { shape: a.shape.toReversed(), values: () => turned(a).values };
  }
  if (name === 'iota') return { shape: dimensions(scalars([a])), values: () => upTo(Number(a.values[0])).map(BigInt) };
  if (name === 'fill') scalars([a]);
  const shape = dimensions(scalars(operands.slice(1)));
  if (name === 'fill') return { shape, values: () => Array.from<bigint>({ length: count(shape) }).fill(a.values[0]!) };
  demand(count(shape) === a.values.length, 'shapeMismatch');
  return { shape, type: a.type, values: () => a.values };
}

class Reference {
  stack: Plain[] = [];
  readonly locals = new Map<number, Plain>();
  gas = 0;
  steps = 0;
  at = 0;
  readonly limit: number;

  constructor(limit: number) {
    this.limit = limit;
  }

  pay(gas: number): void {
    const isAffordable = gas <= this.limit - this.gas;
    this.gas = isAffordable ? this.gas + gas : this.limit;
    demand(isAffordable, 'outOfGas');
  }

  payCopies(tensors: readonly Plain[]): void {
    for (const { values } of tensors) this.pay(256 + values.length);
  }

  demandRoom(elements: number): void {
    demand(
      [...this.stack, ...this.locals.values()].reduce((sum, { values }) => sum + values.length, elements) <= 2 ** 22,
      'outOfMemory',
    );
  }

  add(tensor: Plain): void {
    this.demandRoom(tensor.values.length);
    demand(this.stack.push(tensor) <= 256, 'stackOverflow');
  }

  compute(instruction: Read, operands: readonly Plain[]): void {
    const { shape, values, type = 'i32', elements = count(shape), extraGas = 0 } = planOf(instruction, operands);
    demand(count(shape) <= 2 ** 20, 'tensorTooLarge');
    this.pay(Math.ceil((instruction.rate * elements) / 16) + extraGas);
    if (!['cast', 'reshape'].includes(instruction.name)) this.demandRoom(count(shape));
    const result = { type, shape, values: values() };
    const [low, high] = ranges.get(type)!;
    demand(
      result.values.every((value) => value >= low && value <= high),
      'overflow',
    );
    this.stack.length -= operands.length;
    this.add(result);
  }

  /** Returns the index of the next instruction. */
  perform(instruction: Read, codeBytes: number, end: number): number {
    const { name, argument, operand } = instruction;
    demand(this.steps < 2 ** 20, 'tooManySteps');
    this.pay(48);
    demand(name !== 'fail', 'failed');
    const takes = instruction.takes + (operand === 'RANK' ? argument : 0);
    demand(this.stack.length >= takes, 'stackUnderflow');
    if (name === 'halt') return end;
    if (name === 'jump') return argument;
    const operands = this.stack.slice(this.stack.length - takes);
    if (name === 'jumpif' || name === 'jumpunless') {
      const isZero = scalars([this.stack.pop()!])[0] === 0;
      if (name === 'jumpif' ? !isZero : isZero) return argument;
    } else if (name === 'checkpoint') {
      this.pay(4096 + codeBytes);
      this.payCopies([...this.stack, ...this.locals.values()]);
    } else if (name === 'load') {
      demand(this.locals.has(argument), 'unsetLocal');
      this.add(this.locals.get(argument)!);
    } else if (name === 'store') this.locals.set(argument, this.stack.pop()!);
    else if (name === 'pop') this.stack.pop();
    else if (name === 'dup' || name === 'over') this.add(operands[0]!);
    else if (name === 'swap') this.stack.splice(-2, 2, ...operands.toReversed());
    else this.compute(instruction, operands);
    return this.at + 1;
  }
}

const isWithinLimits = ({ shape, values }: Plain): boolean =>
  shape.length <= 2 &&
  count(shape) === values.length &&
  values.length <= 2 ** 20 &&
  shape.every((length) => Number.isInteger(length) && length >= 1 && length <= 65_536);

/** `completed` collects the names of the instructions that ran without a trap. */
export function interpret(
  code: Uint8Array,
  inputs: readonly Plain[],
  gasLimit: number,
  completed = new Set<string>(),
): Ending {
  const machine = new Reference(gasLimit);
  try {
    demand(code.length <= 32_768, 'codeTooLarge');
    machine.pay(32 * code.length);
    const program = read(code);
    demand(inputs.length <= 256, 'stackOverflow');
    for (const input of inputs) {
      demand(isWithinLimits(input), 'badInput');
      machine.payCopies([input]);
      machine.add(input);
    }
    for (; machine.at < program.length; machine.steps += 1) {
      const instruction = program[machine.at]!;
      machine.at = machine.perform(instruction, code.length, program.length);
      completed.add(instruction.name);
    }
    machine.payCopies(machine.stack);
    return { kind: 'halted', outputs: machine.stack, gas: machine.gas, steps: machine.steps };
  } catch (error) {
    if (!(error instanceof Stop)) throw error;
    return { kind: 'trapped', trap: error.message, at: machine.at, gas: machine.gas, steps: machine.steps };
  }
}
