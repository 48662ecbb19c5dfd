import { expect, test } from 'vitest';
import type { RecordCommand } from '../../src/kernel/contract.ts';
import { programLimits } from '../../src/programs/limits.ts';
import { Printer } from '../../src/programs/machine/printer.ts';
import { runPrograms } from '../support/programs/programs.ts';

function printed(...chunks: (string | Uint8Array)[]): RecordCommand[] {
  const commands: RecordCommand[] = [];
  const printer = new Printer('stdout', (command) => commands.push(command));
  for (const chunk of chunks) printer.write(chunk);
  printer.flush();
  printer.endStep();
  return commands;
}

const nested = (levels: number): string => `{"kind":"a","b":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}}`;

test('a line is put together from its writes', () => {
  const bytes = new TextEncoder().encode('{"kind":"a","b":"é"}\r\n{"kind":7}\nend');
  expect(printed(bytes.subarray(0, 18), bytes.subarray(18)).map(({ kind, data }) => [kind, data])).toEqual([
    ['a', { b: 'é' }],
    ['program-log', { stream: 'stdout', line: '{"kind":7}' }],
    ['program-log', { stream: 'stdout', line: 'end' }],
  ]);
});

test.each([
  ["Orrery's own", ['{"kind":"world-killed"}']],
  ["Orrery's own", ['{"kind":"program-exited"}']],
  ['nests deeper than 24', [nested(25)]],
  ['the kind __proto__', ['{"kind":"__proto__"}']],
  ['the key __proto__', ['{"kind":"a","b":{"__proto__":1}}']],
  ['half a surrogate pair', [String.raw`{"kind":"a","b":"\ud800"}`]],
  ['half a surrogate pair', [String.raw`{"kind":"a","\ud800":1}`]],
  ['longer than 1,048,576', ['{"kind":"a","b":"', 'x'.repeat(2 ** 20), 'x'.repeat(2 ** 21), '"}']],
])('a line that cannot be an observation is logged once, and says why: %s', (reason, chunks) => {
  expect(printed(...chunks, '\n{"kind":"next"}')).toMatchObject([
    { kind: 'program-log', data: { line: expect.stringContaining(reason) } },
    { kind: 'next' },
  ]);
});

test('a flood of lines fills the log, and observations go on', () => {
  const commands = printed('a\n'.repeat(programLimits.logLinesMax + 9), '{"kind":"next"}');
  expect(commands.length).toBe(programLimits.logLinesMax + 1);
  expect(commands.slice(-2)).toMatchObject([{ data: { line: expect.stringContaining('is full') } }, { kind: 'next' }]);
  expect(() => printed('{"kind":"a"}\n'.repeat(10_001))).toThrow('over 10,000 observations');
});

test('a trace holds the deepest observation, and a crash shows the last lines', async () => {
  const app = `console.log('${nested(24)}'); setTimeout(() => { console.error('no PORT'); process.exit(2); }, 5);`;
  const { observations, findings } = await runPrograms({ app });
  expect(observations.map(({ kind }) => kind)).toContain('a');
  expect(JSON.stringify(findings)).toMatch(
    /exited with code 2 at app\.ts:1\b[^\\]*\\n.*`restart: on-failure`.\\nit printed last:\\n +no PORT/u,
  );
});
