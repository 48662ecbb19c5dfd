/** What takes longer of stored.test.ts: a database of its own, a real node, and real training. */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { PGlite } from '@electric-sql/pglite';
import { expect, test } from 'vitest';
import { parseQueueAddress } from '../../src/analysis/queue/address.ts';
import type { QueueDatabase } from '../../src/analysis/queue/database.ts';
import { ResultTable } from '../../src/analysis/queue/results.ts';
import { prepareTables } from '../../src/analysis/queue/tables.ts';
import { startOrrery } from '../end-to-end/orrery-process.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { storedProject } from '../support/releases/stored-project.ts';

test('the tables of a queue serve as they are', async () => {
  const pglite = await PGlite.create();
  await pglite.exec(readFileSync(join(storedProject(), 'queue', 'tables.sql'), 'utf8'));
  const database: QueueDatabase = {
    address: parseQueueAddress('pglite:queue'),
    run: async (text, values = []) => {
      const { rows } = await pglite.query<Record<string, unknown>>(text, [...values]);
      return { rows };
    },
    close: () => pglite.close(),
  };
  await prepareTables(database);
  const { rows } = await database.run('SELECT code, scenario FROM orrery_hunt.results LIMIT 1');
  const results = await new ResultTable(database).read(rows[0] as { code: string; scenario: string }, [1, 2, 3, 4, 5]);
  expect(results.map(({ seed, verdict }) => `${seed} ${verdict}`).sort()).toEqual([
    '1 fail',
    '2 pass',
    '3 pass',
    '4 pass',
  ]);
  await database.close();
});

test('a node that ran then starts again, as the same node in its next life', async () => {
  const folder = storedProject();
  const flags = ['--listen', '/ip4/127.0.0.1/tcp/0', '--control', 'off'];
  const node = startOrrery(['node', '--config', 'nodes/counter-00/node.yaml', ...flags], { folder });
  let said = '';
  for await (const line of createInterface(node.stderr!)) {
    said += `${line}\n`;
    if (line.includes('life 1 begins')) break;
  }
  expect(said).toContain('"message":"life 1 begins"');
  node.kill('SIGTERM');
  await once(node, 'exit');
});

test('a training replays, or says how it is run again', async () => {
  const { stdout, stderr } = await orreryHere(['replay', 'runs/training/1', '--quiet', '--json'], {
    folder: storedProject(),
  });
  const { verdict } = JSON.parse(stdout) as { verdict: string };
  const line = '\n  npx orrery run runs/training/1/scenario.resolved.yaml\n';
  expect(verdict === 'pass' || stderr.includes(line), stderr).toBe(true);
});
