import { symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { lastFoldersOf, shippedFolder } from '../../src/scenario/data/data-folders.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

test('only a scenario that ships looks in the working folder, also behind a link as pnpm makes it', () => {
  const own = temporaryFolder();
  const link = join(own, 'scenarios');
  symlinkSync(shippedFolder, link, 'junction');
  expect([own, link].map(lastFoldersOf)).toEqual([[own], [link, process.cwd()]]);
});
