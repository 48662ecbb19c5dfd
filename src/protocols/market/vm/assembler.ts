/** Turns source text into bytecode: one instruction a line, `label:` before an instruction, and comments from `;`. */
import { assert } from '../../../kernel/assert.ts';
import { editDistance } from '../../../kernel/text/misspelt.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { codeHeaderBytes, encodeProgram, instructionBytes, noIntegers, wordsOf, type Instruction } from './bytecode.ts';
import { instructionKinds, type InstructionKind } from './instructions.ts';
import { codeBytesMax, integerMax, integerMin, localsMax } from './limits.ts';

/** Lines and columns count from 1. */
export interface Place {
  readonly line: number;
  readonly column: number;
}

export interface Problem extends Place {
  readonly message: string;
}

/** `places` has the place of each instruction. */
export type Assembly =
  | { readonly code: Uint8Array; readonly places: readonly Place[] }
  | { readonly problems: readonly Problem[] };

interface Word extends Place {
  readonly text: string;
}

interface Statement {
  readonly head: Word;
  readonly operands: readonly Word[];
}

export const sourceCharactersMax = 1 << 20;
const problemsMax = 20;
const nameCharactersMax = 64;
const kindsByName = new Map<string, InstructionKind>(instructionKinds.map((kind) => [kind.name, kind]));

const isName = (text: string): boolean => text.length <= nameCharactersMax && /^[A-Za-z_][\w.-]*$/u.test(text);
const quoted = (text: string): string =>
  `"${printable(text.slice(0, nameCharactersMax))}${text.length > nameCharactersMax ? '…' : ''}"`;

/** A question about the nearest candidate, or else the advice. */
function nearestOr(text: string, candidates: Iterable<string>, advice: string): string {
  let nearest: string | undefined;
  let least = text.length <= 4 ? 2 : 3;
  for (const candidate of candidates) {
    if (Math.abs(candidate.length - text.length) >= least) continue;
    const distance = editDistance(text.toLowerCase(), candidate.toLowerCase());
    if (distance < least) [nearest, least] = [candidate, distance];
  }
  return nearest === undefined ? advice : `did you mean "${nearest}"?`;
}

function integerIn(text: string): number | undefined {
  const match = /^([+-]?)(0x[\da-f]+|\d+(?:_\d+)*)$/iu.exec(text);
  if (match === null) return undefined;
  const size = Number(match[2]!.replaceAll('_', ''));
  return match[1] === '-' ? 0 - size : size;
}

class Assembler {
  readonly problems: Problem[] = [];
  readonly statements: Statement[] = [];
  readonly #labels = new Map<string, { readonly index: number; readonly line: number }>();
  readonly #locals = new Map<string, number>();

  /**
   * The message is a function, because the search for a nearest name is not worth its time for a problem that is not
   * shown.
   */
  refuse({ line, column }: Place, message: () => string): undefined {
    if (this.problems.length < problemsMax) this.problems.push({ line, column, message: message() });
    return undefined;
  }

  readLine(text: string, line: number): void {
    const matches = text.split(';', 1)[0]!.matchAll(/[^\s:]+:?|:/gu);
    const words = Array.from(matches, (match) => ({ text: match[0], line, column: match.index + 1 }));
    let first = 0;
    while (words[first]?.text.endsWith(':')) this.#define(words[first++]!);
    if (first < words.length) this.statements.push({ head: words[first]!, operands: words.slice(first + 1) });
  }

