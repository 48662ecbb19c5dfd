/**
 * The server's side: the steps for which each client owes a receipt, and the countersigned receipts that the server
 * holds.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { checkReceipt, signReceipt } from './acts.ts';
import type { ReceiptCountersigned, ReceiptSigned, ReceiptWanted } from './messages.ts';
import {
  digestOf,
  emptyReceipt,
  extended,
  isSameShare,
  nameOf,
  positionsIn,
  splitByNames,
  type Receipt,
  type Work,
} from './receipt.ts';
import { serialsKept } from './settlement.ts';
import { lostAfter, recordsUnder, type Terms, type ReceiptsStep } from './step.ts';

export const debtorsMax = 1_024;
/** The most unpaid steps that are remembered for one client. Older steps are written off. */
export const stepsOwedMax = 2_048;
export const stepAgeMax: Micros = 600_000_000;
/** Beyond this the oldest one is forgotten, a settled one first. */
export const receiptsHeldMax = 256;
/** Receipts of one client that wait for the ledger. */
export const unsettledMax = 64;

/** `offer` is the receipt that the server last signed for the step. */
type Owed = Work & { readonly at: Micros; readonly offer: { readonly serial: number; readonly digest: string } | null };
/** `lost` counts positions that were written off. */
type Debt = { readonly steps: readonly Owed[]; readonly lost: number };

/**
 * `settled` is the amount that the ledger has paid, or will never pay. `payer` is the client's account; null without a
 * ledger.
 */
type Stored = Omit<ReceiptCountersigned, 'kind'> & { readonly payer: string | null; readonly settled: number };
/** `since` is when it came to have an unsettled amount. */
export type Held = Stored & { readonly since: Micros; readonly isSaved: boolean; readonly hasSaveFailed?: true };

/** `forgotten` is the highest serial number that is no longer held. */
type Totals = { readonly version: 1; readonly units: number; readonly paid: number; readonly forgotten: number };

export type Earnings = {
  readonly terms: Terms;
  readonly debts: { readonly [client: NodeId]: Debt };
  /** By serial number. */
  readonly held: readonly Held[];
  readonly totals: Totals;
  readonly serial: number;
  /** Clients that could not pay a receipt. Theirs wait until they are forgiven. */
  readonly bounced: readonly NodeId[];
  readonly forgivenAt: Micros;
};

export type ServerStep = ReceiptsStep<Earnings>;
/** What the vault is asked about. */
export type ServerQuestion = {
  readonly client: NodeId;
  readonly message: Omit<ReceiptSigned, 'signature'> | ReceiptCountersigned;
};

const totalsRecord = 'receipts-totals';
const heldPrefix = 'receipt-';
const noDebt: Debt = { steps: [], lost: 0 };
const bySerial = (held: readonly Held[]): Held[] => held.toSorted((a, b) => a.receipt.serial - b.receipt.serial);

export const firstEarnings = (terms: Terms): Earnings => ({
  terms,
  debts: {},
  held: [],
  totals: { version: 1, units: 0, paid: 0, forgotten: 0 },
  serial: 0,
  bounced: [],
  forgivenAt: 0,
});

export function restoreEarnings(step: ServerStep, records: ValueMap): void {
  const held = bySerial(
    recordsUnder<Stored>(records, heldPrefix).map(([, stored]) => ({ ...stored, since: 0, isSaved: true })),
  );
  const totals = (records[totalsRecord] as Totals | undefined) ?? step.state.totals;
  step.set({ held, totals, serial: Math.max(totals.forgotten, held.at(-1)?.receipt.serial ?? 0) });
}

const debtOf = ({ debts }: Earnings, client: NodeId): Debt => debts[client] ?? noDebt;
const heldOf = ({ held }: Earnings, serial: number): Held | undefined =>
  held.find(({ receipt }) => receipt.serial === serial);
export const isUnsettled = ({ payer, settled, receipt }: Held): boolean => payer !== null && settled < receipt.amount;
const unsettledOf = ({ held }: Earnings, client: NodeId): Held[] =>
  held.filter((one) => one.receipt.client === client && isUnsettled(one));

function setDebt(step: ServerStep, client: NodeId, debt: Debt): void {
  const { [client]: _, ...others } = step.state.debts;
  step.set({ debts: debt.steps.length === 0 && debt.lost === 0 ? others : { ...others, [client]: debt } });
}

