/** A journal reads back whole entries, wherever its file was cut and whatever was done to its bytes. */
import fs, { appendFileSync, readFileSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { encode, type Value } from '../../../../src/kernel/codec.ts';
import { toHex } from '../../../../src/kernel/encoding/bytes.ts';
import { limits } from '../../../../src/kernel/limits.ts';
import { frameHeadBytes, journalHead } from '../../../../src/live/node/storage/journal-format.ts';
import { readJournal, type JournalEnd } from '../../../../src/live/node/storage/journal-reader.ts';
import { FileJournalWriter } from '../../../../src/live/node/storage/journal-writer.ts';
import { lowerLimit } from '../../../support/lower-limit.ts';
import { checkWith } from '../../../support/platform.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const newPath = () => join(temporaryFolder(), '0.journal');

function write(path: string, entries: readonly Value[]): void {
  const writer = new FileJournalWriter(path, { fsync: false });
  for (const entry of entries) writer.append(entry);
  writer.close();
}

function read(path: string): { entries: Value[]; end: JournalEnd } {
  const reading = readJournal(path);
  const entries: Value[] = [];
  for (;;) {
    const next = reading.next();
    if (next.done === true) return { entries, end: next.value };
    entries.push(next.value);
  }
}

const refusal = (words: string) =>
  expect.objectContaining({ name: 'JournalRefused', message: expect.stringContaining(words) });

const someEntries: readonly Value[] = [
  { type: 'restored', at: 1 },
  'text',
  new Uint8Array(300).fill(3),
  [1, null, true],
  0,
  {},
];

/** Where each entry ends, the head of the file being the first such place. */
function endsOf(entries: readonly Value[]): number[] {
  const ends = [journalHead.length];
  for (const entry of entries) ends.push(ends.at(-1)! + frameHeadBytes + encode(entry).length);
  return ends;
}

describe('a journal', () => {
  it('reads back what was appended, and belongs to its owner alone', () => {
    const path = newPath();
    write(path, someEntries);
    expect(read(path)).toEqual({ entries: someEntries, end: { entries: 6, bytes: statSync(path).size, torn: '' } });
    checkWith('fileModes', () => expect(statSync(path).mode & 0o777).toBe(0o600));
    expect(() => write(path, [])).toThrow(refusal('something of that name exists already'));
  });

  it('is written at each flush, and by itself before it holds too much', () => {
    const path = newPath();
    const writer = new FileJournalWriter(path, { fsync: true });
    const entry = new Uint8Array(1_000);
    writer.append(entry);
    expect(read(path).entries).toHaveLength(0);
    writer.flush();
    expect(read(path).entries).toHaveLength(1);
    for (let count = 0; count < 3_000; count += 1) writer.append(entry);
    expect(statSync(path).size).toBeGreaterThan(2 * limits.journalBytesBeforeWrite);
    const large = new Uint8Array(3 * limits.journalBytesBeforeWrite).fill(1);
    writer.append(large);
    writer.append('after it');
    writer.close();
    const { entries, end } = read(path);
    expect(end).toMatchObject({ entries: 3_003, torn: '' });
    expect(entries.slice(-2)).toEqual([large, 'after it']);
  });

  it('loses nothing where the disk takes only a part for a while', () => {
    const path = newPath();
    const writer = new FileJournalWriter(path, { fsync: false });
    writer.append('before');
    writer.flush();
    for (const entry of someEntries) writer.append(entry);
    withFullDisk(50, () => {
      expect(() => writer.flush()).toThrow(refusal(`cannot write ${path}: no space is left on the disk`));
      expect(() => writer.flush()).toThrow(refusal('no space is left'));
    });
    const { entries, end } = read(path);
    expect(entries).toEqual(['before', ...someEntries.slice(0, 2)]);
    expect(end.torn).toContain('one is cut off');
    writer.append('after');
    writer.close();
    expect(read(path)).toMatchObject({ entries: ['before', ...someEntries, 'after'], end: { torn: '' } });
  });

  it('that cannot begin leaves no file, so that it can be begun again', () => {
    const path = newPath();
    withFullDisk(3, () => expect(() => write(path, [1])).toThrow(refusal('no space is left')));
    write(path, [1]);
    expect(read(path).entries).toEqual([1]);
  });

  it('holds a repeated large value once, whether the first is written or still waits', () => {
    const path = newPath();
    const texts = ['a😀é'.repeat(20_000), 'b'.repeat(1_100_000)];
    const entries = [0, 0, 1, 0, 1].map((index, number) => ({ number, text: texts[index]! }));
    write(path, entries);
    expect(read(path).entries).toEqual(entries);
    expect(readFileSync(path).length).toBeLessThan(1_250_000);
  });

  it.each([
    [1, [100_000, 100_001]],
    [2, [100_000, 100_000]],
    [2, [1, 16 * 1_048_576]],
  ])('has version %i with zeros of the lengths %j', (version, lengths) => {
    const path = newPath();
    write(
      path,
      lengths.map((length) => new Uint8Array(length)),
    );
    expect(readFileSync(path).toString('latin1', 0, journalHead.length)).toBe(`orrery journal ${version}\n`);
    expect(read(path).end).toMatchObject({ entries: 2, torn: '' });
  });

  it('has the bytes of version 1', () => {
    const path = newPath();
    write(path, [1, 'a']);
    const head = toHex(new TextEncoder().encode('orrery journal 1\n'));
    expect(toHex(readFileSync(path))).toBe(`${head}010000003bee458c0102000000800b59ba6161`);
  });

  it('refuses an entry that no reader would take', () => {
    const writer = new FileJournalWriter(newPath(), { fsync: false });
    lowerLimit('journalEntryBytesMax', 1_000);
    expect(() => writer.append(new Uint8Array(limits.journalEntryBytesMax))).toThrow('is larger than');
    writer.close();
    expect(() => writer.append(1)).toThrow('after it was closed');
  });

  it('that was cut anywhere reads up to its last whole entry, and says where it ends', () => {
    const path = newPath();
    write(path, someEntries);
    const whole = readFileSync(path);
    const ends = endsOf(someEntries);
    for (let length = whole.length; length >= 0; length -= 1) {
      truncateSync(path, length);
      const kept = Math.max(0, ends.filter((end) => end <= length).length - 1);
      const { entries, end } = read(path);
      expect(entries).toEqual(someEntries.slice(0, kept));
      expect(end.torn === '').toBe(ends.includes(length));
    }
  });

  it('that ends with zeros, as after a loss of power, reads up to them', () => {
    const path = newPath();
    write(path, someEntries);
    appendFileSync(path, new Uint8Array(4_096));
    const { entries, end } = read(path);
    expect(entries).toEqual(someEntries);
    expect(end.torn).toContain('6 whole entries; one is damaged');
    expect(end.torn).toContain('4096 bytes from there on are not read');
  });

  it('yields only what was appended, in order, whatever was cut off and changed', async () => {
    const path = newPath();
    const values = fc.array(
      fc.oneof(fc.integer(), fc.string({ unit: 'grapheme' }), fc.uint8Array({ maxLength: 400 })),
      { maxLength: 12 },
    );
    const changes = fc.array(fc.record({ at: fc.nat(), bits: fc.integer({ min: 1, max: 255 }) }), { maxLength: 3 });
    const property = fc.property(values, fc.nat(), changes, (entries, cut, flips) => {
      const source = newJournalBytes(entries);
      const bytes = source.subarray(0, source.length - (cut % 3 === 0 ? cut % source.length : 0));
      let firstChange = bytes.length;
      for (const { at, bits } of flips) {
        const place = journalHead.length + (at % Math.max(1, source.length));
        if (place >= bytes.length) continue;
        bytes[place]! ^= bits;
        firstChange = Math.min(firstChange, place);
      }
      writeFileSync(path, bytes);
      const found = read(path).entries;
      expect(found).toEqual(entries.slice(0, found.length));
      const untouched = endsOf(entries).filter((end) => end <= firstChange).length - 1;
      expect(found.length).toBeGreaterThanOrEqual(untouched);
    });
    await fc.assert(property, { numRuns: 500 });
  });

  it('is told from other files, and from journals of another version', () => {
    const path = newPath();
    for (const [text, words] of [
      ['{"sequence":1}\n', 'is not a node journal'],
      ['orrery journal 3\n', 'is a journal of version 3'],
    ] as const) {
      writeFileSync(path, text);
      expect(() => read(path)).toThrow(refusal(words));
    }
    expect(() => read(`${path}.gone`)).toThrow(refusal('it does not exist'));
  });
});

/** While `work` runs, a write takes a few bytes and the next one none. */
function withFullDisk(bytes: number, work: () => void): void {
  const { writeSync } = fs;
  let room = bytes;
  fs.writeSync = ((file: number, buffer: Uint8Array, offset: number, length: number, position: number) => {
    if (room === 0) throw Object.assign(new Error('full'), { code: 'ENOSPC' });
    const taken = writeSync(file, buffer, offset, Math.min(length, room), position);
    room -= taken;
    return taken;
  }) as typeof writeSync;
  syncBuiltinESMExports();
  try {
    work();
  } finally {
    fs.writeSync = writeSync;
    syncBuiltinESMExports();
  }
}

/** The bytes of a journal with some entries. */
function newJournalBytes(entries: readonly Value[]): Buffer {
  const path = newPath();
  write(path, entries);
  return readFileSync(path);
}
