/**
 * Counts, from the observations of a run, in how many rounds and with what weight each site has contributed to a model.
 *
 * Observations also reveal contributions that no node keeps track of, and failures that sites hide from other nodes.
 */
import { compareNodeIds, type NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import type { Contributions } from '../training/contributions.ts';
import { isTrainingRole } from '../training/site-options.ts';

/**
 * An update that went into a model. In FedBuff, `version` is the model from which the update was trained. In a swarm,
 * `steps` is the number of its local steps.
 */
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
  /** For federated rounds, FedBuff and gossip. A swarm's updates are in `#updatesByGroup`. */
  readonly #updatesByRound = new Map<number, ObservedUpdate[]>();
  /** Each entry is `NODE ROUND`. */
  readonly #hiddenFailures = new Set<string>();
  readonly #updatesByGroup = new Map<string, readonly ObservedUpdate[]>();
  /** For each state of a swarm: the group that made it, and the digest of the state before it. */
  readonly #stepByDigest = new Map<string, { readonly group: string; readonly before: string }>();
  readonly #digestByNodeAndRound = new Map<string, string>();
  readonly #latestSteps = new Map<NodeId, number>();
  /** A deposed leader may still propose a round that is closed. */
  #closedRound = 0;

  observe(observation: Observation): void {
    const { node, role, honest } = observation;
    if (isTrainingRole(role)) this.#sites.add(node);

    if (isKind(observation, 'round-proposed') || isKind(observation, 'buffer-applied')) {
      const { round, updates } = observation.data;
      if (round > this.#closedRound) this.#updatesByRound.set(round, [...updates]);
    } else if (isKind(observation, 'round-closed') && honest) {
      this.#closedRound = Math.max(this.#closedRound, observation.data.round);
    } else if (isKind(observation, 'update-released') && role === 'gossip-learner') {
      this.add(node, observation.data.round);
    } else if (isKind(observation, 'failure-hidden')) this.#hiddenFailures.add(`${node} ${observation.data.round}`);
    else if (role === 'swarm-peer') this.#observeSwarm(observation);
  }

  #observeSwarm(observation: Observation): void {
    const { kind, node, data } = observation;
    if (kindsOfStates.has(kind)) {
      this.#digestByNodeAndRound.set(`${node} ${Number(data['round'])}`, String(data['digest']));
    }

    if (isKind(observation, 'swarm-trained')) this.#latestSteps.set(node, observation.data.steps);
    else if (isKind(observation, 'swarm-stepped')) this.#stepByDigest.set(observation.data.digest, observation.data);
    else if (isKind(observation, 'group-joined') && !this.#updatesByGroup.has(observation.data.group)) {
      const updates = observation.data.members.map((worker) => ({ worker, steps: this.#latestSteps.get(worker) ?? 0 }));
      this.#updatesByGroup.set(observation.data.group, updates);
    }
  }

  /** Counts a round in which a gossiping node has trained. */
  add(worker: NodeId, round: number): void {
    if (!this.#updatesByRound.has(round)) this.#updatesByRound.set(round, []);
    this.#updatesByRound.get(round)!.push({ worker });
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
    const numberedRounds = [...this.#updatesByRound].filter(([round]) => round <= lastRound);
    for (const [round, all] of [...numberedRounds, ...this.#listSwarmRounds(holder, lastRound)]) {
      const updates = all.filter(({ worker }) => counts.has(worker) && !this.#hiddenFailures.has(`${worker} ${round}`));
      const weights = weigh?.(updates, round) ?? [];
      for (const site of new Set(updates.map(({ worker }) => worker))) counts.get(site)!.rounds += 1;
      for (const [at, weight] of weights.entries()) counts.get(updates[at]!.worker)!.weight += weight;
    }
    return [...counts.values()].sort((a, b) => compareNodeIds(a.site, b.site));
  }

  /**
   * A swarm may split, so only the groups that led to the holder's state count. They are found by following `before`
   * back from that state's digest.
   */
  *#listSwarmRounds(holder: NodeId, lastRound: number): Generator<readonly [number, readonly ObservedUpdate[]]> {
    const lastDigest = this.#digestByNodeAndRound.get(`${holder} ${lastRound}`) ?? '';
    let step = this.#stepByDigest.get(lastDigest);
    for (let round = lastRound; round > 0 && step !== undefined; round -= 1) {
      yield [round, this.#updatesByGroup.get(step.group) ?? []];
      step = this.#stepByDigest.get(step.before);
    }
  }
}
