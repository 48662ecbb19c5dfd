/** A market at one height, as the events of a run or the state of a live chain give it. All its text is printable. */
import { isStrangerId, parseNodeId } from '../../../kernel/ids.ts';
import type { OpenStatus } from '../../../protocols/market/data-leases/fields.ts';
import type { Balances } from '../../chain/explorer/balances.ts';
import type { JobSummary } from '../../chain/explorer/job-summary.ts';

export type WorkLease = {
  readonly job: string;
  readonly number: number;
  readonly provider: string;
  readonly first: number;
  readonly steps: number;
  readonly pay: bigint;
  readonly stake: bigint;
  readonly slashed: bigint;
  /** `running`, the outcome, or `undone` for a paid lease that a conviction has voided. */
  readonly outcome: string;
  /** In words: why the lease was audited, any planted error, the findings, and disputes. */
  readonly checks: readonly string[];
};

/** The fields of a data lease that its summary as a job lacks. */
export type LeaseOfData = {
  readonly job: string;
  readonly name: string;
  readonly owner: string;
  readonly manifests: string;
  readonly artifact: string | null;
};

export type OfferedProduct = {
  readonly product: string;
  readonly name: string;
  readonly owner: string;
  readonly purpose: string;
  readonly price: bigint;
  /** The product's size and limits in words. Events do not report them. */
  readonly details?: string;
};

export type MemberSummary = { readonly account: string; readonly role: string; readonly standing: string };

export interface Overview {
  readonly height: number;
  readonly names: ReadonlyMap<string, string>;
  /** The jobs of all three kinds: `rounds`, `work` and `data`. */
  readonly jobs: readonly JobSummary[];
  readonly workLeases: readonly WorkLease[];
  readonly dataLeases: readonly LeaseOfData[];
  readonly products: readonly OfferedProduct[];
  readonly members: readonly MemberSummary[];
  readonly balances: Balances;
  /**
   * The reputation of each account. The events of a run give the score after its last change, without the decay since
   * then.
   */
  readonly reputations: ReadonlyMap<string, number>;
}

/** Any account may claim any node, so the name also shows the account. A stranger's long id is cut to its role. */
export function claimedName(node: string, account: string): string {
  return `${isStrangerId(node) ? parseNodeId(node)?.role : node} (${account.slice(0, 8)})`;
}

/** The ledger calls a provider a worker. */
export const roleName = (role: string): string => (role === 'worker' ? 'provider' : role);

export function dataAwaited(status: OpenStatus, done: number): string {
  if (status === 'requested') return 'the owner to accept';
  return status === 'running' ? `the owner to train round ${done + 1}` : `the requester to confirm round ${done + 1}`;
}

export const disputeAwaited = (done: number): string => `the auditors of the disputed round ${done + 1}`;

/**
 * The stake and the reputation of an owner of data. Undefined before version 4 of the rules, since an owner had
 * neither.
 */
export function ownerStandingOf(overview: Overview, owner: string): { stake: bigint; reputation: number } | undefined {
  if (!overview.members.some(({ account, role }) => account === owner && role === 'owner')) return undefined;
  return { stake: overview.balances.of(owner).stake, reputation: overview.reputations.get(owner) ?? 0 };
}
