/**
 * Follows a run's observations to find which workers each committed round has counted, and so which state of each worker
 * belongs to the model. A worker that is down at the end cannot say so itself.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, type NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';

/** What is known of a worker's state after one round. */
type OfRound = { readonly round: number };

const { isKind } = observing<{
  'round-proposed': OfRound & { readonly term?: number; readonly updates: readonly { readonly worker: NodeId }[] };
  'round-closed': OfRound & { readonly term?: number };
  'worker-state-kept': OfRound & { readonly kept: ValueMap };
}>();

/** The records of live nodes are merged by their clocks, so a commit may be observed before what has led to it. */
export class CountedStates<State extends OfRound> {
  readonly #hold: (round: number, kept: ValueMap) => State;
  /** By round and term: the workers of a proposal, or null for a commit whose proposal has not been observed yet. */
  readonly #proposals = new Map<string, readonly NodeId[] | null>();
  readonly #attendance = new Map<number, readonly NodeId[]>();
  readonly #lastCounted = new Map<NodeId, number>();
  /** By worker: its counted state and any later ones, the oldest first. */
  readonly #states = new Map<NodeId, readonly State[]>();

  /** `section` is the prepared section, which has the states of a resumed training. */
  constructor(section: ValueMap, hold: (round: number, kept: ValueMap) => State) {
    this.#hold = hold;
    const { round = 0 } = (section['resumed'] ?? {}) as Partial<OfRound>;
    for (const [worker, kept] of Object.entries(section['resumedWorkers'] ?? {})) {
      this.#states.set(worker, [hold(round, kept)]);
      this.#lastCounted.set(worker, round);
    }
  }

  observe(observation: Observation): void {
    if (isKind(observation, 'worker-state-kept')) this.#keep(observation.node, observation.data);
    if (!observation.honest) return;
    if (isKind(observation, 'round-proposed')) {
      const { round, term, updates } = observation.data;
      const isCommitted = this.#proposals.get(`${round} ${term}`) === null;
      const workers = updates.map(({ worker }) => worker);
      if (isCommitted) this.#commit(round, workers);
      else this.#proposals.set(`${round} ${term}`, workers);
    } else if (isKind(observation, 'round-closed') && !this.#attendance.has(observation.data.round)) {
      const { round, term } = observation.data;
      const workers = this.#proposals.get(`${round} ${term}`);
      if (workers) this.#commit(round, workers);
      else this.#proposals.set(`${round} ${term}`, null);
    }
  }

  #keep(worker: NodeId, { round, kept }: OfRound & { readonly kept: ValueMap }): void {
    const counted = this.#findCounted(worker);
    const others = (this.#states.get(worker) ?? []).filter((state) => state.round !== round);
    // The round before this one may still be found to have counted the worker.
    const needed = others.filter((state, place) => state === counted || place === others.length - 1);
    this.#states.set(worker, [...needed, this.#hold(round, kept)]);
  }

  #commit(round: number, workers: readonly NodeId[]): void {
    this.#attendance.set(round, workers);
    for (const worker of workers) this.#lastCounted.set(worker, Math.max(round, this.#lastCounted.get(worker) ?? 0));
  }

  #findCounted(worker: NodeId): State | undefined {
    return this.#states.get(worker)?.find(({ round }) => round === this.#lastCounted.get(worker));
  }

  /** The state of each worker from the last round that has counted it, in the order of their ids. */
  listStates(): [NodeId, State][] {
    return inIdOrder([...this.#states.keys()]).flatMap((worker) => {
      const state = this.#findCounted(worker);
      return state === undefined ? [] : [[worker, state] as [NodeId, State]];
    });
  }

  /** The text of attendance.csv, in one piece for each round; undefined if no round was committed. */
  makeAttendanceFile(): Uint8Array[] | undefined {
    if (this.#attendance.size === 0) return undefined;
    const rounds = [...this.#attendance].sort(([a], [b]) => a - b);
    const texts = rounds.map(([round, workers]) =>
      inIdOrder(workers)
        .map((worker) => `${round},${worker}\n`)
        .join(''),
    );
    return ['round,worker\n', ...texts].map((text) => new TextEncoder().encode(text));
  }
}
