/** The search for a person's rows finds every row that a training would read. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { findRows } from '../../../src/apps/learning/node/site-erasure.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

test.each([
  ['a quote that never closes', 'person\ttext\nbob\t"Hello\nada\tfine\ncy\tbye\n'],
  ['a quote within a text', 'person\ttext\nbob\t"Oh" no\nada\tfine\n'],
  ['a quoted text of two lines', 'person\ttext\nbob\t"one\ntwo"\nada\tfine\n'],
])('a person is found in a TSV file with %s', async (_, table) => {
  const site = temporaryFolder();
  writeFileSync(join(site, 'notes.tsv'), table);
  expect(await findRows(site, 'person', ['ada'])).toMatchObject({ ids: ['ada'] });
  expect(await findRows(site, 'person', ['dan'])).toMatchObject({ ids: [], files: [] });
});
