/** The table of the last round that has counted each worker. */
import { createHash } from 'node:crypto';
import { expect, it } from 'vitest';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { noteAttendanceTask, readStandingsTask } from '../../../../src/protocols/learning/round-commit/attendance.ts';

const blobs = new BlobStore((bytes) => createHash('sha256').update(bytes).digest());
const context = { read: (ref) => blobs.get(ref), write: (bytes) => blobs.put(bytes) };
const [a, b, c] = ['worker-00', 'worker-01', 'worker-02'];
const note = (lastCounted, round: number, workers: string[]) =>
  noteAttendanceTask.run(
    { lastCounted, round, updates: workers.map((worker) => ({ worker, digest: String(round).repeat(64) })) },
    context,
  ).lastCounted;
const read = (lastCounted, workers) => readStandingsTask.run({ lastCounted, workers }, context).standings;

it('a round changes only the entries of its own workers, and leaves the earlier table as it was', () => {
  const first = note(null, 1, [a, b]);
  expect(read(note(first, 2, [b]), [c, b, a])).toEqual([
    { counted: 0, countedUpdate: '' },
    { counted: 2, countedUpdate: '222222222222' },
    { counted: 1, countedUpdate: '111111111111' },
  ]);
  expect(read(first, [b])).toMatchObject([{ counted: 1 }]);
});

it('the table does not depend on the order of the updates', () => {
  expect(note(null, 1, [b, a])).toEqual(note(null, 1, [a, b]));
});
