/**
 * A simulated node's disk. It stores records by key, and acknowledges saves in order, each after a delay.
 *
 * A crash keeps a random prefix of the unacknowledged saves, or any subset under the fault `reorder`. A torn write or
 * bit rot brings a key back as damaged, a full disk fails the save, and a disk with `lyingSync` may lose what it has
 * acknowledged. The disk reports each loss that a fault caused, so that the built-in invariant can tell it from a bug.
 * A save of several records is kept, lost or torn as a whole.
 */
import type { RestoreReport } from '../../faults/backups.ts';
import type { DiskEnvironment } from '../../faults/environment.ts';
import type { DiskFault } from '../../faults/faults.ts';
import { assert } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { RecordChange, SaveCommand } from '../../kernel/contract.ts';
import { childKey, drawUniform, numberedKey, purposes, type DrawKey } from '../../kernel/draws.ts';
import { encodedSize } from '../../kernel/encoding/encoded-size.ts';
import { compareText } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { NodeStorage } from '../../kernel/storage/recovery.ts';
import { cachedTicket, listRecordChanges, type DiskState, type FileDamage } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import { vaultRecord } from '../../kernel/vault.ts';

/** A new value of a key; null removes it. */
type Write = { readonly key: string; readonly value: Value; readonly sizeBytes: number };

/** A record, or with the value null the tombstone of a removed one. */
interface StoredRecord {
  readonly value: Value;
  readonly revision: number;
  readonly sizeBytes: number;
}

/** A save on its way to the disk, or acknowledged by a disk that may have lied. */
export interface UnsettledSave {
  readonly writes: readonly Write[];
  readonly revision: number;
  readonly acknowledged: boolean;
  /** The id of the `lyingSync` fault under which the save was acknowledged but not stored; empty if there was none. */
  readonly lie: string;
}

/** What a restart finds. */
export interface Recovery {
  readonly records: { readonly [key: string]: Value };
  readonly revisions: { readonly [key: string]: number };
  /** Keys that are absent because their removal was kept, with its revision. */
  readonly removed: { readonly [key: string]: number };
  readonly damaged: readonly string[];
  /** Keys whose acknowledged record a declared disk fault took. */
  readonly lost: readonly string[];
}

/** What a crash has done. */
export interface Crash {
  /** How many saves the crash could have undone. */
  readonly atStake: number;
  readonly tornKeys: readonly string[];
  /** For each acknowledged save that is gone, the fault that had lied. */
  readonly lies: readonly string[];
  /** What the files of a program have lost, in words. */
  readonly losses?: readonly string[];
}

function writeOf([key, value]: RecordChange): Write {
  return { key, value, sizeBytes: value === null ? 0 : encodedSize(value) + key.length };
}

export class Disk {
  readonly #environment: DiskEnvironment;
  /** A role without a vault may use this key for a record of its own. */
  readonly #vaultKey: string | undefined;
  #records = new Map<string, StoredRecord>();
  /** Saves that a crash may still undo, by revision, oldest first. */
  readonly #unsettled = new Map<number, UnsettledSave>();
  /** No unsettled save has this revision or an earlier one. */
  #settledRevision = 0;
  /** The room that unsettled saves may take. */
  #reserved = { bytes: 0, records: 0 };
  /** Unacknowledged removals that a crash has kept. The next start reports their tombstones, and drops them. */
  #unreported: string[] = [];
  #damaged = new Set<string>();
  #lost = new Set<string>();
  #revision = 0;
  #nextFree: Micros = 0;
  #usedBytes = 0;
  #liveRecords = 0;
  /** By fault, the backups that wait for their restore. */
  backups: { readonly [fault: string]: NodeStorage } = {};
  /** Set from a restore until the next start. */
  fromBackup: RestoreReport | null = null;
  /** Whether this is the node's first disk, and it has neither kept nor acknowledged a save. */
  isUnused = true;

  constructor(environment: DiskEnvironment, hasVault: boolean = false) {
    this.#vaultKey = hasVault ? vaultRecord : undefined;
    this.#environment = environment;
  }

