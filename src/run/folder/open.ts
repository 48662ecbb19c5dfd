/**
 * Opens the folder of a finished run, for replay and for users' tools.
 *
 * The folder may be half copied, edited or not a run at all, and each of these has its own error message. Hashes are
 * not checked on opening: `verify` does that, and replay must be able to open an edited trace in order to name the
 * record at fault.
 */
import { existsSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { contradiction, parseSegmentTable, type SegmentTable } from '../../judge/segment-table.ts';
import { TraceOfOtherFormat, TraceRefused, type ChainName } from '../../judge/trace-format.ts';
import { TraceReader, type ByteSource } from '../../judge/trace-reader.ts';
import type { Sha256 } from '../../kernel/storage/blobs.ts';
import { decodeText } from '../../kernel/text/text-encoding.ts';
import { FolderRefused, orRefuse } from '../../platform/refused.ts';
import { shellWord } from '../../platform/user-shell.ts';
import type { EventSource } from './event-reader.ts';
import { runFiles } from './place.ts';
import { locateRunFile, openRunFile, traceFileNames, type ReadingWatch } from './trace-files.ts';
import { parseVerdictFile, type VerdictFile } from './verdict-file.ts';

/** One chain of a stored run. */
export interface StoredTrace {
  readonly reader: TraceReader;
  readonly table: SegmentTable;
  /** Reads everything and says in words what contradicts the table; undefined when nothing does. */
  verify(): string | undefined;
}

export interface OpenRun {
  readonly path: string;
  readonly verdict: VerdictFile;
  /** The resolved scenario as YAML text. */
  readonly scenario: string;
  /** null where the run has none, `trace=-`. */
  readonly trace: StoredTrace | null;
  readonly observations: StoredTrace | null;
  /** This path ends in `.gz` if the journal is compressed. `linesOf` reads both forms. */
  readonly journalPath: string;
  /** Closes the files that readers hold. */
  close(): void;
}

/** The command that reruns or explains the scenario of a stored run with this version of Orrery. */
export const againLine = (folder: string, verb: 'run' | 'why' = 'run'): string =>
  `npx orrery ${verb} ${shellWord(join(folder, runFiles.scenario))}`;

/**
 * Throws `FolderRefused` for a run of the world `direct`, with the command that simulates it. `purpose` is what the
 * caller would do with the run's steps, such as `show`.
 */
export function refuseDirectRun({ world }: Pick<VerdictFile, 'world'>, folder: string, purpose: string): void {
  if (world !== 'direct') return;
  const reason = `${folder} ran in the world direct, which records no steps or messages to ${purpose}`;
  throw new FolderRefused(`${reason}. Simulate it first: ${againLine(folder)} --world sim`, folder);
}

export interface OpenOptions {
  readonly sha256: Sha256;
  /** Whether a run that was cut short is accepted. */
  readonly acceptPartial?: boolean;
  /** Whether the folder has not been moved into place yet: only its own writer reads it then. */
  readonly isBeingWritten?: boolean;
  /** Called with the progress of reading the trace. */
  readonly onRead?: ReadingWatch;
}

/** Opens a run folder or a link to one. Throws `FolderRefused`. */
export function openRunFolder(path: string, options: OpenOptions): OpenRun {
  const { acceptPartial = false, isBeingWritten = false } = options;
  const folder = existingFolder(path, isBeingWritten);
  const verdict = readVerdict(folder);
  if (verdict.partial === true && !acceptPartial) {
    throw new FolderRefused(`${path} is a partial run: it was cut short and has no end to compare with`, path);
  }
  const sources: EventSource[] = [];
  const close = () => sources.forEach((source) => source.close());
  try {
    const hasTrace = verdict.trace !== '-';
    return {
      path: folder,
      verdict,
      scenario: readText(folder, runFiles.scenario),
      trace: hasTrace ? openTrace(folder, 'trace', options, sources) : null,
      observations: hasTrace ? openTrace(folder, 'observations', { sha256: options.sha256 }, sources) : null,
      journalPath: present(folder, runFiles.journal),
      close,
    };
  } catch (error) {
    close();
    throw error;
  }
}

function existingFolder(path: string, isBeingWritten: boolean): string {
  const found = orRefuse('open', path, () => statSync(path, { throwIfNoEntry: false }));
  if (found === undefined) {
    const hint = existsSync(`${path}.tmp`) ? `, but ${path}.tmp does: that run never ended` : '';
    throw new FolderRefused(`${path} does not exist${hint}`, path);
  }
  if (!found.isDirectory()) throw new FolderRefused(`${path} is not a folder`, path);
  const real = realpathSync(path);
  if (isBeingWritten || !real.endsWith('.tmp')) return real;
  throw new FolderRefused(`${path} belongs to a run that never ended, or is still going on`, path);
}

function present(folder: string, name: string): string {
  const path = locateRunFile(join(folder, name));
  if (existsSync(path)) return path;
  if (name === runFiles.verdict) throw new FolderRefused(`${folder} is not a run: it has no ${name}`, folder);
  throw new FolderRefused(`${folder} is not a whole run: ${name} is missing`, folder);
}

function readText(folder: string, name: string): string {
  const path = present(folder, name);
  return orRefuse('read', path, () => decodeText(readFileSync(path)).text);
}

function readVerdict(folder: string): VerdictFile {
  const parsed = parseVerdictFile(readText(folder, runFiles.verdict));
  if ('verdict' in parsed) return parsed.verdict;
  throw new FolderRefused(
    `${join(folder, runFiles.verdict)} is not a verdict of this version: ${parsed.wrong}`,
    folder,
  );
}

/** Opens one chain; its file is added to `sources`, which the caller closes. */
function openTrace(
  folder: string,
  chain: ChainName,
  { sha256, onRead }: Pick<OpenOptions, 'sha256' | 'onRead'>,
  sources: EventSource[],
): StoredTrace {
  const path = present(folder, traceFileNames[chain].records);
  const source = openRunFile(path, onRead);
  sources.push(source);
  return storedTraceOf(source, readText(folder, traceFileNames[chain].segments), chain, sha256);
}

/** Opens a chain from its records and the text of its table. Throws `FolderRefused` for invalid data. */
export function storedTraceOf(
  source: ByteSource & { readonly path: string },
  tableText: string,
  chain: ChainName,
  sha256: Sha256,
): StoredTrace {
  const { path } = source;
  try {
    const table = parseSegmentTable(tableText);
    const reader = new TraceReader(source, sha256);
    if (reader.chain !== chain) throw new TraceRefused(`it holds the ${reader.chain}`);
    const stated = table.segments.reduce((sum, segment) => sum + segment.bytes, reader.recordsAt);
    if (source.length < stated) throw new TraceRefused(`it is truncated: ${source.length} bytes of ${stated}`);
    return { reader, table, verify: () => contradiction(table, reader.index()) };
  } catch (error) {
    if (error instanceof TraceOfOtherFormat) {
      const folder = dirname(path);
      const advice = `open it with the Orrery that made it, or run it again with this one: ${againLine(folder)}`;
      throw new FolderRefused(`${folder} cannot be read: ${error.message}; ${advice}`, path, error);
    }
    if (error instanceof TraceRefused) throw new FolderRefused(`cannot use ${path}: ${error.message}`, path, error);
    throw error;
  }
}
