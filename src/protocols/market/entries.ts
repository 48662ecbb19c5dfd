/**
 * The market's keys in the ledger's state, and the types of their values. A deadline is the height of the last block in
 * which a party may still act.
 */
import { makePrefixer } from '../../authoring/protocols/remembered.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Unsigned } from '../../kernel/numbers/integers.ts';
import { digestOf } from '../chain/ledger/blocks.ts';
import type { Key } from '../chain/ledger/entries.ts';
import type { Digest } from '../chain/simplex/votes.ts';
import type { Consent } from '../personal-data/consent.ts';
import type { Mark } from './audits/unaudited.ts';
import type { MarketParameters } from './parameters.ts';
import type { Span, Terms } from './work-proof/terms.ts';

export type EndStatus = 'settled' | 'expired' | 'cancelled' | 'failed';
export type JobStatus =
  | 'draft'
  | 'funded'
  | 'assigned'
  | 'committed'
  | 'revealed'
  | 'accepted'
  | 'disputed'
  | 'resolved'
  | EndStatus;

export const hasEnded = (status: JobStatus): status is EndStatus =>
  ['settled', 'expired', 'cancelled', 'failed'].includes(status);

/** The offer of a job's steps to a worker. `stake` is locked as soon as the offer is made. */
export type Offer = Span & { readonly worker: string; readonly pay: Unsigned; readonly stake: Unsigned };

export type AuditCause = 'rate' | 'probation' | 'withheldSecret';

/**
 * What the beacon drew. `auditors` fill the panels in this order. Without an audit, `cause` is null and the lists are
 * empty.
 */
export type Challenge = {
  readonly cause: AuditCause | null;
  readonly seed: Digest;
  readonly segments: readonly number[];
  readonly auditors: readonly string[];
};

/** The digests of the states before and after a range of steps. */
export type Ends = { readonly before: Digest; readonly after: Digest };

/** `unavailable`: the auditor got neither the job's data nor its model. */
export type Finding = 'sound' | 'unavailable' | 'disputed' | 'silent';
/** An auditor's place on the panel that audits a lease. */
export type Seat = {
  readonly account: string;
  readonly node: NodeId;
  readonly finding: Finding | null;
  /**
   * In a trial, the auditor first sends `seal`, and later the `root` that it sealed. `dissents` is set if the worker
   * reveals a different root.
   */
  readonly seal?: Digest;
  readonly root?: Digest;
  readonly dissents?: true;
};

/** The call that a trial waits for. */
export type TrialTurn = 'show' | 'seal' | 'unseal' | 'reveal';
/** `shown` is the root of the checkpoints that the worker showed. */
export type Trial = { readonly turn: TrialTurn; readonly shown: Digest | null };

export type Lease = Offer & {
  /** The position of this lease among the leases of its job, from 1. */
  readonly number: number;
  readonly node: NodeId;
  /** The hash of the consent manifest. */
  readonly consent: Digest;
  /** The hash of the model with which the lease begins. */
  readonly artifact: Digest;
  readonly beganAt: number;
  /**
   * `blocks` is how long the work took, and `round` is the first round of the beacon that opens after the commitment.
   */
  readonly commitment: { readonly root: Digest; readonly blocks: number; readonly round: number } | null;
  readonly challenge: Challenge | null;
  /** The hash of the model with which the lease ends; null until the worker reveals it. */
  readonly result: Digest | null;
  /** Only an audited lease under version 2 of the rules has a trial. */
  readonly trial?: Trial;
  /** The ends of each sampled segment. Until a trial is over, these are the ends that the worker showed. */
  readonly ends: readonly Ends[];
  readonly seats: readonly Seat[];
  /** What the sponsor has done about this lease. */
  readonly review: readonly ('approved' | 'disputed' | 'demanded')[];
  /** Under version 2 of the rules: whether the worker was convicted in another job while this lease ran. */
  readonly isConvicted?: boolean;
};

export type Range = Span & Ends;

/** What a dispute is about: a sampled segment, all steps of the lease, or the delivery of the result. */
export type Subject = 'segment' | 'lease' | 'delivery';

export type Dispute = {
  /** The job's `move` before this dispute began. */
  readonly number: number;
  readonly challenger: string;
  readonly subject: Subject;
  readonly deposit: Unsigned;
  readonly whole: Range;
  /** The steps still in dispute. Both parties agree on `range.before`, and disagree on `range.after`. */
  readonly range: Range;
  /** The defender's digest after the first half of `range`; null until the defender has sent it. */
  readonly middle: Digest | null;
  /**
   * The worker, and then the auditors that confirmed the segment. Each defends `whole` once the previous defender has
   * lost.
   */
  readonly defenders: readonly string[];
  /** How many defenders have lost. */
  readonly lost: number;
  /** From version 5 of the rules on: the height by which the upload that began last must end. */
  readonly uploadDeadline?: number;
  /** Whether the witness is complete and waits for the referee. */
  readonly isUploaded: boolean;
};

