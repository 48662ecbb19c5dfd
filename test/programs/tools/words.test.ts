/** What `run`, `hunt` and `why` say of programs is in their authors' terms, and shows both sides of a violation. */
import { expect, test } from 'vitest';
import { observationWords } from '../../../src/analysis/explain/step-words.ts';
import { failureReport, type FailureReportInput } from '../../../src/judge/failure-report.ts';
import { describeProgramInput } from '../../../src/kernel/user-code/program-chart.ts';
import { tcpProtocol, udpProtocol } from '../../../src/programs/protocol.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { folderWith, runPrograms } from '../../support/programs/programs.ts';

const logger = `import { writeSync } from 'node:fs';
const base = () => ({ level: 30, time: Date.now(), pid: process.pid, hostname: 'a-machine-with-a-long-name' });
export const log = (fields) => writeSync(1, JSON.stringify({ ...base(), ...fields }) + '\\n');
`;

/** The follower copies entries 1 to 4, and then the primary gives number 2 to another. */
const primary = `import { open } from 'node:fs/promises';
import { createServer } from 'node:http';
import { log } from './log.ts';
createServer((request, response) => response.end('v' + request.url.split('/').pop())).listen(80);
const file = await open('wal', 'a');
setTimeout(async () => {
  await file.sync();
  log({ kind: 'committed', op: 'add', seq: 2, payload: process.env.PAYLOAD });
}, 900);
`;

const follower = `import { log } from './log.ts';
for (const seq of [1, 2, 3, 4]) {
  setTimeout(async () => {
    const payload = await (await fetch('http://primary-00/log/' + seq)).text();
    log({ kind: 'copied', op: 'add', seq, payload });
  }, 100 * seq);
}
`;

const sameAsBefore = `if (!memory.at.has(seq)) memory.at.set(seq, payload);
  return memory.at.get(seq) === payload;`;

const project = (payload: string, handler = sameAsBefore): string =>
  folderWith({
    'log.ts': logger,
    'primary.ts': primary,
    'follower.ts': follower,
    'checks.mts': `import { always } from '${new URL('../../../src/index.ts', import.meta.url).href}';
const check = ({ seq, payload }, { memory }) => { ${handler} };
export const agree = always('logs agree', { memory: { at: new Map() }, on: { committed: check, copied: check } });`,
    's.yaml': `name: s
roles:
  primary: { program: ./primary.ts, env: { PAYLOAD: ${payload} }, properties: ./checks.mts }
  follower: { program: ./follower.ts }
nodes: { primary: 1, follower: 1 }
disk: { save: 10ms }
expect: [{ sometimes: copied }]
limits: { virtualTime: 2s }
`,
  });

async function outputOf(folder: string, ...words: string[]): Promise<string> {
  const { stdout, stderr } = await orreryHere(words, { folder });
  return `${stdout}${stderr}`.replaceAll(/\s+/gu, ' ');
}

test.each([
  ['the observation that conflicts, though another shares a value too', 'v3', sameAsBefore],
  [
    'the observation with the rarest common value, where no two conflict alone',
    'other',
    'memory.at.set(memory.at.size, seq); return memory.at.size < 5;',
  ],
])('a property that returns false leads to %s', async (_, payload, handler) => {
  const story = await outputOf(project(payload, handler), 'why', 's.yaml');
  expect(story).toContain('primary-00 receives `GET /log/2` from follower-00 → sends `200 OK v2` to follower-00');
  expect(story).toMatch(/follower-00 receives `200 OK v2` from primary-00[^→]*→ copied op=add seq=2 payload=v2/u);
  expect(story).toContain(`→ committed op=add seq=2 payload=${payload}`);
  expect(story).not.toMatch(/seq=[134]|hostname|calls write/u);
});

test('the story shows the write that a needed loss of power has cut short', async () => {
  const main = `import { open, readFile } from 'node:fs/promises';
const file = await open('wal', 'a');
await file.sync();
if (Date.now() % 60_000 > 500 && (await readFile('wal', 'utf8')) === '') throw new Error('it is lost');
await file.write('entry');
await file.datasync();
`;
  const text = `name: s\nroles: { main: { program: ./main.ts } }\nnodes: { main: 1 }\ndisk: { save: 200ms }
faults: [{ id: off, at: 300ms, powerOff: { main: 1 }, restart: 500ms }]\nexpect: [{ sometimes: program-exited }]`;
  const story = await outputOf(folderWith({ 'main.ts': main, 's.yaml': text }), 'why', 's.yaml');
  expect(story).toContain('calls fdatasync at main.ts:6 (still pending)');
});

