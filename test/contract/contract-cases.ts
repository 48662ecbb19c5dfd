/** The cases of the contract: one scenario each. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const folder = fileURLToPath(new URL('./cases/', import.meta.url));

/** Name and file of each case. */
export const contractCases = readdirSync(folder).map((file): [string, string] => [
  file.replace('.yaml', ''),
  join(folder, file),
]);
