/** What a private training promises, judged by the observations of honest workers alone. */
import type { NodeId } from '../../../kernel/ids.ts';
import {
  factOf,
  irrelevant,
  observing,
  satisfied,
  unmet,
  violated,
  type Fact as FactOfVerdict,
  type Property,
} from '../../../kernel/properties.ts';
import type { WorkSharingData } from '../work-sharing/observations.ts';
import type { PrivateTrainingData } from './observations.ts';

const { property } = observing<PrivateTrainingData & WorkSharingData>();

/** As a plain value, which a property's state must be. */
type Fact = Readonly<Pick<FactOfVerdict, keyof FactOfVerdict>>;
type ByRound<Item> = { [round: string]: { [worker: NodeId]: Item } };

/** A worker answers only for its newest sum, but others may be many rounds ahead. */
const roundsKept = 64;

function openRoundTable<Item>(rounds: ByRound<Item>, round: number): { [worker: NodeId]: Item } {
  delete rounds[`r${round - roundsKept}`];
  return (rounds[`r${round}`] ??= {});
}

/**
 * Secure aggregation reveals shares of a survivor's own mask, or of a dropout's pairwise key. Both together would
 * unmask that worker's update, so one share of the other kind, from any worker, is a violation.
 */
export const neverBothShares: Property<ByRound<{ readonly survived: boolean; readonly fact: Fact }>> = property({
  name: 'no aggregator gets both kinds of shares of one worker',
  kind: 'always',
  watches: ['shares-revealed'],
  start: () => ({}),
  observe(state, observation) {
    const { round, of, survivors } = observation.data;
    const known = openRoundTable(state, round);
    for (const worker of of) {
      const survived = survivors.includes(worker);
      if (known[worker]?.survived === survived) continue;
      const fact = factOf(
        observation,
        `${observation.node} revealed its share of ${worker}'s ${survived ? 'own mask' : 'pairwise key'}`,
      );
      if (known[worker] !== undefined) {
        return violated(`both secrets of ${worker} are being revealed in round ${round}`, known[worker].fact, fact);
      }
      known[worker] = { survived, fact };
    }
    return satisfied;
  },
});

/** A worker's newest masked update. */
type Masked = { readonly round: number; readonly update: string | null };

export const oneSumPerUpdate: Property<{ masked: { [worker: NodeId]: Masked }; sums: ByRound<string> }> = property({
  name: 'an update enters one unmasked sum at most',
  kind: 'always',
  watches: ['update-masked', 'shares-revealed'],
  start: () => ({ masked: {}, sums: {} }),
  observe({ masked, sums }, observation) {
    const { node, kind } = observation;
    const { round } = observation.data;
    if (kind === 'update-masked') {
      const { update = null } = observation.data;
      const earlier = masked[node];
      const isAgain = earlier !== undefined && earlier.round >= round && (update === null || update !== earlier.update);
      masked[node] = { round, update };
      return isAgain
        ? violated(`${node} masked a second update`, factOf(observation, `${node} masked one in round ${round}`))
        : satisfied;
    }
    const { survivors } = observation.data;
    const known = openRoundTable(sums, round);
    const list = survivors.join(', ');
    const twice = survivors.find((worker) => (known[worker] ??= list) !== list);
    if (twice === undefined) return satisfied;
    return violated(
      `${twice} is in two sums of round ${round}`,
      factOf(observation, `${node} helped to unmask ${list} after ${known[twice]}`),
    );
  },
});

export const nothingBelowThreshold: Property<null> = property({
  name: 'no sum of fewer workers than the threshold is revealed',
  kind: 'always',
  watches: ['shares-revealed'],
  start: () => null,
  observe(_, observation) {
    const { round, survivors, threshold } = observation.data;
    if (survivors.length >= threshold) return satisfied;
    const fact = factOf(observation, `${observation.node} revealed shares for ${survivors.join(', ')}`);
    return violated(
      `a sum of ${survivors.length} is being unmasked in round ${round}, and the threshold is ${threshold}`,
      fact,
    );
  },
});

