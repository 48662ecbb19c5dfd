/** A run of peers with a table and a bundle, and the records of a worker that installed that bundle (stored/peer-bundle). */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { WorkNetwork } from '../support/networks/work-network.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { expectOpenRun, placeRun } from './stored-run.ts';

const stored = join(import.meta.dirname, 'stored', 'peer-bundle');

test('a stored run with a table and a bundle opens whole, and a replay trains from its stored answers', async () => {
  const place = placeRun(join(stored, 'run'));
  await expectOpenRun(place, 'runs/stored');
  const { stderr } = await orreryHere(['replay', 'runs/stored'], place);
  expect(stderr).toContain('peerAccuracy 1');
  expect(stderr).not.toContain('has no effect');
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
