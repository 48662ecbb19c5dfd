/**
 * Copies the folders of a trainer that is hunted, so that its checkpoints and logs replace none of the user's files.
 *
 * The real path P is `top` + P in the copy. The entries beside each folder, and beside the folders above it, are links,
 * so that a path such as `../shared/model.py` is still found. A trainer that imports the Python package needs no such
 * copy, because the package makes one that also covers large folders (sdk/python/orrery_trainer/trainer_copy.py).
 */
import * as fs from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { temporaryPlace } from '../guard.ts';
import { commandWords } from './site-command.ts';

const bytesMax = 4 * 1024 * 1024 * 1024;
const entriesMax = 100_000;

/** The folders of tools are linked, because they are large and hold no work of the user's. */
const toolFolders: ReadonlySet<string> = new Set(['.git', 'node_modules', '__pycache__', '.orrery']);
/** The files by which a Python environment and the output of Orrery are known. */
const toolMarks = ['pyvenv.cfg', 'conda-meta', 'scenario.resolved.yaml', 'ledger.sqlite'];

/** Whether a folder belongs to a tool, or is a Python environment or output of Orrery. */
const isToolFolder = (path: string): boolean =>
  toolFolders.has(basename(path)) || toolMarks.some((mark) => fs.existsSync(join(path, mark)));

/** Data beyond these sizes are linked, because a trainer only reads them, and a copy would take long. */
const dataBytesMax = 64 * 1024 * 1024;
const dataFilesMax = 1_000;
const dataFolder = /^data(?:sets?)?$/iu;
/** Formats in which models are saved too, such as .npz and .h5, are not among these. */
const dataFile =
  /\.(?:[ct]sv|parquet|arrow|feather|jsonl|txt|npy|tfrecords?|jpe?g|png|tiff?|dcm|nii|wav|flac|mp[34]|gz|tar|zip)$/iu;
/** What lies beside data, and does not make their folder one of results. */
const remarkFile = /^(?:\.|readme|licen[cs]e|labels?\.|meta)/iu;

/** The folders could not be copied. The message continues a sentence whose subject is the trainer. */
export class CopyRefused extends Error {}

interface Entry {
  readonly path: string;
  /** A `link` is one of the user's. What is `linked` gets a link in the copy. */
  readonly kind: 'folder' | 'file' | 'link' | 'linked';
  readonly bytes?: number;
  readonly changedMs?: number;
}

/** The files in which Python would look for the modules that a script imports from its own or the trainer's folder. */
function listImportedFiles(script: string, code: string, folder: string): string[] {
  const statements = code.matchAll(/^(?:from +\.*(?<source>[\w.]*) +)?import +(?<names>[\w., ]+)/gmu);
  return [...statements].flatMap(({ groups: { source = '', names = '' } = {} }) => {
    const modules = names.split(',').map((name) => `${source}.${name.trim().split(' ')[0]}`);
    const paths = [source, ...modules].map((module) => module.replaceAll('.', '/'));
    const stems = paths.flatMap((path) => [join(dirname(script), path), join(folder, path)]);
    return stems.flatMap((stem) => [`${stem}.py`, join(stem, '__init__.py')]);
  });
}

/** Whether the command runs the Python package, or a script that imports it, itself or through the user's modules. */
export function importsPythonPackage(command: string, folder: string): boolean {
  if (/-m orrery_trainer\b/u.test(command)) return true;
  const words = Array.from(command.matchAll(commandWords), (match) => match[1] ?? match[2] ?? match[3]!);
  const modules = Array.from(command.matchAll(/ -m +([\w.]+)/gu), (match) => match[1]!.replaceAll('.', '/'));
  const named = [...words, ...modules.flatMap((module) => [`${module}.py`, `${module}/__main__.py`])];
  const scripts = new Set(named.filter((word) => word.endsWith('.py')).map((word) => resolve(folder, word)));
  for (const script of scripts) {
    if (!fs.existsSync(script)) continue;
    const code = fs.readFileSync(script, 'utf8');
    if (/^(?:from|import) orrery_trainer\b/mu.test(code)) return true;
    for (const file of listImportedFiles(script, code, folder)) scripts.add(file);
  }
  return false;
}

