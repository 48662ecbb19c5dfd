/**
 * The interface through which a run hands over its trace, observations and files while it is running.
 *
 * run/execute uses only this interface, so that it needs no file system and runs in a browser. run/folder.ts is the
 * recorder that writes a folder. All calls are synchronous and cheap.
 */
import type { CheckpointFile } from '../authoring/protocols/results/checkpoints.ts';
import type { ChainName } from '../judge/trace-format.ts';
import type { TraceHashes, TraceSegment } from '../judge/trace.ts';
import type { InputEvent } from '../kernel/contract.ts';
import type { Dice } from '../kernel/draws.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { Observation } from '../kernel/properties.ts';
import type { Micros } from '../kernel/time.ts';
import type { Counters, Witness } from '../simulator/watching/recorder.ts';
import type { VerdictFile } from './folder/verdict-file.ts';

/** One input as it is in a journal. */
export interface JournalEntry {
  readonly sequence: number;
  readonly at: Micros;
  readonly mono: Micros;
  readonly node: NodeId;
  readonly dice: Dice;
  readonly event: InputEvent;
}

/** The judge's TraceWriter, as recorders see it. */
export interface TraceUnderWay {
  /** The first bytes of the file of one chain. */
  fileHead(chain: ChainName): Uint8Array;
  /** The records after the last finished segment, as a segment; undefined if no such record exists. */
  unfinished(chain: ChainName): TraceSegment | undefined;
}

export interface RunRecorder {
  openTrace(trace: TraceUnderWay): void;
  /** Takes a finished segment; to be given to the judge's TraceWriter as `onSegment`. */
  appendSegment(segment: TraceSegment): void;
  /** Appends an input to the journal. */
  appendInput(entry: JournalEntry): void;
  /** Offers an observation to the table of measures. */
  observe(observation: Observation): void;
  /** Creates a witness that is notified of everything; `lastSequence` gives the number of the trace's latest record. */
  witness?(lastSequence: () => number): Witness;
  /** Keeps the resolved scenario, as YAML text. */
  writeScenario(text: string): void;
  /** Keeps the model's safetensors bytes. */
  writeModel(bytes: Uint8Array): void;
  /**
   * Stores the newest checkpoint. The next checkpoint replaces it, unless it `stays`. Without this method a run makes
   * no checkpoints.
   */
  writeCheckpoint?(checkpoint: CheckpointFile, stays: boolean): void;
  /** Ends the recording. `hashes` come from the finished TraceWriter, and are null if no trace was opened. */
  finish(verdict: VerdictFile, hashes: TraceHashes | null): void;
  /** Discards everything that was recorded. It does nothing after `finish`. */
  abandon(): void;
}

/** Takes measurements during a run. With each observation, it gets the counters up to that moment. */
export interface RunWatch {
  observe(observation: Observation, counters: Readonly<Counters>): void;
}