/** Positions that the client has not countersigned, or that the ledger has not paid. */
export function unpaidPositions(earnings: Earnings, client: NodeId): number {
  const { steps, lost } = debtOf(earnings, client);
  return unsettledOf(earnings, client).reduce(
    (sum, { receipt: { positions, amount }, settled }) => sum + Math.ceil((positions * (amount - settled)) / amount),
    positionsIn(steps) + lost,
  );
}

export function hasCredit(earnings: Earnings, client: NodeId): boolean {
  const { debts, terms } = earnings;
  if (debts[client] === undefined && Object.keys(debts).length >= debtorsMax) return false;
  return unpaidPositions(earnings, client) < terms.credit && unsettledOf(earnings, client).length < unsettledMax;
}

/** Whether the server takes another step of the client. */
export function admit(step: ServerStep, client: NodeId): boolean {
  if (hasCredit(step.state, client)) return true;
  step.observe('credit-refused', { client, unpaid: unpaidPositions(step.state, client) });
  return false;
}

/** Notes a step that the server has answered. */
export function charge(step: ServerStep, client: NodeId, work: Work): void {
  const { steps, lost } = debtOf(step.state, client);
  const all = [...steps, { ...work, at: step.mono, offer: null }];
  setDebt(step, client, { lost: lost + positionsIn(all.splice(0, all.length - stepsOwedMax)), steps: all });
}

/**
 * The receipt that a new one extends. A long share takes a new serial number before the ledger's window leaves its own
 * behind.
 */
function baseOf(
  step: ServerStep,
  client: NodeId,
  wanted: ReceiptWanted,
  offered: number | undefined,
  at: Micros,
): Receipt {
  const {
    state,
    terms: { self: server, model },
  } = step;
  const last = wanted.after === null ? undefined : heldOf(state, wanted.after.serial)?.receipt;
  if (last?.client === client && isSameShare(last, wanted) && last.units === wanted.after?.units) {
    const later = state.held.filter(({ receipt }) => receipt.client === client && receipt.serial > last.serial);
    if (later.length < serialsKept / 2) return last;
  }
  if (offered !== undefined && heldOf(state, offered) === undefined) {
    return emptyReceipt({ client, server }, wanted, model, offered);
  }
  // The wall clock keeps the numbers rising where the disk has lost the last one. No payment is repeated if it is
  // wrong. A clock that was set back before its zero still gives a new number.
  step.set({ serial: Math.max(state.serial + 1, Math.floor(Math.abs(at))) });
  return emptyReceipt({ client, server }, wanted, model, step.state.serial);
}

/** `at` is the wall clock. */
export function offerReceipt(step: ServerStep, client: NodeId, wanted: ReceiptWanted, at: Micros): void {
  const { steps, lost } = debtOf(step.state, client);
  const { ask } = wanted;
  const { named } = splitByNames(
    steps.filter((owed) => isSameShare(owed, wanted)),
    wanted.steps,
  );
  if (named.length === 0) {
    step.reject('unknownWork', client);
    return step.send(client, { kind: 'WorkUnknown', ask });
  }
  // A repeated question gets the same receipt.
  const receipt = extended(baseOf(step, client, wanted, named[0]!.offer?.serial, at), named, step.terms.price);
  const offer = { serial: receipt.serial, digest: digestOf(receipt) };
  const covered = new Set(named);
  setDebt(step, client, { lost, steps: steps.map((owed) => (covered.has(owed) ? { ...owed, offer } : owed)) });
  const question: ServerQuestion = {
    client,
    message: { kind: 'ReceiptSigned', ask, steps: named.map(nameOf), receipt },
  };
  step.askVault(question, signReceipt.call(step.signable(receipt)));
}

function store(step: ServerStep, { hasSaveFailed: _failed, ...held }: Held): void {
  const { since: _, isSaved: __, ...stored } = held;
  const { serial, units } = held.receipt;
  step.set({ held: bySerial([...step.state.held.filter(({ receipt }) => receipt.serial !== serial), held]) });
  step.save(`${heldPrefix}${serial}`, stored, held.isSaved ? '' : `${units}`);
}

