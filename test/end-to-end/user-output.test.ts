/** What a user's own roles print, and what the command line says about their runs. */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { orrery } from './orrery-process.ts';

/** A folder with a scenario whose one node runs `body` after 50 ms, and finishes. */
function project(body: string, more = ''): string {
  const folder = temporaryFolder();
  writeFileSync(
    join(folder, 'box.mjs'),
    `
    import { Count, protocol, role } from 'orrery';
    const talk = protocol('talk', { messages: { Unused: {} }, observations: { read: { n: Count } },
      measures: [{ name: 'count', about: '', kind: 'read', field: 'n' }] });
    export const box = role('box', { protocol: talk, concludes: true, disk: { n: 0 }, start: (node) => node.after('50ms', 'go'),
      timers: { go(node) { ${body}; node.finish(); } } });
    ${more}`,
  );
  const scenario = 'name: talk\nroles: { box: ./box.mjs }\nnodes: { box: 1 }\nexpect: [{ eventually: read }]\n';
  writeFileSync(join(folder, 'talk.yaml'), scenario);
  return folder;
}

test.each([
  ['run', ['--no-report'], String.raw`0\.050\d+ s`],
  ['hunt', ['--seeds', '7..7', '--jobs', '1'], String.raw`seed 7 0\.050\d+ s`],
  ['run', ['--no-report', '--world', 'tcp'], String.raw`\d+\.\d+ s`],
])('logs have node and time, and leave the JSON alone: %s %j', async (verb, flags, time) => {
  const logs = String.raw`console.log('one %d\ntwo', 1); process.stdout.write('three\n'); node.observe('read', { n: 1 })`;
  const folder = project(logs, "console.info('imported');");
  const { exitCode, stdout, stderr } = await orrery([verb, 'talk.yaml', '--json', ...flags], { folder });
  expect(exitCode, stderr).toBe(0);
  expect(JSON.parse(stdout)).toBeTypeOf('object');
  for (const line of ['one 1', 'two', 'three']) {
    expect(stderr).toMatch(new RegExp(`^\\[${time} box-00\\] ${line}$`, 'mu'));
  }
});

test.each([
  ['CRASH', "node.after('1s', 'go'); node.save('n', Symbol())", '{ eventually: read }'],
  ['UNMET', '', '{ eventually: read }'],
  ['VACUOUS', '', '{ sometimes: read }'],
  ['FAIL', "node.observe('read', { n: 1 })", '{ eventually: { count: "> 1" } }'],
])('a run headed %s cites only events that it has', async (heading, body, expectation) => {
  const folder = project(body);
  const { stderr } = await orreryHere(
    ['run', 'talk.yaml', '--no-report', '--verbose', '--set', `expect=[${expectation}]`],
    {
      folder,
    },
  );
  expect(stderr.match(/^[A-Z]+(?= {2}talk)/gmu)).toEqual([heading]);
  await orreryHere(['export', 'latest', '--format', 'jsonl', '--out', 'steps'], { folder });
  const numbersIn = (text: string, pattern: RegExp): number[] =>
    Array.from(text.matchAll(pattern), ([, digits]) => Number(digits));
  const steps = numbersIn(readFileSync(join(folder, 'steps'), 'utf8'), /"kind":"step","step":(\d+)/gu);
  const cited = numbersIn(stderr, /event\s+(\d+)/gu);
  expect(cited[0]).toBe(steps.at(-1));
  expect(steps).toEqual(expect.arrayContaining(cited));
  expect(stderr).toContain(`${steps.length} events (numbered up to ${steps.at(-1)}, with gaps)`);
});

test.each(['', "throw new Error('planted')"])(
  'a failure of a scenario with only an `eventually` shrinks: %#',
  async (body) => {
    const folder = project(body);
    await orreryHere(['run', 'talk.yaml', '--no-report'], { folder });
    const { exitCode, stderr } = await orreryHere(['shrink', 'latest', '--out', 'small.yaml'], { folder });
    expect(exitCode, stderr).toBe(0);
    expect(readFileSync(join(folder, 'small.yaml'), 'utf8')).toContain('- eventually: read');
  },
);

test('chain init takes a scenario that expects nothing', async () => {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'chain.yaml'), 'name: mine\nnodes: { validator: 4 }\n');
  const { exitCode, stderr } = await orreryHere(['chain', 'init', 'chain.yaml', '--net', 'net'], { folder });
  expect(exitCode, stderr).toBe(0);
  expect(readFileSync(join(folder, 'net', 'chain.yaml'), 'utf8')).toContain('sometimes: a transfer was finalized');
});

test('orrery/testing runs a scenario where fast-check cannot be loaded', () => {
  const program = `
    process.getBuiltinModule('module').registerHooks({ load(url, context, next) {
      if (url.includes('/node_modules/fast-check/')) throw new Error('not installed');
      return next(url, context);
    } });
    const { modelTest, runScenario } = await import('${new URL('../../src/testing/testing.ts', import.meta.url).href}');
    console.log((await runScenario('talk.yaml')).verdict);
    try { modelTest({ steps: [] }); } catch (error) { console.log(error.message); }`;
  const cwd = project("node.observe('read', { n: 1 })");
  const preloads = process.execArgv.filter((flag) => flag.startsWith('--import='));
  const { stdout, stderr } = spawnSync(process.execPath, [...preloads, '--input-type=module', '-e', program], {
    cwd,
    encoding: 'utf8',
  });
  expect(stdout, stderr).toMatch(/^pass\n.*npm install --save-dev fast-check/u);
});
