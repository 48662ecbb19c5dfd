/** The jobs and balances that follow from the ledger's own events. A module books its events in addition. */
import type { ViewObservation } from '../../../authoring/actors/system-view.ts';
import { readIntegerField, readTextField } from '../../../authoring/actors/view-fields.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { isUnsigned, toBigInt } from '../../../kernel/numbers/integers.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { Balances } from './balances.ts';
import { roundAwaited, type JobSummary } from './job-summary.ts';

/** Reads the fields of an event. One of the wrong type reads as 0 or as empty text. */
export interface Fields {
  readonly has: (field: string) => boolean;
  readonly text: (field: string) => string;
  readonly count: (field: string) => number;
  readonly tokens: (field: string) => bigint;
}

const fieldsOf = (data: ValueMap): Fields => ({
  has: (field) => (data[field] ?? null) !== null,
  text: (field) => printable(readTextField(data, field)),
  count: (field) => readIntegerField(data, field),
  tokens(field) {
    const amount = data[field];
    return isUnsigned(amount) ? toBigInt(amount) : 0n;
  },
});

/** By the kind of an event, what it changes. */
export type Bookings<Books> = Readonly<Record<string, (books: Books, fields: Fields) => void>>;

type NewJob = Pick<JobSummary, 'job' | 'kind' | 'sponsor' | 'unit' | 'total' | 'totalReward' | 'model'>;

export class EventBooks {
  readonly jobs = new Map<string, JobSummary>();
  readonly balances = new Balances();
  /** How far the ledger's clock is behind the height. */
  pausedBlocks = 0;

  addJob(job: NewJob): void {
    const unbegun = { status: '', done: 0, dueAt: null, endedAt: null, waitsFor: null, reason: null };
    this.jobs.set(job.job, { ...job, ...unbegun, escrow: 0n, spent: 0n });
  }

  /** A job whose beginning the run lacks is left out. */
  changeJob(id: string, changes: Partial<JobSummary>): void {
    const job = this.jobs.get(id);
    if (job === undefined) return;
    this.jobs.set(id, { ...job, ...changes });
    this.balances.of(job.sponsor).escrow += (changes.escrow ?? job.escrow) - job.escrow;
  }

  /** Takes tokens from the escrow of a job. A negative amount returns them. */
  spend(id: string, tokens: bigint): void {
    const job = this.jobs.get(id);
    if (job !== undefined) this.changeJob(id, { escrow: job.escrow - tokens, spent: job.spent + tokens });
  }

  endJob(id: string, { text, count }: Fields): void {
    const reason = text('reason') || null;
    this.changeJob(id, {
      status: text('status'),
      reason,
      endedAt: count('height') - this.pausedBlocks,
      dueAt: null,
      waitsFor: null,
    });
  }
}

export const ledgerBookings: Bookings<EventBooks> = {
  'genesis-account'({ balances }, { text, tokens }) {
    Object.assign(balances.of(text('account')), { free: tokens('balance'), bonded: tokens('bonded') });
  },
  'chain-resumed'(books, { count }) {
    books.pausedBlocks = count('pausedBlocks');
  },
  'balance-changed'({ balances }, { text, tokens }) {
    balances.of(text('account')).free = tokens('balance');
  },
  'stake-changed'({ balances }, { text, tokens }) {
    balances.of(text('account')).bonded = tokens('bonded');
  },
  'validator-slashed'({ balances }, { text, tokens }) {
    const beyondBonded = tokens('amount') - tokens('bonded');
    if (beyondBonded > 0n) balances.of(text('account')).unbonding -= beyondBonded;
  },
  'lock-opened'(books, { text, tokens }) {
    const balance = books.balances.of(text('account'));
    if (text('purpose') === 'escrow') books.changeJob(text('lock'), { escrow: tokens('amount') });
    else if (text('purpose') === 'deposit') balance.deposits += tokens('amount');
    else balance.unbonding += tokens('amount');
  },
  'lock-ended'(books, { text, tokens }) {
    const balance = books.balances.of(text('account'));
    if (text('purpose') === 'escrow') books.changeJob(text('lock'), { escrow: 0n, spent: tokens('spent') });
    else if (text('purpose') === 'deposit') balance.deposits -= tokens('returned') + tokens('spent');
    else balance.unbonding -= tokens('returned');
  },
  'job-posted'(books, { text, count, tokens }) {
    const job = text('job');
    const total = count('rounds');
    const totalReward = tokens('reward') * BigInt(total);
    books.addJob({
      job,
      kind: 'rounds',
      sponsor: text('sponsor'),
      unit: 'rounds',
      total,
      totalReward,
      model: text('model'),
    });
    books.changeJob(job, { status: 'open', dueAt: count('deadline'), waitsFor: roundAwaited(0) });
  },
  'job-round-closed'(books, { text, count }) {
    const job = books.jobs.get(text('job'));
    if (job === undefined || job.total === 0) return;
    books.spend(job.job, job.totalReward / BigInt(job.total));
    books.changeJob(job.job, { done: count('round'), model: text('model'), waitsFor: roundAwaited(count('round')) });
  },
  'job-ended': (books, fields) => books.endJob(fields.text('job'), fields),
};

export function bookEvents<Books>(books: Books, bookings: Bookings<Books>, events: readonly ViewObservation[]): Books {
  for (const { kind, data } of events) {
    if (Object.hasOwn(bookings, kind)) bookings[kind]!(books, fieldsOf(data));
  }
  return books;
}
