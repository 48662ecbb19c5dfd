import { createHash } from 'node:crypto';
import { cpSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../../../support/orrery-here.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

function project(files: Readonly<Record<string, string | Uint8Array>> = {}) {
  const folder = temporaryFolder();
  cpSync(new URL('../../../../examples/contracts', import.meta.url), join(folder, 'examples/contracts'), {
    recursive: true,
  });
  for (const [name, content] of Object.entries({ 'halt.asm': 'halt', ...files })) {
    writeFileSync(join(folder, name), content);
  }
  return { folder, vm: (words: string) => orreryHere(['vm', ...words.split(' ')], { folder }) };
}

const factorial = 'examples/contracts/factorial.asm';
const fit = 'examples/contracts/fit-line.asm --input [[0,1],[1,1],[2,1],[3,1]] --input [[1],[3],[5],[7]]';

test('the examples of the manual print what it shows', async () => {
  const { vm } = project();
  const manual = readFileSync(new URL('../../../../docs/reference/topics/vm.md', import.meta.url), 'utf8');
  const shown = [...manual.matchAll(/^\$ orrery vm (.*)\n((?:(?!\$ |```).*\n)*)/gmu)];
  expect(shown).toHaveLength(5);
  for (const [, words, lines] of shown) {
    const { stdout, stderr } = await vm(words!);
    const pattern = lines!.replaceAll(/[.[\]]/gu, String.raw`\$&`).replaceAll('…', String.raw`[\da-f]+`);
    expect(stderr + stdout).toMatch(new RegExp(`^${pattern}$`, 'u'));
  }
});

test('a run that is continued from its checkpoint ends as one that never stopped', async () => {
  const { vm } = project();
  expect((await vm(`run ${fit} --gas 300_000 --checkpoint a.ovc`)).exitCode).toBe(25);
  expect((await vm('run a.ovc --gas 900_000 --checkpoint a.ovc')).exitCode).toBe(25);
  expect(await vm('run a.ovc')).toEqual(await vm(`run ${fit}`));
  expect((await vm('run a.ovc --input 1')).stderr).toContain('leave out --input');
  expect((await vm('disassemble a.ovc')).stdout).toContain('; the checkpoint continues at instruction');
});

test('JSON has the values, and the digests are those of the written files', async () => {
  const { folder, vm } = project();
  const digestOf = (name: string): string =>
    createHash('sha256')
      .update(readFileSync(join(folder, name)))
      .digest('hex');
  const { code } = JSON.parse((await vm('assemble halt.asm --json')).stdout) as { code: string };
  const { exitCode, stdout } = await vm('run halt.ovm --input=-3 --input u8:[[1,2]] --out out.ovt --json');
  expect([exitCode, code]).toEqual([0, digestOf('halt.ovm')]);
  expect(JSON.parse(stdout)).toEqual({
    vm: 'halted',
    gas: 1_238,
    steps: 1,
    code,
    result: digestOf('out.ovt'),
    outputs: [
      { type: 'i32', shape: [], values: -3 },
      { type: 'u8', shape: [1, 2], values: [[1, 2]] },
    ],
  });
  const trapped = await vm(`run ${factorial} --input 13 --json --out never.ovt`);
  expect([trapped.exitCode, existsSync(join(folder, 'never.ovt'))]).toEqual([20, false]);
  expect(JSON.parse(trapped.stdout)).toMatchObject({ vm: 'trapped', trap: 'overflow', at: 7 });
});

test('disassembled text assembles to the same bytes', async () => {
  const { folder, vm } = project();
  await vm(`assemble ${factorial} --out a.ovm`);
  writeFileSync(join(folder, 'b.asm'), (await vm('disassemble a.ovm')).stdout);
  await vm('assemble b.asm');
  expect(readFileSync(join(folder, 'b.ovm'))).toEqual(readFileSync(join(folder, 'a.ovm')));
});

test('the trace has a line for each step, and large tensors are shortened', async () => {
  const { stdout, stderr } = await project({ 'a.asm': '; many\npush 300\niota' }).vm('run a.asm --trace');
  expect(stderr.replaceAll(/ +/gu, ' ')).toBe(
    ' 0 line 2 push 300 gas=368 depth=1 top=i32:300\n 1 line 3 iota gas=491 depth=1 top=i32:300 values: 0,1,2,3,4,5,…\n',
  );
  expect(stdout).toMatch(/^i32:300 values: 0,1,2,3,4,5,…\nvm=halted /u);
});

test('files as Windows saves them are read', async () => {
  const wide = (text: string): Uint8Array => Buffer.from(`\uFEFF${text}`, 'utf16le');
  const { vm } = project({ 'a.asm': wide('; Größe\r\nneg\r\n'), 'x.txt': wide('i8: [[1, 2],\r\n [3, 4]]\r\n') });
  expect((await vm('run a.asm --input @x.txt')).stdout).toContain('i32:[[-1,-2],[-3,-4]]\n');
});

const refusable = {
  'typo.asm': 'push 1\n  ad\njump end',
  'later.ovm': 'OVM\u0002\u0001',
  'cut.ovm': 'OVM\u0001\u0010\u0000',
  'cut.ovc': 'OVC\u0001',
  'cut.ovt': 'OVT\u0001\u0001\u0000',
};

test.each([
  ['run missing.asm', 'missing.asm'],
  ['run examples', 'examples'],
  [
    'run typo.asm',
    'typo.asm:2:3: "ad" is not an instruction; did you mean "add"?\ntypo.asm:3:6: there is no label "end"',
  ],
  ['run later.ovm', 'it has version 2'],
  ['disassemble cut.ovm', 'at byte 4, the code ends inside push'],
  ['run cut.ovc', 'damaged checkpoint'],
  ['run cut.ovt', 'holds tensors, not a program'],
  ['run halt.asm --input @cut.ovt', 'damaged list of tensors'],
  ['run halt.asm --input 1,2', 'is not a tensor'],
  ['run halt.asm --input [1,"2"]', 'no number as value 2'],
  ['run halt.asm --input [1,0.5]', 'no integer as value 2'],
  ['run halt.asm --input [[1],[2,3]]', 'give row 2 as many values as row 1'],
  ['run halt.asm --input [[[1]]]', 'at most two dimensions'],
  ['run halt.asm --input []', 'has the shape [0]'],
  ['run halt.asm --input i8:[128]', 'i8 is from -128 to 127'],
  ['run halt.asm --input f32:1', 'write one of u8, i8, i16, i32'],
  ['run halt.asm --gas 1e6', 'write a whole number'],
  ['run halt.asm --out typo.asm', 'typo.asm exists, and holds no tensors'],
  ['assemble halt.asm --out halt.asm', 'halt.asm exists, and holds no bytecode'],
])('vm %s is refused', async (words, message) => {
  expect(await project(refusable).vm(words)).toEqual({
    exitCode: 2,
    stdout: '',
    stderr: expect.stringContaining(message),
  });
});
