/** The command line in a Node that reports Windows: what cannot work there is refused, and commands can be pasted. */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { asWindows, preloadFlag } from '../support/fake-runtime.ts';
import { skipWithout } from '../support/platform.ts';
import { folderWith } from '../support/programs/programs.ts';
import { orrery } from './orrery-process.ts';

const onWindows = (folder: string, ...words: string[]) =>
  orrery(words, { folder, environment: { NODE_OPTIONS: preloadFlag(asWindows) } });

const roles = `import { always, protocol, role, violated } from 'orrery';
  const ticking = protocol('ticking', { messages: {}, observations: { ticked: {} } });
  const silent = always('silent', { protocol: ticking, on: { ticked: () => violated('a clock ticked') } });
  export const clock = role('clock', { protocol: ticking, state: {}, start: (node) => node.observe('ticked', {}) });
  export const failing = role('failing', { protocol: ticking, state: {}, properties: [silent] });`;
const scenario =
  'name: clocks\nroles: { clock: ./clock.ts }\nnodes: { clock: 2 }\nexpect: [{ sometimes: ticked }]\nlimits: { virtualTime: 1s }\n';
const clocks = { 'clock.ts': roles, 'clocks.yaml': scenario };

const sites = { 'sites/a/data.csv': 'x,y\n1,0\n', 'sites/b/data.csv': 'x,y\n2,1\n', 'train.py': '' };
const training = (trainer: string) =>
  `name: a\nnodes: { bootstrap: 1, aggregator: 3, worker: 2, client: 1 }\ntraining: { dataset: sites, sites: { folder: sites }, trainer: ${trainer} }\nexpect: [{ sometimes: round-opened }]\n`;
const withFault = (fault: string) => [
  'run',
  'clocks.yaml',
  '--world',
  'tcp',
  '--set',
  `faults=[{ id: f, at: 1ms, ${fault} }]`,
];

test.each([
  ['a live pause', clocks, withFault('pause: { clock: 1 }, for: 1ms')],
  ['a live power failure', clocks, withFault('powerOff: { clock: 1 }')],
  ['a soak with drawn faults', clocks, ['soak', 'clocks.yaml', '--seed', '1']],
  [
    'a Flower project',
    { 'a.yaml': 'name: a\nnodes: { superlink: 1, supernode: 2 }\nflower: { project: . }\n' },
    ['run', 'a.yaml'],
  ],
  ['a Flower client', { ...sites, 'a.yaml': training('"flower:train.py"') }, ['run', 'a.yaml']],
  ['a trainer at sites', { ...sites, 'a.yaml': training('python train.py') }, ['run', 'a.yaml']],
])('%s is refused in one line that names WSL, before a run exists', async (_, files, words) => {
  const folder = folderWith(files);
  const { exitCode, stderr } = await onWindows(folder, ...words);
  expect(
    stderr.split('\n').filter((line) => line.includes('WSL')),
    stderr,
  ).toHaveLength(1);
  expect(stderr).not.toMatch(/^\s+at /mu);
  expect([exitCode, existsSync(join(folder, 'runs'))]).toEqual([2, false]);
});

test('a live run without such faults ends without a signal that Windows lacks', async () => {
  const { exitCode, stderr } = await onWindows(folderWith(clocks), 'run', 'clocks.yaml', '--world', 'tcp');
  expect(exitCode, stderr).toBe(0);
});

test('the commands of a failure have double quotes, and each has one line', async () => {
  const out = `my runs/${'long '.repeat(16)}name`;
  const words = [
    'run',
    'clocks.yaml',
    '--out',
    out,
    '--set',
    'roles.failing=./clock.ts',
    '--set',
    'nodes.failing=1',
    '--set',
    'expect=[{ sometimes: ticked }, { always: silent }]',
  ];
  const { exitCode, stderr } = await onWindows(folderWith(clocks), ...words, '--verbose');
  expect(exitCode, stderr).toBe(20);
  expect(stderr).toContain(`npx orrery replay "${out}"`);
  expect(stderr).not.toMatch(/orrery .*'|\\$/mu);
});

test('the instructions for Docker Compose need no POSIX shell', async () => {
  const folder = folderWith({ ...clocks, 'package.json': '{ "type": "module" }' });
  const words = ['deploy', 'clocks.yaml', '--target', 'compose', '--out', 'my network'];
  const { exitCode, stderr } = await onWindows(folder, ...words);
  expect(exitCode, stderr).toBe(0);
  const commands = readFileSync(join(folder, 'my network/README.txt'), 'utf8').match(/^ {2}\S.*/gmu)!;
  expect(commands).toContain('  docker compose -f "my network/compose.yaml" up --detach');
  expect(commands.filter((command) => /['$]|export /u.test(command))).toEqual([]);
});

test("a program is refused with the remedy where esbuild's binary is not installed", async () => {
  skipWithout('linux'); // On Windows itself, the binary is there.
  const text = 'name: a\nroles: { app: { program: ./main.js } }\nnodes: { app: 1 }\n';
  const { exitCode, stderr } = await onWindows(folderWith({ 'main.js': '', 'a.yaml': text }), 'run', 'a.yaml');
  expect(stderr).toMatch(/esbuild does not start on win32-.*: run "npm install --include=optional"/u);
  expect(stderr).not.toMatch(/^\s+at /mu);
  expect(exitCode).toBe(2);
});
