/** `orrery soak` with real processes. */
import { existsSync, globSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { journalPath } from '../../../src/live/node/storage/journals.ts';
import { readLines } from '../../../src/run/soak/soak-files.ts';
import type { SoakVerdict } from '../../../src/run/soak/soak-verdict.ts';
import { orreryHere } from '../../support/orrery-here.ts';
import { patienceMs } from '../../support/patience.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const roles = fileURLToPath(new URL('./planted-soak.ts', import.meta.url));
const patiently = { timeout: patienceMs, interval: 200 };

function scenario(folder: string, role: string, count: number): string {
  const cast = { roles: { [role]: roles }, nodes: { [role]: count } };
  const words = { name: role, about: 'Ticks.', ...cast, expect: [{ sometimes: 'ticked' }] };
  writeFileSync(join(folder, `${role}.yaml`), JSON.stringify(words));
  return `${role}.yaml`;
}

test('a soak finds planted leaks of memory and descriptors, a slowdown, a stall and a broken property', async () => {
  const folder = temporaryFolder();
  const files = ['leaking', 'slowing', 'stalling'].map((role) => scenario(folder, role, 1));
  const soak = async (duration: string) => {
    const flags = [
      '--for',
      duration,
      '--set',
      `ticking.soak=${duration}`,
      '--fault-every',
      'off',
      '--out',
      duration,
      '--json',
    ];
    const { exitCode, stdout } = await orreryHere(['soak', ...files, '--seed', '1', ...flags], { folder });
    return { exitCode, ...(JSON.parse(stdout) as SoakVerdict) };
  };
  const planted = [
    /^grows leaking: the resident memory of leaking-00 rose/u,
    /^grows leaking: the descriptors of leaking-00 rose/u,
    /^grows slowing: the step time of slowing-00 rose/u,
    /^stalled stalling: no node recorded ticked for/u,
    /^fail stalling: "ticks are counted from 1"/u,
  ];
  const linesOf = ({ findings }: SoakVerdict): string[] =>
    findings.map((one) => `${one.class} ${one.network}: ${one.message}`);
  const missed = (verdict: SoakVerdict): RegExp[] =>
    planted.filter((pattern) => !linesOf(verdict).some((line) => pattern.test(line)));
  // On a busy machine, the windows of a short soak have too few samples, or too much noise.
  let judged = await soak('25s');
  for (const duration of ['90s', '480s']) if (missed(judged).length > 0) judged = await soak(duration);
  expect([judged.verdict, judged.exitCode, missed(judged)], linesOf(judged).join('\n')).toEqual(['fail', 20, []]);
  expect(linesOf(judged).filter((line) => /(?:memory|descriptors) of (?:slowing|stalling)/u.test(line))).toEqual([]);
});

test('faults restart a node but never the first, and an interrupted soak is judged again to the same bytes', async () => {
  const folder = temporaryFolder();
  const out = join(folder, 'out');
  const interruption = new AbortController();
  const flags = ['--for', '15m', '--fault-every', '1s', '--seed', '1', '--out', out];
  const soaking = orreryHere(['soak', scenario(folder, 'steady', 2), ...flags], { folder }, interruption.signal);
  const lives = async (): Promise<string[]> => {
    const sampled = [];
    for await (const line of readLines(out)) if (line.kind === 'node') sampled.push(`${line.node}#${line.incarnation}`);
    return sampled;
  };
  try {
    const secondLife = journalPath(join(out, 'networks', 'steady', 'nodes', 'steady-01'), 1);
    await expect.poll(() => existsSync(secondLife), patiently).toBe(true);
    const { length } = await lives();
    await expect.poll(async () => (await lives()).length, patiently).toBeGreaterThan(length);
    const meanwhile = await orreryHere(['soak', '--judge', out], { folder });
    expect(meanwhile.stderr).toContain('inconclusive: the soak is still running');
  } finally {
    interruption.abort();
  }
  const { exitCode, stdout, stderr } = await soaking;
  // A change of the machine's load, or the judging in the supervisor's process, may look like growth in so short a
  // soak.
  expect(`${exitCode} ${stdout}`, stderr).toMatch(/^(?:25 verdict=inconclusive|20 verdict=grows) seed=1 networks=1 /u);
  expect(stderr).toContain('the soak was interrupted');
  expect(new Set((await lives()).filter((life) => life.startsWith('steady-00')))).toEqual(new Set(['steady-00#0']));
  expect(globSync('**/identity.pem', { cwd: out })).toEqual([]);

  const written = (): string[] => ['verdict.json', 'report.html'].map((name) => readFileSync(join(out, name), 'utf8'));
  const before = written();
  expect((JSON.parse(before[0]!) as SoakVerdict).networks[0]!.kills).toBeGreaterThan(0);
  expect(before[1]).toContain('id="chart-steady-resident-memory"');
  expect(await orreryHere(['soak', '--judge', out], { folder })).toMatchObject({ exitCode, stdout });
  expect(written().map((text, index) => text === before[index])).toEqual([true, true]);
});

test('a network that runs out of work has stalled, and ends the soak', async () => {
  const folder = temporaryFolder();
  const sets = ['nodes.async-worker=1', 'asynchronous.buffer=1', 'asynchronous.rounds=2', 'faults.pace.link.delay=1ms'];
  const words = [
    'soak',
    'soak-asynchronous',
    '--seed',
    '1',
    '--fault-every',
    'off',
    ...sets.flatMap((set) => ['--set', set]),
  ];
  const { exitCode, stderr } = await orreryHere(words, { folder });
  expect([exitCode, stderr]).toEqual([22, expect.stringContaining('give the scenario work for the whole soak')]);
  expect(existsSync(join(folder, 'runs', 'soak', '1', 'report.html'))).toBe(true);
});
