/** The state of an owner, how it is saved and restored, and how the owner keeps track of work that is under way. */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import { omitKey } from '../../../kernel/collections/maps.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import type { Digest } from '../../../protocols/chain/simplex/votes.ts';
import type { Call } from '../../../protocols/market/calls.ts';
import type { DataCall } from '../../../protocols/market/data-leases/calls.ts';
import type { DataLease, Product } from '../../../protocols/market/data-leases/entries.ts';
import type { Cohort, Stock, Survey } from '../../../protocols/market/home/acts.ts';
import type { Home } from '../../../protocols/market/home/enrolment.ts';
import type { Offer } from '../../../protocols/market/home/operations.ts';
import type { OwnerOptions } from '../../../protocols/market/home/options.ts';
import type { CommonStart, Plan } from '../../../protocols/market/home/planning.ts';
import type { OwnerReason } from '../../../protocols/market/home/reasons.ts';
import type { RoundResult } from '../../../protocols/market/home/round.ts';
import type { LeaseTraining } from '../../../protocols/market/home/terms.ts';
import { timeOfUse } from '../../../protocols/market/jobs/consent-times.ts';
import { personalRowsKey } from '../../../protocols/personal-data/store.ts';
import type { Happened, Own } from '../../chain/client/part.ts';
import type { ChainStep } from '../../chain/client/step.ts';
import type { Bond } from '../party/membership.ts';

export const offersKey = 'offers';
export const runPrefix = 'lease/';

type ById<Item> = { readonly [id: Digest]: Item };

/** An entry, and the height of its proof. */
export type ProvedAt<Entry> = { readonly entry: Entry; readonly at: number };

/** The training of a lease. It is stored once it has a plan. */
export type LeaseRun = {
  readonly training: LeaseTraining;
  readonly cohort: Cohort;
  /** The model's code that was installed when the training began. */
  readonly code: string | null;
  /** The height of the lease's proof when this record last changed. */
  readonly height: number;
  readonly plan: Plan | null;
  readonly isApproved?: true;
  /** In a joint lease, the newest model that the requester gave. */
  readonly common?: CommonStart;
  /** The results of the last two rounds. */
  readonly results: readonly RoundResult[];
  /**
   * Under version 4 of the rules: the newest artifact on which the owner itself has run the auditors' check, with
   * success.
   */
  readonly checked?: Digest;
};

export type OwnerState = {
  readonly options: OwnerOptions;
  readonly account: string;
  /** Absent before version 4 of the rules. */
  readonly bond?: Bond;
  /** The sealed rows. */
  readonly held: BlobRef | null;
  readonly offers: ById<Offer & { readonly name: string }>;
  readonly runs: ById<LeaseRun>;
  /**
   * What the vault last reported about the usable rows; null while it must be asked again. Nothing is offered, opened
   * or delivered until it has answered.
   */
  readonly survey: Survey | null;
  readonly products: ById<ProvedAt<Product | null>>;
  readonly leases: ById<ProvedAt<DataLease>>;
  /** The leases that the owner has decided to end, with its reasons. */
  readonly stops: ById<OwnerReason>;
  /** By the name of some work: the status period before which it is not begun again, or null while it is under way. */
  readonly begun: { readonly [work: string]: number | null };
  /** The records that have changed since their last save began. */
  readonly changed: readonly string[];
  /** Operations that end when a record is saved. */
  readonly answers: readonly { readonly call: string; readonly key: string; readonly result: Value }[];
  /** The lease or product of the last order, and the height at which an order last ended. */
  readonly ordered: Digest;
  readonly endedAt: number;
  /** The refused calls, by lease or product. `until` is the status period of the next try. */
  readonly refused: ById<{ readonly reason: string; readonly times: number; readonly until: number }>;
};

/** A call that is due for a lease, a product or the account, by a proof of the height `at`. */
export type DueCall = { readonly id: Digest; readonly at: number; readonly call: DataCall | Call };

