/** Counts the rounds of each site from a run's observations, which also show what nodes do not count or cannot see. */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { Contributions } from '../training/contributions.ts';
import { findWayOfRole } from '../training/site-options.ts';

/** An update that went into a model. FedBuff tells the `version` that it began from, and a swarm its local `steps`. */
type ObservedUpdate = { readonly worker: NodeId; readonly version?: number; readonly steps?: number };

/** Gives the factor with which each update of a round enters the model. */
export type WeighUpdates = (updates: readonly ObservedUpdate[], round: number) => readonly number[];

type Merged = { readonly round: number; readonly updates: readonly ObservedUpdate[] };

const { isKind } = observing<{
  'round-proposed': Merged;
  'round-closed': { readonly round: number };
  'buffer-applied': Merged;
  'failure-hidden': { readonly round: number };
  'update-released': { readonly round: number };
  'group-joined': { readonly group: string; readonly members: readonly NodeId[] };
  'swarm-trained': { readonly steps: number };
  'swarm-stepped': { readonly group: string; readonly digest: string; readonly before: string };
}>();

/** The observations by which a peer tells the `digest` of its state after a `round`. */
const kindsOfStates: ReadonlySet<string> = new Set(['swarm-stepped', 'swarm-state-taken', 'swarm-finished']);

export class ObservedRounds {
  readonly #sites = new Set<NodeId>();
  readonly #byRound = new Map<number, ObservedUpdate[]>();
  readonly #hiddenFailures = new Set<string>();
  /** A swarm may split, so only the groups that led to the delivered state count. */
  readonly #groups = new Map<string, readonly ObservedUpdate[]>();
  readonly #states = new Map<string, { readonly group: string; readonly before: string }>();
  /** By node and round. */
  readonly #heldStates = new Map<string, string>();
  readonly #latestSteps = new Map<NodeId, number>();
  /** A deposed leader may still propose a round that is closed. */
  #closedRound = 0;

  observe(observation: Observation): void {
    const { node, role, honest } = observation;
    if (findWayOfRole(role) !== undefined) this.#sites.add(node);

    if (isKind(observation, 'round-proposed') || isKind(observation, 'buffer-applied')) {
      const { round, updates } = observation.data;
      if (round > this.#closedRound) this.#byRound.set(round, [...updates]);
    } else if (isKind(observation, 'round-closed') && honest) {
      this.#closedRound = Math.max(this.#closedRound, observation.data.round);
    } else if (isKind(observation, 'update-released') && role === 'gossip-learner') {
      this.add(node, observation.data.round);
    } else if (isKind(observation, 'failure-hidden')) this.#hiddenFailures.add(`${node} ${observation.data.round}`);
    else if (role === 'swarm-peer') this.#observeSwarm(observation);
  }

  #observeSwarm(observation: Observation): void {
    const { kind, node, data } = observation;
    if (kindsOfStates.has(kind)) this.#heldStates.set(`${node} ${Number(data['round'])}`, String(data['digest']));

    if (isKind(observation, 'swarm-trained')) this.#latestSteps.set(node, observation.data.steps);
    else if (isKind(observation, 'swarm-stepped')) this.#states.set(observation.data.digest, observation.data);
    else if (isKind(observation, 'group-joined') && !this.#groups.has(observation.data.group)) {
      const updates = observation.data.members.map((worker) => ({ worker, steps: this.#latestSteps.get(worker) ?? 0 }));
      this.#groups.set(observation.data.group, updates);
    }
  }

  /** Counts a round in which a gossiping node has trained. */
  add(worker: NodeId, round: number): void {
    if (!this.#byRound.has(round)) this.#byRound.set(round, []);
    this.#byRound.get(round)!.push({ worker });
  }

  /** Whether a site has sent an update of zero in place of a failed one. */
  get hasHiddenFailures(): boolean {
    return this.#hiddenFailures.size > 0;
  }

  /** How many nodes that train have been seen. */
  get siteCount(): number {
    return this.#sites.size;
  }

  /** The rounds of each site in the model that `holder` has after `lastRound`. Without `weigh`, all weights are 0. */
  count(holder: NodeId, lastRound: number, weigh?: WeighUpdates): Contributions {
    const counts = new Map([...this.#sites].map((site) => [site, { site, rounds: 0, weight: 0 }]));
    for (const [round, all] of this.#listRounds(holder, lastRound)) {
      const updates = all.filter(({ worker }) => counts.has(worker) && !this.#hiddenFailures.has(`${worker} ${round}`));
      const weights = weigh?.(updates, round) ?? [];
      for (const site of new Set(updates.map(({ worker }) => worker))) counts.get(site)!.rounds += 1;
      for (const [at, weight] of weights.entries()) counts.get(updates[at]!.worker)!.weight += weight;
    }
    return [...counts.values()].sort((a, b) => compareNodeIds(a.site, b.site));
  }

  *#listRounds(holder: NodeId, lastRound: number): Generator<readonly [number, readonly ObservedUpdate[]]> {
    yield* [...this.#byRound].filter(([round]) => round <= lastRound);

    let state = this.#states.get(this.#heldStates.get(`${holder} ${lastRound}`) ?? '');
    for (let round = lastRound; round > 0 && state !== undefined; round -= 1) {
      yield [round, this.#groups.get(state.group) ?? []];
      state = this.#states.get(state.before);
    }
  }
}
