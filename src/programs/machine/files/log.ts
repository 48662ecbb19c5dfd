/**
 * The changes of a file system as the records of a disk.
 *
 * The base is a summary of old changes, and the log has all later ones. Changes that are safe from a power failure
 * go into the base once they outweigh it, so the cost stays proportional to what a program writes.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordChange } from '../../../kernel/contract.ts';
import type { Micros } from '../../../kernel/time.ts';
import { programLimits } from '../../limits.ts';
import { weightOf, type Batch, type Change } from './changes.ts';
import { Tree } from './tree.ts';

interface Entry extends Batch {
  readonly key: string;
  readonly weight: number;
}

const basePrefix = 'files/base/';
const logPrefix = 'files/log/';
const recordWeight = 1_024;
/** More changes begin a new record. */
const batchWeightMax = 8 * 1024 * 1024;
const summedWeightMin = 64 * 1024;

const keyOf = (prefix: string, number: number): string => prefix + String(number).padStart(10, '0');
const weightOfAll = (entries: readonly Entry[]): number => entries.reduce((sum, { weight }) => sum + weight, 0);
const changesIn = (entries: readonly Entry[]): Change[] => entries.flatMap(({ changes }) => changes);

function entryOf(key: string, { atUs, changes }: Batch): Entry {
  return { key, atUs, changes, weight: changes.reduce((sum, change) => sum + weightOf(change), recordWeight) };
}

function entriesIn(records: ValueMap, prefix: string): Entry[] {
  const keys = Object.keys(records).filter((key) => key.startsWith(prefix));
  return keys.sort().map((key) => entryOf(key, records[key] as Batch));
}

export class ChangeLog {
  /** The number of changes that this object has taken. */
  count = 0;
  #base: Entry[];
  #baseWeight: number;
  #log: Entry[] = [];
  #nextNumber: number;
  /** This many entries at the start of the log are safe. */
  #safeCount = 0;
  #safeWeight = 0;
  #unsafeWeight = 0;
  #open: Change[] = [];
  #openWeight = 0;
  readonly #unsaved = new Map<string, Batch | null>();

  constructor(records: ValueMap) {
    this.#base = entriesIn(records, basePrefix);
    this.#baseWeight = weightOfAll(this.#base);
    for (const entry of entriesIn(records, logPrefix)) this.#push(entry);
    this.#nextNumber = Number(this.#log.at(-1)?.key.slice(logPrefix.length) ?? 0) + 1;
  }

  tree(): Tree {
    return new Tree(changesIn([...this.#base, ...this.#log]));
  }

  add(change: Change, nowUs: Micros): void {
    this.count += 1;
    this.#open.push(change);
    this.#openWeight += weightOf(change);
    if (this.#openWeight >= batchWeightMax || change.type === 'settle') this.#close(nowUs);
  }

  get hasUnsaved(): boolean {
    return this.#open.length > 0 || this.#unsaved.size > 0;
  }

  /** What the disk has yet to get, as one save. */
  takeUnsaved(nowUs: Micros): RecordChange[] {
    this.#close(nowUs);
    const changes = [...this.#unsaved];
    this.#unsaved.clear();
    return changes;
  }

  /** Takes the changes that the kernel may not have written back yet out of the log. */
  takeUnsafe(nowUs: Micros): Change[] {
    this.#writeBack(nowUs);
    const entries = this.#log.splice(this.#safeCount);
    this.#unsafeWeight = 0;
    for (const { key } of entries) this.#unsaved.set(key, null);
    return changesIn(entries);
  }

  #close(atUs: Micros): void {
    if (this.#open.length === 0) return;
    const key = keyOf(logPrefix, this.#nextNumber++);
    const batch = { atUs, changes: this.#open };
    this.#open = [];
    this.#openWeight = 0;
    this.#unsaved.set(key, batch);
    this.#push(entryOf(key, batch));
    this.#writeBack(atUs);
    if (this.#safeWeight > this.#baseWeight + summedWeightMin) this.#sumUp();
  }

  #push(entry: Entry): void {
    this.#log.push(entry);
    this.#unsafeWeight += entry.weight;
    if (entry.changes.at(-1)?.type !== 'settle') return;
    while (this.#safeCount < this.#log.length) this.#secureOne();
  }

  #writeBack(nowUs: Micros): void {
    while (this.#safeCount < this.#log.length) {
      const isOld = this.#log[this.#safeCount]!.atUs <= nowUs - programLimits.writeBackUs;
      if (!isOld && this.#unsafeWeight <= programLimits.unwrittenBytesMax) return;
      this.#secureOne();
    }
  }

  #secureOne(): void {
    const { weight } = this.#log[this.#safeCount++]!;
    this.#safeWeight += weight;
    this.#unsafeWeight -= weight;
  }

  #sumUp(): void {
    const old = [...this.#base, ...this.#log.splice(0, this.#safeCount)];
    for (const { key } of old) this.#unsaved.set(key, null);
    const parts: Change[][] = [[]];
    let weight = 0;
    for (const change of new Tree(changesIn(old)).summary()) {
      if (weight >= batchWeightMax) {
        parts.push([]);
        weight = 0;
      }
      parts.at(-1)!.push(change);
      weight += weightOf(change);
    }
    this.#base = parts.map((changes, index) => entryOf(keyOf(basePrefix, index), { atUs: 0, changes }));
    for (const { key, atUs, changes } of this.#base) this.#unsaved.set(key, { atUs, changes });
    this.#baseWeight = weightOfAll(this.#base);
    this.#safeCount = this.#safeWeight = 0;
  }
}
