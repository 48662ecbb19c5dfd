/** What a hunt prints and stores for later commands, whether the command line or the explorer started it. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import type { Hunt } from '../../../../src/explorer/api.ts';
import { writeCountingRole } from '../../../end-to-end/scenario-files.ts';
import { ExplorerClient } from '../../../support/explorer/explorer-client.ts';
import { orreryHere } from '../../../support/orrery-here.ts';
import { patiently } from '../../../support/patience.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test('shrink takes the failure of a hunt of the explorer, and names its timer', async () => {
  const client = new ExplorerClient();
  onTestFinished(() => client.close());
  const folder = client.root;
  writeCountingRole(folder, 'Date.now()');
  await client.serve();
  const { hunt } = await client.json<Hunt>('hunts', { method: 'POST', body: { file: 'counting.yaml', seeds: '7' } });
  await expect.poll(() => client.json(`hunts/${hunt}`), patiently).toMatchObject({ state: 'ended' });
  const read = (path: string): string => readFileSync(join(folder, path), 'utf8');
  for (const name of ['latest-failure', `recent/${hunt}`]) {
    expect(JSON.parse(read(`hunts/${name}.json`))).toMatchObject({ format: 1 });
  }
  const { stderr } = await orreryHere(['shrink', '--out', 'small.yaml'], { folder });
  expect(stderr).toMatch(/counting.yaml --seed 7.*timer pause of pausing/su);
  expect(stderr + read('small.yaml')).not.toContain('xstate');
});

test('a hunt names timers, and keeps its exit code if its summary cannot be stored', async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'hunts'));
  writeFileSync(join(folder, 'hunts/recent'), '');
  const { exitCode, stdout, stderr } = await orreryHere(
    ['hunt', writeCountingRole(folder, 'Date.now()'), '--seeds', '1'],
    { folder },
  );
  expect(exitCode).toBe(20);
  expect(stdout).toContain('timer pause of pausing');
  expect(stdout).not.toContain('xstate');
  expect(stderr).toContain('The explorer will not list this hunt');
});

test('an existing folder `hunts` can take the results', async () => {
  const folder = temporaryFolder();
  mkdirSync(join(folder, 'hunts'));
  const words = [
    'hunt',
    writeCountingRole(folder, 'Date.now()'),
    '--seeds',
    '1',
    '--ledger',
    'own.sqlite',
    '--out',
    'hunts',
  ];
  expect(await orreryHere(words, { folder })).toMatchObject({ exitCode: 20 });
});