export const firstOwnerState = (options: OwnerOptions): OwnerState => ({
  options,
  account: '',
  held: null,
  offers: {},
  runs: {},
  survey: null,
  products: {},
  leases: {},
  stops: {},
  begun: {},
  changed: [],
  answers: [],
  ordered: '',
  endedAt: 0,
  refused: {},
});

export const idsOf = (items: ById<Value>): Digest[] => Object.keys(items).sort();

export const homeOf = (step: ChainStep, { held, options: { policy } }: OwnerState): Home => ({
  node: step.profile.self,
  held,
  at: timeOfUse(step.at),
  ...(policy && { policy }),
});

export const surveyOfProduct = ({ survey }: OwnerState, name: string): Survey['products'][number] | undefined =>
  survey?.products.find((product) => product.name === name);

export const stockOf = (state: OwnerState, name: string): Stock | null => surveyOfProduct(state, name)?.stock ?? null;

/** Marks some work as under way and returns true, unless that work is under way already or has been postponed. */
export function tryBeginWork(step: ChainStep, own: Own<OwnerState>, work: string): boolean {
  const from = own.state.begun[work];
  if (from === null || (from ?? 0) > step.context.ticks) return false;
  own.set({ begun: { ...own.state.begun, [work]: null } });
  return true;
}

export const finishWork = (own: Own<OwnerState>, work: string): void =>
  own.set({ begun: omitKey(own.state.begun, work) });

/** Keeps some work from beginning again before the next status period. */
export function postponeWork(step: ChainStep, own: Own<OwnerState>, work: string): void {
  own.set({ begun: { ...own.state.begun, [work]: step.context.ticks + 1 } });
}

export function restoreOwner(own: Own<OwnerState>, records: ValueMap): void {
  const runs = Object.entries(records)
    .filter(([key]) => key.startsWith(runPrefix))
    .map(([key, run]) => [key.slice(runPrefix.length), run as LeaseRun] as const);
  own.set({
    held: (records[personalRowsKey] ?? null) as OwnerState['held'],
    offers: (records[offersKey] ?? {}) as OwnerState['offers'],
    runs: Object.fromEntries(runs),
  });
}

export function markChanged(own: Own<OwnerState>, key: string): void {
  if (!own.state.changed.includes(key)) own.set({ changed: [...own.state.changed, key] });
}

export const isSaved = ({ changed, begun }: OwnerState, key: string): boolean =>
  !changed.includes(key) && !(key in begun);

export function answerWhenSaved(own: Own<OwnerState>, call: string, key: string, result: Value): void {
  markChanged(own, key);
  own.set({ answers: [...own.state.answers, { call, key, result }] });
}

function recordOf({ held, offers, runs }: OwnerState, key: string): Value {
  if (key === personalRowsKey) return held;
  return key === offersKey ? offers : (runs[key.slice(runPrefix.length)] ?? null);
}

/** Begins to save each changed record, unless an earlier save of it is under way or has just failed. */
export function saveChangedRecords(step: ChainStep, own: Own<OwnerState>): void {
  for (const key of own.state.changed) {
    if (!tryBeginWork(step, own, key)) continue;
    own.set({ changed: own.state.changed.filter((other) => other !== key) });
    step.save(key, recordOf(own.state, key));
  }
}

/** Answers the operations that waited for a record. A failed save is repeated in the next status period. */
export function finishOwnerSave(
  step: ChainStep,
  own: Own<OwnerState>,
  { type, key }: Happened<'saved' | 'saveFailed'>,
): void {
  if (!(key in own.state.begun)) return;
  if (type === 'saveFailed') {
    markChanged(own, key);
    return postponeWork(step, own, key);
  }
  finishWork(own, key);
  if (!isSaved(own.state, key)) return;
  const { answers } = own.state;
  for (const answer of answers) if (answer.key === key) step.answer(answer.call, answer.result);
  own.set({ answers: answers.filter((answer) => answer.key !== key) });
}
