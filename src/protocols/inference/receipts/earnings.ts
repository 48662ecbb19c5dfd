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
/** The most receipts that a server holds. Beyond this, it forgets the oldest receipt, preferring a settled receipt. */
export const receiptsHeldMax = 256;
/** The most receipts of one client that may wait for the ledger. */
export const unsettledMax = 64;

/** A step that a client owes a receipt for. `offer` is the receipt that the server last signed for the step. */
type OwedStep = Work & {
  readonly at: Micros;
  readonly offer: { readonly serial: number; readonly digest: string } | null;
};
/** What one client owes. `lost` counts the positions that were written off. */
type Debt = { readonly steps: readonly OwedStep[]; readonly lost: number };

/**
 * `settled` is the amount that the ledger has paid, or will never pay. `payer` is the client's account; null without a
 * ledger.
 */
type StoredReceipt = Omit<ReceiptCountersigned, 'kind'> & { readonly payer: string | null; readonly settled: number };
/** A countersigned receipt that the server holds. `since` is when the receipt came to have an unsettled amount. */
export type Held = StoredReceipt & { readonly since: Micros; readonly isSaved: boolean; readonly hasSaveFailed?: true };

/** `forgotten` is the highest serial number that is no longer held. */
type Totals = { readonly version: 1; readonly units: number; readonly paid: number; readonly forgotten: number };

export type Earnings = {
  readonly terms: Terms;
  readonly debts: { readonly [client: NodeId]: Debt };
  /** The held receipts, sorted by serial number. */
  readonly held: readonly Held[];
  readonly totals: Totals;
  readonly serial: number;
  /** The clients that could not pay a receipt. Their receipts wait until the clients are forgiven. */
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
    recordsUnder<StoredReceipt>(records, heldPrefix).map(([, stored]) => ({ ...stored, since: 0, isSaved: true })),
  );
  const totals = (records[totalsRecord] as Totals | undefined) ?? step.state.totals;
  step.set({ held, totals, serial: Math.max(totals.forgotten, held.at(-1)?.receipt.serial ?? 0) });
}

const debtOf = ({ debts }: Earnings, client: NodeId): Debt => debts[client] ?? noDebt;
const findHeld = ({ held }: Earnings, serial: number): Held | undefined =>
  held.find(({ receipt }) => receipt.serial === serial);
export const isUnsettled = ({ payer, settled, receipt }: Held): boolean => payer !== null && settled < receipt.amount;
const unsettledOf = ({ held }: Earnings, client: NodeId): Held[] =>
  held.filter((entry) => entry.receipt.client === client && isUnsettled(entry));

function setDebt(step: ServerStep, client: NodeId, debt: Debt): void {
  const { [client]: _, ...otherDebts } = step.state.debts;
  step.set({ debts: debt.steps.length === 0 && debt.lost === 0 ? otherDebts : { ...otherDebts, [client]: debt } });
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
  const owedSteps = [...steps, { ...work, at: step.mono, offer: null }];
  setDebt(step, client, {
    lost: lost + positionsIn(owedSteps.splice(0, owedSteps.length - stepsOwedMax)),
    steps: owedSteps,
  });
}

