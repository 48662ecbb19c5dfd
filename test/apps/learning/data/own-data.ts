/** Folders of a user's data for tests, read as a scenario reads them. The fixtures are written by make-fixtures.py. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { decodeDataset, encodeDataset, type Dataset } from '../../../../src/ml/data/dataset.ts';
import { gunzipData } from '../../../../src/platform/gunzip.ts';
import type { ReadingOptions } from '../../../../src/protocols/data-sets/words.ts';
import {
  dataFiles,
  loadTrainAndTest,
  notesOnData,
  type LoadedParts,
} from '../../../../src/protocols/learning/training/data.ts';
import { readNamedFiles } from '../../../../src/scenario/data/data-files.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

export const fixtures = join(import.meta.dirname, 'fixtures');
export const fixture = (name: string): Buffer => readFileSync(join(fixtures, name));

export function folderWith(files: Readonly<Record<string, string | Uint8Array>>): string {
  const folder = temporaryFolder();
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), content);
  }
  return folder;
}

export interface Read extends LoadedParts {
  readonly notes: string;
  readonly files: ReadonlyMap<string, Uint8Array>;
}

/** Both sets as they come out of their blobs. */
export async function read(said: ReadingOptions & { readonly start?: string }, beside = fixtures): Promise<Read> {
  const words = { partition: 'iid', alpha: 1, gamma: 1, seed: 1, model: 'mlp', ...said } as const;
  const { files, problems, notes } = await readNamedFiles(
    [...dataFiles(words), ...(said.start === undefined ? [] : [said.start])],
    { folders: undefined, beside },
  );
  if (problems.length > 0) throw new Error(problems.join('\n'));
  const input = { files, gunzip: gunzipData };
  const parts = loadTrainAndTest(words, input);
  const stored = (part: Dataset): Dataset => decodeDataset(encodeDataset(part), 'blob');
  return {
    ...parts,
    train: stored(parts.train),
    test: stored(parts.test),
    files,
    notes: [...notes, ...notesOnData(words, input)].join(),
  };
}

export const valuesOf = (data: Dataset): number[] => [...('values' in data ? data.values : data.pixels)];
export const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
