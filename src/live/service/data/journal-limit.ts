/**
 * Limits the size of a live node's journals on its disk.
 *
 * A journal is useful only as a whole, from the beginning of a life. So none is truncated: when a life has
 * written its share, the next one begins from the node's records, and the oldest journals are removed.
 */
import type { JournalEntry } from '../../node/host/journal-entry.ts';
import type { NodeWatcher } from '../../node/host/watcher.ts';
import { journalBytes, removeJournal } from '../../node/storage/journals.ts';

/**
 * The file's size is checked after a number of entries, and also after a time, because a few entries may be very large.
 */
const entriesPerLook = 64;
const lookIntervalUs = 20_000;

/** The journals of two lives are kept, and each may have twice the size of the records. */
const journalBytesPerRecordByte = 4;

export class JournalLimit implements NodeWatcher {
  readonly #folder: string;
  readonly #bytesMax: number;
  readonly #renew: (writtenBytes: number) => void;
  readonly #warn: ((line: string) => void) | undefined;
  /**
   * The journal limit of one life. It has jitter, because committee members write at similar rates and must not restart
   * together.
   */
  readonly #lifeBytesMax: number;
  #life = 0;
  #entries = 0;
  #lookedAt = 0;
  /** The size is checked only while the life is `running`. */
  #stage: 'starting' | 'restoring' | 'running' | 'full' = 'starting';
  /**
   * A journal begins with all records. It may always grow to twice that size, or a large store would restart for ever.
   */
  #restoredBytes = 0;

  /** `renew` begins the next life; `lot` is a random number in [0, 1) that differs from node to node. */
  constructor(
    folder: string,
    bytesMax: number,
    lot: number,
    renew: (writtenBytes: number) => void,
    warn?: (line: string) => void,
  ) {
    this.#folder = folder;
    this.#bytesMax = bytesMax;
    this.#renew = renew;
    this.#warn = warn;
    this.#lifeBytesMax = (bytesMax / 4) * (1 + lot);
  }

  readonly wrote = (entry: JournalEntry): void => {
    if (entry.entry === 'life') {
      this.#life = entry.incarnation;
      this.#stage = 'starting';
      this.#lookedAt = entry.at;
      this.#removeOldest();
    }
    if (entry.entry === 'input' && entry.input.event.type === 'restored') this.#stage = 'restoring';
    this.#entries += 1;
    if (this.#stage !== 'running') return;
    if (this.#entries % entriesPerLook !== 0 && entry.at - this.#lookedAt < lookIntervalUs) return;
    this.#lookedAt = entry.at;
    const bytes = journalBytes(this.#folder, this.#life) ?? 0;
    if (bytes < Math.max(this.#lifeBytesMax, 2 * this.#restoredBytes)) return;
    this.#stage = 'full';
    // An entry may be written in the middle of a step, which must end first.
    setImmediate(this.#renew, bytes);
  };

  readonly settled = (): void => {
    if (this.#stage !== 'restoring') return;
    this.#stage = 'running';
    this.#restoredBytes = journalBytes(this.#folder, this.#life) ?? 0;
    const neededBytes = journalBytesPerRecordByte * this.#restoredBytes;
    if (neededBytes <= this.#bytesMax) return;
    const cause = `each journal begins with all records, so the journals may take ${Math.ceil(neededBytes / 1_048_576)} MiB`;
    this.#warn?.(`${cause}, which is more than journalMax: raise it, or set journal to off`);
  };

  /** Deletes old journals to make room for the current life's; always keeps that of the previous life. */
  #removeOldest(): void {
    let leftBytes = this.#bytesMax / 2;
    for (let life = this.#life - 1; life >= 0; life -= 1) {
      const bytes = journalBytes(this.#folder, life);
      if (bytes === undefined) return; // Older journals were removed before.
      leftBytes -= bytes;
      if (leftBytes < 0 && life < this.#life - 1) removeJournal(this.#folder, life);
    }
  }
}
