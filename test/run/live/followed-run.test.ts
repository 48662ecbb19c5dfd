/** A live run that is looked at for the first time when much of it is written: long journals are read part by part. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { mergedJournals } from '../../../src/live/node/storage/merged-journals.ts';
import { FollowedRun } from '../../../src/run/live/followed-run.ts';
import { loadAgain } from '../../../src/run/stored-scenario.ts';
import { command } from '../../support/live/live-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test('what it tells is all that the nodes have written, in order of time', async () => {
  const run = join(temporaryFolder(), 'run');
  const sizes = ['ring.tokens=4', 'ring.laps=150', 'nodes.ring-member=2', 'faults=[]'];
  // The example expects a repeated token, and a live network loses none.
  const set = [...sizes, 'expect=[{ sometimes: token-taken }, { eventually: every token came home }]'].flatMap(
    (one) => ['--set', one],
  );
  const ended = await command(
    'run',
    'examples/ring/lossy-ring.yaml',
    '--world',
    'memory',
    '--no-report',
    '--out',
    run,
    ...set,
  );
  expect(ended, ended.words).toMatchObject({ exitCode: 0 });
  const lengths = new Map<string, number>();
  for (const { node } of mergedJournals(join(run, 'nodes'))) lengths.set(node, (lengths.get(node) ?? 0) + 1);
  expect(Math.min(...lengths.values())).toBeGreaterThan(1_000);

  const followed = await FollowedRun.begin(run, await loadAgain({ path: run }, systems, undefined));
  await followed.look();
  await followed.look();
  const { events } = JSON.parse(readFileSync(join(run, 'verdict.json'), 'utf8')) as { events: number };
  expect(followed.counters.inputs).toBe(events);
  const times = [...followed.memory.chain('trace').reader.records()].map(({ at }) => at);
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  followed.close();
});
