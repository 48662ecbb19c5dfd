/** What the terminal says about a failed run: a short summary, with the details behind a flag and in the folder. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

afterEach(() => void vi.unstubAllEnvs());

/** The mean cannot withstand the attacker, whose update is so large that it is clamped. */
const attacked = {
  name: 'small',
  nodes: { bootstrap: 1, aggregator: 1, worker: 4, client: 1 },
  training: { model: 'bowl', rounds: 3 },
  wrap: { worker: { who: '0..0', as: 'sign-flip', factor: 1e6 } },
  faults: [{ id: 'one-dies', at: 'round 2', kill: { worker: '3..3' } }],
  expect: [{ eventually: 'training finished' }, { atEnd: { loss: '<= baseline + 10' } }],
};

const clockRole = `import { always, protocol, role } from 'orrery';
const clocks = protocol('clocks', { messages: {}, observations: { ticked: {} } });
const early = always('the clock is early', { protocol: clocks, on: { ticked: () => false } });
export const clock = role('clock', { protocol: clocks, properties: [early], start: (node) => START });`;
const clocks = {
  name: 'small',
  roles: { clock: './clock.ts' },
  nodes: { clock: 1 },
  expect: [{ sometimes: 'ticked' }],
};

function writeProject(scenario: object, start = '') {
  const folder = temporaryFolder();
  writeFileSync(join(folder, 'small.yaml'), JSON.stringify(scenario));
  writeFileSync(join(folder, 'clock.ts'), clockRole.replace('START', start));
  const orrery = async (line: string) => {
    const { stderr, ...rest } = await orreryHere(line.split(' '), { folder });
    // An empty line ends the title and the progress.
    return { ...rest, stderr, summary: stderr.slice(stderr.indexOf('\n\n') + 2) };
  };
  return { folder, orrery };
}

const stalled = {
  ...attacked,
  faults: [{ id: 'gone', at: 'round 2', kill: { aggregator: 'all' } }],
  expect: attacked.expect.slice(0, 1),
};
const broken = { ...clocks, expect: [{ always: 'the clock is early' }, ...clocks.expect] };

test.for([
  { kind: 'a missed bound', scenario: attacked, reason: 'loss ended at', verb: 'why' },
  { kind: 'a stall', scenario: stalled, reason: 'nothing new had happened', verb: 'why' },
  { kind: 'a violation', scenario: broken, start: "node.observe('ticked', {})", reason: 'does not hold', verb: 'why' },
  { kind: 'a crash', scenario: clocks, start: "{ throw new Error('stuck hand'); }", reason: 'stuck hand', verb: 'why' },
  { kind: 'a vacuous run', scenario: clocks, start: '{}', reason: 'this never happened', verb: 'replay' },
])('$kind is stated once, in few lines, with one command', async ({ scenario, start, reason, verb }) => {
  const { folder, orrery } = writeProject(scenario, start);
  const short = await orrery('run small.yaml --out run --no-report');
  expect(short.summary.split(reason), short.stderr).toHaveLength(2);
  expect(short.summary.trimEnd().split('\n').length, short.summary).toBeLessThanOrEqual(20);
  expect(short.summary.match(/.*npx orrery.*/gu)).toEqual([`Next: npx orrery ${verb} run`]);
  expect(short.summary).toContain(`Details: ${join('run', 'failure.txt')}, or add --verbose`);

  const stored = readFileSync(join(folder, 'run', 'failure.txt'), 'utf8');
  const long = await orrery('run small.yaml --out run --no-report --verbose');
  expect([long.exitCode, long.summary]).toEqual([short.exitCode, stored]);
  expect(stored).toMatch(/^trace [\da-f]{64}$.*to run it again:/msu);
});

test('the name of an expectation is quoted where a message uses it', async () => {
  const { orrery } = writeProject(broken, "node.observe('ticked', {})");
  const { stdout, summary } = await orrery('run small.yaml --no-report --json');
  expect(JSON.parse(stdout).findings[0].message).toBe('the expectation "the clock is early" does not hold');
  expect(summary).toContain('  ✗ always: the clock is early\n    it does not hold (clock-00, ');
});

test('an attack that broke the run is named as the cause', async () => {
  vi.stubEnv('ORRERY_STORY_SECONDS', '600');
  const { orrery } = writeProject(attacked);
  const { summary } = await orrery('run small.yaml --out run');
  expect(summary).toMatch(/^cause:\n {2}Needed .*worker-00 acts as sign-flip/mu);
});

test('a run counts the same faults at its start and at its end, and stores no failure if it passes', async () => {
  const { folder, orrery } = writeProject({ ...attacked, expect: attacked.expect.slice(0, 1) });
  const { stderr } = await orrery('run small.yaml --out run --no-report');
  expect(stderr).toMatch(/, 2 faults counting the attack\..*2 of 2 faults took effect/su);
  expect(existsSync(join(folder, 'run', 'failure.txt'))).toBe(false);
});

test('a run without a report prints the same tables as a run with one', async () => {
  const { orrery } = writeProject({
    name: 'small',
    nodes: { 'layer-server': 2, 'inference-client': 1 },
    inference: { model: 'tiny', requests: [{ prompt: 'A planet is', tokensMax: 2 }] },
    expect: [{ eventually: 'every request for tokens is completed' }],
  });
  const readTables = async (flags: string) =>
    /Generated text:.*(?=to explore it)/su.exec((await orrery(`run small.yaml ${flags}`)).summary)![0];
  expect(await readTables('--out without --no-report')).toBe(await readTables('--out with'));
});

test('a compressed training prints its table without a report too', async () => {
  const training = { ...attacked.training, compression: 'int8' };
  const { orrery } = writeProject({ ...attacked, training, faults: [], expect: attacked.expect.slice(0, 1) });
  expect((await orrery('run small.yaml --no-report')).summary).toContain('Compression:');
});

test('a failing hunt of attacks offers no chaos, and lists its coverage only with --verbose', async () => {
  const { orrery } = writeProject(attacked);
  const short = await orrery('hunt small.yaml --seeds 1 --jobs 1');
  expect(short.exitCode).toBe(20);
  expect(short.stderr + short.stdout).not.toMatch(/chaos|coverage of/u);
  expect(short.stdout.split('\n').length, short.stdout).toBeLessThanOrEqual(20);
  expect((await orrery('hunt small.yaml --seeds 1 --jobs 1 --verbose')).stdout).toContain('coverage of aggregator');
});
