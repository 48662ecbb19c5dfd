/**
 * The records of a live node: saved before they are acknowledged, and restored when it starts again.
 *
 * Each record is stored with its revision, so that a judge can compare restored records with acknowledged
 * ones. A removal leaves a tombstone for the same reason, until the journal has its acknowledgement.
 */
import type { RestoreReport } from '../../../faults/backups.ts';
import type { DiskFault } from '../../../faults/faults.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { InputEvent, RecordChange, SaveCommand } from '../../../kernel/contract.ts';
import { childKey, drawUniform, purposes, type DrawKey } from '../../../kernel/draws.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';
import { listRecordChanges } from '../../../kernel/storage/saves.ts';
import { vaultRecord } from '../../../kernel/vault.ts';
import { createAbort, showsLackOfRoom, type Abort } from '../../../kernel/verdicts/aborts.ts';
import { FaultyRecords } from '../storage/faulty-records.ts';
import { actorKeyOf, isHostRecord, storedKeyOf } from '../storage/host-records.ts';
import type { ReadBlob, RecordStore } from '../storage/node-folder.ts';
import { SaveFailed } from '../storage/save-failed.ts';
import type { StepName } from './journal-entry.ts';
import type { NodeJournal } from './node-journal.ts';
import type { Inform } from './pending.ts';

/** Number of tombstones that are deleted in one batch, because each commit waits for the disk. */
const marksAtOnce = 64;

type Kept = { readonly revision: number; readonly value: Value } | { readonly revision: number; readonly gone: true };

export interface RecordsParts {
  readonly store: RecordStore;
  /** The path of the node's folder. */
  readonly folder: string;
  readonly root: DrawKey;
  /** Duration of a save in the scenario, in milliseconds, which a slow disk multiplies. */
  readonly saveMs: number;
  readonly blobs: BlobStore;
  readonly journal: NodeJournal;
  readonly inform: Inform;
  readonly warn?: ((line: string) => void) | undefined;
  /** Receives errors other than disk errors, which end the node. */
  readonly failed: (error: unknown) => void;
}

export class NodeRecords {
  /** Set while the real disk takes no saves. */
  trouble: Abort | undefined;
  readonly #parts: RecordsParts;
  readonly #store: FaultyRecords;
  /** The changes of the saves under way. */
  readonly #saving = new Set<Value>();
  readonly #faults = new Map<string, DiskFault>();
  /** The revision of each tombstone, by key; `#needless` has those that can be deleted. */
  readonly #removals = new Map<string, number>();
  readonly #needless = new Map<string, number>();
  #revision = 0;
  readonly #readBlob: ReadBlob = (ref) => this.#parts.blobs.find(ref);

  constructor(parts: RecordsParts) {
    this.#parts = parts;
    this.#store = new FaultyRecords(parts.store);
  }

  /** The records from the disk, as the first input after the start. */
  restore(incarnation: number, fromBackup?: RestoreReport, asksIfDiskIsUnused: boolean = false): InputEvent {
    const { blobs, journal } = this.#parts;
    const lost: string[] = [];
    this.#store.bitRot = (key) => !isHostRecord(key) && this.#rots(key, incarnation) && lost.push(actorKeyOf(key)) > 0;
    const kept = this.#store.restore((bytes, ref) => blobs.putHashed(ref, bytes));
    const records: Record<string, Value> = {};
    const revisions: Record<string, number> = {};
    const removed: Record<string, number> = {};
    for (const [storedKey, value] of Object.entries(kept.records)) {
      if (isHostRecord(storedKey)) continue;
      const key = actorKeyOf(storedKey);
      const record = value as unknown as Kept;
      this.#revision = Math.max(this.#revision, record.revision);
      if ('gone' in record) removed[key] = record.revision;
      else {
        records[key] = record.value;
        revisions[key] = record.revision;
      }
    }
    const damaged = kept.damaged.filter((key) => !isHostRecord(key)).map(actorKeyOf);
    if (incarnation > 0 || Object.keys(records).length > 0) {
      journal.observed('world-restored', { incarnation, revisions, removed, damaged, lost, ...fromBackup });
    }
    this.#forget(Object.keys(removed));

    const isUnused = this.#parts.store.isOriginal === true && this.#revision === 0 && damaged.length === 0;
    const unused = incarnation > 0 && asksIfDiskIsUnused && isUnused && { isDiskUnused: true };
    return { type: 'restored', records, damaged, ...unused };
  }

