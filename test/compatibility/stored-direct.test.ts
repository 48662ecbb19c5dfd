/** The folder of a run in the world `direct` (stored/direct). */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { orreryHere } from '../support/orrery-here.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('a stored direct run replays', async () => {
  const folder = temporaryFolder();
  cpSync(join(import.meta.dirname, 'stored', 'direct'), join(folder, 'run'), { recursive: true });
  const { exitCode, stdout, stderr } = await orreryHere(['replay', 'run'], { folder });
  expect(exitCode, stderr).toBe(0);
  expect(stderr + stdout).toContain('The replay agreed with the stored run.');
  expect(stdout).toContain('world=direct');
});
