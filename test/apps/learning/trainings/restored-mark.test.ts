/** A live registrar knows that it was restored, also after further restarts, until it has caught up. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { openRestoredMark, saveRestoredMark } from '../../../../src/apps/learning/trainings/queue-records.ts';
import { backedUpFiles } from '../../../../src/live/service/data/system-files.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

test('a restored folder is marked until the registrar has caught up', () => {
  const folder = temporaryFolder();
  for (const name of backedUpFiles) writeFileSync(join(folder, name), '');
  expect([openRestoredMark(folder), openRestoredMark(folder)]).toEqual([true, true]);
  saveRestoredMark(folder, false);
  expect(openRestoredMark(folder)).toBe(false);
});

test('neither a new folder nor a restart counts as a restore', () => {
  const folder = temporaryFolder();
  expect(openRestoredMark(folder)).toBe(false);
  mkdirSync(join(folder, 'trainings', 'inputs'), { recursive: true });
  writeFileSync(join(folder, 'trainings.json'), '');
  expect(openRestoredMark(folder)).toBe(false);
});