export const chargedBeforeRelease: Property<{ [worker: NodeId]: { readonly round: number; readonly isDue: boolean } }> =
  property({
    name: 'every release is charged first, within the budget',
    kind: 'always',
    watches: ['rows-opened', 'budget-charged', 'update-sent'],
    start: () => ({}),
    observe(state, observation) {
      const { node, kind } = observation;
      const { round } = observation.data;
      if (kind === 'rows-opened') {
        if (observation.data.isCharged) state[node] = { round, isDue: true };
        return irrelevant;
      }
      if (kind === 'budget-charged') {
        const { epsilon, budget } = observation.data;
        state[node] = { round, isDue: false };
        return epsilon <= budget
          ? satisfied
          : violated(`${node} exceeded a budget`, factOf(observation, `it spent ${epsilon} of ${budget}`));
      }
      const last = state[node];
      if (last === undefined) return irrelevant;
      if (last.round >= round && !last.isDue) return satisfied;
      return violated(
        `${node} released an update without a charge`,
        factOf(observation, `${node} sent one in round ${round}`),
      );
    },
  });

/** A node sends only its latest updates again. */
const releasesKept = 8;

/** `isPaid`: whether the node has made a charge since its last new update. */
type Releases = { isPaid: boolean; digests: readonly string[] };

/** Each update needs a charge of its own, so no crash or failed exchange gives a second one for free. */
export const repeatedWorkIsCharged: Property<{ [node: NodeId]: Releases }> = property({
  name: 'repeated work is the same release, or charged again',
  kind: 'always',
  watches: ['budget-charged', 'update-released', 'update-sent'],
  start: () => ({}),
  observe(state, observation) {
    const { node, kind } = observation;
    const { isPaid = false, digests = [] } = state[node] ?? {};
    if (kind === 'budget-charged') {
      const { epsilon, budget } = observation.data;
      state[node] = { isPaid: true, digests };
      if (epsilon <= budget) return irrelevant;
      return violated(`${node} exceeded a budget`, factOf(observation, `it spent ${epsilon} of ${budget}`));
    }

    // The updates of federated rounds do not say whether they have noise.
    const needsCharge = kind === 'update-released' ? observation.data.isNoised : node in state;
    const { round, update } = observation.data;
    if (!needsCharge) return irrelevant;
    if (digests.includes(update)) return satisfied;
    state[node] = { isPaid: false, digests: [update, ...digests].slice(0, releasesKept) };
    if (isPaid) return satisfied;
    const fact = factOf(observation, `${node} released ${update.slice(0, 8)} in round ${round}`);
    return violated(`${node} released a new update without a new charge`, fact);
  },
});

export const onlyWithConsent: Property<{ [worker: NodeId]: { [person: string]: Fact } }> = property({
  name: 'no row is used after its consent ended',
  kind: 'always',
  watches: ['consent-revoked', 'rows-deleted', 'rows-opened'],
  start: () => ({}),
  observe(state, observation) {
    const { node, kind } = observation;
    const { round, persons } = observation.data;
    const ended = (state[node] ??= {});
    if (kind !== 'rows-opened') {
      for (const person of persons) {
        ended[`p${person}`] ??= factOf(observation, `the consent of person ${person} ended`);
      }
      return irrelevant;
    }
    const used = persons.find((person) => `p${person}` in ended);
    if (used === undefined) return satisfied;
    return violated(
      `${node} used rows of its person ${used}`,
      ended[`p${used}`]!,
      factOf(observation, `it opened them in round ${round}`),
    );
  },
});

export const unmaskedAfterDropouts: Property<null> = property({
  name: 'a sum was unmasked although workers dropped out',
  kind: 'sometimes',
  watches: ['sum-unmasked'],
  start: () => null,
  observe: (_, { data }) => (data.revealers < data.cohort && data.groups > 0 ? satisfied : unmet),
});
