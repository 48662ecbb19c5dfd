/** Learns which counters of a role behave like a commit index: they trail the length of a list, and rarely pass it. */
import { absent, fieldsMax, type Field, type Readings } from './fields.ts';

/** A counter (`count`) that says how many items of a `list` are committed. */
export type CommitIndex = { readonly count: Field; readonly list: Field };

const risesMin = 12;
/**
 * A commit index passes the end of its list in at most `beyondShareMax` of its rises, and comes within `nearItemsMax`
 * items of the end in at least `nearShareMin` of them.
 */
const beyondShareMax = 0.03;
const nearShareMin = 0.4;
const nearItemsMax = 2;

/** The commit indexes of one role. A counter is in `all` only while the evidence so far supports it. */
export class CommitIndexes {
  readonly all = new Set<CommitIndex>();
  readonly #candidates = new Map<number, CommitIndex & { rises: number; beyond: number; near: number }>();

  /** Updates the evidence for a counter that has just risen. `readings` is the present state of its node. */
  learn(count: Field, fields: readonly Field[], readings: Readings): void {
    if (count.isOfItem || typeof readings[count.index]!.raw !== 'number') return;
    for (const list of fields) {
      if (!list.isList) continue;
      const key = count.index * fieldsMax + list.index;
      if (!this.#candidates.has(key)) this.#candidates.set(key, { count, list, rises: 0, beyond: 0, near: 0 });
      const pair = this.#candidates.get(key)!;
      const lag = (readings[list.index] ?? absent).number - readings[count.index]!.number;
      pair.rises += 1;
      if (lag < 0) pair.beyond += 1;
      else if (lag <= nearItemsMax) pair.near += 1;
      const follows = pair.beyond <= beyondShareMax * pair.rises && pair.near >= nearShareMin * pair.rises;
      const stays = count.falls <= beyondShareMax * count.rises;
      if (follows && stays && pair.rises >= risesMin && !list.isOfNodes) this.all.add(pair);
      else this.all.delete(pair);
    }
  }

  has(field: Field): boolean {
    for (const { count } of this.all) if (count === field) return true;
    return false;
  }

  hasCommitIndex(field: Field): boolean {
    for (const { list } of this.all) if (list === field) return true;
    return false;
  }

  /** How many items of a list a node has ever committed. If the list has several commit indexes, the lowest counts. */
  committedOf(field: Field, readings: Readings): number {
    let lowest = Infinity;
    for (const { count, list } of this.all) {
      if (list === field) lowest = Math.min(lowest, (readings[count.index] ?? absent).highest);
    }
    return lowest === Infinity ? 0 : lowest;
  }
}
