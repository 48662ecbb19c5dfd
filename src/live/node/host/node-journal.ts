/**
 * Writes the journal of a live node, as the simulator's recorder does for all of its nodes.
 *
 * It also counts inputs and frames, and passes each entry to the node's watcher.
 */
import type { Frame } from '../../../host/frames.ts';
import type { HostedCommand } from '../../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Input } from '../../../kernel/contract.ts';
import { encodedSize } from '../../../kernel/encoding/encoded-size.ts';
import { limits } from '../../../kernel/limits.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { JournalWriter } from '../storage/node-folder.ts';
import { JournalRefused } from '../storage/refused.ts';
import type { FrameName, JournalEntry, LifeBegun, LifeEnded } from './journal-entry.ts';
import type { Origin } from './pending.ts';
import { unwatched, type NodeWatcher } from './watcher.ts';

type WithoutTime<Entry> = Entry extends unknown ? Omit<Entry, 'at'> : never;

export interface NodeCounters {
  inputs: number;
  messages: number;
  framesSent: number;
  bytesSent: number;
  readonly rejected: Map<string, number>;
}

/** Number of inputs between two snapshots: small enough to find where a replay diverged. */
const inputsPerState = 64;

/**
 * A large state is snapshotted less often, so that a step costs no more as the state grows. The interval is one input
 * for this many bytes of state.
 */
const stateBytesPerInput = 256;

/**
 * Rejections of unknown peers are journaled up to this count per reason; after that, only when the count is a power of
 * two.
 */
const strangersMax = 1_000;

export class NodeJournal {
  readonly counters: NodeCounters = { inputs: 0, messages: 0, framesSent: 0, bytesSent: 0, rejected: new Map() };
  readonly #writer: JournalWriter;
  readonly #now: () => Micros;
  readonly #watcher: NodeWatcher;
  readonly #isKept: (entry: JournalEntry) => boolean;
  #number = -1;
  /** The number of the input after which the next snapshot is due. */
  #nextState = inputsPerState - 1;
  #isOpen = true;

  constructor(
    writer: JournalWriter,
    now: () => Micros,
    life: LifeBegun,
    watcher: NodeWatcher = unwatched,
    isKept: (entry: JournalEntry) => boolean = () => true,
  ) {
    this.#isKept = isKept;
    this.#writer = writer;
    this.#now = now;
    this.#watcher = watcher;
    this.#append(life);
  }

  /** Drops the entry if the journal is closed: saves and tasks may complete after the node has died. */
  #append(entry: WithoutTime<JournalEntry>, at = this.#now()): void {
    if (!this.#isOpen) return;
    const written = { at, ...entry } as JournalEntry;
    if (this.#isKept(written)) this.#writer.append(written as unknown as Value);
    this.#watcher.wrote(written);
  }

  /** The number of the input whose step is being taken. */
  get lastInput(): number {
    return this.#number;
  }

  /** The input is written to the file before its step is taken. */
  input(input: Input, { at, cause, frame }: Origin): number {
    this.#number += 1;
    this.counters.inputs += 1;
    if (frame !== undefined) this.counters.messages += 1;
    this.#append({ entry: 'input', number: this.#number, input, cause, ...(frame === undefined ? {} : { frame }) }, at);
    this.#writer.flush();
    return this.#number;
  }

  command(command: HostedCommand, generation: number): void {
    this.#append({ entry: 'command', command: command as unknown as Value, generation });
  }

  sent({ to, key, occurrence, message, sizeBytes, plain }: Frame): void {
    this.counters.framesSent += 1;
    this.counters.bytesSent += sizeBytes;
    const content = plain === undefined ? { message } : { message: plain.message, session: plain.session };
    this.#append({ entry: 'sent', to, key, occurrence, ...content, sizeBytes });
  }

  observed(kind: string, data: ValueMap): void {
    this.#append({ entry: 'observed', kind, data });
  }

  fate({ from, incarnation, to, kind, key, occurrence }: FrameName, fate: string): void {
    this.#append({ entry: 'fate', fate, frame: { from, incarnation, to, kind, key, occurrence } });
  }

  hit(fault: string, what: string): void {
    this.#append({ entry: 'hit', fault, what });
  }

  rejected(reason: string): void {
    this.#count(reason);
    this.#append({ entry: 'rejected', reason });
  }

  #count(reason: string): number {
    const { rejected } = this.counters;
    const count = (rejected.get(reason) ?? 0) + 1;
    rejected.set(reason, count);
    return count;
  }

  /** A connection without a key of the roster was rejected. Repeated attempts must not fill the disk. */
  rejectedStranger(reason: string): void {
    const count = this.#count(reason);
    if (count <= strangersMax || Number.isInteger(Math.log2(count))) this.#append({ entry: 'rejected', reason });
    else if (this.#isOpen) this.#watcher.wrote({ at: this.#now(), entry: 'rejected', reason });
  }

  /** Writes the snapshot where one is due. */
  stepped(persist: () => Value): void {
    if (this.#number >= this.#nextState) this.#state(persist());
  }

  #state(snapshot: Value): void {
    const bytes = encodedSize(snapshot);
    this.#nextState = this.#number + Math.max(inputsPerState, Math.ceil(bytes / stateBytesPerInput));
    if (bytes <= limits.journaledSnapshotBytesMax) this.#append({ entry: 'state', snapshot });
    // A soak must see that a state keeps growing.
    else if (this.#isOpen) this.#watcher.wrote({ at: this.#now(), entry: 'state', snapshot });
  }

  /** Writes the entries of a finished step to the file. */
  settled(): void {
    this.flush();
    if (this.#isOpen) this.#watcher.settled();
  }

  /** Writes all entries so far to the file. */
  flush(): void {
    if (this.#isOpen) this.#writer.flush();
  }

  /** Writes nothing more: the node was killed. */
  cut(): void {
    this.#isOpen = false;
  }

  /** Writes the final snapshot, if any, and the `end` entry. Not called for a killed node. */
  end(how: LifeEnded['how'], words: string, snapshot: Value | undefined): void {
    try {
      if (snapshot !== undefined) this.#state(snapshot);
      this.#append({ entry: 'end', how, words });
      this.#writer.flush();
    } catch (error) {
      // Where the disk is full, the journal ends as that of a killed node does.
      if (!(error instanceof JournalRefused)) throw error;
    }
    this.#isOpen = false;
  }
}