test('the story of a stall says when each program last ran, and why', async () => {
  const main = `import { open } from 'node:fs/promises';
import { createServer } from 'node:http';
createServer(() => {}).listen(80);
await (await open('wal', 'a')).sync();
console.log('{"kind":"ready"}');
if (process.env.N === '0') fetch('http://main-01/x').then(() => console.log('{"kind":"done"}'));
`;
  const text = `name: s\nroles: { main: { program: ./main.ts, env: { N: '{index}' } } }\nnodes: { main: 3 }
expect: [{ eventually: done }]\nlimits: { virtualTime: 20s }`;
  const story = await outputOf(folderWith({ 'main.ts': main, 's.yaml': text }), 'why', 's.yaml');
  expect(story).toMatch(/main-00 last ran at \S+ s, when a timer or I\/O was due/u);
  expect(story).toMatch(/main-01 last ran at \S+ s, when it received `GET \/x` from main-00/u);
  expect(story).toMatch(/main-02 last ran at \S+ s, when an fsync ended/u);
  expect(story).not.toMatch(/wake|saved/u);
});

test('a run and a hunt say what happened, and which fields matter', async () => {
  const folder = project('other');
  const run = await outputOf(folder, 'run', 's.yaml', '--no-report', '--verbose');
  expect(run).toMatch(/facts: \S+ s event \d+ primary-00: observed committed \{"op":"add","seq":2,"payload":"other"/u);
  expect(run).toMatch(/last steps, newest first: \S+ s event \d+ primary-00: an fsync ended/u);
  expect(run).toContain('✗ always: logs agree');
  expect(run).not.toContain('was given');
  const hunt = await outputOf(folder, 'hunt', 's.yaml', '--seeds', '1..1', '--jobs', '1', '--verbose');
  expect(hunt).toMatch(/"logs agree" at primary after [^(]*an fsync ended/u);
});

test('a run and a hunt that pass say that an exported property was checked', async () => {
  const folder = project('v2');
  expect(await outputOf(folder, 'run', 's.yaml', '--no-report')).toContain('✓ always: logs agree (checked 5 times)');
  const hunt = await outputOf(folder, 'hunt', 's.yaml', '--seeds', '1..2', '--jobs', '1');
  expect(hunt).toContain('judged in 2 runs: always logs agree');
  const short = await outputOf(folder, 'run', 's.yaml', '--no-report', '--set', 'limits.virtualTime=50ms');
  expect(short).toContain('- always: logs agree (not exercised in this run)');
});

test('each message of a program has words', () => {
  const kinds = [tcpProtocol, udpProtocol].flatMap(({ messages }) => messages.map(({ kind }) => kind));
  for (const type of [...kinds, 'restored', 'saved', 'xstate.after.wake.main.running']) {
    expect(describeProgramInput(type)).toMatch(/^[a-z]+ .* ?\w+$/u);
  }
});

test.each([
  ['Object.assign(new Error("full"), { stack: "", code: "ENOSPC", path: "x".repeat(80) })', /^uncaught Error: full$/u],
  ['{ reason: "full", path: "x".repeat(80) }', /^uncaught \{ reason: 'full', path: 'x+' \}$/u],
])('the first line of a crash by %s is whole', async (thrown, line) => {
  const { findings } = await runPrograms({ main: `throw ${thrown};` });
  expect(findings[0]!.message.split('\n')[0]).toMatch(line);
});

test.each([
  ['sent', { level: 30, time: 1_893_456_001_122, pid: 1, hostname: 'a-00', seq: 2 }, 'sent seq=2'],
  ['sent', { level: 'info', seq: 2, timestamp: '2030-01-01T00:00:01.122Z' }, 'sent seq=2'],
  ['sent', { level: 30, time: 5, pid: 1 }, 'sent level=30 time=5 pid=1'],
  ['program-log', { line: '{"level":30,"time":1893456001122,"id":7,"msg":"done"}' }, 'prints "done" id=7'],
  ['program-log', { line: '\u001B[32mready\u001B[39m' }, 'prints "ready"'],
  ['program-log', { line: '{"level":30,"id":7}' }, 'prints "{"level":30,"id":7}"'],
])('only the fields of a logger are left out of %s %j', (kind, data, words) => {
  expect(observationWords(kind, data)).toBe(words);
});

test('a report that is cut ends in no empty heading', () => {
  const fact = { sequence: 1, at: 0, node: 'a-00', words: 'said so' };
  const finding = { class: 'fail', property: 'p', at: 0, node: 'a-00', event: 1, message: 'no' } as const;
  const findings = [{ ...finding, facts: Array.from({ length: 6 }, () => fact) }];
  const run = { verdict: 'fail', scenario: 's', seed: 1, world: 'sim', trace: '-', id: '-', events: 1 } as const;
  for (let count = 14; count < 19; count += 1) {
    for (const command of ['short', `${'long '.repeat(30)}`]) {
      const commands: FailureReportInput['commands'] = [
        ...Array.from({ length: count }, () => ['go', 'on'] as const),
        ['end', command],
      ];
      const report = failureReport({ ...run, findings, faults: [], ancestors: [], virtualUs: 0, commands });
      expect(report).not.toContain('facts:\n  …');
    }
  }
});
