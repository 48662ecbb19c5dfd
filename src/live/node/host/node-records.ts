/**
 * The records of a live node: saved before they are acknowledged, and restored when it starts again.
 *
 * Each record is stored with its revision, so that a judge can compare restored records with acknowledged
 * ones. A removal leaves a tombstone for the same reason, until the journal has its acknowledgement.
 */
import type { FromBackup } from '../../../faults/backups.ts';
import type { DiskFault } from '../../../faults/faults.ts';
import type { BlobStore } from '../../../kernel/blobs.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent, SaveCommand } from '../../../kernel/contract.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../../kernel/draws.ts';
import { vaultRecord } from '../../../kernel/vault.ts';
import { FaultyRecords } from '../storage/faulty-records.ts';
import { isHostRecord } from '../storage/host-records.ts';
import type { RecordStore } from '../storage/node-folder.ts';
import { SaveFailed } from '../storage/save-failed.ts';
import type { StepName } from './journal-entry.ts';
import type { NodeJournal } from './node-journal.ts';
import type { Inform } from './pending.ts';

/** Number of tombstones that are deleted in one batch, because each commit waits for the disk. */
const marksAtOnce = 64;

type Kept = { readonly revision: number; readonly value: Value } | { readonly revision: number; readonly gone: true };

export interface RecordsParts {
  readonly store: RecordStore;
  readonly root: DrawKey;
  /** Duration of a save in the scenario, in milliseconds, which a slow disk multiplies. */
  readonly saveMs: number;
  readonly blobs: BlobStore;
  readonly journal: NodeJournal;
  readonly inform: Inform;
  /** Receives errors other than disk errors, which end the node. */
  readonly failed: (error: unknown) => void;
}

export class NodeRecords {
  readonly #parts: RecordsParts;
  readonly #store: FaultyRecords;
  /** Values that are being saved. */
  readonly #saving = new Set<Value>();
  readonly #faults = new Map<string, DiskFault>();
  /** The revision of each tombstone, by key; `#needless` has those that can be deleted. */
  readonly #removals = new Map<string, number>();
  readonly #needless = new Map<string, number>();
  #revision = 0;

  constructor(parts: RecordsParts) {
    this.#parts = parts;
    this.#store = new FaultyRecords(parts.store);
  }

  /** The records from the disk, as the first input after the start. */
  restore(incarnation: number, fromBackup?: FromBackup): InputEvent {
    const { blobs, journal } = this.#parts;
    const lost: string[] = [];
    this.#store.bitRot = (key) => !isHostRecord(key) && this.#rots(key, incarnation) && lost.push(key) > 0;
    const kept = this.#store.restore((bytes) => void blobs.put(bytes));
    const records: Record<string, Value> = {};
    const revisions: Record<string, number> = {};
    const removed: Record<string, number> = {};
    for (const [key, value] of Object.entries(kept.records)) {
      if (isHostRecord(key)) continue;
      const record = value as unknown as Kept;
      this.#revision = Math.max(this.#revision, record.revision);
      if ('gone' in record) removed[key] = record.revision;
      else {
        records[key] = record.value;
        revisions[key] = record.revision;
      }
    }
    const damaged = kept.damaged.filter((key) => !isHostRecord(key));
    if (incarnation > 0 || Object.keys(records).length > 0) {
      journal.observed('world-restored', { incarnation, revisions, removed, damaged, lost, ...fromBackup });
    }
    for (const key of Object.keys(removed)) this.#forget(key);
    return { type: 'restored', records, damaged };
  }

  /** Whether a disk fault damages a record at this life's start. */
  #rots(key: string, incarnation: number): boolean {
    const draw = drawUniform(childKey(this.#parts.root, `${key} rot ${incarnation}`), purposes.corrupt);
    const rotting = [...this.#faults].filter(([, { bitRot = 0 }]) => draw < bitRot);
    for (const [fault] of rotting) this.#parts.journal.hit(fault, 'bitRot');
    return rotting.length > 0;
  }

  /** Deletes a tombstone. If that fails, the next start tries again. */
  #forget(key: string): void {
    const { blobs, journal } = this.#parts;
    this.#store.save(key, null, (ref) => blobs.get(ref)).catch(() => journal.rejected('diskFull'));
  }

  save({ key, value, ticket }: SaveCommand, cause: StepName): void {
    const { blobs, journal, inform, failed } = this.#parts;
    const revision = (this.#revision += 1);
    const kept: Kept = value === null ? { revision, gone: true } : { revision, value };
    if (value === null) this.#removals.set(key, revision);
    else this.#removals.delete(key);
    this.#countHits();
    this.#saving.add(value);
    this.#store
      .save(key, kept as unknown as Value, (ref) => blobs.get(ref))
      .then(
        () => {
          this.#saving.delete(value);
          const data: ValueMap = { key, revision, ...(value === null ? { removed: true } : {}) };
          journal.observed('world-save-acknowledged', data);
          if (value === null) this.#acknowledged(key, revision);
          inform({ type: 'saved', key, ticket }, cause);
        },
        (error: unknown) => {
          this.#saving.delete(value);
          if (error instanceof SaveFailed) inform({ type: 'saveFailed', key, ticket, reason: error.reason }, cause);
          else failed(error);
        },
      )
      .catch(failed); // The journal may be full when the disk has acknowledged the save.
  }

  #countHits(): void {
    const { journal } = this.#parts;
    for (const [fault, { full, slowFactor = 1, stall }] of this.#faults) {
      if (full === true) journal.hit(fault, 'full');
      if (slowFactor > 1) journal.hit(fault, 'slow');
      if (this.#store.isStalled && stall === true) journal.hit(fault, 'stall');
    }
  }

  /**
   * Applies the disk faults to a write of the vault: returns why it fails, or gives `hold` the delay of a slow or
   * stalled disk.
   */
  faultOfVault(hold: (until: Promise<void>) => void): string | undefined {
    if (this.#faults.size === 0) return undefined;
    this.#countHits();
    if (this.#store.isFull) return 'diskFull';
    // This save stores nothing and serves only for its delay, so its failure does not matter.
    hold(this.#store.save(vaultRecord, null, (ref) => this.#parts.blobs.get(ref)).catch(() => {}));
    return undefined;
  }

  /**
   * Called when a removal's acknowledgement is in the journal; queues its tombstone for the next batch of deletions.
   */
  #acknowledged(removed: string, at: number): void {
    this.#needless.set(removed, at);
    if (this.#needless.size < marksAtOnce) return;
    const { store, journal, blobs } = this.#parts;
    journal.flush(); // Once the marks are gone, the journal is the only evidence of the removals.
    for (const [key, revision] of this.#needless) {
      if (this.#removals.get(key) !== revision) continue; // The key was saved again, or is being removed once more.
      this.#removals.delete(key);
      store.save(key, null, (ref) => blobs.get(ref)).catch(() => {}); // The next start removes it.
    }
    this.#needless.clear();
  }

  /** Starts a disk fault; null ends it. The effects of all active faults add up. */
  fault(id: string, disk: DiskFault | null): void {
    if (disk === null) this.#faults.delete(id);
    else this.#faults.set(id, disk);
    const inForce = [...this.#faults.values()];
    const slow = inForce.reduce((factor, { slowFactor = 1 }) => factor * slowFactor, 1);
    this.#store.isFull = inForce.some(({ full }) => full === true);
    this.#store.delayMilliseconds = slow === 1 ? 0 : this.#parts.saveMs * slow;
    this.#store.isStalled = inForce.some(({ stall }) => stall === true);
  }

  values(): Iterable<Value> {
    return this.#saving;
  }
}
