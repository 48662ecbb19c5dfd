/** Records come back as they were saved, and damaged ones by their keys alone. */
import { statSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Value } from '../../../../src/kernel/codec.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { SqliteRecords } from '../../../../src/live/node/storage/records.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { lowerLimit } from '../../../support/lower-limit.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const blobs = new BlobStore(sha256Node);
const readBlob = blobs.get.bind(blobs);
const blobOf = (fill: number, length = 5_000) => blobs.put(new Uint8Array(length).fill(fill));

interface Opening {
  readonly bytesMax?: number;
  readonly hasLived?: boolean;
}

function open(path: string, { bytesMax = limits.diskBytesMax, hasLived = false }: Opening = {}): SqliteRecords {
  const records = new SqliteRecords(path, { bytesMax, hasLived });
  onTestFinished(() => records.close());
  return records;
}

const newPath = () => join(temporaryFolder(), 'records.sqlite');

/** What another start of the node reads, with the first byte of each blob. */
function restored(path: string): {
  records: { readonly [key: string]: Value };
  damaged: readonly string[];
  blobs: number[];
} {
  const records = open(path, { hasLived: true });
  const found: number[] = [];
  const { records: values, damaged } = records.restore((bytes) => found.push(bytes[0]!));
  records.close();
  return { records: values, damaged, blobs: found.sort() };
}

/** Changes a file from outside, as a disk or a person might. */
function change(path: string, sql: string): void {
  const database = new DatabaseSync(path);
  database.exec(sql);
  database.close();
}

describe('the records of a node', () => {
  it('come back as they were saved, with the blobs that they name', async () => {
    const path = newPath();
    const records = open(path);
    checkWith('fileModes', () => expect(statSync(path).mode & 0o777).toBe(0o600));
    const [first, second] = [blobOf(1), blobOf(2)];
    await records.save('term', { term: 4, vote: 'aggregator-01' }, readBlob);
    await records.save('model', { model: first, others: [second, first] }, readBlob);
    await records.save('backup', second, readBlob);
    await records.save('gone', 1, readBlob);
    await records.save('gone', null, readBlob);
    records.close();
    const values = {
      backup: second,
      model: { model: first, others: [second, first] },
      term: { term: 4, vote: 'aggregator-01' },
    };
    expect(restored(path)).toEqual({ records: values, damaged: [], blobs: [1, 2] });
  });

  it('of one turn share a commit, in order, and the last one of a key counts', async () => {
    const path = newPath();
    const records = open(path);
    const reader = new DatabaseSync(path, { readOnly: true });
    onTestFinished(() => reader.close());
    const commits = () => Number(reader.prepare('PRAGMA data_version').get()!['data_version']);
    const before = commits();
    const answered: number[] = [];
    const saves = Array.from({ length: 100 }, (_, index) =>
      records.save(`key-${index % 10}`, index, readBlob).then(() => answered.push(index)),
    );
    expect(reader.prepare('SELECT key FROM records').all()).toEqual([]);
    await Promise.all(saves);
    expect(commits()).toBe(before + 1);
    expect(answered).toEqual(Array.from({ length: 100 }, (_, index) => index));
    expect(records.restore(() => {}).records).toMatchObject({ 'key-0': 90, 'key-9': 99 });
  });

  it('free a blob when nobody names it any more', async () => {
    const path = newPath();
    const records = open(path);
    await Promise.all([records.save('a', blobOf(1), readBlob), records.save('b', [blobOf(1), blobOf(2)], readBlob)]);
    await records.save('a', 'no blob', readBlob);
    const reader = new DatabaseSync(path, { readOnly: true });
    onTestFinished(() => reader.close());
    const names = () => reader.prepare('SELECT name FROM blobs').all().length;
    expect(names()).toBe(2);
    await records.save('b', blobOf(2), readBlob);
    expect(names()).toBe(1);
    await records.save('b', null, readBlob);
    expect(names()).toBe(0);
  });

  it('that do not fit fail alone, and later ones are saved again', async () => {
    const records = open(newPath(), { bytesMax: 200_000 });
    const large = records.save('large', blobOf(1, 300_000), readBlob);
    const small = records.save('small', 1, readBlob);
    await expect(large).rejects.toMatchObject({ name: 'SaveFailed', reason: 'diskFull', key: 'large' });
    await small;
    await records.save('large', blobOf(2, 100_000), readBlob);
    await expect(records.save('large', blobOf(3, 150_000), readBlob)).rejects.toMatchObject({ reason: 'diskFull' });
    expect(records.restore(() => {}).records).toEqual({ large: blobOf(2, 100_000), small: 1 });
    await records.save('large', null, readBlob);
    await records.save('large', blobOf(3, 150_000), readBlob);
  });

  it('are as many as a node may have', async () => {
    lowerLimit('recordsPerNodeMax', 500);
    const records = open(newPath());
    await Promise.all(
      Array.from({ length: limits.recordsPerNodeMax }, (_, index) => records.save(`key-${index}`, index, readBlob)),
    );
    await expect(records.save('one more', 1, readBlob)).rejects.toMatchObject({ reason: 'tooManyRecords' });
    await records.save('key-0', 'another value', readBlob);
  });

  it('come back as damaged keys where their bytes, their checksum or their blobs were changed', async () => {
    const path = newPath();
    const records = open(path);
    const keys = ['value', 'checksum', 'missing blob', 'changed blob', 'sound'];
    await Promise.all(keys.map((key, index) => records.save(key, [key, blobOf(index)], readBlob)));
    records.close();
    change(
      path,
      `
      UPDATE records SET value = zeroblob(length(value)) WHERE key = 'value';
      UPDATE records SET checksum = checksum + 1 WHERE key = 'checksum';
      DELETE FROM blobs WHERE name = '${blobOf(2).blob}';
      UPDATE blobs SET bytes = zeroblob(5000) WHERE name = '${blobOf(3).blob}';
    `,
    );
    const damaged = ['changed blob', 'checksum', 'missing blob', 'value'];
    expect(restored(path)).toEqual({ records: { sound: ['sound', blobOf(4)] }, damaged, blobs: [4] });
    const again = open(path);
    expect([2, 3, 4].map((fill) => again.findBlob(blobOf(fill).blob)?.[0])).toEqual([undefined, undefined, 4]);
    await again.save('value', 'new', readBlob);
    expect(again.restore(() => {}).damaged).toEqual(damaged.slice(0, 3));
    // Whatever is acknowledged is whole, also where its blob was there already and had changed.
    await again.save('value', blobOf(3), readBlob);
    expect(again.restore(() => {}).records).toHaveProperty('value', blobOf(3));
  });
});
