import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { assemble, assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { decodeProgram } from '../../../../src/protocols/market/vm/bytecode.ts';
import { disassemble } from '../../../../src/protocols/market/vm/disassembler.ts';
import { forPrograms } from './programs.ts';

function problemsOf(source: string): string[] {
  const assembly = assemble(source);
  return 'problems' in assembly
    ? assembly.problems.map(({ line, column, message }) => `${line}:${column}: ${message}`)
    : [];
}

test('all bytecode that is accepted, damaged or not, disassembles to a source of the same bytes', async () => {
  let accepted = 0;
  await forPrograms(600, (programs) => {
    const sound = assembled(programs.source());
    for (const code of [sound, programs.damaged(sound)]) {
      const program = decodeProgram(code);
      if ('trap' in program) continue;
      accepted += 1;
      expect(toHex(assembled(disassemble(program)))).toBe(toHex(code));
    }
  });
  expect(accepted).toBeGreaterThan(650);
});

test('comments, labels, line ends and ways to write an integer do not change the code', () => {
  const written =
    '\uFEFF; about\r\n\r\ntop:  again:push\t0xFF ; a: b\rtable -1_000 +2 -0\n  jumpif again\njump end\nend:';
  expect(assembled(written)).toEqual(assembled('a: push 255\ntable -1000 2 0\njumpif a\njump b\nb:'));
});

test('named locals take the numbers that are free', () => {
  expect(assembled('load y\nstore x\nstore 0\nstore y\nload x')).toEqual(
    assembled('load 2\nstore 1\nstore 0\nstore 2\nload 1'),
  );
});

test.each([
  ['halt\n  matmull nn', '2:3: "matmull" is not an instruction; did you mean "matmul"?'],
  ['PUSH 1', '1:1: "PUSH" is not an instruction; did you mean "push"?'],
  ['# hi', '1:1: "#" is not an instruction; comments begin with ";"'],
  ['//hi', '1:1: "//hi" is not an instruction; comments begin with ";"'],
  ['convolve', '1:1: "convolve" is not an instruction; docs/reference/topics/vm.md lists them'],
  ['again: jump agian', '1:13: there is no label "agian"; did you mean "again"?'],
  ['store weights\nload weight', '2:6: the local "weight" is never stored; did you mean "weights"?'],
  ['load 256', '1:6: a program has 256 locals'],
  ['store 1x', '1:7: "1x" is not a name for a local'],
  ['a: halt\na: halt', '2:1: the label "a" is already in line 1'],
  ['7: halt', '1:1: "7" is not a name for a label'],
  ['push', '1:1: push needs an integer'],
  ['table', '1:1: table needs one or more integers'],
  ['jump', '1:1: jump needs a label'],
  ['load', '1:1: load needs the name or number of a local'],
  ['add 1', '1:5: add takes its values from the stack and no operand'],
  ['push 1 # one', '1:8: push takes one operand; write one instruction a line, and comments after ";"'],
  ['table 1 0.5', '1:9: "0.5" is not an integer'],
  ['push 2147483648', '1:6: "2147483648" does not fit 32 bits'],
  ['cast i64', '1:6: cast needs one of u8, i8, i16, i32, not "i64"'],
  ['mulfix 32', '1:8: mulfix needs a number of fraction bits from 0 to 31, not "32"'],
  ['; nothing', '1:1: the program has no instruction'],
])('%j is refused', (source, problem) => {
  expect(problemsOf(source)).toEqual([expect.stringContaining(problem)]);
});

test('sources, code, locals and problems have limits', () => {
  expect(problemsOf(' '.repeat(2 ** 20 + 1))).toEqual([expect.stringContaining('more than 1048576 characters')]);
  expect(assembled(`table${' 1'.repeat(8190)}\nhalt`)).toHaveLength(32_768);
  expect(problemsOf(`table${' 1'.repeat(8190)}\nhalt\nhalt`)).toEqual([
    expect.stringContaining('3:1: the code exceeds 32768 bytes'),
  ]);
  expect(problemsOf(Array.from({ length: 257 }, (_, index) => `store v${index}`).join('\n'))).toEqual([
    expect.stringMatching(/^257:7/u),
  ]);
  expect(problemsOf('what\n'.repeat(100))).toHaveLength(20);
});

test('any text gives code that the machine reads, or problems that a terminal can show', async () => {
  const word = fc.oneof(
    fc.constantFrom('push', 'jump', 'load', 'table', 'a', 'a:', '1', '\n', 'halt'),
    fc.string({ unit: 'binary' }),
  );
  await fc.assert(
    fc.property(fc.array(word), (words) => {
      const assembly = assemble(words.join(' '));
      const said =
        'code' in assembly
          ? decodeProgram(assembly.code)
          : assembly.problems.filter(({ message }) => !/\p{Cc}/u.test(message));
      expect(said).toHaveLength('code' in assembly ? assembly.places.length : assembly.problems.length);
    }),
  );
});
