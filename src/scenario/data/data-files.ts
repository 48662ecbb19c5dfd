/**
 * Reads the data files that a scenario's sections ask for.
 *
 * A user's own file is looked for in the scenario's `dataFolder`, then in the data folders, and then beside the
 * scenario. A published file is looked for only in the data folders, which come from data-folders.ts or from the
 * caller. A missing folder or file is reported as a problem of the section that asks for it. The sections check the
 * contents of the files (`prepare`).
 *
 * A file with the name of a published file but other bytes is used, since people make splits of their own. It gets a
 * note, because figures from it are not comparable. The run's id and the trace's header hold the digest of the data
 * either way.
 */
import { constants } from 'node:fs';
import { open, readFile, type FileHandle } from 'node:fs/promises';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { checkpointFile } from '../../authoring/protocols/results/checkpoints.ts';
import type { ValueMap } from '../../kernel/codec.ts';
import { consentDateFileName, ConsentDateMissing } from '../../kernel/consent-date.ts';
import { equalBytes } from '../../kernel/encoding/bytes.ts';
import { limits } from '../../kernel/limits.ts';
import { gunzipData } from '../../platform/gunzip.ts';
import { decodeRecording, recordingName } from '../../simulator/playback/recording.ts';
import type { KeyPath, Problem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import type { FoundFile, ModelPlaces } from '../services.ts';
import { listFurtherPrograms, openProgram, warningsOfProgram, type OpenOptions } from '../subprocesses/programs.ts';
import { lastFoldersOf, splitFolders } from './data-folders.ts';
import { dataSourceOf, isModel, isPublishedFile } from './data-sources.ts';

export type DataFiles =
  | {
      readonly kind: 'read';
      readonly files: ReadonlyMap<string, Uint8Array>;
      /** Sentences that the user should read, although nothing is wrong. */
      readonly notes: readonly string[];
    }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** The sections of a scenario, and the sections of the scenarios that it submits, if these name other files. */
function sectionsWithFiles(scenario: ResolvedScenario, registry: Registry): [string, ValueMap][] {
  const filesOf = (key: string, section: ValueMap): string => String(registry.sections.get(key)?.files?.(section));
  const submitted = registry.stewardship?.simulation?.queue?.resolveSubmissions(scenario, registry) ?? [];
  const submittedSections = submitted
    .flatMap(({ sections }) => Object.entries(sections))
    .filter(([key, section]) => filesOf(key, section) !== filesOf(key, scenario.sections[key]!));
  return [...Object.entries(scenario.sections), ...submittedSections];
}

/** Names of the files that a scenario asks for. */
export function dataFileNames(scenario: ResolvedScenario, registry: Registry): string[] {
  const names = sectionsWithFiles(scenario, registry).flatMap(
    ([key, section]) => registry.sections.get(key)?.files?.(section) ?? [],
  );
  return scenario.recording === undefined ? names : [...names, recordingName];
}

type Files = ReadonlyMap<string, Uint8Array>;

interface ReadOptions
  extends OpenOptions, Pick<DataPlaces, 'mounted'>, Pick<ModelPlaces, 'isForeign' | 'isOffline' | 'tell'> {}

/**
 * Reads every file that a section of the scenario names. `place` locates a key in the scenario file. `folders` are the
 * data folders, separated as in PATH, or undefined if none is set. If a table has dates of consents, the files include
 * the day by which they are judged.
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
  const scenarioFolder = dirname(place([]).at.file);
  const dataFolder = scenario.dataFolder === undefined ? undefined : resolve(scenarioFolder, scenario.dataFolder);
  const places = { named: dataFolder, folders, beside: scenarioFolder, mounted };
  const date = new TextEncoder().encode(scenario.consentDate ?? new Date().toISOString().slice(0, 10));
  const sectionNotes: string[] = [];
  for (const [key, section] of sectionsWithFiles(scenario, registry)) {
    const definition = registry.sections.get(key);
    const nodeFiles = node === undefined ? undefined : definition?.filesOfNode?.(section, node, scenario.nodes);
    const names = nodeFiles ?? definition?.files?.(section) ?? [];
    for (const name of names) {
      const source = dataSourceOf(name);
      if (source.kind !== 'model') continue;
      const bases = dataFolder === undefined ? [scenarioFolder] : [dataFolder, scenarioFolder];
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
    sectionNotes.push(...read.notes);
    problems.push(...read.problems.map((message) => ({ ...place([key]), message: describeNeed(message, names) })));
    if (read.problems.length === 0) {
      const describe = (given: Files): string[] => {
        const input = { files: given, gunzip: gunzipData, indices: scenario.nodes };
        const missingNotes = nodeFiles === undefined ? definition?.notesOnMissingFiles?.(section, input) : [];
        return [...(missingNotes ?? []), ...(definition?.notesOnFiles?.(section, input) ?? [])];
      };
      try {
        sectionNotes.push(...describe(read.files));
      } catch (error) {
        if (!(error instanceof ConsentDateMissing)) throw error;
        files.set(consentDateFileName, date);
        sectionNotes.push(...describe(new Map([...read.files, [consentDateFileName, date]])));
      }
    }
  }
  const notes = [...notesOf(files), ...sectionNotes];
  const programProblem =
    problems.length > 0 ? undefined : await openProgram(scenario, registry, place([]).at.file, files, opening);
  if (programProblem !== undefined) problems.push({ ...programProblem, ...place(programProblem.path) });
  for (const [name, submitted] of problems.length > 0 ? [] : listFurtherPrograms(scenario, registry)) {
    const problem = await openProgram(submitted, registry, place([]).at.file, files, opening, name);
    if (problem !== undefined) {
      problems.push({ ...problem, ...place([]), message: `in the training ${submitted.name}, ${problem.message}` });
    }
  }
  notes.push(...warningsOfProgram(files));
  if (scenario.recording !== undefined) {
    const where = place(['recording']);
    const bytes = await readRecordingFile(resolve(dirname(where.at.file), scenario.recording));
    if (typeof bytes === 'string') problems.push({ ...where, message: `${scenario.recording} ${bytes}` });
    else files.set(recordingName, bytes);
  }
  return problems.length > 0 ? { kind: 'refused', problems } : { kind: 'read', files, notes };
}

/** Words a problem from `readNamedFiles`, which begins with one of `names`, as a need of the section. */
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
  /** A folder that the command line names. Files under `name/` are read only from there. */
  readonly mounted?: { readonly name: string; readonly folder: string } | undefined;
  /** The scenario's `dataFolder`, for the user's own files. */
  readonly named?: string | undefined;
  /** Data folders, separated as in PATH; undefined when none is set. */
  readonly folders: string | undefined;
  /** The folder of the scenario, for the user's own files that are in no other folder. */
  readonly beside: string;
}