function setTotals(step: ServerStep, changes: Partial<Totals>): void {
  step.set({ totals: { ...step.state.totals, ...changes } });
  step.save(totalsRecord, step.state.totals);
}

const confirmKept = (step: ServerStep, { client, serial, units }: Receipt): void =>
  step.send(client, { kind: 'ReceiptKept', serial, units });

function refusalOf(earnings: Earnings, client: NodeId, receipt: Receipt): string | undefined {
  if (receipt.client !== client) return 'otherClient';
  if (receipt.server !== earnings.terms.self) return 'otherServer';
  if (receipt.model !== earnings.terms.model) return 'otherModel';
  const known = heldOf(earnings, receipt.serial)?.receipt;
  if (known !== undefined) {
    return known.client === client && known.units < receipt.units ? undefined : 'replayedReceipt';
  }
  const isOffered = debtOf(earnings, client).steps.some(({ offer }) => offer?.serial === receipt.serial);
  return isOffered || receipt.serial > earnings.totals.forgotten ? undefined : 'replayedReceipt';
}

export function takeCountersigned(step: ServerStep, client: NodeId, message: ReceiptCountersigned): void {
  const { receipt, signature, countersignature } = message;
  const held = heldOf(step.state, receipt.serial);
  if (held?.receipt.client === client && digestOf(held.receipt) === digestOf(receipt)) {
    // A second save beside one that is under way could tear the record after the client was told that it is kept.
    if (held.isSaved) confirmKept(step, receipt);
    else if (held.hasSaveFailed === true) store(step, held);
    return;
  }
  const refusal = refusalOf(step.state, client, receipt);
  if (refusal !== undefined) return step.reject(refusal, client);
  const question: ServerQuestion = { client, message };
  step.askVault(question, checkReceipt.call({ ...step.signable(receipt), signature, countersignature }));
}

function forgetOldest(step: ServerStep): void {
  const { held, bounced, totals } = step.state;
  const oldest =
    held.find((one) => !isUnsettled(one)) ?? held.find(({ receipt }) => bounced.includes(receipt.client)) ?? held[0]!;
  const { serial, client } = oldest.receipt;
  const before = unpaidPositions(step.state, client);
  const debt = debtOf(step.state, client);
  step.set({
    held: held.filter((one) => one !== oldest),
    totals: { ...totals, forgotten: Math.max(totals.forgotten, serial) },
  });
  setDebt(step, client, { ...debt, lost: debt.lost + before - unpaidPositions(step.state, client) });
  step.save(`${heldPrefix}${serial}`, null);
}

function hold(
  step: ServerStep,
  { receipt, signature, countersignature }: ReceiptCountersigned,
  payer: string | null,
): void {
  const { client, serial, units } = receipt;
  const before = heldOf(step.state, serial);
  const digest = digestOf(receipt);
  const debt = debtOf(step.state, client);
  // Another offer for this serial number does not include this one's steps, so it cannot pay for its own on top of
  // them.
  const steps = debt.steps
    .filter(({ offer }) => offer?.digest !== digest)
    .map((owed) => (owed.offer?.serial === serial ? { ...owed, offer: null } : owed));
  setDebt(step, client, { steps, lost: lostAfter(debt.lost, positionsIn(debt.steps) - positionsIn(steps)) });
  if (before === undefined && step.state.held.length >= receiptsHeldMax) forgetOldest(step);
  const since = before !== undefined && isUnsettled(before) ? before.since : step.mono;
  store(step, { receipt, signature, countersignature, payer, settled: before?.settled ?? 0, since, isSaved: false });
  step.set({ serial: Math.max(step.state.serial, serial) });
  setTotals(step, { units: step.state.totals.units + units - (before?.receipt.units ?? 0) });
}

export function serverAnswered(step: ServerStep, { client, message }: ServerQuestion, result: Value): void {
  if (message.kind === 'ReceiptCountersigned') return hold(step, message, result as string | null);
  const { serial, units } = message.receipt;
  step.observe('receipt-signed', { client, serial, units });
  step.send(client, { ...message, signature: result as Uint8Array });
}

const heldOfSave = ({ held }: Earnings, key: string, ticket: string): Held | undefined =>
  held.find(({ receipt }) => key === `${heldPrefix}${receipt.serial}` && ticket === `${receipt.units}`);

