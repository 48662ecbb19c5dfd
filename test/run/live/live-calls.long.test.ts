import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { FollowedRun } from '../../../src/run/live/followed-run.ts';
import { loadAgain } from '../../../src/run/stored-scenario.ts';
import { expectSameCalls, writeShelfScenario } from '../../support/actors/shelf-calls.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.for(['1', '2'])('written calls have the same history over TCP, with --pack %s', (pack) =>
  expectSameCalls('--world', 'tcp', '--pack', pack),
);

test('a soak makes and judges calls, and counts their answers as its work', async () => {
  const scenario = writeShelfScenario(`
workload: { from: 1ms, mix: { put: 1, get: 1 } }
operate: [{ id: wrong, at: { observe: stored }, name: end, input: { how: decline }, expect: answered }]
linearizable: { model: key-value, ignore: [echo, end] }
expect: [{ always: linearizable }]`);
  const out = join(temporaryFolder(), 'soak');
  const { verdict, words } = await command('soak', scenario, '--for', '15s', '--fault-every', 'off', '--out', out);
  const work = [{ kind: 'world-operation-ended', count: expect.toSatisfy((count: number) => count > 0) }];
  expect(verdict, words).toMatchObject({ networks: [{ work }] });
  expect(verdict.findings.filter((finding) => finding.class === 'fail')).toMatchObject([
    { message: expect.stringContaining('the call wrong ends as expected') },
  ]);
  expect(readFileSync(join(out, 'networks/shelf/scenario.resolved.yaml'), 'utf8')).toContain('until: 15s');

  // A soak keeps the journal of its calls, as a run does while the explorer follows it.
  const path = join(out, 'networks/shelf');
  const followed = await FollowedRun.begin(path, await loadAgain({ path }, [], undefined));
  await followed.look();
  await followed.look();
  expect(followed.findings()).toMatchObject([{ property: 'the call wrong ends as expected' }]);
  followed.close();
});