/**
 * Reads the named files. For each file that cannot be read, it returns a problem that begins with the file's name. The
 * files in `optional` may be missing.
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

/**
 * Reads one file. On failure it returns the reason, worded to follow the file's name, or undefined for a missing
 * optional file.
 */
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
  const firstFolders = isOwn && named !== undefined ? [named] : [];
  const lastFolders = isOwn ? lastFoldersOf(beside) : [];
  for (const folder of [...firstFolders, ...dataFolders, ...lastFolders]) {
    const read = await readUnder(folder, name);
    if (typeof read === 'string') return read;
    if (read === undefined) continue;
    origins.set(read.bytes, resolve(folder, shownName(name)));
    const mayHide = isOwn && dataFolders.includes(folder) && resolve(folder) !== resolve(beside);
    const hiddenFile = mayHide ? await readUnder(beside, name) : undefined;
    if (hiddenFile === undefined || typeof hiddenFile === 'string' || equalBytes(hiddenFile.bytes, read.bytes)) {
      return read;
    }
    const note = `${shownName(name)} is read from ${folder}. To use the one next to the scenario, set "dataFolder: .".`;
    return { ...read, notes: [note, ...read.notes] };
  }
  if (isOptional) return undefined;
  const ownFolders = new Set([...firstFolders, ...lastFolders].map((folder) => resolve(folder)));
  const nor = isOwn ? `; nor is it in ${[...ownFolders].join(' or ')}` : '';
  if (dataFolders.length === 0) return `and no data folder is set: set ORRERY_DATA=FOLDER${advice}${nor}`;
  const which = dataFolders.length === 1 ? 'not in the data folder' : 'in none of the data folders';
  return `which is ${which} ${dataFolders.join(', ')}${advice}${nor}`;
}

/**
 * Reads a named file from one folder. A packed folder is a file in a stored run, and is packed from the real folder
 * anywhere else.
 */
async function readUnder(folder: string, name: string): Promise<FoundFile | string | undefined> {
  const bytes = await readRegularFile(join(folder, name));
  if (bytes !== undefined) return typeof bytes === 'string' ? bytes : { bytes, notes: [] };
  const source = dataSourceOf(name);
  return source.kind === 'folder' ? source.pack(folder) : undefined;
}

const chunkBytes = 1024 * 1024 * 1024;

/** A checkpoint holds up to three models, and the state of a strategy. */
const modelFileBytesMax = 12 * chunkBytes;
const isModelFile = (path: string): boolean => path.endsWith('.safetensors') || path.endsWith(checkpointFile);

/** Node reads less than 2 GiB in one call. */
async function readInChunks(file: FileHandle, size: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(size);
  for (let at = 0; ;) {
    const { bytesRead } = await file.read(bytes.subarray(at, at + chunkBytes));
    at += bytesRead;
    if (bytesRead === 0 || at === size) return bytes.subarray(0, at);
  }
}

/**
 * The bytes of a file, or why it cannot be read, or undefined if it does not exist. Devices and pipes may never end,
 * and are not read.
 */
async function readRegularFile(path: string): Promise<Uint8Array | string | undefined> {
  try {
    const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const stats = await file.stat();
      if (!stats.isFile()) {
        return `which is not a file: ${path}${stats.isDirectory() ? ' (end the path of a data folder with /)' : ''}`;
      }
      if (stats.size > chunkBytes && isModelFile(path)) {
        if (stats.size > modelFileBytesMax) return `which is larger than 12 GiB: ${path}`;
        return await readInChunks(file, stats.size);
      }
      if (stats.size > limits.dataFileBytesMax) return `which is larger than 2 GiB: ${path}`;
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

/** How to download a published file, as the end of a sentence; empty for other files. */
async function fetchAdvice(name: string, wanted: readonly string[]): Promise<string> {
  const source = dataSourceOf(name);
  const command = source.kind === 'published' ? await source.fetchCommand(wanted) : undefined;
  return command === undefined ? '' : `; \`${command}\` downloads it`;
}
