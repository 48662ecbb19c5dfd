/**
 * Programs as bytes: "OVM", the version, and the instructions. Each is an opcode and its operand, little-endian. A
 * program has exactly one form. Jumps name an instruction by its index, so none can land inside an operand.
 */
import { choices, instructionKinds, type InstructionKind, type OperandKind } from './instructions.ts';
import { codeBytesMax } from './limits.ts';

export const bytecodeVersion = 1;
const magic = [0x4f, 0x56, 0x4d];
export const codeHeaderBytes = magic.length + 1;

export interface Instruction {
  readonly kind: InstructionKind;
  /** The integer, local, target or index of a choice; 0 if there is none. */
  readonly operand: number;
  /** The values of `table`. */
  readonly integers: readonly number[];
}

export type Program = readonly Instruction[];

export interface CodeRefusal {
  readonly trap: 'codeTooLarge' | 'unknownVersion' | 'malformedCode' | 'emptyProgram';
  readonly message: string;
}

export const noIntegers: readonly number[] = [];
const kindsByOpcode = new Map(instructionKinds.map((kind) => [kind.opcode, kind]));

function operandBytes(operand: OperandKind): number {
  if (operand === 'none') return 0;
  if (operand === 'integer') return 4;
  return operand === 'target' || operand === 'integers' ? 2 : 1;
}

export const instructionBytes = ({ kind, integers }: Instruction): number =>
  1 + operandBytes(kind.operand) + 4 * integers.length;

export const isBytecode = (bytes: Uint8Array): boolean => magic.every((byte, index) => bytes[index] === byte);

export function encodeProgram(program: Program): Uint8Array {
  const bytes = new Uint8Array(
    program.reduce((sum, instruction) => sum + instructionBytes(instruction), codeHeaderBytes),
  );
  const view = new DataView(bytes.buffer);
  bytes.set([...magic, bytecodeVersion]);
  let at = codeHeaderBytes;
  for (const instruction of program) {
    const { kind, operand, integers } = instruction;
    const width = operandBytes(kind.operand);
    bytes[at] = kind.opcode;
    if (width === 1) bytes[at + 1] = operand;
    else if (width === 2) view.setUint16(at + 1, kind.operand === 'integers' ? integers.length : operand, true);
    else if (width === 4) view.setInt32(at + 1, operand, true);
    integers.forEach((integer, index) => view.setInt32(at + 3 + 4 * index, integer, true));
    at += instructionBytes(instruction);
  }
  return bytes;
}

const integerAt = (bytes: Uint8Array, at: number): number =>
  bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24);

/** The instruction at a byte, or what is wrong with it. */
function instructionAt(bytes: Uint8Array, at: number): Instruction | string {
  const kind = kindsByOpcode.get(bytes[at]!);
  if (kind === undefined) return `${bytes[at]} is not an opcode`;
  const width = operandBytes(kind.operand);
  if (at + width >= bytes.length) return `the code ends inside ${kind.name}`;
  if (width === 0) return { kind, operand: 0, integers: noIntegers };
  if (width === 4) return { kind, operand: integerAt(bytes, at + 1), integers: noIntegers };
  const operand = width === 1 ? bytes[at + 1]! : bytes[at + 1]! | (bytes[at + 2]! << 8);
  if (kind.operand === 'integers') {
    if (operand === 0) return 'a table is empty';
    if (at + 3 + 4 * operand > bytes.length) return 'the code ends inside a table';
    const integers: number[] = [];
    while (integers.length < operand) integers.push(integerAt(bytes, at + 3 + 4 * integers.length));
    return { kind, operand: 0, integers };
  }
  const words = wordsOf(kind.operand);
  if (words !== undefined && operand >= words.length) return `${kind.name} has no ${kind.operand} ${operand}`;
  return { kind, operand, integers: noIntegers };
}

/** The words from which an operand is chosen, if it is a choice. */
export const wordsOf = (operand: OperandKind): readonly string[] | undefined =>
  (choices as Partial<Record<OperandKind, readonly string[]>>)[operand];

export function decodeProgram(bytes: Uint8Array): Program | CodeRefusal {
  const malformedCodeRefusal = (message: string): CodeRefusal => ({ trap: 'malformedCode', message });
  if (bytes.length > codeBytesMax) return { trap: 'codeTooLarge', message: `it has more than ${codeBytesMax} bytes` };
  if (bytes.length < codeHeaderBytes || !isBytecode(bytes)) {
    return malformedCodeRefusal('it does not begin with "OVM" and a version');
  }
  const version = bytes[magic.length];
  if (version !== bytecodeVersion) {
    return {
      trap: 'unknownVersion',
      message: `it has version ${version}, and this machine runs version ${bytecodeVersion}`,
    };
  }
  const program: Instruction[] = [];
  for (let at = codeHeaderBytes; at < bytes.length;) {
    const instruction = instructionAt(bytes, at);
    if (typeof instruction === 'string') return malformedCodeRefusal(`at byte ${at}, ${instruction}`);
    program.push(instruction);
    at += instructionBytes(instruction);
  }
  if (program.length === 0) return { trap: 'emptyProgram', message: 'it has no instruction' };
  const stray = program.findIndex(({ kind, operand }) => kind.operand === 'target' && operand > program.length);
  return stray < 0 ? program : malformedCodeRefusal(`instruction ${stray} jumps beyond the end`);
}
