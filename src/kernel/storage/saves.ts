/** The rules for saves that all worlds share: which records a save changes, and when every disk refuses it. */
import type { Value, ValueMap } from '../codec.ts';
import type { RecordChange, SaveCommand } from '../contract.ts';
import { encodedSize } from '../encoding/encoded-size.ts';
import { limits } from '../limits.ts';
import type { Micros } from '../time.ts';
import { isConstant } from '../values/constant-values.ts';

type Changing = Pick<SaveCommand, 'key' | 'value' | 'changes'>;

/**
 * The command that writes several records, all or none. The value null removes a record. If a key is changed twice, the
 * later change wins. One `saved` or `saveFailed` follows, with the first key and the same ticket. A save without
 * changes is answered after the saves before it.
 *
 * @example
 * ```ts
 * import { saveAll } from 'orrery';
 *
 * export const commands = [saveAll([['snapshot', { upTo: 7 }], ['log/7', null]], 'compaction')];
 * ```
 */
export function saveAll(changes: Iterable<RecordChange>, ticket: string = ''): SaveCommand {
  const given = [...changes];
  const distinct = given.length > 1 ? [...new Map(given)] : given.map(([key, value]): RecordChange => [key, value]);
  return { type: 'save', key: distinct[0]?.[0] ?? '(nothing)', value: null, ticket, changes: distinct };
}

export const listRecordChanges = ({ key, value, changes }: Changing): readonly RecordChange[] =>
  changes ?? [[key, value]];

/** Whether a save holds only constants (constant-values.ts), so that its encoding cannot fail or change. */
export function holdsOnlyConstants({ key, value, ticket, changes = [] }: SaveCommand): boolean {
  return (
    isConstant(key) && isConstant(value) && isConstant(ticket) && changes.every((change) => change.every(isConstant))
  );
}

/** Applies a save to records in place. The value null deletes a record. */
export function applySave(records: Map<string, Value>, save: Changing): void {
  for (const [key, value] of listRecordChanges(save)) {
    if (value === null) records.delete(key);
    else records.set(key, value);
  }
}

/**
 * The save as a disk gets it. A save that must be refused loses its data, because no journal or trace has room for
 * them.
 */
export function admitSave(save: SaveCommand): SaveCommand {
  const refused = refusalOf(listRecordChanges(save));
  return refused === undefined ? save : { ...save, value: null, changes: [], refused };
}

function refusalOf(changes: readonly RecordChange[]): string | undefined {
  let saveBytes = 0;
  for (const [key, value] of changes) {
    // `restored` holds the records as a map, which cannot have the key __proto__.
    if (key === '__proto__') return 'reservedKey';
    const recordBytes = encodedSize(key) + encodedSize(value);
    saveBytes += recordBytes;
    if (recordBytes > limits.recordBytesMax || saveBytes > limits.saveBytesMax) return 'tooLarge';
  }
  return undefined;
}

// The disk of a program holds files (src/programs/machine/files).

/**
 * The ticket of a program's save that only reaches the page cache. The simulator applies it at once, and sends no
 * answer.
 */
export const cachedTicket = 'cached';

/** The ticket of a save that only reports to the simulator that a program's write failed on a full disk. */
export const fullTicket = 'full';

/** The kind that a program observes when it reaches the point in a file call for which a fault with `inWrite` waits. */
export const interruptedKind = 'program-interrupted';

/** What the simulator tells a program of its disk, with `restored` and `diskChanged`. */
export type DiskState = {
  readonly saveUs: Micros;
  readonly bytesMax: number;
  readonly isFull: boolean;
  /** Whether a fault slows or stalls the disk. */
  readonly isSlow: boolean;
  /** The fault that makes the disk lie about syncs; empty without such a fault. */
  readonly lie: string;
  /** The `inWrite` of a fault that waits to stop the program. */
  readonly killPoint?: number;
};

export interface PowerLoss {
  readonly seed: string;
  readonly atUs: Micros;
  readonly tornWrites: boolean;
  readonly reorder: boolean;
}

export interface LostFiles {
  readonly changes: readonly RecordChange[];
  /** The number of files and folders with changes that were not yet durable. */
  readonly atStake: number;
  readonly tears: number;
  /** The faults through which synced changes were lost. */
  readonly lies: readonly string[];
  /** What was lost, in words. */
  readonly losses: readonly string[];
}

/** How the records of a program's disk change when its files are harmed. */
export interface FileDamage {
  losePower(records: ValueMap, loss: PowerLoss): LostFiles;
  rot(records: ValueMap, seed: string, share: number): { changes: readonly RecordChange[]; paths: readonly string[] };
}