/**
 * The receipt that a new receipt extends. A long share takes a new serial number before its old number falls out of the
 * ledger's window.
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
  const lastReceipt = wanted.after === null ? undefined : findHeld(state, wanted.after.serial)?.receipt;
  if (lastReceipt?.client === client && isSameShare(lastReceipt, wanted) && lastReceipt.units === wanted.after?.units) {
    const laterReceipts = state.held.filter(
      ({ receipt }) => receipt.client === client && receipt.serial > lastReceipt.serial,
    );
    if (laterReceipts.length < serialsKept / 2) return lastReceipt;
  }
  if (offered !== undefined && findHeld(state, offered) === undefined) {
    return emptyReceipt({ client, server }, wanted, model, offered);
  }
  // The wall clock keeps the numbers rising if the disk has lost the last number. No payment is repeated if the clock
  // is wrong. A clock that was set back before its zero still gives a new number.
  step.set({ serial: Math.max(state.serial + 1, Math.floor(Math.abs(at))) });
  return emptyReceipt({ client, server }, wanted, model, step.state.serial);
}

/** Signs a receipt for the steps that a client names. `at` is the wall clock. */
export function offerReceipt(step: ServerStep, client: NodeId, wanted: ReceiptWanted, at: Micros): void {
  const { steps, lost } = debtOf(step.state, client);
  const { ask } = wanted;
  const { named: namedSteps } = splitByNames(
    steps.filter((owed) => isSameShare(owed, wanted)),
    wanted.steps,
  );
  if (namedSteps.length === 0) {
    step.reject('unknownWork', client);
    return step.send(client, { kind: 'WorkUnknown', ask });
  }
  // A repeated question gets the same receipt.
  const receipt = extended(
    baseOf(step, client, wanted, namedSteps[0]!.offer?.serial, at),
    namedSteps,
    step.terms.price,
  );
  const offer = { serial: receipt.serial, digest: digestOf(receipt) };
  const coveredSteps = new Set(namedSteps);
  setDebt(step, client, { lost, steps: steps.map((owed) => (coveredSteps.has(owed) ? { ...owed, offer } : owed)) });
  const question: ServerQuestion = {
    client,
    message: { kind: 'ReceiptSigned', ask, steps: namedSteps.map(nameOf), receipt },
  };
  step.askVault(question, signReceipt.call(step.signable(receipt)));
}

function storeReceipt(step: ServerStep, { hasSaveFailed: _failed, ...held }: Held): void {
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
  const heldReceipt = findHeld(earnings, receipt.serial)?.receipt;
  if (heldReceipt !== undefined) {
    return heldReceipt.client === client && heldReceipt.units < receipt.units ? undefined : 'replayedReceipt';
  }
  const isOffered = debtOf(earnings, client).steps.some(({ offer }) => offer?.serial === receipt.serial);
  return isOffered || receipt.serial > earnings.totals.forgotten ? undefined : 'replayedReceipt';
}

