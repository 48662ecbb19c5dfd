/** Collects the merges of a run without attackers, so that a search can repeat them with forgeries. */
import type { TaskDefinition } from '../../../kernel/node/tasks.ts';
import type { WatchedMerge, WatchingContext } from '../../../ml/tasks/rule-merging.ts';

/** A rule with memory is attacked for at most this many rounds in a row. */
export const roundsInRowMax: number = 12;

/** Later rounds are not kept once the updates take this much memory. */
const keptBytesMax = 256 * 1024 * 1024;

const countBytes = ({ updates }: WatchedMerge): number => updates.reduce((sum, { delta }) => sum + delta.byteLength, 0);

export class RealRounds {
  /** The names of the tasks that have run. */
  readonly taskNames: Set<string> = new Set();
  readonly #byRound = new Map<number, WatchedMerge>();
  readonly #enough = new AbortController();

  get hasEnough(): AbortSignal {
    return this.#enough.signal;
  }

  readonly wrapTask = (task: TaskDefinition): TaskDefinition => {
    this.taskNames.add(task.name);
    const watchMerge: WatchingContext['watchMerge'] = (merge) => this.#keep(merge);
    return { ...task, run: (input, context) => task.run(input, { ...context, watchMerge } as WatchingContext) };
  };

  /** Where several nodes merge in a round, the merge with the most numbers stands for it. */
  #keep(merge: WatchedMerge): void {
    const known = this.#byRound.get(merge.round);
    const bytes = this.listMerges().reduce((sum, one) => sum + countBytes(one), 0);
    if (known === undefined && (this.#byRound.size === roundsInRowMax || bytes > keptBytesMax)) this.#enough.abort();
    else if (known === undefined || countBytes(merge) > countBytes(known)) this.#byRound.set(merge.round, merge);
  }

  /** In the order of their rounds. */
  listMerges(): WatchedMerge[] {
    return [...this.#byRound.values()].sort((a, b) => a.round - b.round);
  }
}