  /** Whether a disk fault damages a record at this life's start. */
  #rots(key: string, incarnation: number): boolean {
    if (this.#faults.size === 0) return false;
    const draw = drawUniform(childKey(this.#parts.root, `${key} rot ${incarnation}`), purposes.corrupt);
    const rotting = [...this.#faults].filter(([, { bitRot = 0 }]) => draw < bitRot);
    for (const [fault] of rotting) this.#parts.journal.hit(fault, 'bitRot');
    return rotting.length > 0;
  }

  /** Deletes tombstones. If that fails, the next start tries again. */
  #forget(keys: readonly string[]): void {
    if (keys.length === 0) return;
    const { store, journal } = this.#parts;
    journal.flush(); // Once the tombstones are gone, the journal is the only evidence of the removals.
    const changes = keys.map((key): RecordChange => [storedKeyOf(key), null]);
    store.saveAll(changes, this.#readBlob).catch(() => {});
  }

  save(command: SaveCommand, cause: StepName): void {
    const { inform, failed } = this.#parts;
    const { key, ticket, refused } = command;
    const changes = listRecordChanges(command);
    const revision = (this.#revision += 1);
    for (const [changed, value] of changes) {
      if (value === null) this.#removals.set(changed, revision);
      else this.#removals.delete(changed);
    }
    const kept = changes.map(([changed, value]): [string, Kept] => [
      storedKeyOf(changed),
      value === null ? { revision, gone: true } : { revision, value },
    ]);
    this.#countHits();
    this.#saving.add(changes);
    this.#store
      .saveAll(kept, this.#readBlob)
      .then(
        () => {
          this.#saving.delete(changes);
          this.trouble = undefined;
          this.#acknowledged(changes, revision);
          if (refused === undefined) inform({ type: 'saved', key, ticket }, cause);
          else inform({ type: 'saveFailed', key, ticket, reason: refused }, cause);
        },
        (error: unknown) => {
          this.#saving.delete(changes);
          this.#noteTrouble(error);
          if (error instanceof SaveFailed) inform({ type: 'saveFailed', key, ticket, reason: error.reason }, cause);
          else failed(error);
        },
      )
      .catch(failed); // The journal may be full when the disk has acknowledged the save.
  }

  #noteTrouble(error: unknown): void {
    if (this.trouble !== undefined || !showsLackOfRoom(error)) return;
    this.trouble = createAbort('disk', `cannot save a record in ${this.#parts.folder}: no space is left for it`);
    this.#parts.warn?.(this.trouble.message);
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
    hold(this.#store.save(vaultRecord, null, this.#readBlob).catch(() => {}));
    return undefined;
  }

  /** Journals that a save is durable, and queues its tombstones for the next batch of deletions. */
  #acknowledged(changes: readonly RecordChange[], revision: number): void {
    for (const [key, value] of changes) {
      const data: ValueMap = { key, revision, ...(value === null ? { removed: true } : {}) };
      this.#parts.journal.observed('world-save-acknowledged', data);
      if (value === null) this.#needless.set(key, revision);
    }
    if (this.#needless.size < marksAtOnce) return;
    // A key with another revision was saved again, or is being removed once more.
    const keys = [...this.#needless.keys()].filter((key) => this.#removals.get(key) === this.#needless.get(key));
    for (const key of keys) this.#removals.delete(key);
    this.#forget(keys);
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

  get isSaving(): boolean {
    return this.#saving.size > 0;
  }

  values(): Iterable<Value> {
    return this.#saving;
  }
}
