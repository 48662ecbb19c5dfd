/** A file of records that cannot be trusted is refused as it is, and no damage makes a wrong record of a right one. */
import { copyFileSync, existsSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { fileURLToPath } from 'node:url';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ValueMap } from '../../../../src/kernel/codec.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import type { Restored } from '../../../../src/live/node/storage/node-folder.ts';
import { SqliteRecords } from '../../../../src/live/node/storage/records.ts';
import { RecordsRefused } from '../../../../src/live/node/storage/refused.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const blobs = new BlobStore(sha256Node);
const readBlob = blobs.get.bind(blobs);
const newPath = () => join(temporaryFolder(), 'records.sqlite');

function open(path: string, hasLived = true): SqliteRecords {
  const records = new SqliteRecords(path, { bytesMax: limits.diskBytesMax, hasLived });
  onTestFinished(() => records.close());
  return records;
}

/** Changes a file from outside, as a person might. */
function change(path: string, sql: string): void {
  const database = new DatabaseSync(path);
  database.exec(sql);
  database.close();
}

/** Some records, each with a blob that it may share, and the file that they are in. */
async function written(): Promise<{ path: string; values: ValueMap; records: SqliteRecords }> {
  const path = newPath();
  const records = open(path, false);
  const entries = Array.from({ length: 60 }, (_, index) => {
    const model = blobs.put(new Uint8Array(3_000 + (index % 20) * 90).fill(index % 20));
    return [`key-${index}`, { index, model, filling: 'x'.repeat(index * 12) }] as const;
  });
  await Promise.all(entries.map(([key, value]) => records.save(key, value, readBlob)));
  return { path, values: Object.fromEntries(entries), records };
}

/** What a killed process leaves: the file and its log as they stand while the store is open. */
function copyAsKilled(path: string): string {
  const copy = newPath();
  for (const ending of ['', '-wal']) copyFileSync(`${path}${ending}`, `${copy}${ending}`);
  return copy;
}

const refusal = (words: string) =>
  expect.objectContaining({ name: 'RecordsRefused', message: expect.stringContaining(words) });

function expectRefusedAsItIs(path: string, words: string): void {
  const files = [path, `${path}-wal`].filter(existsSync);
  const before = files.map((file) => readFileSync(file));
  expect(() => open(path)).toThrow(refusal(words));
  expect(files.map((file) => readFileSync(file))).toEqual(before);
}

describe('a file of records', () => {
  it('that is damaged is refused in words, and stays as it is', async () => {
    const { path: whole, records } = await written();
    records.close();
    const damages: ((path: string) => void)[] = [
      (path) => truncateSync(path, 20_000),
      (path) => truncateSync(path, 0),
      (path) => truncateSync(path, 50),
      (path) => writeFileSync(path, readFileSync(path).fill(0xa5, 0, 100)),
      (path) => writeFileSync(path, readFileSync(path).fill(0xa5, 4_096, 8_192)),
      (path) => writeFileSync(path, 'no database at all'),
    ];
    for (const damage of damages) {
      const path = newPath();
      copyFileSync(whole, path);
      damage(path);
      expectRefusedAsItIs(path, `${path} is damaged`);
    }
  });

  it('of a killed process is read with its log, and both stay as they are where it is damaged', async () => {
    const { path, values, records } = await written();
    expect(open(copyAsKilled(path)).restore(() => {})).toEqual({ records: values, damaged: [] });
    records.close();
    await open(path).save('key-0', 'in the log alone', readBlob);
    const copy = copyAsKilled(path);
    writeFileSync(copy, readFileSync(copy).fill(0xa5, 4_096));
    expectRefusedAsItIs(copy, `${copy} is damaged`);
  });

  it('that is damaged while it is open takes no more saves, and is not read any more', async () => {
    const { path, records } = await written();
    records.close();
    const again = open(path);
    writeFileSync(path, readFileSync(path).fill(0xa5, 4_096));
    expect(() => again.restore(() => {})).toThrow(refusal(`${path} is damaged`));
    await expect(again.save('key-0', 1, readBlob)).rejects.toMatchObject({ name: 'SaveFailed', reason: 'damaged' });
  });

  it('of something else or of a later version is refused, and stays as it is', async () => {
    const foreign = newPath();
    change(foreign, 'CREATE TABLE shopping (item TEXT)');
    expectRefusedAsItIs(foreign, "is another application's database");
    const { path, records } = await written();
    records.close();
    change(path, 'PRAGMA user_version = 2');
    expectRefusedAsItIs(path, 'holds records of version 2, and this Orrery reads them up to version 1');
  });

  it('that a killed process had only begun is made whole', async () => {
    const path = newPath();
    change(path, 'PRAGMA journal_mode = WAL');
    const records = open(path, false);
    await records.save('key', 1, readBlob);
    expect(records.restore(() => {}).records).toEqual({ key: 1 });
  });

  it('that version 1 wrote is read, and written on', async () => {
    const path = newPath();
    copyFileSync(fileURLToPath(new URL('records-version-1.sqlite', import.meta.url)), path);
    const model = blobs.put(new Uint8Array(300).fill(7));
    const values = {
      'entry-1': { model, round: 1 },
      'entry-2': { model, round: 2 },
      term: { term: 4, vote: 'aggregator-01' },
    };
    const records = open(path);
    expect(records.restore((bytes) => expect(blobs.put(bytes)).toEqual(model))).toEqual({
      records: values,
      damaged: [],
    });
    await records.save('entry-2', null, readBlob);
    expect(records.restore(() => {}).records).toEqual({ 'entry-1': values['entry-1'], term: values.term });
  });

  it('with any byte changed is refused, or gives each record as it was or as damaged', async () => {
    const { path: source, values, records } = await written();
    records.close();
    const whole = readFileSync(source);
    const path = newPath();
    const property = fc.property(fc.nat({ max: whole.length - 1 }), fc.integer({ min: 1, max: 255 }), (at, bits) => {
      const changed = Buffer.from(whole);
      changed[at]! ^= bits;
      writeFileSync(path, changed);
      const found = restoredUnlessRefused(path);
      if (found === undefined) return;
      for (const key of found.damaged) expect(found.records).not.toHaveProperty(key);
      expect({ ...found.records, ...Object.fromEntries(found.damaged.map((key) => [key, values[key]])) }).toEqual(
        values,
      );
    });
    await fc.assert(property, { numRuns: 300 });
  });
});

function restoredUnlessRefused(path: string): Restored | undefined {
  let records: SqliteRecords | undefined;
  try {
    records = new SqliteRecords(path, { bytesMax: limits.diskBytesMax, hasLived: true });
    return records.restore(() => {});
  } catch (error) {
    if (error instanceof RecordsRefused) return undefined;
    throw error;
  } finally {
    records?.close();
  }
}
