/**
 * The state that requesters, providers and auditors have in common. Most of it is one folder for each job in which the
 * party takes part. role.ts explains how a party works with that state.
 */
import type { Value } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import type { VaultCall } from '../../../kernel/vault.ts';
import { signOrder, type Ordered } from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import type { Effort } from '../../../protocols/market/economy/profits.ts';
import type { Player } from '../../../protocols/market/economy/strategies.ts';
import { costOf, type Workload } from '../../../protocols/market/economy/workload.ts';
import type { MarketJob } from '../../../protocols/market/entries.ts';
import type { Wanted } from '../../../protocols/market/exchange/messages.ts';
import type { MarketParameters } from '../../../protocols/market/parameters.ts';
import type { Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';

/** A cached value of one job: a blob, the result of a task, or a decision. The folder keeps it under a label. */
export type FolderItem = {
  readonly value: Value;
  /**
   * The number of the lease to which the item belongs. The item is dropped after that lease, unless the number is 0.
   */
  readonly era: number;
  /** The number of the item's record on the disk; null until a save has begun. */
  readonly record: number | null;
  readonly isSaved: boolean;
};

/**
 * A download: the nodes that were asked, and the status periods of the first request (`since`) and of the last (`at`).
 */
export type BlobFetch = { readonly nodes: readonly NodeId[]; readonly since: number; readonly at: number };

/** All that a party knows about one job: the job's newest proved entry in the ledger, and the party's own items. */
export type Folder = {
  /** The job's entry, as the proof at the height `shownAt` showed it; null before the first proof. */
  readonly job: MarketJob | null;
  readonly shownAt: number;
  readonly items: { readonly [label: string]: FolderItem };
  /** The blobs that the party has requested from other nodes, by the label of their item. */
  readonly asking: { readonly [label: string]: BlobFetch };
  /** The worker to which the job is offered, and its node. Read only when an unknown node asks for a blob. */
  readonly offered: { readonly worker: string; readonly node: NodeId } | null;
  /**
   * Whether the rate limit has rejected a request for a blob of this job. The party then keeps the job's proofs fresh,
   * so that it can recognize an entitled node that asks again.
   */
  readonly isCrowded: boolean;
};

/**
 * Another node's request for a blob, made in the status period `at`. The party remembers it for a few periods: first to
 * wait for a proof that entitles the node, and then to ignore repetitions.
 */
export type BlobRequest = {
  readonly from: NodeId;
  readonly wanted: Wanted;
  readonly at: number;
  readonly isServed: boolean;
};

/** The gas that a computation costs, and the category under which that cost is booked. */
export type SpentEffort = { readonly on: Effort; readonly gas: number };

/** A running task or call of the vault, whose result will become an item. */
export type PendingItem = {
  readonly job: Digest;
  readonly label: string;
  readonly era: number;
  readonly spends: SpentEffort | null;
};

/** The state that every party has. Each role adds fields of its own. */
export type PartyState = {
  readonly parameters: MarketParameters;
  readonly workload: Workload;
  readonly player: Player;
  readonly account: string;
  readonly folders: { readonly [job: Digest]: Folder };
  /** The running tasks and calls of the vault, by the key with which they were started. */
  readonly making: { readonly [key: string]: PendingItem };
  /** The status period in which a task of the party last failed. No task begins until the next period. */
  readonly failedIn: number;
  /** Other nodes' recent requests for blobs. */
  readonly requests: readonly BlobRequest[];
  /** The name of the last transaction that the party sent. */
  readonly ordered: string;
  /** The height at which a transaction of the party last ended. */
  readonly endedAt: number;
  /** By name, the transactions that validators refused: how often, and the status period of the next try. */
  readonly refused: { readonly [name: string]: { readonly times: number; readonly until: number } };
  /** The earliest time of the next poll, and the status period of the last one. */
  readonly pollAt: Micros;
  readonly polledIn: number;
  /** How many jobs were uploading a witness at the height `uploadsAt`. Read only before an upload of several parts. */
  readonly uploads: number;
  readonly uploadsAt: number;
};

/**
 * What a function needs to work on one job: the current step, the party's state (`own`), and the job's proved entry.
 */
export type JobScope = { readonly step: ChainStep; readonly own: Own<PartyState>; readonly job: MarketJob };

/** A transaction that is due and not yet signed. It lives for one step, and is never stored. */
export type PendingTransaction = {
  /** The type of the call, and its job if it has one. The party's state counts refusals under this name. */
  readonly name: string;
  /** The transaction with the lowest deadline is sent first. */
  readonly deadline: number;
  /** The height of the oldest proof from which the transaction was derived. */
  readonly shownAt: number;
  readonly sign: (ordered: Ordered) => VaultCall;
};

/** The `sign` of a transaction whose call needs no secret from the vault. */
export const signerFor =
  (call: Call | DataCall): PendingTransaction['sign'] =>
  (ordered) =>
    signOrder.call({ ...ordered, action: { type: 'market', call } });

/** The folder of the scope's job. */
export const jobFolderOf = ({ own, job }: JobScope): Folder => own.state.folders[job.id]!;

/** A transaction in a job whose call is completed by `sign`, as when the vault adds a secret. */
export const jobTransactionSignedBy = (
  scope: JobScope,
  type: Call['type'],
  sign: PendingTransaction['sign'],
): PendingTransaction => ({
  name: `${type} ${scope.job.id}`,
  deadline: scope.job.deadline,
  shownAt: jobFolderOf(scope).shownAt,
  sign,
});

/** A transaction in a job, with the job's deadline. */
export const jobTransaction = (scope: JobScope, call: Call): PendingTransaction =>
  jobTransactionSignedBy(scope, call.type, signerFor(call));

/** Observes what a piece of work has cost the party. */
export function observeEffort(
  step: ChainStep,
  { account, workload, parameters }: PartyState,
  { on, gas }: SpentEffort,
): void {
  if (gas > 0) step.observe('effort-spent', { account, on, gas, cost: costOf(workload, gas, parameters) });
}
