/**
 * Writes the folder of a run.
 *
 * The folder is claimed before the run begins, so that one that cannot be written is reported at once; it is filled
 * while the run goes on, with bounded memory, and is moved into place when the verdict is written. The caller that
 * opens one must end it by `finish` or `abandon`. Reading is in folder/open.ts.
 */
import { appendFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import type { CheckpointFile } from '../authoring/protocols/results/checkpoints.ts';
import type { RunStatistics } from '../authoring/protocols/results/statistics.ts';
import type { MeasureSource } from '../judge/measures.ts';
import type { ChainName } from '../judge/trace-format.ts';
import type { TraceHashes, TraceSegment } from '../judge/trace.ts';
import { assert } from '../kernel/assert.ts';
import type { Observation } from '../kernel/properties.ts';
import { BatchFile } from '../platform/batch-file.ts';
import { maskFinding } from '../platform/masking.ts';
import { orRefuse } from '../platform/refused.ts';
import { writeCheckpointFiles } from './folder/checkpoint-files.ts';
import { EventWriter } from './folder/event-writer.ts';
import { JournalWriter } from './folder/journal.ts';
import { MeasuresTable } from './folder/measures-table.ts';
import { RunPlace, runFiles, type Settled } from './folder/place.ts';
import { removeProgress, writeProgress } from './folder/progress-file.ts';
import { TraceFiles } from './folder/trace-files.ts';
import type { VerdictFile } from './folder/verdict-file.ts';
import type { JournalEntry, RunRecorder, TraceUnderWay } from './recorder.ts';
import type { RunProgress } from './result.ts';

export interface RunFolderOptions {
  /** The folder of the run; its parents are created. */
  readonly path: string;
  /** Symbolic links that are pointed at the run when it has ended (see place.ts). */
  readonly latest?: string;
  readonly newest?: string;
  /** The columns of measures.csv. */
  readonly measures: readonly MeasureSource[];
}

const msBetweenShown = 400;

/** The interval after a progress update is at least this multiple of the time that the update took. */
const restPerWork = 50;

/** The recorder that keeps a run as a folder. Each method is described at `RunRecorder`. */
export class RunFolder implements RunRecorder {
  readonly #place: RunPlace;
  readonly #journal: JournalWriter;
  readonly #measures: MeasuresTable;
  readonly #traces = new Map<ChainName, TraceFiles>();
  #trace: TraceUnderWay | undefined;
  #events: { readonly file: BatchFile; readonly writer: EventWriter } | undefined;
  #nextShownMs = 0;
  #ended = false;

  /** Creates DIR.tmp. Throws `FolderRefused`, after which nothing is left behind. */
  constructor({ path, latest, newest, measures }: RunFolderOptions) {
    this.#place = new RunPlace(path, latest, newest);
    let journal: JournalWriter | undefined;
    try {
      journal = new JournalWriter(this.#place.pathOf(runFiles.journal));
      this.#journal = journal;
      this.#measures = new MeasuresTable(this.#place.pathOf(runFiles.measures), measures);
    } catch (error) {
      journal?.abandon();
      this.#place.leave();
      throw error;
    }
  }

  /** The final, absolute path of the folder. */
  get path(): string {
    return this.#place.path;
  }

  openTrace(trace: TraceUnderWay): void {
    this.#trace = trace;
    for (const chain of ['trace', 'observations'] as const) {
      this.#traces.set(chain, new TraceFiles((name) => this.#place.pathOf(name), chain, trace.fileHead(chain)));
    }
  }

  appendSegment(segment: TraceSegment): void {
    const files = this.#traces.get(segment.chain);
    assert(files !== undefined, 'openTrace comes before the first segment');
    files.append(segment);
  }

  appendInput(entry: JournalEntry): void {
    this.#journal.append(entry);
  }

  observe(observation: Observation): void {
    this.#measures.observe(observation);
  }

  witness(lastSequence: () => number): EventWriter {
    // This file shows which nodes communicated, so it is as private as the journal.
    const file = new BatchFile(this.#place.pathOf(runFiles.events), 0o600);
    this.#events = { file, writer: new EventWriter(file, lastSequence) };
    return this.#events.writer;
  }

  /**
   * Makes everything written so far readable, a few times a second, so that the run can be inspected while it is
   * running.
   */
  show({ virtualUs, events: inputs, findings = () => [] }: RunProgress): void {
    const beganMs = performance.now();
    const trace = this.#traces.get('trace');
    const observations = this.#traces.get('observations');
    if (
      beganMs < this.#nextShownMs ||
      trace === undefined ||
      observations === undefined ||
      this.#events === undefined
    ) {
      return;
    }
    const { file, writer } = this.#events;
    const progress = {
      at: virtualUs,
      inputs,
      events: { bytes: file.flush(), ending: writer.ending() },
      trace: trace.soFar(this.#trace!.unfinished('trace')),
      observations: observations.soFar(this.#trace!.unfinished('observations')),
      journal: this.#journal.soFar(),
      measures: this.#measures.soFar(),
      findings: findings().map(maskFinding),
    };
    try {
      writeProgress((name) => this.#place.pathOf(name), runFiles.progress, progress);
    } catch {
      // Observers then see an earlier moment; the run itself does not need this file, and must not end because of it.
    }
    const endMs = performance.now();
    this.#nextShownMs = endMs + Math.max(msBetweenShown, (endMs - beganMs) * restPerWork);
  }

  writeScenario(text: string): void {
    this.#write(runFiles.scenario, text);
  }

  /**
   * Writes a copy of an input file of the run, by its path in the folder. As private as the trace, which reveals as
   * much.
   */
  writeInput(name: string, bytes: Uint8Array): void {
    const path = this.#place.pathOf(name);
    orRefuse('write', path, () => {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, bytes, { mode: 0o600 });
    });
  }

  writeRoster(text: string): void {
    this.#write(runFiles.roster, text);
  }

  writeRecording(bytes: Uint8Array): void {
    this.#writePieces(runFiles.recording, [bytes]);
  }

  writeModel(...pieces: Uint8Array[]): void {
    this.#writePieces(runFiles.model, pieces);
  }

  /** Writes a CSV file, from the pieces of its text. */
  writeTable(name: 'dealtRows' | 'attendance', pieces: readonly Uint8Array[] | undefined): void {
    if (pieces !== undefined) this.#writePieces(runFiles[name], pieces);
  }

  writeArtifact(document: object): void {
    this.#write(runFiles.artifact, `${JSON.stringify(document, null, 2)}\n`);
  }

  writeMetrics(document: object): void {
    this.#write(runFiles.metrics, `${JSON.stringify(document, null, 2)}\n`);
  }

  /** `trace` is the hash of the run's trace, by which a reader knows that the file belongs to the run. */
  writeMerges(trace: string, merges: object): void {
    this.#write(runFiles.merges, `${JSON.stringify({ format: 1, trace, ...merges }, null, 2)}\n`);
  }

  writeStatistics({ document, lines }: RunStatistics): void {
    this.#write(runFiles.statistics, `${JSON.stringify(document, null, 2)}\n`);
    this.#write(runFiles.statisticsText, `${lines.join('\n')}\n`);
  }

  writeCheckpoint(checkpoint: CheckpointFile, stays: boolean): void {
    writeCheckpointFiles(this.writtenPath, checkpoint, stays);
  }

  /** A model or a list of rows may reveal personal data, so only the user may read it. */
  #writePieces(name: string, pieces: readonly Uint8Array[]): void {
    const path = this.#place.pathOf(name);
    orRefuse('write', path, () => writeFileSync(path, '', { mode: 0o600 }));
    for (const piece of pieces) orRefuse('write', path, () => appendFileSync(path, piece));
  }

  #write(name: string, content: string | Uint8Array): void {
    const path = this.#place.pathOf(name);
    orRefuse('write', path, () => writeFileSync(path, content));
  }

  /**
   * Writes the verdict and puts the folder in its place. `hashes` are those of the finished
   * TraceWriter, null where no trace was opened. Throws `FolderRefused`.
   */
  finish(verdict: VerdictFile, hashes: TraceHashes | null): void {
    this.close(verdict, hashes);
    this.settle();
  }

  /** The first half of `finish`: completes every file under `writtenPath`. On failure the folder is removed. */
  close(verdict: VerdictFile, hashes: TraceHashes | null): void {
    assert(!this.#ended, 'a run folder is finished once');
    assert(hashes !== null || this.#traces.size === 0, 'an opened trace is closed with its hashes');
    this.#orAbandon(() => {
      for (const [chain, files] of this.#traces) files.close(hashes![chain]);
      this.#journal.close();
      this.#measures.close();
      this.#events?.writer.close();
      this.#write(runFiles.verdict, `${JSON.stringify(verdict, null, 2)}\n`);
      // Only after the verdict is written: the folder of a killed run needs one of the two files to be readable.
      removeProgress(this.#place.pathOf(runFiles.progress));
    });
  }

  /** Where the files are until the folder is moved into place. */
  get writtenPath(): string {
    return this.#place.temporaryPath;
  }

  /**
   * The second half of `finish`: moves the folder to its final path, or next to it if an earlier run must stay. A
   * complete run is never discarded: if it cannot be moved, it stays where it was written, and the next command tries
   * again.
   */
  settle(): Settled {
    assert(!this.#ended, 'a run folder is finished once');
    this.#ended = true;
    return this.#place.settle();
  }

  #orAbandon(work: () => void): void {
    try {
      work();
    } catch (error) {
      this.abandon();
      throw error;
    }
  }

  abandon(): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#journal.abandon();
    this.#measures.abandon();
    this.#events?.writer.abandon();
    for (const files of this.#traces.values()) files.abandon();
    this.#place.leave();
  }
}
