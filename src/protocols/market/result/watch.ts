/** The result of a run of the market: that of the job or the data lease that ended last. */
import type {
  DeliveredResult,
  OrderedWork,
  OrderedWorkWatch,
  BlobReader,
} from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Observation } from '../../../kernel/properties.ts';
import { describeDocument, stateResult } from '../../learning/result/file-result.ts';
import { defined } from '../../learning/round-commit/carried.ts';
import type { LeaseInput } from '../data-leases/operations.ts';
import { leaseFailures } from '../data-leases/protocol.ts';
import type { RequesterOptions } from '../exchange/options.ts';
import type { PostInput } from '../posting/operations.ts';
import { jobFailures } from '../protocol.ts';
import { ObservedJobs } from './observed-jobs.ts';
import { ObservedLeases } from './observed-leases.ts';

const orderKinds: ReadonlySet<string> = new Set(['job-drafted', 'data-lease-requested', 'joint-lease-begun']);

const warnOfApproval = (owner: NodeId): string =>
  `warning: a lease at ${owner} lacks the approval that its policy requires. Add to operate: ` +
  `{ at: { observe: lease-awaits-approval }, node: ${owner}, name: market.approve, input: { product: NAME, lease: REQUESTER } }`;

class MarketWatch implements OrderedWorkWatch {
  readonly #options: RequesterOptions;
  readonly #jobs = new ObservedJobs();
  readonly #leases = new ObservedLeases();
  /** The calls of `market.post` and `market.lease` that were not declined. */
  readonly #calls = new Map<unknown, Observation>();
  readonly #leaseInputs = new Map<unknown, LeaseInput>();
  /** By lease, the owner that has asked for an approval and got none. */
  readonly #unapproved = new Map<unknown, NodeId>();
  #isOrdered = false;
  #isCancelled: boolean;
  /** Why the first job or lease ended, in brackets. */
  #firstEndReason = '';
  model: string | null = null;

  constructor(options: RequesterOptions) {
    this.#options = options;
    this.#isCancelled = options.revokeAt !== null;
  }

  readonly #listPosts = (requester: NodeId): PostInput[] =>
    [...this.#calls.values()].flatMap(({ node, data: { name, input } }) =>
      node === requester && name === 'market.post' ? [input as PostInput] : [],
    );

  observe(observation: Observation): void {
    const { kind, data, honest, role } = observation;
    if (!honest && role !== 'owner') return;
    this.#followCalls(observation);
    if (kind === 'lease-awaits-approval') this.#unapproved.set(data['lease'], observation.node);
    if (kind === 'lease-rows-opened') this.#unapproved.delete(data['lease']);
    this.#isOrdered ||= orderKinds.has(kind);
    if (kind === 'job-closed' || kind === 'data-lease-ended') this.#firstEndReason ||= ` (${String(data['reason'])})`;

    const previousJobModel = this.#jobs.model;
    const previousLeaseModel = this.#leases.model;
    this.#jobs.observe(observation, this.#listPosts);
    this.#leases.observe(observation);
    if (this.#jobs.model !== previousJobModel) this.model = this.#jobs.model;
    if (this.#leases.model !== previousLeaseModel) this.model = this.#leases.model;
  }

  #followCalls(observation: Observation): void {
    const { kind, data } = observation;
    if (kind === 'world-operation-called') {
      const { name, call } = data;
      if (name === 'market.post' || name === 'market.lease') this.#calls.set(call, observation);
      this.#isCancelled ||= name === 'market.cancel' || name === 'market.cancelLease';
    } else if (kind === 'world-operation-ended') {
      const { call, name, outcome, result } = data;
      if (name === 'market.approve' && outcome === 'answered') this.#unapproved.delete((result as ValueMap)['lease']);
      const called = this.#calls.get(call)?.data;
      if (outcome === 'declined') this.#calls.delete(call);
      else if (outcome === 'answered' && called?.['name'] === 'market.lease') {
        this.#leaseInputs.set((result as ValueMap)['lease'], called['input'] as LeaseInput);
      }
    }
  }

  end(latest: DeliveredResult['measures'], read: BlobReader): DeliveredResult {
    const job = this.#jobs.deliver(this.#options, read);
    const lease = this.#leases.deliver(this.#options, this.#leaseInputs, read);
    const last = this.model === this.#leases.model ? (lease ?? job) : (job ?? lease);
    const jobAccuracy = job?.result.stopped === undefined ? job?.result.evaluation?.accuracy : undefined;
    const leaseAccuracy = lease?.result.evaluation?.accuracy;
    const whyNoAccuracy = lease?.result.note?.replace(/\.$/u, '') ?? 'no data lease has ended with a model';

    const isJudged = this.#isOrdered && !this.#isCancelled;
    const isFruitless = isJudged && !this.#jobs.hasContribution && !this.#leases.hasContribution;
    return {
      measures: { ...latest, ...defined({ jobAccuracy, leaseAccuracy }) },
      ...(leaseAccuracy === undefined && { whyOmitted: { leaseAccuracy: whyNoAccuracy } }),
      ...(last && { stated: stateResult(last.result), modelFile: last.file }),
      ...(this.#unapproved.size > 0 && { warnings: Array.from(new Set(this.#unapproved.values()), warnOfApproval) }),
      ...(isFruitless && {
        whyFruitless: `no provider or owner contributed to what was ordered${this.#firstEndReason}`,
      }),
    };
  }
}

/** What a run states of its requesters' orders. */
export const marketWork: OrderedWork = {
  watch: ({ requesters }) => requesters && new MarketWatch(requesters as RequesterOptions),
  describe: describeDocument,
  failures: [...jobFailures, ...leaseFailures],
};
