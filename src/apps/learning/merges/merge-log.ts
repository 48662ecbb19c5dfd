/**
 * Collects the measurements that training-watch.ts makes of a run's merges. For each round, it keeps the merge whose
 * result lay furthest from the honest mean, relative to the spread of the honest updates.
 */
import { compareText, type NodeId } from '../../../kernel/ids.ts';
import type { MeasuredMerge, RunMerges } from '../../../scenario/merge-watch.ts';

/**
 * The most rounds that are kept. A longer training keeps the rounds whose results lay furthest from the honest mean.
 */
const roundsMax = 2_000;
const notesMax = 8;

type Merge = Omit<MeasuredMerge, 'merges'>;

/** Orders by the distance in units of the spread. A merge of a single honest update has no spread, and comes last. */
function compareHarm(a: Merge, b: Merge): number {
  const countSpreads = ({ distance, spread }: Merge): number => (spread === 0 ? 0 : distance / spread);
  return countSpreads(b) - countSpreads(a) || b.distance - a.distance || compareText(a.node, b.node);
}

/** The findings of one run. */
export class MergeLog {
  readonly #mergedRounds = new Set<number>();
  readonly #worst = new Map<number, MeasuredMerge>();
  /** By the reason, the round and the sender of each update. Several nodes may refuse the same one. */
  readonly #refused = new Map<string, Set<string>>();
  readonly #notes = new Set<string>();
  #firstFailure: string | undefined;

  countMerge(round: number): void {
    this.#mergedRounds.add(round);
  }

  addFailure(reason: string): void {
    this.#firstFailure ??= reason;
  }

  addMeasured(merge: Merge): void {
    const earlier = this.#worst.get(merge.round);
    const worst = earlier !== undefined && compareHarm(earlier, merge) <= 0 ? earlier : merge;
    this.#worst.set(merge.round, { ...worst, merges: (earlier?.merges ?? 0) + 1 });
  }

  addRefusal(round: number, sender: NodeId, reason: string): void {
    this.#refused.set(reason, (this.#refused.get(reason) ?? new Set<string>()).add(`${round} ${sender}`));
  }

  addNote(sentence: string): void {
    if (this.#notes.size < notesMax) this.#notes.add(sentence);
  }

  end(): RunMerges {
    const rounds = [...this.#worst.values()].sort(compareHarm).slice(0, roundsMax);
    const cut = `Only the ${roundsMax} rounds with the largest distances are kept, of ${this.#worst.size}.`;
    const refused = Array.from(this.#refused, ([reason, { size }]) => ({ reason, updates: size }));
    return {
      mergedRounds: this.#mergedRounds.size,
      ...(this.#firstFailure !== undefined && { firstFailure: this.#firstFailure }),
      rounds: rounds.sort((a, b) => a.round - b.round),
      refused: refused.sort((a, b) => compareText(a.reason, b.reason)),
      notes: [...this.#notes, ...(rounds.length < this.#worst.size ? [cut] : [])],
    };
  }
}