export type MarketJob = {
  readonly id: Digest;
  readonly sponsor: string;
  /** Where workers and auditors get the contract, the data and the model. */
  readonly node: NodeId;
  readonly status: JobStatus;
  /** Once the job has ended, this is the height at which it ended. */
  readonly deadline: number;
  /** The last block in which a lease may begin. */
  readonly expiresAt: number;
  readonly terms: Terms;
  readonly consent: Digest;
  readonly purpose: string;
  /** The hash of the model after `done` steps, and the node that made it. */
  readonly artifact: Digest;
  readonly holder: NodeId;
  readonly steps: number;
  readonly done: number;
  readonly reward: Unsigned;
  /** The least measured speed that the job requires of a worker, in gas per block. */
  readonly speedMin: number;
  readonly escrow: Unsigned;
  readonly spent: Unsigned;
  readonly offers: number;
  /** The workers that have recently declined or failed the job. */
  readonly passedOver: readonly string[];
  readonly leases: number;
  readonly failures: number;
  /** Counts the turns of all the job's disputes, so that a late move cannot be taken for the move of another turn. */
  readonly move: number;
  /** How many parts of a witness the state holds. */
  readonly parts: number;
  readonly offer: Offer | null;
  readonly lease: Lease | null;
  readonly dispute: Dispute | null;
  /**
   * Under version 2 of the rules: the points to which a conviction would roll the job back. `redone` counts the steps
   * that convictions have undone.
   */
  readonly unaudited?: readonly Mark[];
  readonly redone?: number;
};

/** A paused member gets no offer and enters no round of the beacon until it sends `update`. */
export type Standing = 'active' | 'paused' | 'left' | 'banned';

export type Member = {
  readonly role: 'worker' | 'auditor' | 'owner';
  readonly node: NodeId;
  readonly standing: Standing;
  /** The whole stake, including the `locked` part. */
  readonly stake: Unsigned;
  readonly locked: Unsigned;
  /** The height from which the member may withdraw its stake; null while it takes part. */
  readonly freeAt: number | null;
  /**
   * The jobs in which the member has an offer, a lease or a seat. Under version 4 of the rules, data leases are
   * included.
   */
  readonly jobs: readonly Digest[];
  /**
   * These four fields describe a worker: how many jobs it takes at once, its least pay for a unit, its measured gas per
   * block, and how many of its leases were paid.
   */
  readonly slots: number;
  readonly priceMin: Unsigned;
  readonly speed: number;
  readonly paid: number;
  /** For a worker: the validator for which its work earns turns. By default that is the worker's own account. */
  readonly credits?: string;
  /**
   * For an auditor: the commitment to its next secret (`commitmentTo`). `commitments` counts its commitments so far.
   */
  readonly commitment: Digest | null;
  readonly commitments: number;
};

/** `drafted` is the number of the sponsor's next job, and `jobs` lists its jobs that have not ended. */
export type Sponsor = { readonly drafted: number; readonly jobs: readonly Digest[] };

/**
 * The manifest's subject is the account that granted it. It covers the rows of `data` in the jobs of `sponsor`, up to
 * block `until`.
 */
export type ConsentEntry = {
  readonly manifest: Consent;
  readonly data: Digest;
  readonly sponsor: string;
  readonly until: number;
  readonly isRevoked: boolean;
};

/**
 * `round` is the last round that opened, and `value` is the value of the last round that closed. `secrets` are in the
 * order of `members`.
 */
export type Beacon = {
  readonly round: number;
  readonly value: Digest;
  readonly open: {
    readonly members: readonly string[];
    readonly secrets: readonly (Digest | null)[];
    readonly deadline: number;
  } | null;
};

export type Candidate = { readonly account: string; readonly stake: Unsigned };

/** `used` is the units that this block has funded, and `funded` counts the jobs that hold an escrow. */
export type Prices = { readonly baseFee: Unsigned; readonly used: number; readonly funded: number };

/** `count` workers have joined since height `anchorAt`. `seeds` lists the seeds that are still valid, newest first. */
export type Admission = { readonly anchorAt: number; readonly count: number; readonly seeds: readonly Digest[] };

export const jobIdOf = (sponsor: string, number: number): Digest => digestOf('market-job', [sponsor, number]);

export const marketKey: Key<MarketParameters> = 'market';
export const pricesKey: Key<Prices> = 'market/prices';
export const admissionKey: Key<Admission> = 'market/admission';
export const beaconKey: Key<Beacon> = 'market/beacon';
/**
 * The auditors that were active when the open round began. The list is fixed then, so that a member who learns the
 * round's value cannot change it.
 */
export const candidatesKey: Key<readonly Candidate[]> = 'market/candidates';
/** Committed jobs that have no challenge yet. */
export const undrawnKey: Key<readonly Digest[]> = 'market/undrawn';
/** Funded jobs without an offer, in the order in which they are offered to workers. */
export const queueKey: Key<readonly Digest[]> = 'market/queue';
/** Jobs whose witness waits for the referee. */
export const refereeKey: Key<readonly Digest[]> = 'market/referee';
/** Jobs that hold a witness of several parts. */
export const uploadsKey: Key<readonly Digest[]> = 'market/uploads';
/** The active and paused members. */
export const rosterKey = (role: Member['role']): Key<readonly string[]> => `market/${role}s`;
/** The jobs that a block visits if its height leaves this remainder modulo `sweepBlocks`. */
export const sweepKey = (remainder: number): Key<readonly Digest[]> => `market/sweep/${remainder}`;
export const marketJobKey: (job: Digest) => Key<MarketJob> = makePrefixer('market/job/');
export const memberKey: (account: string) => Key<Member> = makePrefixer('market/member/');
export const sponsorKey: (account: string) => Key<Sponsor> = makePrefixer('market/sponsor/');
export const consentKey = (hash: Digest): Key<ConsentEntry> => `market/consent/${hash}`;
export const witnessKey = (job: Digest, part: number): Key<readonly Uint8Array[]> => `market/witness/${job}/${part}`;
