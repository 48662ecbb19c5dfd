/** Saves of several records on a simulated disk. */
import { expect, test } from 'vitest';
import type { DiskFault } from '../../../src/faults/faults.ts';
import { acknowledgedRecordsComeBack } from '../../../src/judge/built-in-invariants.ts';
import { decode, encode, type Value, type ValueMap } from '../../../src/kernel/codec.ts';
import { seedKey } from '../../../src/kernel/draws.ts';
import { encodedSize } from '../../../src/kernel/encoding/encoded-size.ts';
import { saveAll } from '../../../src/kernel/storage/saves.ts';
import { Disk } from '../../../src/simulator/node/storage.ts';

const newDisk = (bytesMax = 1e6): Disk => new Disk({ saveUs: 1, bytesMax });
const accept = (disk: Disk, changes: ValueMap, fault: DiskFault = {}) =>
  disk.accept(saveAll(Object.entries(changes)), 0, fault);
const store = (disk: Disk, changes: ValueMap) => disk.acknowledge(accept(disk, changes).revision, '');
const groups = ['a', 'b', 'c'];

test.each<[DiskFault, string[]]>([
  [{}, ['new', 'old']],
  [{ reorder: true }, ['new', 'old']],
  [{ lyingSync: true }, ['lost', 'new']],
  [{ tornWrites: true }, ['damaged', 'new', 'old']],
  [{ full: true }, ['old']],
])('under %j all records of a save have one fate, also after a checkpoint', (fault, expected) => {
  const seen = new Set<string>();
  for (let seed = 0; seed < 20; seed += 1) {
    const [before, disk] = [newDisk(), newDisk()];
    for (const group of groups) store(before, { [`${group}1`]: 'old', [`${group}2`]: 'old' });
    for (const group of groups) {
      const { revision } = accept(before, { [`${group}1`]: 'new', [`${group}2`]: null }, fault);
      if (fault.lyingSync === true) before.acknowledge(revision, 'lie');
    }
    disk.load(decode(encode(before.save()))!);
    disk.crash(seedKey(seed, 0), fault);
    const { records, damaged, lost } = disk.recover(seedKey(seed, 0), fault);
    const fateOf = (key: string): string => {
      if (damaged.includes(key)) return 'damaged';
      return lost.includes(key) ? 'lost' : String(records[key] ?? 'new');
    };
    for (const group of groups) {
      expect(fateOf(`${group}1`)).toBe(fateOf(`${group}2`));
      seen.add(fateOf(`${group}1`));
    }
  }
  expect([...seen].sort()).toEqual(expected);
});

test('a save may use the room that it frees, and one without changes needs none', () => {
  const [disk, large] = [newDisk(100), 'x'.repeat(80)];
  store(disk, { log: large });
  expect(accept(disk, { snapshot: large }).failed).toBe('diskFull');
  expect(accept(disk, { snapshot: large, log: null }).failed).toBe('');
  expect(accept(disk, {}, { full: true }).failed).toBe('');
});

test('a compacted log leaves tombstones only for removals that nobody has heard of', () => {
  const [disk, key] = [newDisk(), seedKey(1, 0)];
  for (let index = 1; index <= 100; index += 1) store(disk, { [`log/${index}`]: index, [`log/${index - 1}`]: null });
  accept(disk, { 'log/100': null });
  disk.crash(key, {}, 1);
  expect(disk.recover(key, {}).removed).toEqual({ 'log/100': 101 });
  expect(disk.recover(key, {}).removed).toEqual({});
});

test('the judge forgets old removals, and still sees a recent one undone', () => {
  const state = acknowledgedRecordsComeBack.start();
  const observe = (kind: string, data: ValueMap) =>
    acknowledgedRecordsComeBack.observe(state, {
      sequence: 1,
      at: 1,
      node: 'a-00',
      role: 'a',
      honest: true,
      kind,
      data,
    });
  const sizes = [100_000, 200_000].map((first) => {
    for (let revision = first; revision < first + 32_768; revision += 1) {
      observe('world-save-acknowledged', { key: `log/${revision}`, revision, removed: true });
    }
    return encodedSize(state as Value);
  });
  expect(sizes[1]).toBe(sizes[0]);
  expect(observe('world-restored', { revisions: { 'log/220000': 1 }, damaged: [], lost: [] })).toMatchObject({
    holds: false,
  });
});
