/**
 * Simulates disk faults on a healthy disk: damaged, full, slow or stalled.
 *
 * Saves reach the store in the order in which they were requested. A save that a stalled or slow disk delays
 * is not yet in the store: a process that is killed meanwhile loses it, as with a real disk.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import { blobsNamedBy, type PutBlob, type ReadBlob, type Restored, type RecordStore } from './node-folder.ts';
import { SaveFailed } from './save-failed.ts';

/** Resolves after some milliseconds. */
export type Wait = (milliseconds: number) => Promise<void>;

const waitForReal: Wait = (milliseconds) => new Promise((resolve) => setTimeout(resolve, milliseconds));

export class FaultyRecords implements RecordStore {
  readonly #records: RecordStore;
  readonly #wait: Wait;
  /** Settles when the last requested save may go to the store. */
  #turn: Promise<void> = Promise.resolve();
  #stall: { readonly ended: Promise<void>; readonly end: () => void } | undefined;

  /**
   * Whether the record of a key comes back damaged. The store itself stays intact, so a permanent fault must
   * be set again at each start.
   */
  bitRot: (key: string) => boolean = () => false;
  /** Whether saves fail with `diskFull`. */
  isFull = false;
  /** Additional duration of each save, in milliseconds; saves run one after another. */
  delayMilliseconds = 0;

  constructor(records: RecordStore, wait: Wait = waitForReal) {
    this.#records = records;
    this.#wait = wait;
  }

  get isStalled(): boolean {
    return this.#stall !== undefined;
  }

  /** While true, saves wait; they run in order when it is set to false. */
  set isStalled(stalls: boolean) {
    if (stalls === this.isStalled) return;
    this.#stall?.end();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#stall = stalls ? { ended: promise, end: resolve } : undefined;
  }

  findBlob(blob: string): Uint8Array | undefined {
    return this.#records.findBlob(blob);
  }

  restore(putBlob: PutBlob): Restored {
    const { records, damaged } = this.#records.restore(putBlob);
    const entries = Object.entries(records).map(([key, value]) => ({ key, value, isRotten: this.bitRot(key) }));
    const rotten = entries.filter(({ isRotten }) => isRotten).map(({ key }) => key);
    return {
      records: Object.fromEntries(entries.filter(({ isRotten }) => !isRotten).map(({ key, value }) => [key, value])),
      damaged: [...damaged, ...rotten].sort(),
    };
  }

  save(key: string, value: Value, readBlob: ReadBlob): Promise<void> {
    return this.saveAll([[key, value]], readBlob);
  }

  async saveAll(changes: readonly RecordChange[], readBlob: ReadBlob): Promise<void> {
    const blobs = blobsNamedBy(changes, readBlob);
    const { isFull, delayMilliseconds } = this;
    this.#turn = this.#turn.then(() => this.#hold(delayMilliseconds));
    await this.#turn;
    // A save that fails waits for its turn too, so that the answers keep their order.
    await this.#records.saveAll(isFull ? [] : changes, (ref) => blobs.get(ref.blob));
    const [first] = changes;
    if (isFull && first !== undefined) throw new SaveFailed(first[0], 'diskFull');
  }

  /** Without a fault it lets a save pass within this turn of the event loop, so that saves still share a commit. */
  async #hold(milliseconds: number): Promise<void> {
    if (milliseconds > 0) await this.#wait(milliseconds);
    while (this.#stall !== undefined) await this.#stall.ended;
  }
}
