/**
 * Commit 1f64f5b0 wrote the runs of small.yaml. Those of large.yaml, and the backup, are the first with large records.
 */
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { nodesOfBackup, readBackedUp } from '../../src/live/node/storage/backup.ts';
import { copyStorage } from '../../src/live/node/storage/node-copy.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';
import { repositoryRoot } from '../tidy/sources.ts';
import { archiveName, copyProject, storedFolder } from './projects.ts';
import { expectOpenRun } from './stored-run.ts';

let folder: string;

beforeEach(() => {
  folder = temporaryFolder();
  copyProject(join(storedFolder, 'records'), folder, repositoryRoot);
  execFileSync('tar', ['-xzf', archiveName], { cwd: folder });
});

test.each(['small-sim', 'small-memory', 'large-sim', 'large-memory'])('runs/%s opens whole', (name) =>
  expectOpenRun({ folder }, `runs/${name}`),
);

test('a node and its backup hold a large record, and one that looks like the name of a blob', () => {
  const records = { name: { blob: 'a'.repeat(64), bytes: 3 }, 'log/2': 'x'.repeat(80_000) };
  const backup = join(folder, 'backup');
  expect(copyStorage(join(folder, 'runs/large-memory/nodes/keeper-00')).stored.records).toEqual(records);
  expect(readBackedUp(backup, nodesOfBackup(backup)[0]!).stored.records).toEqual(records);
});
