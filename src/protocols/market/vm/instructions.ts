/** The instruction set of version 1, with its prices. docs/reference/topics/vm.md defines each instruction. */
import { elementTypes } from './tensors.ts';

/** The operands that are one word of a list. Bytecode holds the word's index in one byte. */
export const choices = {
  type: elementTypes.map(({ name }) => name),
  axis: ['all', 'rows', 'columns'],
  form: ['nn', 'nt', 'tn', 'tt'],
  rank: ['0', '1', '2'],
  dimension: ['0', '1'],
  fraction: Array.from({ length: 32 }, (_, bits) => String(bits)),
} satisfies Record<string, readonly string[]>;

export type OperandKind = 'none' | 'integer' | 'integers' | 'local' | 'target' | keyof typeof choices;

/**
 * Name, opcode, operand, and the gas for every 16 elements. A change of any number here makes a new version of the
 * bytecode.
 */
const rows = [
  ['halt', 0x01, 'none', 0],
  ['fail', 0x02, 'none', 0],
  ['jump', 0x03, 'target', 0],
  ['jumpif', 0x04, 'target', 0],
  ['jumpunless', 0x05, 'target', 0],
  ['checkpoint', 0x06, 'none', 0],
  ['push', 0x10, 'integer', 0],
  ['table', 0x11, 'integers', 16],
  ['pop', 0x12, 'none', 0],
  ['dup', 0x13, 'none', 0],
  ['swap', 0x14, 'none', 0],
  ['over', 0x15, 'none', 0],
  ['load', 0x16, 'local', 0],
  ['store', 0x17, 'local', 0],
  ['add', 0x20, 'none', 6],
  ['sub', 0x21, 'none', 6],
  ['mul', 0x22, 'none', 8],
  ['div', 0x23, 'none', 24],
  ['mod', 0x24, 'none', 24],
  ['min', 0x25, 'none', 6],
  ['max', 0x26, 'none', 6],
  ['shl', 0x27, 'none', 16],
  ['shr', 0x28, 'none', 16],
  ['and', 0x29, 'none', 6],
  ['xor', 0x2a, 'none', 6],
  ['eq', 0x2b, 'none', 6],
  ['lt', 0x2c, 'none', 6],
  ['gt', 0x2d, 'none', 6],
  ['mask', 0x2e, 'none', 6],
  ['mulfix', 0x2f, 'fraction', 16],
  ['rescale', 0x30, 'type', 16],
  ['neg', 0x40, 'none', 6],
  ['abs', 0x41, 'none', 6],
  ['relu', 0x42, 'none', 6],
  ['bits', 0x43, 'none', 6],
  ['cast', 0x44, 'type', 2],
  ['sum', 0x50, 'axis', 16],
  ['largest', 0x51, 'axis', 16],
  ['argmax', 0x52, 'axis', 16],
  ['peak', 0x53, 'none', 2],
  ['matmul', 0x60, 'form', 6],
  ['transpose', 0x61, 'none', 24],
  ['gather', 0x62, 'none', 24],
  ['slice', 0x63, 'none', 4],
  ['reshape', 0x64, 'rank', 0],
  ['fill', 0x65, 'rank', 4],
  ['iota', 0x66, 'none', 4],
  ['dim', 0x67, 'dimension', 0],
] as const satisfies readonly (readonly [string, number, OperandKind, number])[];

export type Mnemonic = (typeof rows)[number][0];

export interface InstructionKind {
  readonly name: Mnemonic;
  readonly opcode: number;
  readonly operand: OperandKind;
  /** Gas for every 16 elements. */
  readonly rate: number;
}

export const instructionKinds: readonly InstructionKind[] = rows.map(([name, opcode, operand, rate]) => ({
  name,
  opcode,
  operand,
  rate,
}));

/** Prices that do not depend on the kind of instruction. One gas is about a nanosecond of a present processor. */
export const prices = {
  /** For each byte of the code, before it is read. */
  codeByte: 32,
  instruction: 48,
  /** For each tensor that is copied in or out: inputs, outputs and the contents of a checkpoint. */
  copiedTensor: 256,
  /** For every 16 elements of those tensors. */
  copyRate: 16,
  /** For a checkpoint, beside its tensors. */
  checkpoint: 4_096,
  /** Multiply-adds of a matrix product that one gas pays for. */
  multiplyAdds: 32,
} as const;
