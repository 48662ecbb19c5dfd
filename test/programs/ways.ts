/** Makes Orrery load a program in another way. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findCode } from '../../src/programs/bundle/find.ts';
import { storedBytesOf } from '../../src/programs/bundle/stored.ts';
import { temporaryFolder } from '../support/temporary-folder.ts';

/** A last line that does nothing, but makes a file an image instead of a script. */
export const computedImport = '\nif (process.env.PLUGIN) import(process.env.PLUGIN);';

/** Stores a program as a run folder does, without a way back to its source, and gives that file. */
export async function storeBundle(program: string): Promise<string> {
  const code = await findCode(program, [], new Set());
  if (typeof code === 'string') throw new Error(`${program} ${code}`);
  const file = join(temporaryFolder(), 'program.bundle');
  writeFileSync(file, storedBytesOf({ ...code, source: 'gone' })!);
  return file;
}
