/** Ctrl-C in mid-run leaves a folder that says so, and a verdict line. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { skipWithout } from '../support/platform.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { ended, startOrrery, verdictIn, verdictLineOf } from './orrery-process.ts';
import { smallText, writeCountingRole, writeScenario } from './scenario-files.ts';

/** So many rounds that a run of them does not end by itself while a test waits. */
const endless = smallText
  .replace('rounds: 4', 'rounds: 1000000')
  .replace('faults:', 'limits: { virtualTime: 240h, events: 1000000000 }\nfaults:');

test.each(['SIGINT', 'SIGTERM', 'SIGHUP'] as const)(
  '%s ends a run with exit code 130 and a partial folder',
  async (signal) => {
    skipWithout('signals');
    const folder = temporaryFolder();
    const child = startOrrery(['run', writeScenario(folder, endless), '--out', 'out'], { folder });
    // Progress with a round in it means that the run is under way. A second signal would end it at once.
    let words = '';
    child.stderr!.on('data', (bytes: Buffer) => {
      const wasUnderWay = words.includes('round ');
      words += bytes.toString();
      if (!wasUnderWay && words.includes('round ')) child.kill(signal);
    });
    const { exitCode, stdout, stderr } = await ended(child);
    expect({ exitCode, verdict: verdictLineOf(stdout)['verdict'] }, stderr).toEqual({
      exitCode: 130,
      verdict: 'interrupted',
    });
    expect(verdictIn(join(folder, 'out'))).toMatchObject({ verdict: 'interrupted', partial: true });
    expect(existsSync(join(folder, 'out.tmp'))).toBe(false);
  },
);

test('SIGINT during the second run of --twice is an interruption, and no difference', async () => {
  skipWithout('signals');
  const folder = temporaryFolder();
  const [first, second] = ['first', 'second'].map((name) => join(folder, name)) as [string, string];
  // The process of the first run imports the role first. That of the second run says so, and counts without end.
  const file = writeCountingRole(
    folder,
    'context.said',
    `
import { existsSync, writeFileSync } from 'node:fs';
const isSecond = existsSync(${JSON.stringify(first)});
writeFileSync(isSecond ? ${JSON.stringify(second)} : ${JSON.stringify(first)}, '');
`,
    'isSecond ? Infinity : 5',
  );
  const limits = ['--set', 'limits.virtualTime=240h', '--set', 'limits.events=1000000000'];
  const child = startOrrery(['run', file, '--out', 'out', '--twice', '--quiet', ...limits], { folder });
  const end = ended(child);
  while (!existsSync(second) && child.exitCode === null) await pause(10);
  child.kill('SIGINT');
  const { exitCode, stdout, stderr } = await end;
  expect({ exitCode, verdict: verdictLineOf(stdout)['verdict'] }, stderr).toEqual({
    exitCode: 130,
    verdict: 'interrupted',
  });
  // The first run was whole, and stays so.
  const kept = verdictIn(join(folder, 'out'));
  expect(kept).not.toHaveProperty('partial');
  expect(kept).not.toMatchObject({ verdict: 'interrupted' });
});
