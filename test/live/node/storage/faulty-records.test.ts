/** A disk that a scenario breaks damages, refuses and holds back as it is told, and keeps the order of saves. */
import { describe, expect, it } from 'vitest';
import type { Value } from '../../../../src/kernel/codec.ts';
import type { RecordChange } from '../../../../src/kernel/contract.ts';
import { FaultyRecords } from '../../../../src/live/node/storage/faulty-records.ts';
import type { RecordStore } from '../../../../src/live/node/storage/node-folder.ts';

/** A store in memory that remembers in which order it was asked. */
class MemoryRecords implements RecordStore {
  readonly values = new Map<string, Value>();
  readonly asked: string[] = [];

  restore() {
    return { records: Object.fromEntries(this.values), damaged: ['m'] };
  }

  findBlob(): undefined {}

  async save(key: string, value: Value): Promise<void> {
    this.asked.push(key);
    this.values.set(key, value);
  }

  async saveAll(changes: readonly RecordChange[]): Promise<void> {
    await Promise.all(changes.map(([key, value]) => this.save(key, value)));
  }
}

const noBlob = () => expect.unreachable('no record of this test names a blob');

/** Lets everything that is due in this turn of the loop happen. */
const turn = () => new Promise((resolve) => setImmediate(resolve));

describe('records on a disk with faults', () => {
  it('pass unchanged, within the same turn, while there is none', async () => {
    const store = new MemoryRecords();
    const records = new FaultyRecords(store);
    const saves = ['b', 'a'].map((key) => records.save(key, key, noBlob));
    await turn();
    expect(store.asked).toEqual(['b', 'a']);
    await Promise.all(saves);
    expect(records.restore(() => {})).toEqual({ records: { a: 'a', b: 'b' }, damaged: ['m'] });
  });

  it('come back damaged where rot says so', async () => {
    const records = new FaultyRecords(new MemoryRecords());
    await Promise.all(['a', 'x', 'z'].map((key) => records.save(key, 1, noBlob)));
    records.bitRot = (key) => key !== 'x';
    expect(records.restore(() => {})).toEqual({ records: { x: 1 }, damaged: ['a', 'm', 'z'] });
  });

  it('are not saved while the disk is full', async () => {
    const store = new MemoryRecords();
    const records = new FaultyRecords(store);
    records.isFull = true;
    const refused = records.save('a', 1, noBlob);
    records.isFull = false;
    await expect(refused).rejects.toMatchObject({ name: 'SaveFailed', reason: 'diskFull' });
    await records.save('b', 1, noBlob);
    expect(store.asked).toEqual(['b']);
  });

  it('wait while the disk stalls, and then follow in order', async () => {
    const store = new MemoryRecords();
    const records = new FaultyRecords(store);
    records.isStalled = true;
    const saves = ['a', 'b'].map((key) => records.save(key, 1, noBlob));
    await turn();
    expect(store.asked).toEqual([]);
    records.isStalled = false;
    records.isStalled = true;
    await turn();
    expect(store.asked).toEqual([]);
    records.isStalled = false;
    await Promise.all([...saves, records.save('c', 1, noBlob)]);
    expect(store.asked).toEqual(['a', 'b', 'c']);
  });

  it('take their time one after another on a slow disk', async () => {
    const store = new MemoryRecords();
    const waits: { milliseconds: number; end: () => void }[] = [];
    const records = new FaultyRecords(store, (milliseconds) => new Promise((end) => waits.push({ milliseconds, end })));
    records.delayMilliseconds = 40;
    const saves = ['a', 'b'].map((key) => records.save(key, 1, noBlob));
    records.delayMilliseconds = 0;
    saves.push(records.save('c', 1, noBlob));
    await turn();
    expect(waits.map(({ milliseconds }) => milliseconds)).toEqual([40]);
    waits[0]!.end();
    await turn();
    expect(store.asked).toEqual(['a']);
    waits[1]!.end();
    await Promise.all(saves);
    expect(store.asked).toEqual(['a', 'b', 'c']);
  });
});
