/**
 * Turns a program into source text that assembles to the same bytes. A label is named after the index of its
 * instruction.
 */
import { wordsOf, type Instruction, type Program } from './bytecode.ts';

export function instructionText({ kind, operand, integers }: Instruction): string {
  if (kind.operand === 'none') return kind.name;
  if (kind.operand === 'integers') return `${kind.name} ${integers.join(' ')}`;
  return `${kind.name} ${kind.operand === 'target' ? `at${operand}` : (wordsOf(kind.operand)?.[operand] ?? operand)}`;
}

export function disassemble(program: Program): string {
  const targets = new Set(program.filter(({ kind }) => kind.operand === 'target').map(({ operand }) => operand));
  const labelAt = (index: number): string => (targets.has(index) ? `at${index}:\n` : '');
  const lines = program.map(
    (instruction, index) => `${labelAt(index)}  ${instructionText(instruction).padEnd(20)} ; ${index}\n`,
  );
  return lines.join('') + labelAt(program.length);
}
