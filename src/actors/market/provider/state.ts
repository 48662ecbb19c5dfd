/** The state of a provider. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { ReputationEntry } from '../../../protocols/chain/ledger/entries.ts';
import type { Parameters } from '../../../protocols/chain/ledger/parameters.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Admission } from '../../../protocols/market/entries.ts';
import type { Solved } from '../../../protocols/market/exchange/tasks.ts';
import type { MemberState } from '../party/membership.ts';

/** The search for a ticket under one seed. The running task tries `tries` nonces, from `next` on. */
export type TicketSearch = {
  readonly seed: Digest;
  readonly next: number;
  readonly tries: number;
  readonly found: Solved | null;
};

/** The offers in a row for which a sponsor's `node` gave no data, and the height at which the last ran out. */
export type Absence = { readonly node: NodeId; readonly misses: number; readonly height: number };

export type ProviderState = MemberState & {
  readonly owner: NodeId;
  /** The ledger's parameters at genesis. They give the minimum fee, and the rate at which reputation decays. */
  readonly ledger: Parameters;
  readonly reputation: ReputationEntry | null;
  /** The auditors with which it colludes, and their accounts. */
  readonly friends: readonly NodeId[];
  readonly friendKeys: readonly string[];
  /** The validator that `market.credits` names for it, and its account. */
  readonly credited: NodeId | null;
  readonly creditedKey: string | null;
  readonly admission: Admission | null;
  readonly admissionAt: number;
  readonly search: TicketSearch | null;
  /** The sponsors that have not given their data, by account. */
  readonly absences?: { readonly [sponsor: string]: Absence };
};
