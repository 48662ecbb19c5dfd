/**
 * The state of an owner, and its records. Like the other parties, it derives what is due from the newest proofs and
 * from what it has stored, so a restart needs no code of its own.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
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
import type { Step } from '../../chain/client/step.ts';
import type { Bond } from '../party/membership.ts';
import { without } from '../party/state.ts';

export const offersKey = 'offers';
export const runPrefix = 'lease/';

type ById<Item> = { readonly [id: Digest]: Item };

/** An entry, and the height of its proof. */
export type Proved<Entry> = { readonly entry: Entry; readonly at: number };

/** The training of a lease. It is stored once it has a plan. */
export type Run = {
  readonly training: LeaseTraining;
  readonly cohort: Cohort;
  /** The code that was installed when it began. */
  readonly code: string | null;
  /** That of the lease's proof when this last changed. */
  readonly height: number;
  readonly plan: Plan | null;
  readonly isApproved?: true;
  /** In a joint lease, the newest model that the requester gave. */
  readonly common?: CommonStart;
  /** Of the last two rounds. */
  readonly results: readonly RoundResult[];
  /** Under rules 4: the artifact of the newest round that has passed the auditors' check. */
  readonly checked?: Digest;
};

export type State = {
  readonly options: OwnerOptions;
  readonly account: string;
  /** Absent before rules 4. */
  readonly bond?: Bond;
  /** The sealed rows. */
  readonly held: BlobRef | null;
  readonly offers: ById<Offer & { readonly name: string }>;
  readonly runs: ById<Run>;
  /** Null while the vault must be asked again. Nothing is offered, opened or delivered until it has answered. */
  readonly survey: Survey | null;
  readonly products: ById<Proved<Product | null>>;
  readonly leases: ById<Proved<DataLease>>;
  /** The leases that it will end. */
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
  /** By lease or product. `until` is a status period. */
  readonly refused: ById<{ readonly reason: string; readonly times: number; readonly until: number }>;
};

/** A call that is due for a lease, a product or the account, by a proof of the height `at`. */
export type Due = { readonly id: Digest; readonly at: number; readonly call: DataCall | Call };

export const firstState = (options: OwnerOptions): State => ({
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

export const homeOf = (step: Step, { held, options: { policy, counts } }: State): Home => ({
  node: step.profile.self,
  held,
  at: timeOfUse(step.at),
  ...(policy && { policy }),
  ...(counts && { counts }),
});

export const surveyed = ({ survey }: State, name: string): Survey['products'][number] | undefined =>
  survey?.products.find((product) => product.name === name);

export const stockOf = (state: State, name: string): Stock | null => surveyed(state, name)?.stock ?? null;

/** Marks the work as under way, unless it is already or must wait. */
export function mayBegin(step: Step, own: Own<State>, work: string): boolean {
  const from = own.state.begun[work];
  if (from === null || (from ?? 0) > step.context.ticks) return false;
  own.set({ begun: { ...own.state.begun, [work]: null } });
  return true;
}

export const finish = (own: Own<State>, work: string): void => own.set({ begun: without(own.state.begun, work) });

/** Work that failed waits for the next status period. */
export function postpone(step: Step, own: Own<State>, work: string): void {
  own.set({ begun: { ...own.state.begun, [work]: step.context.ticks + 1 } });
}

export function restore(own: Own<State>, records: ValueMap): void {
  const runs = Object.entries(records)
    .filter(([key]) => key.startsWith(runPrefix))
    .map(([key, run]) => [key.slice(runPrefix.length), run as Run] as const);
  own.set({
    held: (records[personalRowsKey] ?? null) as State['held'],
    offers: (records[offersKey] ?? {}) as State['offers'],
    runs: Object.fromEntries(runs),
  });
}

export function markChanged(own: Own<State>, key: string): void {
  if (!own.state.changed.includes(key)) own.set({ changed: [...own.state.changed, key] });
}

export const isSaved = ({ changed, begun }: State, key: string): boolean => !changed.includes(key) && !(key in begun);

export function answerWhenSaved(own: Own<State>, call: string, key: string, result: Value): void {
  markChanged(own, key);
  own.set({ answers: [...own.state.answers, { call, key, result }] });
}

function recordOf({ held, offers, runs }: State, key: string): Value {
  if (key === personalRowsKey) return held;
  return key === offersKey ? offers : (runs[key.slice(runPrefix.length)] ?? null);
}

export function saveChanges(step: Step, own: Own<State>): void {
  for (const key of own.state.changed) {
    if (!mayBegin(step, own, key)) continue;
    own.set({ changed: own.state.changed.filter((other) => other !== key) });
    step.save(key, recordOf(own.state, key));
  }
}

export function saveEnded(step: Step, own: Own<State>, { type, key }: Happened<'saved' | 'saveFailed'>): void {
  if (!(key in own.state.begun)) return;
  if (type === 'saveFailed') {
    markChanged(own, key);
    return postpone(step, own, key);
  }
  finish(own, key);
  if (!isSaved(own.state, key)) return;
  const { answers } = own.state;
  for (const answer of answers) if (answer.key === key) step.answer(answer.call, answer.result);
  own.set({ answers: answers.filter((answer) => answer.key !== key) });
}
