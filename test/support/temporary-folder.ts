/** A folder that a test may fill, and that is gone when the test is over. */
import { mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, onTestFinished } from 'vitest';

function makeFolder(removeWhen: (remove: () => void) => void): string {
  const folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-test-'));
  removeWhen(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

export const temporaryFolder = (): string => makeFolder(onTestFinished);

/** For the top of a file of tests, all of which share it. */
export const temporaryFolderOfFile = (): string => makeFolder(afterAll);
