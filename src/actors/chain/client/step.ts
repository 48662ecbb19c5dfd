/** The state of a node that uses the chain without holding it, and one step of that node. */
import type { IssuedCommand } from '../../../authoring/actors/define.ts';
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { ArmCommand, Stamp } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Unsigned } from '../../../kernel/numbers/integers.ts';
import { Step } from '../../../kernel/step.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Micros } from '../../../kernel/time.ts';
import { clockOf, type Pauses } from '../../../protocols/chain/ledger/clock.ts';
import type { AccountEntry } from '../../../protocols/chain/ledger/entries.ts';
import type { GenesisPlan } from '../../../protocols/chain/ledger/plan.ts';
import type { Order, Purse } from '../../../protocols/chain/light-client/wallet-acts.ts';
import type { ProofGiven } from '../../../protocols/chain/messages.ts';
import type { Digest, ValidatorSet } from '../../../protocols/chain/simplex/votes.ts';

/** What stays the same during an incarnation, once the chain is open. */
export type Profile = {
  readonly self: NodeId;
  readonly validators: readonly NodeId[];
  readonly witnesses: number;
  readonly statusEvery: Micros;
  readonly checkpointFrom: NodeId | null;
  readonly chain: Digest;
  readonly unbondingBlocks: number;
  /** The public keys of a deployed network. */
  readonly keys: GenesisPlan['keys'];
};

/** The newest final block that the client knows. */
export type Trusted = Pauses & { readonly height: number; readonly digest: Digest };

/** A head that a validator showed. `set` votes after it; null if that is the trusted set. */
export type Claim = Trusted & { readonly from: NodeId; readonly set: ValidatorSet | null };

export type Survey = {
  readonly asked: readonly NodeId[];
  readonly answered: readonly NodeId[];
  readonly best: Claim | null;
  /** The tick of its deadline. */
  readonly endsAt: number;
};

/** The state of follower.ts. Its times count ticks. */
export type Follower = {
  readonly trusted: Trusted;
  /** The validators that vote after the trusted block. */
  readonly set: ValidatorSet;
  /** The blob of `set`; null for that of the genesis. */
  readonly stored: BlobRef | null;
  readonly expired: boolean;
  readonly source: NodeId | null;
  /** The source that it left last. */
  readonly former: NodeId | null;
  /** The validator that it has asked in order to check the source. */
  readonly witness: NodeId | null;
  readonly survey: Survey | null;
  /** The head that the vault verifies. */
  readonly checking: Claim | null;
  /** The height whose save is under way. */
  readonly saving: number | null;
  /** Which of the two records the next save takes. */
  readonly turn: number;
  readonly advancedAt: number;
  readonly renewAt: number;
};

/** A key whose proof is due. `since` is the tick at which the source was first asked for it. */
export type Read = { readonly key: string; readonly since: number; readonly isAsked: boolean };

export type Account = {
  readonly name: string;
  readonly key: string;
  /** A copy of what the vault has on disk. */
  readonly purse: Purse;
  /** Null until a proof shows it. */
  readonly entry: AccountEntry | null;
  /** The height of that proof. */
  readonly provedAt: number;
  /** Whether another wallet may sign for the account too. */
  readonly isShared?: true;
  /** Whether an act on the purse is under way. */
  readonly isBusy: boolean;
  /** The tick at which the pending transactions last made progress or were sent. */
  readonly sentAt: number;
  /** Validators that were sent the first pending transaction, and the reasons of those that refused it. */
  readonly tried: readonly NodeId[];
  readonly refusals: { readonly [node: NodeId]: string };
};

export type ClientContext = {
  readonly profile: Profile;
  /** The ticks so far. One comes in each `statusEvery`. */
  readonly ticks: number;
  readonly follower: Follower;
  readonly reads: readonly Read[];
  /** An answer whose header the vault verifies. */
  readonly held: ProofGiven | null;
  readonly accounts: readonly Account[];
  readonly fee: Unsigned;
  /** By name, the state of each part that has work on this node. */
  readonly parts: { readonly [name: string]: ValueMap };
};

/** What the follower and the wallet tell the parts. `reason` is null for an order that a proof confirmed. */
export type Notice =
  | { readonly type: 'proved'; readonly key: string; readonly value: Value; readonly answer: ProofGiven }
  | { readonly type: 'ended'; readonly name: string; readonly order: Order; readonly reason: string | null };

type ClientState = { -readonly [Field in keyof ClientContext]: ClientContext[Field] };

export class ChainStep extends Step<ClientState> {
  declare readonly commands: (IssuedCommand | Omit<ArmCommand, 'generation'>)[];
  readonly notices: Notice[] = [];
  /** Whether a new head, a new source or a new tick makes it worth asking for proofs. */
  isPollDue = false;
  #draws = 0;

  constructor(context: ClientContext, stamp: Stamp) {
    super({ ...context }, stamp);
  }

  /** The state, which began as a copy of the chart's context. */
  get context(): ClientState {
    return this.state;
  }

  get now(): Micros {
    return this.mono;
  }

  get profile(): Profile {
    return this.context.profile;
  }

  get follower(): Follower {
    return this.context.follower;
  }

  /**
   * The ledger's clock at the trusted block. Compare deadlines with this value, and headers with `blockHeight`. Parts
   * also use the clock to tell which of two proofs is newer: while it stands still, only the council changes the state.
   */
  get height(): number {
    return clockOf(this.context.follower.trusted);
  }

  /** The height of the trusted block, which also grows during a pause. */
  get blockHeight(): number {
    return this.context.follower.trusted.height;
  }

  /** Whether the council has paused the chain. */
  get isPaused(): boolean {
    return this.context.follower.trusted.isPaused === true;
  }

  /** Changes fields of `follower`. It sends nothing. */
  follow(changes: Partial<Follower>): void {
    this.context.follower = { ...this.context.follower, ...changes };
  }

  /** A name for the next draw from `dice`. */
  purpose(): string {
    return `draw ${(this.#draws += 1)}`;
  }
}
