import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { SqliteRecords } from '../../../../src/live/node/storage/records.ts';
import { temporaryPlace } from '../../../../src/platform/guard.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';

function recordsOf(bytesMax: number) {
  const place = temporaryPlace('chunks');
  const path = join(place.path, 'records');
  const store = new SqliteRecords(path, { bytesMax, hasLived: false });
  const database = new DatabaseSync(path);
  onTestFinished(() => {
    database.close();
    store.close();
    place.remove();
  });
  const bytes = new Uint8Array(limits.blobBytesMax + 5);
  for (let at = 0; at < bytes.length; at += 1_000_003) bytes[at] = at;
  const model = new BlobStore(sha256Node).put(bytes);
  const rows = (): number => database.prepare('SELECT name FROM blobs').all().length;
  return { store, database, bytes, model, rows, read: () => bytes };
}

it('keeps a large blob while a record names it, and notices a lost chunk', async () => {
  const { store, database, bytes, model, rows, read } = recordsOf(limits.diskBytesMax);
  await store.save('entry', model, read);
  await Promise.all([store.save('entry', null, read), store.save('checkpoint', model, read)]);
  const differences: number[] = [];
  const restored = store.restore((found) => differences.push(Buffer.compare(found, bytes)));
  expect([restored, differences]).toEqual([{ records: { checkpoint: model }, damaged: [] }, [0]]);
  database.exec("DELETE FROM blobs WHERE name LIKE '%/7'");
  expect(store.restore(() => {})).toEqual({ records: {}, damaged: ['checkpoint'] });
  await store.save('checkpoint', null, read);
  expect(rows()).toBe(0);
});

it('fails only the save whose chunks do not fit, and leaves none of them', async () => {
  const { store, model, rows, read } = recordsOf(20_000_000);
  await store.save('model', 'earlier', read);
  const saves = await Promise.allSettled([store.save('model', model, read), store.save('term', 2, read)]);
  expect(saves).toMatchObject([{ reason: { reason: 'diskFull' } }, { status: 'fulfilled' }]);
  expect(store.restore(() => {}).records).toEqual({ model: 'earlier', term: 2 });
  expect(rows()).toBe(0);
});