/** The receipt is saved again when its client repeats it. */
export function noteFailedSave(step: ServerStep, key: string, ticket: string): void {
  const failed = heldOfSave(step.state, key, ticket);
  step.set({ held: step.state.held.map((one) => (one === failed ? { ...one, hasSaveFailed: true } : one)) });
}

export function receiptSaved(step: ServerStep, key: string, ticket: string): void {
  const saved = heldOfSave(step.state, key, ticket);
  if (saved === undefined) return;
  step.set({ held: step.state.held.map((one) => (one === saved ? { ...one, isSaved: true } : one)) });
  confirmKept(step, saved.receipt);
}

/**
 * The oldest receipt that has waited for `settleAfter`, or whose client has used half of its credit. It must be worth
 * the fee.
 */
export function nextToSettle(
  earnings: Earnings,
  now: Micros,
  isWorthFee: (amount: number) => boolean,
): Held | undefined {
  const {
    held,
    bounced,
    terms: { settleAfter, credit },
  } = earnings;
  return held.find((one) => {
    const {
      receipt: { client, amount },
      since,
      settled,
    } = one;
    if (!isUnsettled(one) || bounced.includes(client) || !isWorthFee(amount - settled)) return false;
    return now >= since + settleAfter || 2 * unpaidPositions(earnings, client) >= credit;
  });
}

/**
 * The ledger will never pay up to `amount`. The client still owes those positions, or it could gain by countersigning
 * too late.
 */
function writeOff(step: ServerStep, held: Held, amount: number): void {
  const { client } = held.receipt;
  const before = unpaidPositions(step.state, client);
  const debt = debtOf(step.state, client);
  store(step, { ...held, settled: amount, since: step.mono });
  setDebt(step, client, { ...debt, lost: debt.lost + before - unpaidPositions(step.state, client) });
}

/**
 * Gives up the receipts that have not grown to be worth the fee, so that they do not use up a client's credit for ever.
 */
export function writeOffSmall(step: ServerStep, isWorthFee: (amount: number) => boolean): void {
  for (const held of step.state.held) {
    const {
      receipt: { client, serial, amount },
      since,
      settled,
    } = held;
    if (!isUnsettled(held) || step.mono < since + stepAgeMax || isWorthFee(amount - settled)) continue;
    step.observe('receipt-bounced', { client, serial, amount: amount - settled, reason: 'belowFee' });
    writeOff(step, held, amount);
  }
}

/** `reason` is why the ledger refused the receipt; null if it paid. Either may be told twice. */
export function settlementEnded(step: ServerStep, { client, serial, amount }: Receipt, reason: string | null): void {
  const held = heldOf(step.state, serial);
  const { bounced, totals } = step.state;
  if (held === undefined || held.settled >= amount) return;
  const isPaid = reason === null || reason === 'alreadySettled';
  if (!isPaid) step.observe('receipt-bounced', { client, serial, amount: amount - held.settled, reason });
  if (reason === 'receiptExpired') return writeOff(step, held, amount);
  if (!isPaid) return step.set({ bounced: [...bounced.filter((one) => one !== client), client] });
  store(step, { ...held, settled: amount, since: step.mono });
  setTotals(step, { paid: totals.paid + amount - held.settled });
}

export const earningsDueAt = ({ debts, forgivenAt, terms }: Earnings): Micros =>
  Object.values(debts).reduce(
    (at, { steps }) => Math.min(at, (steps[0]?.at ?? Infinity) + stepAgeMax),
    forgivenAt + terms.forgiveAfter,
  );

export function tickEarnings(step: ServerStep): void {
  const { debts, forgivenAt, terms } = step.state;
  const now = step.mono;
  const isForgiving = now >= forgivenAt + terms.forgiveAfter;
  if (isForgiving) step.set({ forgivenAt: now, bounced: [] });
  for (const [client, { steps, lost }] of Object.entries(debts)) {
    const stale = steps.filter(({ at }) => now >= at + stepAgeMax);
    if (!isForgiving && stale.length === 0) continue;
    setDebt(step, client, { steps: steps.slice(stale.length), lost: (isForgiving ? 0 : lost) + positionsIn(stale) });
  }
}
