/** What blocks report of the market. Like the ledger's other events, each is observed with its `height` and `index`. */
import type { NodeId } from '../../kernel/ids.ts';
import type { Unsigned } from '../../kernel/integers.ts';
import type { Digest } from '../simplex/votes.ts';
import type { AuditCause, EndStatus, Finding, JobStatus, Member, Standing, Subject } from './entries.ts';
import type { MarketParameters } from './parameters.ts';

/**
 * `silent`: no commitment, or no reveal where no audit was due. `unrevealed`: no reveal where one was. `withheld`: auditors or the sponsor
 * got no data. `refuted`: a dispute about the work was lost. `void`: no check could be made, and the worker loses nothing.
 */
export type LeaseOutcome = 'paid' | 'silent' | 'unrevealed' | 'withheld' | 'refuted' | 'void';

export type Earning = 'work' | 'audit' | 'beacon' | 'bounty' | 'defence';
export type Charge = 'baseFee' | 'silence' | 'fraud' | 'falseAttestation' | 'deposit';

type OfLease = { job: Digest; lease: number };

export type MarketEvents = {
  'market-opened': MarketParameters;
  'consent-registered': { consent: Digest; owner: string; sponsor: string; data: Digest; purpose: string; until: number };
  'consent-cancelled': { consent: Digest; owner: string };
  /** `ticket` and `target` are null for an auditor. */
  'member-joined': { account: string; node: NodeId; role: Member['role']; stake: Unsigned; ticket: Digest | null; target: Digest | null };
  'member-moved': { account: string; from: Standing; to: Standing; freeAt: number | null };
  'member-staked': { account: string; amount: Unsigned };
  'member-withdrew': { account: string; amount: Unsigned };
  'job-drafted': {
    job: Digest; sponsor: string; steps: number; stepGas: number; units: number; reward: Unsigned; consent: Digest; purpose: string;
    data: Digest; artifact: Digest;
  };
  /** `by` sent the call that moved it, and is null if the ledger did. */
  'job-moved': { job: Digest; from: JobStatus | null; to: JobStatus; deadline: number; by: string | null };
  'job-closed': {
    job: Digest; sponsor: string; status: EndStatus; reason: string; done: number; steps: number; artifact: Digest; spent: Unsigned;
    refund: Unsigned;
  };
  'lease-offered': { job: Digest; offer: number; worker: string; steps: number; speed: number };
  'lease-begun': OfLease & {
    worker: string; consent: Digest; artifact: Digest; first: number; steps: number; gas: number; pay: Unsigned; stake: Unsigned;
  };
  'lease-committed': OfLease & { worker: string; root: Digest };
  'beacon-opened': { round: number; members: string[] };
  /** `value` is null if all members withheld their secrets. */
  'beacon-closed': { round: number; value: Digest | null; withheld: string[] };
  /** `candidates` counts the auditors from which it drew. */
  'challenge-drawn': OfLease & { round: number; cause: AuditCause | null; segments: number[]; auditors: string[]; candidates: number };
  'lease-revealed': OfLease & { worker: string; result: Digest };
  'lease-attested': OfLease & { auditor: string; finding: Finding };
  /** `speed` is the worker's after this lease. */
  'lease-ended': OfLease & { worker: string; outcome: LeaseOutcome; steps: number; pay: Unsigned; slashed: Unsigned; speed: number };
  'dispute-opened': OfLease & { challenger: string; subject: Subject; first: number; steps: number; deposit: Unsigned };
  'dispute-narrowed': OfLease & { first: number; steps: number };
  /** `found` is null for a false witness. */
  'step-refereed': OfLease & { defender: string; step: number; claimed: Digest; found: Digest | null };
  'dispute-resolved': OfLease & { challenger: string; subject: Subject; winner: string; by: 'referee' | 'deadline' };
  'market-paid': { account: string; for: Earning; amount: Unsigned; job: Digest | null };
  'market-charged': { account: string; for: Charge; amount: Unsigned; job: Digest | null };
  'base-fee-moved': { before: Unsigned; baseFee: Unsigned; used: number };
};

export const marketEventWords: Readonly<Record<keyof MarketEvents, string>> = {
  'market-opened': 'the first block of a chain with a market: its parameters',
  'consent-registered': 'the owner of some data registered a consent for the jobs of one sponsor',
  'consent-cancelled': 'the owner of some data revoked a consent, so no further lease begins under it',
  'member-joined': 'an account joined the market as a worker or an auditor',
  'member-moved': 'a member of the market became active or paused, left, or was banned',
  'member-staked': 'a member of the market added stake',
  'member-withdrew': 'a former member of the market took its stake back',
  'job-drafted': 'a sponsor described a job for the market',
  'job-moved': 'a job of the market entered a state, or got a new deadline in it',
  'job-closed': 'a job of the market ended: its steps, its last model, what it cost, and the refund',
  'lease-offered': 'the ledger offered steps of a job to a worker',
  'lease-begun': 'a worker accepted an offer: the consent, the model, the steps, the pay and the stake',
  'lease-committed': 'a worker committed to the checkpoints of its lease',
  'beacon-opened': 'a round of the beacon asked its members for their secrets',
  'beacon-closed': 'a round of the beacon ended: its value, and the members that withheld their secrets',
  'challenge-drawn': 'the beacon decided whether a lease is audited, in which segments, and by which auditors',
  'lease-revealed': 'a worker revealed its result and the ends of the sampled segments',
  'lease-attested': 'an auditor gave its finding, or missed its deadline',
  'lease-ended': 'a lease was paid, or ended unpaid',
  'dispute-opened': 'a sponsor or an auditor disputed a lease',
  'dispute-narrowed': 'a challenger chose the half of the steps that holds the first difference',
  'step-refereed': 'the ledger ran one disputed step',
  'dispute-resolved': 'a dispute ended, by the referee or by a deadline',
  'market-paid': 'the market paid an account',
  'market-charged': 'an account lost tokens to the market: a base fee, a slash or a deposit',
  'base-fee-moved': 'the demand of a block changed the base fee',
};
