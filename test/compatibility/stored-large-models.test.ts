import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, it, onTestFinished } from 'vitest';
import { joinChunks } from '../../src/live/node/storage/blob-chunks.ts';
import { AnswersInFolder } from '../../src/platform/subprocesses/kept-answers.ts';
import { orreryHere } from '../support/orrery-here.ts';
import { expectOpenRun, placeRun } from './stored-run.ts';

// Its model has four weights, so that the folder is small.
it('a stored run with results in place of answers opens whole, and a replay trains from those results', async () => {
  const place = placeRun(join(import.meta.dirname, 'stored/task-results'));
  await expectOpenRun(place, 'runs/stored');
  expect((await orreryHere(['replay', 'runs/stored'], place)).stderr).toContain('round 1 of 1');
});

it('the stored calls of a run have whole answers and faults', () => {
  const answers = new AnswersInFolder(join(import.meta.dirname, 'stored/calls'));
  const reply = { head: { loss: 1 }, body: new TextEncoder().encode('123456789') };
  expect(['opening', 'whole', 'failed'].map((key) => answers.get(key))).toEqual([
    reply,
    reply,
    { fault: 'failed: no GPU' },
  ]);
});

it.each(['checksums', 'calls'])('a checksum in stored/%s tells its answer from another', (folder) => {
  const answers = new AnswersInFolder(join(import.meta.dirname, 'stored', folder));
  const compare = (text: string) => answers.requireSame('first', { head: { loss: 1 }, body: Buffer.from(text) });
  expect(() => compare('123456789')).not.toThrow();
  expect(() => compare('123456780')).toThrow('gave another answer');
});

// A whole file of records with such a blob would take 256 MiB.
it('a stored blob has rows of 8 MiB, numbered from 0', () => {
  const database = new DatabaseSync(':memory:');
  onTestFinished(() => database.close());
  database.exec(`CREATE TABLE blobs (name, bytes);
    INSERT INTO blobs VALUES ('abc/1', x'0709'), ('abc/0', zeroblob(8388608))`);
  expect(joinChunks(database, 'abc')!.slice(8_388_607).join()).toBe('0,7,9');
});
