/** A scenario that comes to nothing: its run ends long before its virtual time, and says who waited where. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { loadAgain } from '../../src/run/stored-scenario.ts';
import { storeRun } from '../support/simulations/stored-run.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const noWorkers = `name: no-workers
nodes: { bootstrap: 1, aggregator: 3, worker: 2, client: 1 }
training: { model: bowl }
faults:
  - { id: death, at: round 2, kill: { worker: 2 } }
expect:
  - sometimes: a leader was elected again
`;

it('ends after five minutes of nothing new, or as the scenario says, and is replayed like that', async () => {
  const folder = temporaryFolder();
  const file = join(folder, 'no-workers.yaml');
  await writeFile(file, noWorkers);
  const run = async (name: string, sets: readonly string[] = []) => {
    const path = join(folder, name);
    expect(await storeRun(file, path, { sets })).toBe('stalled');
    const { findings, virtualSeconds } = JSON.parse(await readFile(join(path, 'verdict.json'), 'utf8')) as {
      findings: { message: string }[];
      virtualSeconds: number;
    };
    return { path, virtualSeconds, message: findings[0]!.message };
  };
  const byDefault = await run('default');
  const limit =
    /^client-00 had not finished when nothing new had happened for 5m \(limits.stalledAfter\), since \d+\.\d s\n/u;
  expect(byDefault.message).toMatch(limit);
  expect(byDefault.message).toMatch(/\nclient-00 waited in presence\.announced, asking\.following\n/u);
  expect(byDefault.virtualSeconds).toBeLessThan(400);
  expect((await run('sooner', ['limits.stalledAfter=20s'])).virtualSeconds).toBeLessThan(60);
  const never = await run('never', ['limits.stalledAfter=off', 'limits.virtualTime=8m']);
  expect(never.virtualSeconds).toBe(480);

  const limitOf = async () => (await loadAgain(byDefault, systems, undefined)).scenario.stalledAfterUs;
  expect(await limitOf()).toBe(300_000_000);
  // A run that was stored before there was this limit.
  const stored = join(byDefault.path, 'scenario.resolved.yaml');
  await writeFile(stored, (await readFile(stored, 'utf8')).replace(/,?\s*stalledAfter: \w+/u, ''));
  expect(await limitOf()).toBeNull();
});
