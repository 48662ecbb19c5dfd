/** What a live parameter server, one of its workers and a gossip learner left after five rounds (stored/learners). */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ValueMap } from '../../src/kernel/codec.ts';
import { limits } from '../../src/kernel/limits.ts';
import { Step } from '../../src/kernel/step.ts';
import { BlobStore } from '../../src/kernel/storage/blobs.ts';
import { SqliteRecords } from '../../src/live/node/storage/records.ts';
import { sha256Node } from '../../src/platform/sha256.ts';
import { resultIn, serverStateIn } from '../../src/protocols/asynchronous/records.ts';
import { firstLearner, restoreLearner } from '../../src/protocols/swarm/gossip-averaging/learner.ts';
import { gossipAveragingSection, gossipOptionsOf } from '../../src/protocols/swarm/gossip-averaging/options.ts';
import { storedProject } from '../support/releases/stored-project.ts';
import { decodeSection } from '../support/simulations/simulate.ts';

const blobs = new BlobStore(sha256Node);

function recordsOf(role: string): ValueMap {
  const store = new SqliteRecords(join(storedProject(), 'learners', `${role}.sqlite`), {
    bytesMax: limits.diskBytesMax,
    hasLived: true,
  });
  const { records } = store.restore((bytes) => blobs.put(bytes));
  store.close();
  return Object.fromEntries(Object.entries(records).map(([key, stored]) => [key, (stored as ValueMap)['value']!]));
}

test('the server has its last model, with the two moments of FedAdam', () => {
  expect(serverStateIn(recordsOf('parameter-server'), 2)).toMatchObject({
    model: { version: 5, weights: { bytes: 32 }, state: { bytes: 64 }, tally: { bytes: 16 } },
    entries: [],
  });
});

test('the worker has its last update, compressed to signs, and its residual', () => {
  expect(resultIn(recordsOf('async-worker'))).toMatchObject({
    update: { bytes: 5 },
    ifCounted: { residual: { bytes: 32 } },
  });
});

test('the gossip learner goes on from its last model', () => {
  const section = decodeSection(
    gossipAveragingSection,
    { model: 'bowl', dimensions: 8 },
    { 'gossip-learner': 3 },
    blobs,
  );
  const options = gossipOptionsOf({ 'gossip-averaging': section });
  const step = new Step(firstLearner(options, 'gossip-learner-00', 2), {});
  restoreLearner(step, recordsOf('gossip-learner'));
  expect(step.state).toMatchObject({ round: 5, weights: { bytes: 32 } });
});
