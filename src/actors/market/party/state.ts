/**
 * What requesters, providers and auditors have in common: a folder for each job in which they take part.
 *
 * A role does not remember what it has done. After each step it derives its *wishes* from the newest proofs and its
 * folders, and asks for the items that they lack. So a restart needs no code of its own.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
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
import type { Step } from '../../chain/client/step.ts';

/**
 * A blob, a task's result or a decision. It lasts while `era` is the number of the job's current or next lease; with 0,
 * as long as its folder. `record` numbers its place on the disk.
 */
export type Item = {
  readonly value: Value;
  readonly era: number;
  readonly record: number | null;
  readonly isSaved: boolean;
};

/** The nodes that were asked for an item, and the status periods of the first and the last request. */
export type Asking = { readonly nodes: readonly NodeId[]; readonly since: number; readonly at: number };

export type Folder = {
  /** Null until a proof shows it, at the height `shownAt`. */
  readonly job: MarketJob | null;
  readonly shownAt: number;
  readonly items: { readonly [label: string]: Item };
  readonly asking: { readonly [label: string]: Asking };
  /** The worker that has the offer, and its node. It is read only when an unknown node asks. */
  readonly offered: { readonly worker: string; readonly node: NodeId } | null;
  /**
   * Whether a request for it has found no room. The party then keeps its proofs fresh, so that it knows a rightful
   * repetition.
   */
  readonly isCrowded: boolean;
};

/**
 * It stays for some status periods from `at` on: until a proof allows it, and then so that a repetition gets nothing.
 */
export type Request = {
  readonly from: NodeId;
  readonly wanted: Wanted;
  readonly at: number;
  readonly isServed: boolean;
};

export type Spending = { readonly on: Effort; readonly gas: number };

/** A task, or a question to the vault, whose result becomes an item. */
export type Making = {
  readonly job: Digest;
  readonly label: string;
  readonly era: number;
  readonly spends: Spending | null;
};

export type Party = {
  readonly parameters: MarketParameters;
  readonly workload: Workload;
  readonly player: Player;
  readonly account: string;
  readonly folders: { readonly [job: Digest]: Folder };
  readonly making: { readonly [key: string]: Making };
  /** The status period in which its device last failed. It begins no task until the next one. */
  readonly failedIn: number;
  readonly requests: readonly Request[];
  /** The name of the last wish that it ordered, and the height at which an order last ended. */
  readonly ordered: string;
  readonly endedAt: number;
  /** By name, the wishes that validators refused: how often, and the status period until which they rest. */
  readonly refused: { readonly [name: string]: { readonly times: number; readonly until: number } };
  /** The earliest time of the next poll, and the status period of the last one. */
  readonly pollAt: Micros;
  readonly polledIn: number;
  /**
   * How many jobs were uploading a witness at the height `uploadsAt`. It is read only before an upload of several
   * parts.
   */
  readonly uploads: number;
  readonly uploadsAt: number;
};

/** One job, as a role sees it during a step. */
export type Case = { readonly step: Step; readonly own: Own<Party>; readonly job: MarketJob };

/** A call that is due. `shownAt` is the height of the oldest proof on which it rests. */
export type Wish = {
  readonly name: string;
  readonly deadline: number;
  readonly shownAt: number;
  readonly sign: (ordered: Ordered) => VaultCall;
};

export const signing =
  (call: Call | DataCall): Wish['sign'] =>
  (ordered) =>
    signOrder.call({ ...ordered, action: { type: 'market', call } });

export const folderOf = ({ own, job }: Case): Folder => own.state.folders[job.id]!;

export const wishIn = (at: Case, type: Call['type'], sign: Wish['sign']): Wish => ({
  name: `${type} ${at.job.id}`,
  deadline: at.job.deadline,
  shownAt: folderOf(at).shownAt,
  sign,
});

export const wishOf = (at: Case, call: Call): Wish => wishIn(at, call.type, signing(call));

export function spend(step: Step, { account, workload, parameters }: Party, { on, gas }: Spending): void {
  if (gas > 0) step.observe('effort-spent', { account, on, gas, cost: costOf(workload, gas, parameters) });
}

export const without = <Entries extends ValueMap>(entries: Entries, key: string): Entries =>
  Object.fromEntries(Object.entries(entries).filter(([other]) => other !== key)) as Entries;
