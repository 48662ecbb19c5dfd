/**
 * The parties of a market as light clients. The ledger has the jobs (protocols/market); this protocol moves their
 * blobs.
 */
import { defineProtocol } from '../../../authoring/protocols/define.ts';
import { sometimesObserved } from '../../../authoring/protocols/sometimes.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { irrelevant, observing, satisfied, unmet, violated, type Property } from '../../../kernel/properties.ts';
import type { MarketEvents } from '../events.ts';
import type { MarketData } from '../observations.ts';
import { marketWork } from '../result/watch.ts';
import { presentRequestersAreServed, scenarioJobsPhrase, type PartyData } from './liveness.ts';
import { exchangeMessages } from './messages.ts';
import { roundsAverageSettledPieces } from './shard-properties.ts';

const { property } = observing<MarketData & MarketEvents & PartyData>();

const bringsModel = ({ status, state }: ValueMap): boolean => status === 'settled' && state !== null;

type SettledJobs = {
  /** The requester of each job of the scenario that brought it a model. */
  readonly settled: { [job: string]: NodeId };
  /** The requesters that got all of those models. */
  readonly finished: { [node: NodeId]: true };
  /** For each job of `market.post`, whether it has brought a model or was cancelled. */
  readonly isPostDone: { [job: string]: boolean };
  haveAllFinished: boolean;
};

const allJobsSettle: Property<SettledJobs> = property({
  name: scenarioJobsPhrase,
  kind: 'eventually',
  watches: ['post-accepted', 'job-concluded', 'requester-finished'],
  start: () => ({ settled: {}, finished: {}, isPostDone: {}, haveAllFinished: false }),
  observe(memory, { kind, node, data }) {
    const { settled, finished, isPostDone } = memory;
    if (kind === 'post-accepted') {
      // A repeated post is accepted again.
      isPostDone[data.job] ??= false;
    } else if (kind === 'requester-finished') {
      if (Object.values(settled).filter((one) => one === node).length === data.jobs) finished[node] = true;
      memory.haveAllFinished = Object.keys(finished).length === data.requesters;
    } else if (Object.hasOwn(data, 'name')) {
      // Only a job of `market.post` has the field `name`.
      isPostDone[data.job] = bringsModel(data) || data.status === 'cancelled';
    } else if (bringsModel(data)) {
      settled[data.job] = node;
    }
    return memory.haveAllFinished && Object.values(isPostDone).every(Boolean) ? satisfied : unmet;
  },
});

/** `works` has the sponsor, data and first model of each job, and `funded` the job that was funded for each of these. */
const fundedOnce: Property<{ works: { [job: string]: string }; funded: { [work: string]: string } }> = property({
  name: 'no requester funds the same work twice',
  kind: 'always',
  watches: ['job-drafted', 'job-moved'],
  start: () => ({ works: {}, funded: {} }),
  observe({ works, funded }, { kind, data }) {
    if (kind === 'job-drafted') works[data.job] = [data.sponsor, data.data, data.artifact].join(' ');
    if (kind === 'job-drafted' || data.to !== 'funded') return irrelevant;
    const first = (funded[works[data.job] ?? data.job] ??= data.job);
    return first === data.job
      ? satisfied
      : violated(`the jobs ${first} and ${data.job} have the same data and first model`);
  },
});

/** The first ticket has the easiest target. */
const ticketsHarden: Property<{ first: string | null }> = property({
  name: 'a ticket was four times as hard as the first',
  kind: 'sometimes',
  watches: ['member-joined'],
  start: () => ({ first: null }),
  observe(state, { data }) {
    const { target } = data;
    if (target === null) return irrelevant;
    state.first ??= target;
    return 4n * BigInt(`0x${target}`) <= BigInt(`0x${state.first}`) ? satisfied : irrelevant;
  },
});

export const exchangeProtocol = defineProtocol({
  name: 'market-exchange',
  about:
    "The parties that the ledger names give each other a job's contract, data, models and openings, and verify their digests.",
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; a party that is down at a deadline loses what the market says',
    byzantine:
      'any parties: a false or missing blob ends in a declined offer, a repeated lease, or a delivery on the chain',
    liars: ['requester', 'provider', 'auditor'],
  },
  messages: exchangeMessages,
  records: {
    'offer-declined': 'a provider will not take an offer, and why',
    'training-begun':
      'a provider began the steps of a lease; it names itself, so that a fault can wait for one provider',
    'lease-checked':
      'an auditor or a requester checked a lease, by `openings` or by `repetition`, and found it sound or not; before a plant is revealed, `isSound` is null',
    'result-demanded': 'a requester got no result from a worker, and will demand it on the chain',
    'deadline-claimed': 'a proof showed a party that its claim of an overdue job was executed',
    'funding-deferred': 'a requester holds a job back, because the base fee is above its limit',
    'post-accepted': 'a requester has saved a job of `market.post`, and will draft and fund it',
    'piece-posted': 'a requester made a ledger job, the `piece`, for one shard and round of a job on several providers',
    'piece-concluded': 'a requester has saved the end of a piece',
    'round-averaged': 'a requester took the mean of the results of a round of a job on several providers',
    'job-concluded': 'a requester saw one of its jobs end; `state` names the last model, if it has it',
    'job-evaluated': 'a requester measured the accuracy of the model of a settled job',
    'requester-finished': 'a requester has no job left of the `jobs` that the scenario gives it',
  },
  invariants: [],
  phrases: [
    allJobsSettle,
    presentRequestersAreServed,
    {
      name: 'a requester has the model of a settled job',
      kind: 'eventually',
      watches: ['job-concluded'],
      start: () => null,
      observe: (_, { data }) => (bringsModel(data) ? satisfied : unmet),
    },
    fundedOnce,
    roundsAverageSettledPieces,
    ticketsHarden,
    sometimesObserved('a party claimed an overdue job', 'deadline-claimed'),
    sometimesObserved('a provider declined an offer', 'offer-declined'),
    sometimesObserved('an auditor checked openings', 'lease-checked', ({ by }) => by === 'openings'),
    sometimesObserved('a lease was repeated', 'lease-checked', ({ by }) => by === 'repetition'),
    sometimesObserved('a requester demanded a result', 'result-demanded'),
    sometimesObserved('a requester waited for a lower base fee', 'funding-deferred'),
  ],
  measures: [
    {
      name: 'jobAccuracy',
      about: 'The share of test samples that the model of a settled job of the market classifies correctly.',
      bounds: { min: 0, max: 1 },
      kind: 'job-evaluated',
      field: 'accuracy',
    },
    {
      name: 'leaseAccuracy',
      about: "For `atEnd`: the accuracy or R² of the last data lease's model on `requesters.leaseTestData`.",
      bounds: { max: 1 },
      kind: 'world-run-ended',
      field: 'leaseAccuracy',
    },
  ],
  orderedWork: marketWork,
});
