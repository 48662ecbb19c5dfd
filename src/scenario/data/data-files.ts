/**
 * The data files that a scenario's sections ask for.
 *
 * A file of one's own is looked for where the scenario says (`dataFolder`), then in the data folders, then from the
 * scenario's folder; published ones are in data folders alone. Those are the folders of data-folders.ts or what the
 * caller names. A missing folder or file is a problem of the scenario's section that asks for it. What is inside the
 * files is for the sections to judge (`prepare`).
 *
 * A file that has the name of a published one and other bytes is used, since people make splits of
 * their own, and is noted: figures from it are not comparable. The run's id and the trace's header
 * hold the digest of the data either way.
 */
import { constants } from 'node:fs';
import { open, readFile, type FileHandle } from 'node:fs/promises';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { checkpointFile } from '../../authoring/protocols/results/checkpoints.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { decodeRecording, recordingName } from '../../simulator/playback/recording.ts';
import type { KeyPath, Problem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import type { FoundFile, ModelPlaces } from '../services.ts';
import { openProgram, warningsOfProgram, type OpenOptions } from '../subprocesses/programs.ts';
import { lastFoldersOf, splitFolders } from './data-folders.ts';
import { dataSourceOf, isModel, isPublishedFile } from './data-sources.ts';

export type DataFiles =
  | {
      readonly kind: 'read';
      readonly files: ReadonlyMap<string, Uint8Array>;
      /** What the user should know although nothing is wrong, a sentence each. */
      readonly notes: readonly string[];
    }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** The sections of a scenario, and those of the scenarios that it submits if they name other files. */
function sectionsWithFiles(scenario: ResolvedScenario, registry: Registry): [string, ValueMap][] {
  const filesOf = (key: string, section: ValueMap): string => String(registry.sections.get(key)?.files?.(section));
  const submitted = registry.stewardship?.simulation?.queue?.resolveSubmissions(scenario, registry) ?? [];
  const others = submitted
    .flatMap(({ sections }) => Object.entries(sections))
    .filter(([key, section]) => filesOf(key, section) !== filesOf(key, scenario.sections[key]!));
  return [...Object.entries(scenario.sections), ...others];
}

/** Names of the files that a scenario asks for. */
export function dataFileNames(scenario: ResolvedScenario, registry: Registry): string[] {
  const names = sectionsWithFiles(scenario, registry).flatMap(
    ([key, section]) => registry.sections.get(key)?.files?.(section) ?? [],
  );
  return scenario.recording === undefined ? names : [...names, recordingName];
}

interface ReadOptions
  extends OpenOptions, Pick<DataPlaces, 'mounted'>, Pick<ModelPlaces, 'isForeign' | 'isOffline' | 'tell'> {}

/**
 * Reads every file that a section of the scenario names. `place` says where a key is in the
 * scenario file; `folders` are separated as in PATH, and undefined when none is set.
 */
export async function readDataFiles(
  scenario: ResolvedScenario,
  registry: Registry,
  place: (path: KeyPath) => Pick<Problem, 'at' | 'path'>,
  folders: string | undefined,
  { mounted, isForeign = false, isOffline = false, tell, ...opening }: ReadOptions = {},
): Promise<DataFiles> {
  const { node } = opening;
  const files = new Map<string, Uint8Array>();
  const problems: Problem[] = [];
  const own = dirname(place([]).at.file);
  const named = scenario.dataFolder === undefined ? undefined : resolve(own, scenario.dataFolder);
  const places = { named, folders, beside: own, mounted };
  const said: string[] = [];
  for (const [key, section] of sectionsWithFiles(scenario, registry)) {
    const definition = registry.sections.get(key);
    const nodeFiles = node === undefined ? undefined : definition?.filesOfNode?.(section, node, scenario.nodes);
    const names = nodeFiles ?? definition?.files?.(section) ?? [];
    for (const name of names) {
      const source = dataSourceOf(name);
      if (source.kind !== 'model') continue;
      const bases = named === undefined ? [own] : [named, own];
      const model = await source.read(nodeFiles === undefined, {
        bases,
        isForeign,
        isOffline,
        tell,
        signal: opening.signal,
      });
      if (typeof model === 'string') problems.push({ ...place([key]), message: model });
      else files.set(name, model);
    }
    const read = await readNamedFiles(
      names.filter((name) => !isModel(name)),
      places,
      definition?.optionalFiles?.(section),
    );
    for (const [name, bytes] of read.files) files.set(name, bytes);
    said.push(...read.notes);
    problems.push(...read.problems.map((message) => ({ ...place([key]), message: describeNeed(message, names) })));
    if (read.problems.length === 0) {
      const { nodes: indices, siteRules, draws: edition } = scenario;
      const input = { files: read.files, gunzip: gunzipData, indices, siteRules, edition };
      if (nodeFiles === undefined) said.push(...(definition?.notesOnMissingFiles?.(section, input) ?? []));
      said.push(...(definition?.notesOnFiles?.(section, input) ?? []));
    }
  }
  const notes = [...notesOf(files), ...said];
  const unopened =
    problems.length > 0 ? undefined : await openProgram(scenario, registry, place([]).at.file, files, opening);
  if (unopened !== undefined) problems.push({ ...unopened, ...place(unopened.path) });
  notes.push(...warningsOfProgram(files));
  if (scenario.recording !== undefined) {
    const where = place(['recording']);
    const bytes = await readRecordingFile(resolve(dirname(where.at.file), scenario.recording));
    if (typeof bytes === 'string') problems.push({ ...where, message: `${scenario.recording} ${bytes}` });
    else files.set(recordingName, bytes);
  }
  return problems.length > 0 ? { kind: 'refused', problems } : { kind: 'read', files, notes };
}

/** `problem` is one of `readNamedFiles`, and so begins with one of the names. */
function describeNeed(problem: string, names: readonly string[]): string {
  const source = names.map((name) => dataSourceOf(name)).find(({ name }) => problem.startsWith(`${name}, `));
  return `needs the ${source?.kind === 'folder' ? 'folder' : 'data file'} ${problem}`;
}

/** The bytes of a recording, or what is wrong with the file, as the end of a sentence. */
async function readRecordingFile(path: string): Promise<Uint8Array | string> {
  try {
    const bytes = await readFile(path);
    return decodeRecording(bytes) === undefined ? 'is not a recording that this version can read' : bytes;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`;
  }
}

/** Where files are looked for, first to last. */
export interface DataPlaces {
  /** A folder that the command line names: files under `name/` are read from it alone. */
  readonly mounted?: { readonly name: string; readonly folder: string } | undefined;
  /** The folder that a scenario names for files of one's own. */
  readonly named?: string | undefined;
  /** Data folders, separated as in PATH; undefined when none is set. */
  readonly folders: string | undefined;
  /** The folder of the scenario, for files of one's own that are in no other. */
  readonly beside: string;
}

/**
 * The files of some names, and of each that cannot be read why, in words that begin with its name. `optional` ones may
 * be missing.
 */
export async function readNamedFiles(
  names: readonly string[],
  places: DataPlaces,
  optional: readonly string[] = [],
): Promise<{
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly problems: readonly string[];
  readonly notes: readonly string[];
}> {
  const files = new Map<string, Uint8Array>();
  const problems: string[] = [];
  const notes: string[] = [];
  for (const name of names) {
    const read = await readDataFile(name, places, await fetchAdvice(name, names), optional.includes(name));
    if (read === undefined) continue;
    if (typeof read === 'string') {
      problems.push(`${shownName(name)}, ${read}`);
      continue;
    }
    files.set(name, read.bytes);
    notes.push(...read.notes);
  }
  return { files, problems, notes };
}

const origins = new WeakMap<Uint8Array, string>();

/** The absolute path of the file or folder from which data were read. */
export const findOrigin = (bytes: Uint8Array): string | undefined => origins.get(bytes);

/** A file or folder as the scenario names it. */
const shownName = (name: string): string => dataSourceOf(name).name;

function notesOf(files: ReadonlyMap<string, Uint8Array>): string[] {
  return [...files].flatMap(([name, bytes]) => {
    const source = dataSourceOf(name);
    if (source.kind !== 'published' || source.matches(bytes)) return [];
    return [`${name} is not the published file (${source.about}): its checksum differs.`];
  });
}

/** A file, or why there is none, in words that go on from its name; undefined for an optional one that is nowhere. */
async function readDataFile(
  name: string,
  { mounted, named, folders, beside }: DataPlaces,
  advice: string,
  isOptional: boolean,
): Promise<FoundFile | string | undefined> {
  if (
    isAbsolute(name) ||
    shownName(name)
      .split('/')
      .some((part) => part === '' || part === '..')
  ) {
    return 'which is not a path under a data folder';
  }
  if (mounted !== undefined && name.startsWith(`${mounted.name}/`)) {
    const read = await readUnder(mounted.folder, name.slice(mounted.name.length + 1));
    return read ?? (isOptional ? undefined : `which is not in ${mounted.folder}`);
  }
  const dataFolders = splitFolders(folders);
  const isOwn = !isPublishedFile(name);
  const first = isOwn && named !== undefined ? [named] : [];
  const last = isOwn ? lastFoldersOf(beside) : [];
  for (const folder of [...first, ...dataFolders, ...last]) {
    const read = await readUnder(folder, name);
    if (typeof read === 'string') return read;
    if (read === undefined) continue;
    origins.set(read.bytes, resolve(folder, shownName(name)));
    const mayHide = isOwn && dataFolders.includes(folder) && resolve(folder) !== resolve(beside);
    const other = mayHide ? await readUnder(beside, name) : undefined;
    if (other === undefined || typeof other === 'string' || equalBytes(other.bytes, read.bytes)) return read;
    const note = `${shownName(name)} is read from ${folder}. To use the one next to the scenario, set "dataFolder: .".`;
    return { ...read, notes: [note, ...read.notes] };
  }
  if (isOptional) return undefined;
  const own = new Set([...first, ...last].map((folder) => resolve(folder)));
  const nor = isOwn ? `; nor is it in ${[...own].join(' or ')}` : '';
  if (dataFolders.length === 0) return `and no data folder is set: set ORRERY_DATA=FOLDER${advice}${nor}`;
  const which = dataFolders.length === 1 ? 'not in the data folder' : 'in none of the data folders';
  return `which is ${which} ${dataFolders.join(', ')}${advice}${nor}`;
}

/**
 * The file of a name in one folder. A packed folder is a file in a stored run, and is made from the folder anywhere
 * else.
 */
async function readUnder(folder: string, name: string): Promise<FoundFile | string | undefined> {
  const bytes = await readRegularFile(join(folder, name));
  if (bytes !== undefined) return typeof bytes === 'string' ? bytes : { bytes, notes: [] };
  const source = dataSourceOf(name);
  return source.kind === 'folder' ? source.pack(folder) : undefined;
}

/** Larger files are refused before they fill the memory. */
const fileBytesMax = 1024 * 1024 * 1024;

/** A checkpoint holds up to three models, and the state of a strategy. */
const modelFileBytesMax = 12 * fileBytesMax;
const isOfModel = (path: string): boolean => path.endsWith('.safetensors') || path.endsWith(checkpointFile);

/** Node reads less than 2 GiB in one call. */
async function readInChunks(file: FileHandle, size: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(size);
  for (let at = 0; ;) {
    const { bytesRead } = await file.read(bytes.subarray(at, at + fileBytesMax));
    at += bytesRead;
    if (bytesRead === 0 || at === size) return bytes.subarray(0, at);
  }
}

/**
 * The bytes of a file, why it cannot be read, or undefined where there is none. Devices and pipes may never end, and
 * are not read.
 */
async function readRegularFile(path: string): Promise<Uint8Array | string | undefined> {
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = await file.stat();
      if (!stats.isFile()) {
        return `which is not a file: ${path}${stats.isDirectory() ? ' (end the path of a data folder with /)' : ''}`;
      }
      if (stats.size > fileBytesMax && isOfModel(path)) {
        if (stats.size > modelFileBytesMax) return `which is larger than 12 GiB: ${path}`;
        return await readInChunks(file, stats.size);
      }
      if (stats.size > fileBytesMax) return `which is larger than 1 GiB: ${path}`;
      return await file.readFile();
    } finally {
      await file.close();
    }
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code === 'ENOENT' || code === 'ENOTDIR' ? undefined : `which cannot be read (${code}): ${path}`;
  }
}

/** How to get a published file, as the end of a sentence; empty for any other. */
async function fetchAdvice(name: string, wanted: readonly string[]): Promise<string> {
  const source = dataSourceOf(name);
  const command = source.kind === 'published' ? await source.fetchCommand(wanted) : undefined;
  return command === undefined ? '' : `; \`${command}\` downloads it`;
}
