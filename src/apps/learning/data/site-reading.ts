/** Reads sites into one packed folder, of which each entry is the packed folder of a site, or says why there is none. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from '../../../kernel/limits.ts';
import { inNaturalOrder } from '../../../kernel/text/natural-order.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import type { FolderRequest } from '../../../ml/data/folder-names.ts';
import { fileEndings, isTableFormat } from '../../../ml/data/own-options.ts';
import { fewOf } from '../../../ml/data/own-samples.ts';
import { packFolder, type FolderEntry } from '../../../ml/data/packed-folder.ts';
import { siteNamesIn } from '../../../platform/site-folders.ts';
import type { FoundFile } from '../../../scenario/services.ts';
import { findJsonTables } from './folder-listing.ts';
import { notesOnStrays, readFolder } from './folder-reading.ts';
import { readSiteTables, tableFileWords } from './site-tables.ts';
import { isTableName } from './table-reading.ts';

function unreadable(error: unknown): string {
  const { code, path } = error as NodeJS.ErrnoException;
  if (code === undefined) throw error;
  return `which cannot be read (${code}): ${path}`;
}

/** One site may have its table as CSV, and another as Parquet, or in both formats. */
const hasTables = ({ format }: FolderRequest): boolean => isTableFormat(format);

async function packSiteTables(parent: string, { path, format }: FolderRequest): Promise<FoundFile | string> {
  const { entries, notes, strays } = await readSiteTables(parent, path, { format });
  const what = format === 'jsonl' ? `.jsonl, ${tableFileWords}` : tableFileWords;
  if (entries.length > 0) {
    return { bytes: packFolder(entries), notes: [...notesOnStrays(path, what, strays), ...notes] };
  }
  return `which has no ${what}${strays.length === 0 ? '' : `, only ${fewOf(strays)}`}`;
}

async function readSite(parent: string, request: FolderRequest): Promise<FoundFile | string> {
  const path = join(parent, request.path);
  try {
    if (hasTables(request)) return await packSiteTables(parent, request);
    const stats = statSync(path);
    if (!stats.isFile() || request.format === 'images') return (await readFolder(parent, request)) ?? 'which is gone';
    if (stats.size > limits.dataFileBytesMax) return 'which is larger than 2 GiB';
    return { bytes: packFolder([{ name: request.path, bytes: readFileSync(path) }]), notes: [] };
  } catch (error) {
    return error instanceof DatasetRefused ? `which is too large: ${error.message}` : unreadable(error);
  }
}

/** The packed sites, why they cannot be read, or undefined where `parent` does not have them. */
export async function readSites(parent: string, request: FolderRequest): Promise<FoundFile | string | undefined> {
  const root = join(parent, request.path);
  if (!existsSync(root)) return undefined;
  const folder = request.holds === 'site' ? parent : root;
  const entries: FolderEntry[] = [];
  const notes: string[] = [];
  const isData = (name: string): boolean =>
    (hasTables(request) && isTableName(name)) ||
    (request.format !== 'images' && fileEndings[request.format].test(name));
  const listSites = (): string[] => {
    const names = siteNamesIn(root, isData);
    return names.length === 0 && request.format === 'jsonl' ? inNaturalOrder(findJsonTables(root)) : names;
  };
  let totalBytes = 0;
  try {
    for (const name of request.holds === 'site' ? [request.path] : listSites()) {
      const site = await readSite(folder, { ...request, path: name });
      if (typeof site === 'string') {
        // The bytes enter the id of a run, so they must not depend on where the folder is.
        const problem = `The site is ${name}, ${site.replace(join(folder, name), () => name)}`;
        entries.push({ name, bytes: new Uint8Array(), problem });
        continue;
      }
      totalBytes += site.bytes.length;
      if (totalBytes > limits.dataFileBytesMax) return `which is larger than 2 GiB: ${root}`;
      entries.push({ name, bytes: site.bytes });
      notes.push(...site.notes);
    }
  } catch (error) {
    return unreadable(error);
  }
  return { bytes: packFolder(entries), notes };
}
