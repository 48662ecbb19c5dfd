/**
 * `Books` is the market's access to the ledger's state while a block is executed. It has the bookkeeping that all rules
 * of the market share.
 */
import type { Unsigned } from '../../kernel/numbers/integers.ts';
import { minus, plus, shareOf } from '../chain/ledger/amounts.ts';
import type { Draft, Refusal } from '../chain/ledger/draft.ts';
import type { Key } from '../chain/ledger/entries.ts';
import { moveReputation } from '../chain/ledger/reputation.ts';
import type { Digest } from '../chain/simplex/votes.ts';
import type { CallOf, Calls } from './calls.ts';
import {
  marketJobKey,
  memberKey,
  rosterKey,
  type Admission,
  type Candidate,
  type JobStatus,
  type MarketJob,
  type Member,
  type Standing,
} from './entries.ts';
import type { Charge, Earning } from './events.ts';
import type { MarketParameters } from './parameters.ts';
import type { refereeStep } from './work-proof/referee.ts';

export type Handler<Type extends keyof Calls> = (books: Books, from: string, call: CallOf<Type>) => Refusal;

/** Validators always run `soundRules`. A test may replace a part of them, to show that a hunt finds the fault. */
export interface MarketRules {
  readonly calls: { readonly [Type in keyof Calls]: Handler<Type> };
  /** What the end of a block does, in this order. */
  readonly endOfBlock: {
    readonly [Stage in 'referee' | 'beacon' | 'sweep' | 'offers' | 'prices' | 'admission']: (books: Books) => void;
  };
  readonly timeOut: (books: Books, job: MarketJob) => void;
  readonly endEscrow: (books: Books, job: MarketJob) => void;
  readonly ticketTarget: (admission: Admission, parameters: MarketParameters, height: number) => bigint;
  readonly meetsTarget: (digest: Digest, target: bigint) => boolean;
  readonly refereeStep: typeof refereeStep;
  readonly drawAuditors: (seed: Digest, candidates: readonly Candidate[], count: number) => string[];
}

export class Books {
  readonly draft: Draft;
  readonly parameters: MarketParameters;
  readonly rules: MarketRules;
  /** The sender of the call; null for what the ledger does by itself. */
  readonly caller: string | null;
  readonly height: number;

  constructor(draft: Draft, parameters: MarketParameters, rules: MarketRules, caller: string | null) {
    this.draft = draft;
    this.parameters = parameters;
    this.rules = rules;
    this.caller = caller;
    this.height = draft.height;
  }

  list<Item extends string | Candidate>(key: Key<readonly Item[]>): readonly Item[] {
    return this.draft.get(key) ?? [];
  }

  append(key: Key<readonly string[]>, item: string): void {
    if (!this.list(key).includes(item)) this.draft.set(key, [...this.list(key), item]);
  }

  remove(key: Key<readonly string[]>, item: string): void {
    if (this.list(key).includes(item)) {
      this.draft.setList(
        key,
        this.list(key).filter((other) => other !== item),
      );
    }
  }

  job(id: Digest): MarketJob | undefined {
    return this.draft.get(marketJobKey(id));
  }

  putJob(job: MarketJob): MarketJob {
    this.draft.set(marketJobKey(job.id), job);
    return job;
  }

  /** Stores the job in a state that lasts until `deadline`. */
  moveJob(job: MarketJob, to: JobStatus, deadline: number): MarketJob {
    this.draft.emit('job-moved', { job: job.id, from: job.status, to, deadline, by: this.caller });
    return this.putJob({ ...job, status: to, deadline });
  }

  /** The entry of a member is never deleted. */
  member(account: string): Member {
    return this.draft.need(memberKey(account));
  }

  changeMember(account: string, changes: Partial<Member>): void {
    this.draft.set(memberKey(account), { ...this.member(account), ...changes });
  }

  setStanding(account: string, to: Standing): void {
    const { standing: from, role } = this.member(account);
    if (from === to || from === 'banned' || (from === 'left' && to !== 'banned')) return;
    const freeAt = to === 'left' || to === 'banned' ? this.height + this.parameters.leaveBlocks : null;
    if (freeAt !== null) this.remove(rosterKey(role), account);
    this.changeMember(account, { standing: to, freeAt });
    this.draft.emit('member-moved', { account, from, to, freeAt });
  }

  /** The active members of a role. */
  active(role: Member['role']): Candidate[] {
    return this.list(rosterKey(role)).flatMap((account) => {
      const { standing, stake } = this.member(account);
      return standing === 'active' ? [{ account, stake }] : [];
    });
  }

  /** Gives a member a part in a job, and locks `stake` for it. */
  engage(account: string, job: Digest, stake: Unsigned): void {
    const { jobs, locked } = this.member(account);
    this.changeMember(account, { jobs: [...jobs, job], locked: plus(locked, stake) });
  }

  release(account: string, job: Digest, stake: Unsigned): void {
    const { jobs, locked } = this.member(account);
    this.changeMember(account, { jobs: jobs.filter((other) => other !== job), locked: minus(locked, stake) });
  }

  /** The caller has taken the tokens from an escrow, a deposit, a stake or the treasury. */
  pay(account: string, earning: Earning, amount: Unsigned, job: Digest | null): void {
    if (amount === 0) return;
    this.draft.credit(account, amount);
    this.draft.emit('market-paid', { account, for: earning, amount, job });
  }

  /** Takes stake. The winner of a dispute shares the bounty with the other `accusers`, and the treasury gets the rest. */
  slash(
    account: string,
    charge: Charge,
    amount: Unsigned,
    job: Digest | null,
    winner: string | null = null,
    accusers: readonly string[] = [],
  ): void {
    if (amount === 0) return;
    this.changeMember(account, { stake: minus(this.member(account).stake, amount) });
    this.draft.emit('market-charged', { account, for: charge, amount, job });
    const winners = winner === null ? accusers : [winner, ...accusers];
    const share = shareOf(shareOf(amount, this.parameters.bountyBps), 1, Math.max(1, winners.length));
    for (const paid of winners) this.pay(paid, 'bounty', share, job);
    this.draft.addTo('treasury', minus(amount, shareOf(share, winners.length, 1)));
    moveReputation(this.draft, account, -1, amount);
  }

  /** For an auditor that missed a deadline. */
  pauseAuditor(account: string, job: Digest | null): void {
    this.slash(account, 'silence', shareOf(this.member(account).stake, this.parameters.auditorSilenceBps), job);
    this.setStanding(account, 'paused');
  }

  /** The job, if it is in one of these states and its deadline has not passed; otherwise the reason. */
  jobIn(id: Digest, ...states: readonly JobStatus[]): MarketJob | string {
    const job = this.job(id);
    if (job === undefined) return 'unknownJob';
    if (!states.includes(job.status)) return 'wrongJobState';
    return this.height > job.deadline ? 'deadlinePassed' : job;
  }
}
