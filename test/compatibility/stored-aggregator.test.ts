/**
 * What a live aggregator of commit 9957945 left (stored/aggregator): a checkpoint of round 2, and round 3 in its log.
 */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { aggregator } from '../../src/actors/learning/aggregator.ts';
import type { ValueMap } from '../../src/kernel/codec.ts';
import type { Message } from '../../src/kernel/contract.ts';
import { limits } from '../../src/kernel/limits.ts';
import { readJournal } from '../../src/live/node/storage/journal-reader.ts';
import { SqliteRecords } from '../../src/live/node/storage/records.ts';
import { configurationWith } from '../actors/learning/configurations.ts';
import { SteppedAggregator } from '../support/committee/stepped-aggregator.ts';
import { storedProject } from '../support/releases/stored-project.ts';

test.each([
  [2, 'cut-shard'],
  [500, 'cut-shards'],
])('an aggregator goes on from these records in a training of %d workers', (workers, cut) => {
  const store = new SqliteRecords(join(storedProject(), 'aggregator', 'records.sqlite'), {
    bytesMax: limits.diskBytesMax,
    hasLived: true,
  });
  const { records: revisions, damaged } = store.restore(() => {});
  store.close();
  const records = Object.fromEntries(
    Object.entries(revisions).map(([key, stored]) => [key, (stored as ValueMap)['value']!]),
  );
  const actor = new SteppedAggregator(configurationWith({}, workers, 1), 1).tell({
    type: 'restored',
    records,
    damaged,
  });
  expect(actor.context['ledger']).toMatchObject({
    round: 2,
    workers: [{ worker: 'worker-00' }, { worker: 'worker-01' }],
  });
  actor.fire('electionWait').save();
  expect(actor.context).toMatchObject({ ledger: { round: 3 }, openRound: 4 });
  expect(actor.began).toContain(cut);
});

test('its journal opens, and each message that it took is still accepted', () => {
  type Entry = { readonly input?: { readonly event: { readonly message?: Message } } };
  const entries = [...readJournal(join(storedProject(), 'aggregator', '0.journal'))] as readonly Entry[];
  const taken = entries.flatMap(({ input }) => input?.event.message ?? []);
  const spoken = aggregator.protocols.flatMap(({ messages }) => messages);
  expect(taken.filter(({ kind }) => kind === 'UpdateSubmitted')).toHaveLength(6);
  expect(taken.filter((message) => !spoken.some(({ accepts }) => accepts(message)))).toEqual([]);
});
