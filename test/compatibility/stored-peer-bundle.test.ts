/** A run of peers with a table and a bundle, and the records of a worker that installed that bundle (stored/peer-bundle). */

import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WorkNetwork } from '../support/networks/work-network.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

const stored = join(import.meta.dirname, 'stored', 'peer-bundle');

test('a stored run with a table and a bundle replays', async () => {
  const folder = temporaryFolder();
  cpSync(join(stored, 'run'), join(folder, 'run'), { recursive: true });
  const { exitCode, stdout, stderr } = await orreryHere(['replay', 'run'], { folder });
  expect(exitCode, stderr).toBe(0);
  expect(stderr + stdout).toContain('The replay agreed with the stored run.');
  expect(stderr + stdout).not.toContain('has no effect');
});

test('a stored installation holds, and its archive keeps its digest', () => {
  const network = new WorkNetwork('ann', ['bob']);
  network.disks['bob'] = JSON.parse(readFileSync(join(stored, 'records.json'), 'utf8'));
  network.start('bob');
  const tar = network.blobs.write(readFileSync(join(stored, 'run', 'data', 'code.tar')));
  const { root: digest } = network.ask('ann', 'bundle.send', { peer: 'bob', name: 'code', tar });
  expect(network.ask('bob', 'work.status')['installed']).toEqual([
    { model: 'trainer', digest, peer: 'ann', runs: 'python3 train.py', state: 'ready' },
  ]);
});