function describeEntry(path: string, entry: fs.Dirent): Entry {
  if (entry.isSymbolicLink()) return { path, kind: 'link' };
  if (entry.isDirectory()) {
    return { path, kind: isToolFolder(path) || isLargeData(path) ? 'linked' : 'folder' };
  }
  const stats = entry.isFile() ? fs.statSync(path, { throwIfNoEntry: false }) : undefined;
  if (stats === undefined || (dataFile.test(path) && stats.size > dataBytesMax)) return { path, kind: 'linked' };
  return { path, kind: 'file', bytes: stats.size, changedMs: stats.mtimeMs };
}

/** Whether a folder is large, and its name or those of its files show that it holds data. Reads only its first files. */
function isLargeData(folder: string): boolean {
  const hasNameOfData = dataFolder.test(basename(folder));
  const folders = [folder];
  let files = 0;
  let bytes = 0;
  for (const inner of folders) {
    for (const entry of fs.readdirSync(inner, { withFileTypes: true })) {
      const path = join(inner, entry.name);
      if (entry.isDirectory()) folders.push(path);
      if (!entry.isFile()) continue;
      const size = fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0;
      if (!hasNameOfData && !dataFile.test(entry.name) && !remarkFile.test(entry.name)) return false;
      files += 1;
      bytes += size;
      if (files > dataFilesMax || bytes > dataBytesMax) return true;
    }
  }
  return false;
}

/** The folders with all that they contain, each folder before its entries. */
function listEntries(folders: readonly string[]): Entry[] {
  const entries = new Map(folders.map((path): [string, Entry] => [path, { path, kind: 'folder' }]));
  let bytes = 0;
  for (const { path, kind } of entries.values()) {
    if (kind !== 'folder') continue;
    for (const found of fs.readdirSync(path, { withFileTypes: true })) {
      const entry = describeEntry(join(path, found.name), found);
      if (!entries.has(entry.path)) entries.set(entry.path, entry);
      bytes += entry.bytes ?? 0;
    }
    if (bytes > bytesMax || entries.size > entriesMax) {
      throw new CopyRefused('has more than 4 GiB or 100,000 files: move large data into a folder named data');
    }
  }
  return [...entries.values()];
}

function linkNeighbours(folder: string, top: string): void {
  for (let inner = folder; inner !== dirname(inner); inner = dirname(inner)) {
    const outer = dirname(inner);
    // A folder above the user's own may be closed to listing, and then holds nothing that a trainer could look for.
    for (const name of fs.globSync(['*', '.*'], { cwd: outer })) {
      const path = join(outer, name);
      if (fs.lstatSync(top + path, { throwIfNoEntry: false }) === undefined) fs.symlinkSync(path, top + path);
    }
  }
}

/** The latest copy. The cells of a study use it again, as long as the user's files are unchanged. */
let latest: { readonly listing: string; readonly top: string } | undefined;

function makeCopy(folders: readonly string[]): string {
  const entries = listEntries(folders);
  const listing = JSON.stringify(entries);
  if (latest?.listing === listing) return latest.top;

  const top = temporaryPlace('trainer-folder').path;
  for (const { path, kind } of entries) if (kind === 'folder') fs.mkdirSync(top + path, { recursive: true });
  for (const { path, kind } of entries) {
    if (kind === 'file') fs.copyFileSync(path, top + path, fs.constants.COPYFILE_FICLONE);
    // A link or a linked folder that contains a site has been made as a folder, and gets its entries as neighbours.
    else if (!fs.existsSync(top + path)) fs.symlinkSync(kind === 'link' ? fs.readlinkSync(path) : path, top + path);
  }
  for (const folder of folders) linkNeighbours(folder, top);
  latest = { listing, top };
  return top;
}

/** Copies the folders, which have absolute paths, and gives `top`. Throws `CopyRefused`. */
export function copyFolders(folders: readonly string[]): string {
  try {
    return makeCopy(folders);
  } catch (error) {
    const why = error instanceof CopyRefused ? error.message : `cannot be copied (${(error as Error).message})`;
    const otherwise = 'ORRERY_ALLOW_WRITES=1 starts it among your real files';
    throw new CopyRefused(`runs in a copy of its folder here, and that folder ${why}. ${otherwise}`);
  }
}
