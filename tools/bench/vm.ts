/**
 * Processor time of the virtual machine: for a gas of each instruction on awkward shapes, for a tiny run, and for a
 * step of training.
 */
import { assembled } from '../../src/protocols/market/vm/assembler.ts';
import { wordsOf } from '../../src/protocols/market/vm/bytecode.ts';
import { encodeCheckpoint } from '../../src/protocols/market/vm/checkpoint-file.ts';
import { instructionKinds, type InstructionKind } from '../../src/protocols/market/vm/instructions.ts';
import { heldMax } from '../../src/protocols/market/vm/limits.ts';
import { execute } from '../../src/protocols/market/vm/machine.ts';
import { scalar, type Tensor } from '../../src/protocols/market/vm/tensors.ts';
import { surrogateSource, trainingSource } from '../../src/protocols/market/work-proof/contracts.ts';
import type { Figure } from './figure.ts';
import { bySize, firstIfTiny } from './size.ts';
import { spreadOf } from './spread.ts';

const shapes = [
  [1, 1],
  [3, 5],
  [8, 8],
  [128, 64],
  [65_536, 1],
  [65_536, 3],
  [1, 65_536],
  [1024, 1024],
  [16, 65_536],
] as const;
const gasOfCase = bySize(4_000_000, 100_000);

/** Values from 1 to `most`, in no order that a processor predicts. */
function matrix(rows: number, columns: number, most = 7): Tensor {
  const values = new Int32Array(rows * columns);
  for (let index = 0, bits = 1; index < values.length; index++) {
    bits = Math.imul(bits, 1_664_525) + 1_013_904_223;
    values[index] = 1 + ((bits >>> 8) % most);
  }
  return { shape: [rows, columns], values };
}

interface Case {
  readonly text: string;
  readonly inputs: readonly Tensor[];
}

const isBinary = ({ opcode }: InstructionKind): boolean => opcode >= 0x20 && opcode < 0x40;

function casesOf(kind: InstructionKind, rows: number, columns: number): Case[] {
  const { name } = kind;
  const a = matrix(rows, columns);
  const words =
    kind.operand === 'axis' || kind.operand === 'form' ? wordsOf(kind.operand)! : [wordsOf(kind.operand)?.at(-1) ?? ''];
  const each = (...inputs: Tensor[]): Case[] => words.map((word) => ({ text: `${name} ${word}`, inputs }));
  if (isBinary(kind)) return [...each(a, a), ...each(a, matrix(rows, 1)), ...each(matrix(rows, 1), matrix(1, columns))];
  if (name === 'matmul') {
    const turned = matrix(columns, rows);
    return words.map((word) => ({ text: `matmul ${word}`, inputs: [a, word[0] === word[1] ? turned : a] }));
  }
  if (name === 'gather') return each(matrix(1024, 1024), matrix(rows, columns, 1024 * 1024 - 1));
  if (name === 'slice') return each(a, scalar(0), scalar(rows));
  if (name === 'fill') return each(scalar(1), scalar(rows), scalar(columns));
  if (name === 'reshape') return each(a, scalar(columns), scalar(rows));
  if (name === 'iota') return each(scalar(columns));
  if (name === 'table') return [{ text: `table${' 1'.repeat(Math.min(columns, 8000))}`, inputs: [] }];
  if (name === 'push') return [{ text: 'push 1', inputs: [] }];
  return name === 'checkpoint' ? [{ text: name, inputs: [a] }] : each(a);
}

function microsOf(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return user + system;
}

/** The case in an endless loop; undefined if it breaks a limit before its gas ends. */
function nanosPerGas({ text, inputs }: Case): number | undefined {
  const stores = inputs.map((_, index) => `store ${inputs.length - 1 - index}`);
  const code = assembled(
    [...stores, 'again:', ...inputs.map((_, index) => `load ${index}`), text, 'pop', 'jump again'].join('\n'),
  );
  const gas = gasOfCase + 4 * inputs.reduce((elements, { values }) => elements + values.length, 0);
  let ranOut = false;
  const micros = microsOf(() => {
    const outcome = execute(code, inputs, gas, { checkpoint: encodeCheckpoint });
    ranOut = outcome.kind === 'trapped' && outcome.trap === 'outOfGas' && outcome.steps > 2 * inputs.length;
  });
  return ranOut ? (1000 * micros) / gas : undefined;
}