  /** Takes a save; says when it will be answered, and the reason if it will fail. */
  accept(command: SaveCommand, now: Micros, fault: DiskFault): { revision: number; answerAt: Micros; failed: string } {
    const writes = listRecordChanges(command).map(writeOf);
    this.#revision += 1;
    const revision = this.#revision;
    // At least 1 µs, so that no two answers fall due at one moment: they come in the order of the saves.
    const service = Math.max(1, Math.ceil(this.#environment.saveUs * (fault.slowFactor ?? 1)));
    this.#nextFree = Math.max(this.#nextFree, now) + service;
    const answerAt = this.#nextFree;
    const isFull = fault.full === true && writes.length > 0;
    const failed = command.refused ?? (isFull ? 'diskFull' : this.#capacityError(writes));
    if (failed === '') this.#queue({ writes, revision, acknowledged: false, lie: '' });
    return { revision, answerAt, failed };
  }

  /** Why a save does not fit, counting those under way; empty when it does. Removals always fit. */
  #capacityError(writes: readonly Write[]): string {
    if (writes.every(({ value }) => value === null)) return '';
    let bytes = this.#usedBytes + this.#reserved.bytes;
    let addedRecords = 0;
    for (const { key, value, sizeBytes } of writes) {
      bytes += sizeBytes - (this.#records.get(key)?.sizeBytes ?? 0);
      addedRecords += Number(value !== null) - Number(this.#isLive(key));
    }
    if (bytes > this.#environment.bytesMax) return 'diskFull';
    const records = this.#liveRecords + this.#reserved.records + addedRecords;
    return addedRecords > 0 && records > limits.recordsPerNodeMax ? 'tooManyRecords' : '';
  }

  #queue(save: UnsettledSave): void {
    this.#unsettled.set(save.revision, save);
    this.#reserve(save, 1);
  }

  #reserve({ writes }: UnsettledSave, sign: 1 | -1): void {
    for (const { value, sizeBytes } of writes) {
      this.#reserved.bytes += sign * sizeBytes;
      if (value !== null) this.#reserved.records += sign;
    }
  }

  /** Takes the unsettled saves up to a revision out of the queue, oldest first. */
  #takeUpTo(revision: number): UnsettledSave[] {
    const taken: UnsettledSave[] = [];
    while (this.#settledRevision < revision) {
      this.#settledRevision += 1;
      const save = this.#unsettled.get(this.#settledRevision);
      if (save === undefined) continue;
      this.#unsettled.delete(save.revision);
      this.#reserve(save, -1);
      taken.push(save);
    }
    return taken;
  }

  /** When the disk will answer its last save, unless it stalls. */
  get busyUntil(): Micros {
    return this.#nextFree;
  }

  /** The value of a key that no crash can undo. */
  settled(key: string): Value | undefined {
    return this.#records.get(key)?.value;
  }

  #isLive(key: string): boolean {
    const record = this.#records.get(key);
    return record !== undefined && record.value !== null;
  }

  /**
   * Acknowledges the save with this revision, and returns it. If `lie` names a fault, a crash can still undo the save.
   */
  acknowledge(revision: number, lie: string): UnsettledSave {
    const save = this.#unsettled.get(revision);
    assert(save !== undefined, () => `save ${revision} is acknowledged but unknown`);
    const { writes } = save;
    this.#unsettled.set(revision, { writes, revision, acknowledged: true, lie });
    this.isUnused = false;
    // An honest acknowledgement flushes everything before it.
    if (lie === '') for (const flushed of this.#takeUpTo(revision)) this.#settle(flushed);
    return save;
  }

  #settle({ writes, revision, acknowledged }: UnsettledSave): void {
    for (const write of writes) {
      this.#write(write, revision);
      if (write.value !== null) continue;
      // The judge needs a tombstone only until it knows of the removal.
      if (acknowledged) this.#records.delete(write.key);
      else this.#unreported.push(write.key);
    }
  }

  #write({ key, value, sizeBytes }: Write, revision: number): void {
    this.#usedBytes += sizeBytes - (this.#records.get(key)?.sizeBytes ?? 0);
    this.isUnused = false;
    this.#damaged.delete(key);
    this.#lost.delete(key);
    this.#liveRecords += Number(value !== null) - Number(this.#isLive(key));
    this.#records.set(key, { value, revision, sizeBytes });
  }

