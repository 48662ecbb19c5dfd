/** The first half of `npm run reference`. It is a process of its own, because the second imports what it writes. */
import { writeFileSync } from 'node:fs';
import { systems } from '../../src/actors/systems.ts';
import { systemLists } from './system-lists.ts';

for (const [path, text] of await systemLists(systems)) writeFileSync(new URL(`../../${path}`, import.meta.url), text);
