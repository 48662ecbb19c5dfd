import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { systems } from '../../src/actors/systems.ts';
import { ledgerLists } from '../../tools/reference/ledger-lists.ts';
import { systemLists } from '../../tools/reference/system-lists.ts';

test('the lists that are derived from the registry are up to date', async () => {
  for (const [path, text] of [...ledgerLists(), ...(await systemLists(systems))]) {
    expect(readFileSync(path, 'utf8'), `${path} is outdated: run \`npm run reference\``).toBe(text);
  }
});

test('a system whose folder has another name is told which file to add', async () => {
  await expect(systemLists([{ name: 'not-there', about: '', roles: [] }])).rejects.toThrow(
    'src/actors/not-there/system.ts is missing. Add it, and export `notThere` from it.',
  );
});
