/** Opens the folder of a simulated run in progress, up to its last progress update (progress-file.ts). */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ChainName } from '../../judge/trace-format.ts';
import type { Sha256 } from '../../kernel/storage/blobs.ts';
import { orRefuse } from '../../platform/refused.ts';
import { JoinedBytes } from '../joined-bytes.ts';
import { EventReader } from './event-reader.ts';
import { storedTraceOf, type StoredTrace } from './open.ts';
import { runFiles } from './place.ts';
import { readProgress, type PartOfFile, type RunProgressFile } from './progress-file.ts';
import { FileSource, traceFileNames } from './trace-files.ts';

export interface UnfinishedRun {
  readonly progress: RunProgressFile;
  /** The resolved scenario as YAML text. */
  readonly scenario: string;
  readonly trace: StoredTrace;
  readonly observations: StoredTrace;
  readonly events: EventReader;
  /** Closes the files of both traces; `events` must be closed separately. */
  close(): void;
}

/** Throws `FolderRefused`, also where the run has ended meanwhile. */
export function openUnfinished(folder: string, sha256: Sha256): UnfinishedRun {
  const progress = readProgress(join(folder, runFiles.progress));
  const sources: FileSource[] = [];
  const partOf = (name: string, { bytes, ending }: PartOfFile, kept = sources): JoinedBytes => {
    const source = new FileSource(join(folder, name));
    kept.push(source);
    return new JoinedBytes(source, bytes, ending);
  };
  const close = (): void => sources.forEach((source) => source.close());
  const traceOf = (chain: ChainName): StoredTrace => {
    const { records, segments } = traceFileNames[chain];
    const table = partOf(segments, progress[chain].segments);
    return storedTraceOf(
      partOf(records, progress[chain].records),
      new TextDecoder().decode(table.read(0, table.length)),
      chain,
      sha256,
    );
  };
  try {
    const path = join(folder, runFiles.scenario);
    const scenario = orRefuse('read', path, () => readFileSync(path, 'utf8'));
    const trace = traceOf('trace');
    const observations = traceOf('observations');
    const events = new EventReader(partOf(runFiles.events, progress.events, []));
    return { progress, scenario, trace, observations, events, close };
  } catch (error) {
    close();
    throw error;
  }
}