/** Stack and jump instructions are part of every loop. */
const measuredKinds = instructionKinds.filter(
  ({ name, opcode }) => opcode >= 0x20 || ['push', 'table', 'checkpoint'].includes(name),
);

function gasFigures(repeat: number): Figure[] {
  return measuredKinds.map((kind) => {
    const cases = firstIfTiny(shapes).flatMap(([rows, columns]) => casesOf(kind, rows, columns));
    // The first try pays for the compiler.
    nanosPerGas(cases[0]!);
    const timed = cases.map((one) => ({ one, nanos: nanosPerGas(one) ?? 0 }));
    const { one } = timed.reduce((worst, next) => (next.nanos > worst.nanos ? next : worst));
    const what =
      `slowest: ${one.text.slice(0, 16).trim()} ${one.inputs.map(({ shape }) => `[${shape.join('x')}]`).join(' ')}`.trim();
    return {
      name: 'vm-gas',
      what,
      unit: 'ns a gas',
      digits: 2,
      spread: spreadOf(Array.from({ length: repeat }, () => nanosPerGas(one)!)),
    };
  });
}

/** A run is charged for its code and its tensors before the first instruction and after the last. */
function edgeFigures(repeat: number): Figure[] {
  const programs = Array.from({ length: 20 }, (_, index) =>
    assembled(`push ${index}\nhalt\n${'pop\n'.repeat(32_000)}`),
  );
  const churn = assembled('store a\nagain:\nload a\nneg\nswap\npop\njump again');
  const halt = [assembled('halt')];
  const cases = [
    ['new code of 32,000 instructions', programs, []],
    ['256 inputs and outputs of 17 values', halt, Array.from({ length: 256 }, () => matrix(1, 17))],
    ['4 inputs and outputs of 2^20 values', halt, Array.from({ length: 4 }, () => matrix(1024, 1024))],
    ['compaction of a full stack', [churn], Array.from({ length: 255 }, () => matrix(1, heldMax / 512))],
  ] as const;
  return cases.map(([what, codes, inputs]) => {
    const take = (): number => {
      let gas = 0;
      return (
        (1000 *
          microsOf(() => {
            for (let run = 0; gas < 10 * gasOfCase; run++) {
              gas += execute(codes[run % codes.length]!, inputs, 20 * gasOfCase).gas;
            }
          })) /
        gas
      );
    };
    return {
      name: 'vm-gas',
      what,
      unit: 'ns a gas',
      digits: 2,
      spread: spreadOf(Array.from({ length: repeat + 1 }, take).slice(1)),
    };
  });
}

export const vmGasFigures = (repeat: number): readonly Figure[] => [...gasFigures(repeat), ...edgeFigures(repeat)];

export function vmFigures(repeat: number): readonly Figure[] {
  const narrow = (rows: number, columns: number, array: typeof Int8Array | typeof Int16Array): Tensor => ({
    shape: [rows, columns],
    values: array.from(matrix(rows, columns, 9).values),
  });
  const weights = (
    [
      [784, 64],
      [1, 64],
      [64, 10],
      [1, 10],
    ] as const
  ).map(([rows, columns]) => narrow(rows, columns, Int16Array));
  const training = trainingSource({ layers: 2, classes: 10, batch: 128, rate: 0.1 });
  const cases = [
    ['surrogate step', surrogateSource, [matrix(1, 4), matrix(1, 4), scalar(1)], bySize(50_000, 10)],
    [
      'step of 784-64-10, batch 128',
      training,
      [...weights, narrow(128, 784, Int8Array), narrow(128, 1, Int8Array), scalar(1)],
      bySize(200, 1),
    ],
  ] as const;
  return cases.map(([what, source, inputs, runs]) => {
    const code = assembled(source);
    const outcome = execute(code, inputs, Infinity);
    if (outcome.kind === 'trapped') throw new Error(`the ${what} traps: ${outcome.trap}`);
    const take = (): number =>
      microsOf(() => {
        for (let run = 0; run < runs; run++) execute(code, inputs, outcome.gas);
      }) / runs;
    const spread = spreadOf(Array.from({ length: repeat + 1 }, take).slice(1));
    return { name: 'vm', what: `${what} (${outcome.gas} gas)`, unit: 'µs', digits: 1, spread };
  });
}
