import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { beginRecords } from '../../../../src/apps/learning/trainings/training-records.ts';
import type { InputEvent } from '../../../../src/kernel/contract.ts';
import { seedKey } from '../../../../src/kernel/draws.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { NodeJournal } from '../../../../src/live/node/host/node-journal.ts';
import { NodeRecords } from '../../../../src/live/node/host/node-records.ts';
import { beginJournal } from '../../../../src/live/node/storage/journals.ts';
import { copyStorage, replaceStorage } from '../../../../src/live/node/storage/node-copy.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { SqliteRecords } from '../../../../src/live/node/storage/records.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { lowerLimit } from '../../../support/lower-limit.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const cause = { node: 'aggregator-00', incarnation: 0, number: 0 };
const life = {
  entry: 'life',
  node: cause.node,
  role: 'aggregator',
  incarnation: 0,
  configuration: '',
  code: '',
} as const;

test('a committee that removes a record in each round can go on for ever', async () => {
  const path = join(temporaryFolder(), 'records.sqlite');
  const store = new SqliteRecords(path, { bytesMax: limits.diskBytesMax, hasLived: false });
  onTestFinished(() => store.close());
  const journal = new NodeJournal({ append: () => {}, flush: () => {}, close: () => {} }, () => 0, life);
  const answers = new Map<string, (event: InputEvent) => void>();
  const records = new NodeRecords({
    store,
    journal,
    root: seedKey(1, 0),
    saveMs: 0,
    blobs: new BlobStore(sha256Node),
    inform: (event) => answers.get(String(event['ticket']))!(event),
    failed: (error) => {
      throw error;
    },
  });
  const save = (key: string, value: number | null, ticket: string): Promise<InputEvent> =>
    new Promise((resolve) => {
      answers.set(ticket, resolve);
      records.save({ type: 'save', key, value, ticket }, cause);
    });
  lowerLimit('recordsPerNodeMax', 500);
  const rounds = limits.recordsPerNodeMax + 500;
  for (let round = 0; round < rounds; round += 100) {
    const some = Array.from({ length: 100 }, (_, index) => round + index);
    const saved = await Promise.all(some.map((one) => save(`log ${one}`, one, `save ${one}`)));
    const removed = await Promise.all(some.map((one) => save(`log ${one}`, null, `remove ${one}`)));
    expect([...saved, ...removed].find(({ type }) => type !== 'saved')).toBeUndefined();
  }
  // One that was saved anew before its mark was due stays.
  await save('vote', 1, 'vote');
  await save('vote', null, 'no vote');
  await save('vote', 2, 'vote again');
  await Promise.all(Array.from({ length: 100 }, (_, index) => save(`more ${index}`, null, `more ${index}`)));
  const kept = store.restore(() => {}).records;
  expect(kept['vote']).toMatchObject({ value: 2 });
  expect(Object.keys(kept).length).toBeLessThan(200);
});

test('a disk that has no room for the journal any more ends the node in order, also after the last of many removals', async () => {
  const store = new SqliteRecords(join(temporaryFolder(), 'records.sqlite'), {
    bytesMax: limits.diskBytesMax,
    hasLived: false,
  });
  onTestFinished(() => store.close());
  const full = new Error('no space left on device');
  const flush = (): void => {
    throw full;
  };
  const journal = new NodeJournal({ append: () => {}, flush, close: () => {} }, () => 0, life);
  const { promise: ended, resolve: failed } = Promise.withResolvers<unknown>();
  const records = new NodeRecords({
    store,
    journal,
    root: seedKey(1, 0),
    saveMs: 0,
    blobs: new BlobStore(sha256Node),
    inform: () => {},
    failed,
  });
  for (let index = 0; index < 64; index += 1) {
    records.save({ type: 'save', key: `log ${index}`, value: null, ticket: `${index}` }, cause);
  }
  expect(await ended).toBe(full);
});

async function saveVote(path: string): Promise<void> {
  const folder = openNodeFolder(path);
  await folder.records.save('vote', { revision: 1, value: 1 }, () => undefined);
  folder.close();
}

async function saveVoteAndLoseLog(path: string): Promise<void> {
  const folder = openNodeFolder(path);
  await folder.records.save('vote', { revision: 1, value: 1 }, () => undefined);
  const withoutLog = readFileSync(join(path, 'records.sqlite'));
  folder.close();
  writeFileSync(join(path, 'records.sqlite'), withoutLog);
}

test.each<[string, boolean, (path: string) => unknown]>([
  ['a plain restart', true, () => {}],
  ['the start of a training that it has never run', true, (path) => beginRecords(path, 2, true)],
  ['the start of one that it may have run', false, (path) => beginRecords(path, 2, false)],
  ['a save', false, saveVote],
  ['a save and the loss of its write-ahead log', false, saveVoteAndLoseLog],
  ['the loss of the records', false, (path) => rmSync(join(path, 'records.sqlite'))],
  ['a restore', false, (path) => replaceStorage(path, copyStorage(path))],
])('after %s, a node is told that its disk is unused: %s', async (_, isUnused, change) => {
  const path = temporaryFolder();
  openNodeFolder(path).close();
  beginJournal(path, 0, { fsync: false }).close();
  await change(path);

  const folder = openNodeFolder(path);
  onTestFinished(() => folder.close());
  const records = new NodeRecords({
    store: folder.records,
    journal: new NodeJournal({ append: () => {}, flush: () => {}, close: () => {} }, () => 0, life),
    root: seedKey(1, 0),
    saveMs: 0,
    blobs: new BlobStore(sha256Node),
    inform: () => {},
    failed: () => {},
  });
  expect(records.restore(1, undefined, true)['isDiskUnused'] === true).toBe(isUnused);
});