  #define(word: Word): void {
    const name = word.text.slice(0, -1);
    const known = this.#labels.get(name);
    if (!isName(name)) this.refuse(word, () => `${quoted(name)} is not a name for a label; ${namesAdvice}`);
    else if (known === undefined) this.#labels.set(name, { index: this.statements.length, line: word.line });
    else this.refuse(word, () => `the label "${name}" is already in line ${known.line}; rename one of them`);
  }

  /** Named locals take the numbers that the source does not use, in the order of their first `store`. */
  numberLocals(): void {
    const used = this.statements.filter(({ head }) => kindsByName.get(head.text)?.operand === 'local');
    const taken = new Set(used.map(({ operands }) => integerIn(operands[0]?.text ?? '')));
    let next = 0;
    for (const {
      head,
      operands: [word],
    } of used) {
      if (head.text !== 'store' || word === undefined || !isName(word.text) || this.#locals.has(word.text)) continue;
      while (taken.has(next)) next++;
      this.#locals.set(word.text, next++);
    }
  }

  instructionOf({ head, operands }: Statement): Instruction | undefined {
    const kind = kindsByName.get(head.text);
    if (kind === undefined && /^(?:#|\/\/)/u.test(head.text)) {
      return this.refuse(head, () => `${quoted(head.text)} is not an instruction; comments begin with ";"`);
    }
    if (kind === undefined) {
      return this.refuse(
        head,
        () => `${quoted(head.text)} is not an instruction; ${nearestOr(head.text, kindsByName.keys(), listAdvice)}`,
      );
    }
    const wanted = kind.operand === 'none' ? 0 : 1;
    if (operands.length < wanted) return this.refuse(head, () => `${kind.name} needs ${operandInWords(kind)}`);
    if (kind.operand === 'integers') {
      return { kind, operand: 0, integers: operands.map((word) => this.#integer(word) ?? 0) };
    }
    if (operands.length > wanted) {
      const takes = wanted === 0 ? 'its values from the stack and no operand' : 'one operand';
      return this.refuse(
        operands[wanted]!,
        () => `${kind.name} takes ${takes}; write one instruction a line, and comments after ";"`,
      );
    }
    const operand = wanted === 0 ? 0 : this.#operand(kind, operands[0]!);
    return operand === undefined ? undefined : { kind, operand, integers: noIntegers };
  }

  #integer(word: Word): number | undefined {
    const integer = integerIn(word.text);
    if (integer === undefined) {
      return this.refuse(word, () => `${quoted(word.text)} is not an integer; write it like 7, -1_000 or 0xff`);
    }
    if (integer >= integerMin && integer <= integerMax) return integer;
    return this.refuse(
      word,
      () => `${quoted(word.text)} does not fit 32 bits; write an integer from ${integerMin} to ${integerMax}`,
    );
  }

  #local(word: Word): number | undefined {
    const { text } = word;
    const local = integerIn(text) ?? this.#locals.get(text);
    if (local !== undefined && local >= 0 && local < localsMax) return local;
    if (local !== undefined) {
      return this.refuse(word, () => `a program has ${localsMax} locals, from 0 to ${localsMax - 1}; use one again`);
    }
    if (!isName(text)) return this.refuse(word, () => `${quoted(text)} is not a name for a local; ${namesAdvice}`);
    return this.refuse(
      word,
      () => `the local "${text}" is never stored; ${nearestOr(text, this.#locals.keys(), `add "store ${text}"`)}`,
    );
  }

  #operand(kind: InstructionKind, word: Word): number | undefined {
    const { text } = word;
    if (kind.operand === 'integer') return this.#integer(word);
    if (kind.operand === 'local') return this.#local(word);
    if (kind.operand === 'target') {
      const advice = 'write its name and ":" before an instruction';
      return (
        this.#labels.get(text)?.index ??
        this.refuse(word, () => `there is no label ${quoted(text)}; ${nearestOr(text, this.#labels.keys(), advice)}`)
      );
    }
    const index = wordsOf(kind.operand)!.indexOf(text);
    return index >= 0
      ? index
      : this.refuse(word, () => `${kind.name} needs ${operandInWords(kind)}, not ${quoted(text)}`);
  }
}

const namesAdvice = `begin with a letter, and use up to ${nameCharactersMax} letters, digits, "_", "." and "-"`;
const listAdvice = 'docs/reference/topics/vm.md lists them';

function operandInWords({ operand }: InstructionKind): string {
  if (operand === 'integer') return 'an integer';
  if (operand === 'integers') return 'one or more integers';
  if (operand === 'local') return 'the name or number of a local';
  if (operand === 'target') return 'a label';
  return operand === 'fraction' ? 'a number of fraction bits from 0 to 31' : `one of ${wordsOf(operand)!.join(', ')}`;
}

export function assemble(source: string): Assembly {
  const start = { line: 1, column: 1 };
  if (source.length > sourceCharactersMax) {
    return {
      problems: [
        {
          ...start,
          message: `the source has more than ${sourceCharactersMax} characters; pass large tables as inputs`,
        },
      ],
    };
  }
  const assembler = new Assembler();
  source
    .replace(/^\uFEFF/u, '')
    .split(/\r\n?|\n/u)
    .forEach((text, index) => assembler.readLine(text, index + 1));
  assembler.numberLocals();
  const program: Instruction[] = [];
  let bytes = codeHeaderBytes;
  for (const statement of assembler.statements) {
    const instruction = assembler.instructionOf(statement);
    if (instruction === undefined) continue;
    program.push(instruction);
    bytes += instructionBytes(instruction);
    if (bytes <= codeBytesMax) continue;
    assembler.refuse(
      statement.head,
      () => `the code exceeds ${codeBytesMax} bytes here; use loops, and pass large tables as inputs`,
    );
    break;
  }
  if (assembler.statements.length === 0) {
    assembler.refuse(start, () => 'the program has no instruction; write one, such as "halt"');
  }
  if (assembler.problems.length > 0) {
    return { problems: assembler.problems.sort((a, b) => a.line - b.line || a.column - b.column) };
  }
  return {
    code: encodeProgram(program),
    places: assembler.statements.map(({ head: { line, column } }) => ({ line, column })),
  };
}

/** Assembles a built-in source. Throws if the source has a problem, because that is a bug in the program. */
export function assembled(source: string): Uint8Array {
  const assembly = assemble(source);
  const problems =
    'problems' in assembly ? assembly.problems.map(({ line, column, message }) => `${line}:${column}: ${message}`) : [];
  assert('code' in assembly, `a built-in contract does not assemble: ${problems.join('; ')}`);
  return assembly.code;
}
