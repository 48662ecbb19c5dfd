/**
 * What two of four live swarm peers left after 30 rounds (stored/shares). Both shares are parity, so they also pin the
 * erasure code.
 */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../src/kernel/codec.ts';
import { limits } from '../../src/kernel/limits.ts';
import { SqliteRecords } from '../../src/live/node/storage/records.ts';
import { stateTasks } from '../../src/protocols/swarm/state.ts';
import { Peers } from '../protocols/swarm/shared-checkpoints/peers.ts';
import { storedProject } from '../support/releases/stored-project.ts';

test('a newcomer takes the final model from these records', () => {
  const [peers, folder] = [new Peers(4), join(storedProject(), 'shares')];
  for (const peer of [2, 3]) {
    const store = new SqliteRecords(join(folder, `swarm-peer-0${peer}.sqlite`), {
      bytesMax: limits.diskBytesMax,
      hasLived: true,
    });
    const { records } = store.restore((bytes) => peers.blobs.put(bytes));
    store.close();
    peers.disks[peer] = Object.fromEntries(
      Object.entries(records).map(([key, stored]) => [key, (stored as ValueMap)['value']!]),
    );
    peers.restart(peer);
  }
  const fetched = peers.fetch(0);
  const input = {
    model: { name: 'bowl', dimensions: 8 },
    moments: 1,
    state: fetched?.type === 'taken' ? fetched.state : null,
  };
  expect(stateTasks.find(({ name }) => name === 'learning/open-swarm-state')!.run(input, peers.context)).toMatchObject({
    round: 30,
    weights: { blob: '4bfccc979cc872db5fd645ede5cd01494ead2a26a4a4699a7735cfa13b67dd30' },
  });
});
