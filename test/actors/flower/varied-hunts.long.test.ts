/** What default hunts find beyond faults, what they accept, and how a run ends that waits. */
import { cpSync } from 'node:fs';
import { expect, test } from 'vitest';
import { orreryHere } from '../../support/orrery-here.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntProject } from './default-hunt.ts';
import { runPlanted, useFlower } from './planted-runs.ts';
import { projectPath } from './project-results.ts';

useFlower();

const lottery = projectPath('lottery');
const isSought = (): boolean => true;

test.for([
  ['draw', 'flower.seed=0', 'a rare batch'],
  ['order', 'flower.order=0', 'a rare order'],
])('a hunt finds a bug of the %s, but not with %s', async ([name, constant, words]) => {
  const overrides = ['nodes.supernode=3', 'chaos=false'];
  const { failures } = await huntProject(lottery, { case: name }, { seeds: 40, overrides, isSought });
  const [{ seed, message }] = failures.values();
  expect(message).toContain(words);
  expect(seed).toBeGreaterThan(0);

  const held = await huntProject(lottery, { case: name }, { seeds: seed, overrides: [...overrides, constant] });
  expect([...held.failures]).toEqual([]);
});

test('the first fault of a hunt strikes one of the two nodes in twenty that a round samples', async () => {
  const hunt = { seeds: 1, overrides: ['nodes.supernode=20'] };
  const { failures, notes } = await huntProject(lottery, { case: 'sampled' }, hunt);
  expect(notes).toContain('A round asks as few as 2 of 20 nodes');
  expect([...failures.values()]).toMatchObject([{ seed: 1, message: expect.stringContaining('a failed client') }]);
});

test('a run ends soon if Flower waits for nodes that do not exist, and goes on while the app counts the time', async () => {
  const limits = { virtualTime: '24h', stalledAfter: 'certain' };
  const run = (name: string, faults = []) =>
    runPlanted({ flower: { project: lottery, config: { case: name } }, limits, faults });

  const late = { id: 'late', at: '1s', kill: { supernode: 1 }, restart: '20m' };
  const [stall] = (await run('greedy', [late])).findings;
  expect(stall.message).toMatch(/nothing could change any more, since 120\d\.\d s/u);
  expect(stall.at).toBeLessThan(1_600_000_000);
  expect((await run('patient')).broken).toEqual([]);
});

test('run and why show the whole sentence on what a stalled app waits for', async () => {
  const folder = temporaryFolder();
  cpSync(lottery, folder, { recursive: true });
  const ran = await orreryHere(['run', '.', '--no-report', '--set', 'flower.config.case=greedy'], { folder });
  const told = await orreryHere(['why'], { folder });
  for (const { stdout, stderr } of [ran, told]) expect(stdout + stderr).toContain('faults: --set nodes.supernode=N');
});
