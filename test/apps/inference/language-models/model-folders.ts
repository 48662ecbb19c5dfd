/** Folders of models that a test may spoil. */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { fixtures } from '../../../support/inference/reference-logits.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

export const tinyFolder = join(import.meta.dirname, '../../../../scenarios/models/tiny');

/** Null removes a file, and an object replaces keys of a JSON file. */
export type Changes = Readonly<Record<string, null | string | Uint8Array | Readonly<Record<string, unknown>>>>;

/** A copy of `tiny`, or of a random model with the tokenizer of `tiny`. A relative name is a fixture. */
export function modelFolder(name: string, changes: Changes = {}): string {
  const folder = temporaryFolder();
  cpSync(join(tinyFolder, 'tokenizer.json'), join(folder, 'tokenizer.json'));
  cpSync(name === 'tiny' ? tinyFolder : resolve(fixtures, name), folder, { recursive: true });
  for (const [file, change] of Object.entries(changes)) {
    const path = join(folder, file);
    if (change === null) rmSync(path);
    else if (typeof change === 'string' || change instanceof Uint8Array) writeFileSync(path, change);
    else writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), ...change }));
  }
  return folder;
}
