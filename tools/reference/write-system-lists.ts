/** The first half of `npm run reference`. It is a process of its own, because the second imports what it writes. */
import { writeFileSync } from 'node:fs';
import { ledgerLists } from './ledger-lists.ts';
import { systemLists } from './system-lists.ts';

function write(files: ReadonlyMap<string, string>): void {
  for (const [path, text] of files) writeFileSync(new URL(`../../${path}`, import.meta.url), text);
}

write(ledgerLists());
const { systems } = await import('../../src/actors/systems.ts');
write(await systemLists(systems));