export function takeCountersigned(step: ServerStep, client: NodeId, message: ReceiptCountersigned): void {
  const { receipt, signature, countersignature } = message;
  const held = findHeld(step.state, receipt.serial);
  if (held?.receipt.client === client && digestOf(held.receipt) === digestOf(receipt)) {
    // A second save during the first could tear the record after the client was told that the receipt is kept.
    if (held.isSaved) confirmKept(step, receipt);
    else if (held.hasSaveFailed === true) storeReceipt(step, held);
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
    held.find((entry) => !isUnsettled(entry)) ??
    held.find(({ receipt }) => bounced.includes(receipt.client)) ??
    held[0]!;
  const { serial, client } = oldest.receipt;
  const unpaidBefore = unpaidPositions(step.state, client);
  const debt = debtOf(step.state, client);
  step.set({
    held: held.filter((entry) => entry !== oldest),
    totals: { ...totals, forgotten: Math.max(totals.forgotten, serial) },
  });
  setDebt(step, client, { ...debt, lost: debt.lost + unpaidBefore - unpaidPositions(step.state, client) });
  step.save(`${heldPrefix}${serial}`, null);
}

function holdReceipt(
  step: ServerStep,
  { receipt, signature, countersignature }: ReceiptCountersigned,
  payer: string | null,
): void {
  const { client, serial, units } = receipt;
  const previous = findHeld(step.state, serial);
  const digest = digestOf(receipt);
  const debt = debtOf(step.state, client);
  // Another offer with this serial number does not include this receipt's steps, so it could not pay for its own steps
  // in addition. Such offers are withdrawn.
  const steps = debt.steps
    .filter(({ offer }) => offer?.digest !== digest)
    .map((owed) => (owed.offer?.serial === serial ? { ...owed, offer: null } : owed));
  setDebt(step, client, { steps, lost: lostAfter(debt.lost, positionsIn(debt.steps) - positionsIn(steps)) });
  if (previous === undefined && step.state.held.length >= receiptsHeldMax) forgetOldest(step);
  const since = previous !== undefined && isUnsettled(previous) ? previous.since : step.mono;
  storeReceipt(step, {
    receipt,
    signature,
    countersignature,
    payer,
    settled: previous?.settled ?? 0,
    since,
    isSaved: false,
  });
  step.set({ serial: Math.max(step.state.serial, serial) });
  setTotals(step, { units: step.state.totals.units + units - (previous?.receipt.units ?? 0) });
}

export function serverAnswered(step: ServerStep, { client, message }: ServerQuestion, result: Value): void {
  if (message.kind === 'ReceiptCountersigned') return holdReceipt(step, message, result as string | null);
  const { serial, units } = message.receipt;
  step.observe('receipt-signed', { client, serial, units });
  step.send(client, { ...message, signature: result as Uint8Array });
}

const findHeldBySave = ({ held }: Earnings, key: string, ticket: string): Held | undefined =>
  held.find(({ receipt }) => key === `${heldPrefix}${receipt.serial}` && ticket === `${receipt.units}`);

/** Notes that the save of a receipt has failed. The receipt is saved again when its client repeats it. */
export function noteFailedSave(step: ServerStep, key: string, ticket: string): void {
  const failedReceipt = findHeldBySave(step.state, key, ticket);
  step.set({
    held: step.state.held.map((entry) => (entry === failedReceipt ? { ...entry, hasSaveFailed: true } : entry)),
  });
}

export function receiptSaved(step: ServerStep, key: string, ticket: string): void {
  const savedReceipt = findHeldBySave(step.state, key, ticket);
  if (savedReceipt === undefined) return;
  step.set({ held: step.state.held.map((entry) => (entry === savedReceipt ? { ...entry, isSaved: true } : entry)) });
  confirmKept(step, savedReceipt.receipt);
}

/**
 * The oldest receipt that has waited for `settleAfter`, or whose client has used half of its credit. The receipt must
 * be worth the fee.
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
  return held.find((entry) => {
    const {
      receipt: { client, amount },
      since,
      settled,
    } = entry;
    if (!isUnsettled(entry) || bounced.includes(client) || !isWorthFee(amount - settled)) return false;
    return now >= since + settleAfter || 2 * unpaidPositions(earnings, client) >= credit;
  });
}

/**
 * Gives up a receipt's payment up to `amount`. The client still owes those positions, or it could gain by
 * countersigning too late.
 */
function writeOff(step: ServerStep, held: Held, amount: number): void {
  const { client } = held.receipt;
  const unpaidBefore = unpaidPositions(step.state, client);
  const debt = debtOf(step.state, client);
  storeReceipt(step, { ...held, settled: amount, since: step.mono });
  setDebt(step, client, { ...debt, lost: debt.lost + unpaidBefore - unpaidPositions(step.state, client) });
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

/** `reason` is why the ledger refused the receipt; null if it paid. Either outcome may be reported twice. */
export function settlementEnded(step: ServerStep, { client, serial, amount }: Receipt, reason: string | null): void {
  const held = findHeld(step.state, serial);
  const { bounced, totals } = step.state;
  if (held === undefined || held.settled >= amount) return;
  const isPaid = reason === null || reason === 'alreadySettled';
  if (!isPaid) step.observe('receipt-bounced', { client, serial, amount: amount - held.settled, reason });
  if (reason === 'receiptExpired') return writeOff(step, held, amount);
  if (!isPaid) return step.set({ bounced: [...bounced.filter((debtor) => debtor !== client), client] });
  storeReceipt(step, { ...held, settled: amount, since: step.mono });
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
    const staleSteps = steps.filter(({ at }) => now >= at + stepAgeMax);
    if (!isForgiving && staleSteps.length === 0) continue;
    setDebt(step, client, {
      steps: steps.slice(staleSteps.length),
      lost: (isForgiving ? 0 : lost) + positionsIn(staleSteps),
    });
  }
}
