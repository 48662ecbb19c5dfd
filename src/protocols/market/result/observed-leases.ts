/** Finds the result of a run's last data lease, single or joint, in its observations. */
import type { BlobReader } from '../../../authoring/protocols/results/result.ts';
import { ConsentDateMissing } from '../../../kernel/consent-date.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import { DatasetRefused } from '../../../ml/data/dataset.ts';
import type { DataEvents } from '../data-leases/events.ts';
import type { LeaseInput } from '../data-leases/operations.ts';
import type { RequesterOptions } from '../exchange/options.ts';
import { trainingDefaults } from '../home/terms.ts';
import type { JointData } from '../joint-leases/properties.ts';
import { describePrivacy, makeLeaseResult, type LeaseMember } from './lease-result.ts';
import type { Delivery } from './observed-jobs.ts';

const { isKind } = observing<DataEvents & JointData>();

type Round = { readonly round: number; readonly model: string };
/** `models` are by round. A member of a joint lease is named PRODUCT@NODE. */
type Lease = { readonly product: string; readonly models: string[]; paid: number; memberName?: string };
/** `parts` has the last merged round of each member, and `reasons` why it left. */
type Joint = { merged?: Round; readonly parts: Map<string, Round>; readonly reasons: Map<string, string> };

/** How a run gets exact figures of a leased model. */
const noLeaseRows = 'For exact figures, name rows of your own in requesters.leaseTestData.';

/** Follows the data leases of all requesters. */
export class ObservedLeases {
  readonly #products = new Map<string, string>();
  readonly #leases = new Map<string, Lease>();
  readonly #joints = new Map<string, Joint>();
  /** Each validator reports an end, and so does a requester after each restart. */
  readonly #ended = new Set<string>();
  #last: (Round & { readonly id: string; readonly stopped: string | undefined }) | undefined;

  observe(observation: Observation): void {
    if (isKind(observation, 'product-offered')) this.#products.set(observation.data.product, observation.data.name);
    else if (isKind(observation, 'data-lease-requested')) {
      const { lease, product } = observation.data;
      const name = this.#products.get(product) ?? product;
      if (!this.#leases.has(lease)) this.#leases.set(lease, { product: name, models: [], paid: 0 });
    } else if (isKind(observation, 'joint-lease-begun')) {
      const { joint } = observation.data;
      if (!this.#joints.has(joint)) this.#joints.set(joint, { parts: new Map(), reasons: new Map() });
    }

    const lease = this.#leases.get(String(observation.data['lease']));
    if (lease !== undefined) this.#followLease(lease, observation);
    const joint = this.#joints.get(String(observation.data['joint']));
    if (joint !== undefined) this.#followJoint(joint, observation);
  }

  #followLease(lease: Lease, observation: Observation): void {
    if (isKind(observation, 'data-round-delivered')) lease.models[observation.data.round] = observation.data.model;
    else if (isKind(observation, 'data-round-paid')) lease.paid = Math.max(lease.paid, observation.data.round);
    else if (isKind(observation, 'joint-round-begun')) lease.memberName = `${lease.product}@${observation.node}`;
    else if (isKind(observation, 'data-lease-ended') && lease.memberName === undefined) {
      const { lease: id, status, reason } = observation.data;
      // A cancellation pays for the delivered round too.
      const round = status === 'cancelled' ? lease.models.length - 1 : lease.paid;
      const model = lease.models[round];
      const stopped = status === 'settled' ? undefined : `the lease is ${status} (${reason})`;
      if (model !== undefined) this.#end(id, { round, model }, stopped);
    }
  }

  #followJoint(joint: Joint, observation: Observation): void {
    if (isKind(observation, 'joint-product-left')) joint.reasons.set(observation.data.product, observation.data.reason);
    else if (isKind(observation, 'joint-round-merged')) {
      const { round, parts } = observation.data;
      joint.merged = observation.data;
      for (const { lease, model } of parts) {
        joint.parts.set(this.#leases.get(lease)?.memberName ?? lease, { round, model });
      }
    } else if (isKind(observation, 'joint-training-ended') && joint.merged !== undefined) {
      const { joint: id, isComplete } = observation.data;
      this.#end(id, joint.merged, isComplete ? undefined : 'the joint lease ended early');
    }
  }

  #end(id: string, { round, model }: Round, stopped: string | undefined): void {
    if (!this.#ended.has(id)) this.#last = { id, round, model, stopped };
    this.#ended.add(id);
  }

  /** The last paid or merged model of the lease that ended last. */
  get model(): string | null {
    return this.#last?.model ?? null;
  }

  /** Whether a requester has confirmed or merged any round. */
  get hasContribution(): boolean {
    return this.#last !== undefined || [...this.#leases.values()].some(({ paid }) => paid > 0);
  }

  #listMembers(id: string, rounds: number, read: BlobReader): LeaseMember[] {
    const joint = this.#joints.get(id);
    if (joint === undefined) return [{ name: this.#leases.get(id)!.product, rounds }];
    return [...new Set([...joint.parts.keys(), ...joint.reasons.keys()])].map((name) => {
      const last = joint.parts.get(name);
      return { name, rounds: last?.round ?? 0, part: last && read(last.model), reason: joint.reasons.get(name) };
    });
  }

  /** `inputs` are those of the answered calls of `market.lease`, by lease. Undefined without a model. */
  deliver(options: RequesterOptions, inputs: ReadonlyMap<unknown, LeaseInput>, read: BlobReader): Delivery | undefined {
    const file = read(this.model ?? '');
    if (this.#last === undefined || file === undefined) return undefined;
    const { id, round, stopped } = this.#last;
    const input = inputs.get(id);
    const facts = {
      file,
      stopped,
      members: this.#listMembers(id, round, read),
      terms: input && { ...trainingDefaults, ...input.training, start: input.start ?? null },
    };

    const bytes = read(options.leaseTest?.blob ?? '');
    // The section has refused a compressed file.
    const gunzip = (unpacked: Uint8Array): Uint8Array => unpacked;
    const table = bytes && { name: 'requesters.leaseTestData', bytes, gunzip, consentDate: options.consentDate };
    const privacy = describePrivacy(facts);
    const stated = privacy !== undefined && { privacy };
    try {
      return { file, result: { ...makeLeaseResult(facts, table ?? noLeaseRows), ...stated } };
    } catch (error) {
      if (!(error instanceof DatasetRefused || error instanceof ConsentDateMissing)) throw error;
      // The owners' noised figures must not meet a bound that was written for these rows.
      const { evaluation: _, ...result } = makeLeaseResult(facts, '');
      return { file, result: { ...result, ...stated, note: `There are no figures: ${error.message}.` } };
    }
  }
}
