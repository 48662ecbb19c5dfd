/** Published test vectors, in the folder `vectors` of ORRERY_DATA. Tests that need a missing file are skipped. */
import { existsSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';

export function readVectors(name: string): unknown {
  const folders = process.env['ORRERY_DATA']?.split(delimiter) ?? [];
  const path = folders.map((folder) => join(folder, 'vectors', name)).find((file) => existsSync(file));
  return path === undefined ? undefined : JSON.parse(readFileSync(path, 'utf8'));
}
