/**
 * A whole machine as bytes: "OVC", the version, and a list of tensors. The first is the code. The second holds the next
 * instruction, the steps, the gas in two halves, and the numbers of the locals that are set. Those locals follow, and
 * then the stack.
 */
import { concatBytes } from '../../../kernel/encoding/bytes.ts';
import { bytecodeVersion, decodeProgram } from './bytecode.ts';
import { heldMax, localsMax, stackMax, stepsMax } from './limits.ts';
import { decodeTensors, encodeTensors } from './tensor-bytes.ts';
import type { Tensor } from './tensors.ts';

export interface Checkpoint {
  readonly code: Uint8Array;
  /** The index of the next instruction. */
  readonly at: number;
  readonly steps: number;
  readonly gas: number;
  /** In ascending order of their numbers. */
  readonly locals: readonly { readonly local: number; readonly tensor: Tensor }[];
  readonly stack: readonly Tensor[];
}

const magic = [0x4f, 0x56, 0x43];
const gasHalf = 1 << 27;

export const isCheckpointFile = (bytes: Uint8Array): boolean => magic.every((byte, index) => bytes[index] === byte);

export function encodeCheckpoint({ code, at, steps, gas, locals, stack }: Checkpoint): Uint8Array {
  const registers = Int32Array.of(
    at,
    steps,
    Math.floor(gas / gasHalf),
    gas % gasHalf,
    ...locals.map(({ local }) => local),
  );
  const vectors = [code, registers].map((values) => ({ shape: [values.length], values }));
  const tensors = [...vectors, ...locals.map(({ tensor }) => tensor), ...stack];
  return concatBytes(Uint8Array.of(...magic, bytecodeVersion), encodeTensors(tensors));
}

/** Undefined unless the bytes describe a machine within all limits that has just run the instruction `checkpoint`. */
export function decodeCheckpoint(bytes: Uint8Array): Checkpoint | undefined {
  if (!isCheckpointFile(bytes) || bytes[magic.length] !== bytecodeVersion) return undefined;
  const [first, second, ...tensors] = decodeTensors(bytes.subarray(magic.length + 1)) ?? [];
  if (first?.shape.length !== 1 || second?.shape.length !== 1) return undefined;
  const code = first.values;
  const registers = second.values;
  if (!(code instanceof Uint8Array) || !(registers instanceof Int32Array) || registers.length < 4) return undefined;
  const [at = 0, steps = 0, high = 0, low = 0, ...numbers] = registers;
  const gas = high * gasHalf + low;
  const program = decodeProgram(code);
  const sound =
    !('trap' in program) &&
    program[at - 1]?.kind.name === 'checkpoint' &&
    registers.every((register) => register >= 0) &&
    steps <= stepsMax &&
    low < gasHalf &&
    Number.isSafeInteger(gas) &&
    numbers.every((local, index) => local < (numbers[index + 1] ?? localsMax)) &&
    tensors.length >= numbers.length &&
    tensors.length - numbers.length <= stackMax &&
    tensors.reduce((held, { values }) => held + values.length, 0) <= heldMax;
  if (!sound) return undefined;
  const locals = numbers.map((local, index) => ({ local, tensor: tensors[index]! }));
  return { code, at, steps, gas, locals, stack: tensors.slice(numbers.length) };
}
