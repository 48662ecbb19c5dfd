/** Counts the rounds of each site from a run's observations, which also show what nodes do not count or cannot see. */
import type { NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { Contributions } from '../training/contributions.ts';
import { findWayOfRole } from '../training/site-options.ts';

type Merged = { readonly round: number; readonly updates: readonly { readonly worker: NodeId }[] };

const { isKind } = observing<{
  'round-proposed': Merged;
  'buffer-applied': Merged;
  'failure-hidden': { readonly round: number };
  'update-released': { readonly round: number };
  'group-joined': { readonly group: string; readonly members: readonly NodeId[] };
  'swarm-stepped': { readonly group: string; readonly digest: string; readonly before: string };
  'swarm-finished': { readonly digest: string };
}>();

export class ObservedRounds {
  readonly #sites = new Set<NodeId>();
  readonly #byRound = new Map<number, Set<NodeId>>();
  readonly #hiddenFailures = new Set<string>();
  /** A swarm may split, so only the groups that led to the delivered state count. */
  readonly #groups = new Map<string, readonly NodeId[]>();
  readonly #states = new Map<string, { readonly group: string; readonly before: string }>();
  readonly #lastStates = new Map<NodeId, string>();

  observe(observation: Observation): void {
    const { node, role } = observation;
    if (findWayOfRole(role) !== undefined) this.#sites.add(node);

    if (isKind(observation, 'round-proposed') || isKind(observation, 'buffer-applied')) {
      this.#byRound.set(observation.data.round, new Set(observation.data.updates.map(({ worker }) => worker)));
    } else if (isKind(observation, 'update-released') && role === 'gossip-learner') {
      const { round } = observation.data;
      this.#byRound.set(round, (this.#byRound.get(round) ?? new Set<NodeId>()).add(node));
    } else if (isKind(observation, 'failure-hidden')) this.#hiddenFailures.add(`${node} ${observation.data.round}`);
    else if (isKind(observation, 'group-joined')) this.#groups.set(observation.data.group, observation.data.members);
    else if (isKind(observation, 'swarm-stepped')) this.#states.set(observation.data.digest, observation.data);
    else if (isKind(observation, 'swarm-finished')) this.#lastStates.set(node, observation.data.digest);
  }

  /** Whether a site has sent an update of zero in place of a failed one. */
  get hasHiddenFailures(): boolean {
    return this.#hiddenFailures.size > 0;
  }

  /** The rounds of each site in the model that `holder` has after `lastRound`. Their weights are unknown, and 0. */
  count(holder: NodeId, lastRound: number): Contributions {
    const counts = new Map([...this.#sites].map((site) => [site, 0]));
    const add = (site: NodeId): void => void counts.set(site, (counts.get(site) ?? 0) + 1);
    for (const [round, sites] of this.#byRound) {
      for (const site of sites) if (round <= lastRound && !this.#hiddenFailures.has(`${site} ${round}`)) add(site);
    }

    let state = this.#states.get(this.#lastStates.get(holder) ?? '');
    for (let round = lastRound; round > 0 && state !== undefined; round -= 1) {
      for (const site of this.#groups.get(state.group) ?? []) add(site);
      state = this.#states.get(state.before);
    }
    return [...counts].map(([site, rounds]) => ({ site, rounds, weight: 0 }));
  }
}