  /**
   * A crash: some unsettled saves reach the disk, the rest are gone. `savesKept` says how many reach the disk where a
   * recording knows it.
   */
  crash(key: DrawKey, fault: DiskFault, savesKept?: number): Crash {
    const unsettled = this.#takeUpTo(this.#revision);
    this.#nextFree = 0;
    const cut = savesKept ?? Math.floor(drawUniform(key, purposes.diskPrefix) * (unsettled.length + 1));
    const tornKeys: string[] = [];
    const lies: string[] = [];
    for (const [index, save] of unsettled.entries()) {
      const kept =
        fault.reorder === true ? drawUniform(numberedKey(key, save.revision), purposes.diskPrefix) < 0.5 : index < cut;
      if (kept) {
        this.#settle(save);
      } else if (save.acknowledged) {
        for (const write of save.writes) this.#lost.add(write.key);
        lies.push(save.lie);
      } else if (fault.tornWrites === true && index === cut) {
        for (const write of save.writes) {
          if (write.key === this.#vaultKey) continue;
          this.#tear(write.key);
          tornKeys.push(write.key);
        }
      }
    }
    return { atStake: unsettled.length, tornKeys, lies };
  }

  #tear(key: string): void {
    this.#usedBytes -= this.#records.get(key)?.sizeBytes ?? 0;
    if (this.#isLive(key)) this.#liveRecords -= 1;
    this.#records.delete(key);
    this.#damaged.add(key);
  }

  /**
   * What a new incarnation reads back. Bit rot strikes here, key by key: by chance, or those that a recording names.
   */
  recover(key: DrawKey, fault: DiskFault, rotting?: readonly string[]): Recovery & { rotten: readonly string[] } {
    const rotten: string[] = [];
    const named = rotting && new Set(rotting);
    const names = [...this.#records.keys()].sort(compareText);
    const mayRot = named !== undefined || (fault.bitRot ?? 0) > 0;
    const candidates = mayRot ? names : [];
    for (const name of candidates) {
      if (!this.#isLive(name)) continue; // of a removed record there is nothing left to rot
      const rots = named?.has(name) ?? drawUniform(childKey(key, name), purposes.diskDamage) < (fault.bitRot ?? 0);
      if (rots) {
        this.#tear(name);
        rotten.push(name);
      }
    }
    const records: Record<string, Value> = {};
    const revisions: Record<string, number> = {};
    const removed: Record<string, number> = {};
    for (const name of names) {
      const record = this.#records.get(name);
      if (record === undefined) continue;
      if (record.value === null) {
        removed[name] = record.revision;
      } else {
        if (name !== this.#vaultKey) records[name] = record.value;
        revisions[name] = record.revision;
      }
    }
    for (const name of this.#unreported.splice(0)) if (!this.#isLive(name)) this.#records.delete(name);
    const damaged = [...this.#damaged].sort(compareText);
    return { records, revisions, removed, damaged, lost: [...this.#lost, ...damaged].sort(compareText), rotten };
  }

  get damagedKeys(): readonly string[] {
    return [...this.#damaged, ...this.#lost];
  }

  /** The records that no crash can undo. */
  settledRecords(): ValueMap {
    const live = [...this.#records].filter(([key, { value }]) => value !== null && key !== this.#vaultKey);
    return Object.fromEntries(live.sort(([a], [b]) => compareText(a, b)).map(([key, { value }]) => [key, value]));
  }

  /** Makes these the only records of a disk that has crashed. */
  replace(records: ValueMap): void {
    for (const key of this.#records.keys()) this.#tear(key);
    this.isUnused = false;
    this.#damaged.clear();
    this.#lost.clear();
    for (const record of Object.entries(records)) {
      this.#revision += 1;
      this.#write(writeOf(record), this.#revision);
    }
  }

  /** Deletes all records of a node that is down. Its vault stays. */
  empty(isUnused: boolean): void {
    for (const key of this.#records.keys()) if (key !== this.#vaultKey) this.#tear(key);
    for (const keys of [this.#damaged, this.#lost]) {
      for (const key of keys) if (key !== this.#vaultKey) keys.delete(key);
    }
    this.isUnused = isUnused;
  }

  /** Changes records at once, and leaves no tombstones. */
  protected put(changes: readonly RecordChange[]): void {
    for (const change of changes) {
      this.#write(writeOf(change), this.#revision);
      if (change[1] === null) this.#records.delete(change[0]);
    }
  }

  *values(): Generator<Value> {
    yield* Object.values(this.backups);
    for (const record of this.#records.values()) yield record.value;
    for (const { writes } of this.#unsettled.values()) yield writes;
  }

  save(): Value {
    return {
      records: Array.from(this.#records, ([key, { value, revision, sizeBytes }]) => ({
        key,
        value,
        revision,
        sizeBytes,
      })),
      unsettled: Array.from(this.#unsettled.values(), (save) => ({ ...save })),
      settledRevision: this.#settledRevision,
      unreported: [...this.#unreported],
      damaged: [...this.#damaged],
      lost: [...this.#lost],
      revision: this.#revision,
      nextFree: this.#nextFree,
      usedBytes: this.#usedBytes,
      liveRecords: this.#liveRecords,
      backups: this.backups,
      fromBackup: this.fromBackup,
      isUnused: this.isUnused,
    };
  }

  load(saved: Value): void {
    const state = saved as unknown as {
      records: (StoredRecord & { key: string })[];
      unsettled: UnsettledSave[];
      settledRevision: number;
      unreported: string[];
      damaged: string[];
      lost: string[];
      revision: number;
      nextFree: number;
      usedBytes: number;
      liveRecords: number;
      backups: Disk['backups'];
      fromBackup: RestoreReport | null;
      isUnused?: boolean;
    };
    this.#records = new Map(
      state.records.map(({ key, value, revision, sizeBytes }) => [key, { value, revision, sizeBytes }]),
    );
    this.#unsettled.clear();
    this.#reserved = { bytes: 0, records: 0 };
    for (const save of state.unsettled) this.#queue(save);
    this.#settledRevision = state.settledRevision;
    this.#unreported = [...state.unreported];
    this.#damaged = new Set(state.damaged);
    this.#lost = new Set(state.lost);
    this.#revision = state.revision;
    this.#nextFree = state.nextFree;
    this.#usedBytes = state.usedBytes;
    this.#liveRecords = state.liveRecords;
    this.backups = state.backups;
    this.fromBackup = state.fromBackup;
    this.isUnused = state.isUnused === true;
  }
}

const seedOf = (key: DrawKey): string => String(drawUniform(key, purposes.diskDamage));

/**
 * The disk of a program. Its records hold files together with their page cache, which outlives a process. So only a
 * power failure loses anything, and the program's role says what. A save without changes stands for an fsync.
 */
export class FileDisk extends Disk {
  readonly #environment: DiskEnvironment;
  readonly #damage: FileDamage;

  constructor(environment: DiskEnvironment, damage: FileDamage) {
    super(environment);
    this.#environment = environment;
    this.#damage = damage;
  }

  /**
   * Stores a save at once if it is for the page cache, and returns whether it was. Each record gets the world's time,
   * since a node's clock may drift.
   */
  tryCache(command: SaveCommand, atUs: Micros): boolean {
    if (command.ticket !== cachedTicket) return false;
    assert(command.refused === undefined, () => `the files of a program cannot be stored: ${command.refused}`);
    this.put(listRecordChanges(command).map(([key, value]) => [key, value && { ...(value as ValueMap), atUs }]));
    return true;
  }

  state({ slowFactor = 1, full = false, stall = false }: DiskFault, lie: string): DiskState {
    const { saveUs, bytesMax } = this.#environment;
    const isSlow = stall || slowFactor > 1;
    return { saveUs: Math.ceil(saveUs * slowFactor), bytesMax, isFull: full, isSlow, lie };
  }

  override crash(key: DrawKey): Crash {
    super.crash(key, {}, Infinity);
    return { atStake: 0, tornKeys: [], lies: [] };
  }

  losePower(key: DrawKey, { tornWrites = false, reorder = false }: DiskFault, atUs: Micros): Crash {
    this.crash(key);
    const loss = { seed: seedOf(key), atUs, tornWrites, reorder };
    const { changes, tears, ...lost } = this.#damage.losePower(this.settledRecords(), loss);
    this.put(changes);
    return { ...lost, tornKeys: Array.from({ length: tears }, () => 'a file') };
  }

  /** The judge is told of files, and not of the records that hold them. */
  override recover(key: DrawKey, { bitRot = 0 }: DiskFault): Recovery & { rotten: readonly string[] } {
    const rot = bitRot > 0 ? this.#damage.rot(this.settledRecords(), seedOf(key), bitRot) : { changes: [], paths: [] };
    this.put(rot.changes);
    const { paths } = rot;
    return { records: this.settledRecords(), revisions: {}, removed: {}, damaged: paths, lost: paths, rotten: paths };
  }
}

export const makeDisk = (environment: DiskEnvironment, hasVault: boolean, damage: FileDamage | undefined): Disk =>
  damage === undefined ? new Disk(environment, hasVault) : new FileDisk(environment, damage);
