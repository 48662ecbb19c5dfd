/** Finds the bundle that a scenario's `program` means: that of a source file, or one that a run folder holds. */
import { dirname, resolve } from 'node:path';
import { isPostgresFile } from '../../kernel/user-code/program-placeholders.ts';
import { listOriginalPlaces } from '../../platform/original-places.ts';
import { isImage } from '../program.ts';
import { bundleOf, digestOfBundle, rootOfBundle, type FoundBundle } from './cache.ts';
import { dataFilesOf, namesPackage } from './data-files.ts';
import { ProgramRefused } from './image/project-files.ts';
import { sqlBundleOf } from './sql.ts';
import { isStartable, namesFile, planStart } from './start/scripts.ts';
import { readStoredBundle } from './stored.ts';

export const storedSuffix = '.bundle';

export interface ProgramCode extends FoundBundle {
  /** The first source file, by absolute path. */
  readonly source: string;
  /** Whether that file still gives this bundle. */
  readonly isCurrent: boolean;
}

/** Data files are read each time, so the cache need not follow their folders. */
async function wholeBundleOf(
  file: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
  start: string | undefined,
): Promise<FoundBundle | string> {
  if (isPostgresFile(file)) return sqlBundleOf(file, inputs);
  const found = await bundleOf(file, inputs, dataFiles, start);
  if (typeof found === 'string' || dataFiles.length === 0) return found;
  const own = isImage(found.bundle) ? dataFiles.filter((name) => !namesPackage(name)) : dataFiles;
  const files = dataFilesOf(rootOfBundle(file, found.bundle), own, inputs);
  if (typeof files === 'string') return files;
  const bundle = { ...found.bundle, files: { ...found.bundle.files, ...files } };
  return { ...found, bundle, digest: digestOfBundle(bundle) };
}

/** Whether the source of a stored program can be bundled without executing settings that the user has never run. */
function canCompare(source: string, start: string | undefined): boolean {
  if (!isStartable(source)) return false;
  if (isPostgresFile(source) || namesFile(source)) return true;
  try {
    return planStart(source, start, { isForeign: true }).problems.length === 0;
  } catch (error) {
    if (error instanceof ProgramRefused) return false;
    throw error;
  }
}

/** The code in `file`, or what is wrong with it. The files that it depends on are added to `inputs`. */
export async function findCode(
  file: string,
  dataFiles: readonly string[],
  inputs: Set<string>,
  start?: string,
): Promise<ProgramCode | string> {
  if (!file.endsWith(storedSuffix)) {
    const found = await wholeBundleOf(file, dataFiles, inputs, start);
    return typeof found === 'string' ? found : { ...found, source: resolve(file), isCurrent: true };
  }
  inputs.add(file);
  const stored = readStoredBundle(file);
  if (typeof stored === 'string') return stored;
  const recorded = resolve(dirname(file), stored.source);
  // To bundle a whole project takes long, and cannot give the bundle of a single file.
  const places = listOriginalPlaces(dirname(file), stored.source).filter(
    (place) => place !== resolve('.') || place === recorded || isImage(stored.bundle),
  );
  for (const source of places) {
    const current = canCompare(source, start) ? await wholeBundleOf(source, dataFiles, new Set(), start) : 'gone';
    // Only the project has the ignored files that a variant of the run may read.
    if (typeof current !== 'string' && current.digest === stored.digest) return { ...current, source, isCurrent: true };
  }
  return { ...stored, source: recorded, isCurrent: false };
}
