/**
 * The server's side: the steps for which each client owes a receipt, and the countersigned receipts that the server
 * holds.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { serialsKept } from '../../chain/ledger/receipts.ts';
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
import { lostAfter, recordsUnder, type Terms, type Turn } from './turn.ts';

export const debtorsMax = 1_024;
/** Of one client. Older steps are written off. */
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
export type Held = Stored & { readonly since: Micros; readonly isSaved: boolean };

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

export type ServerTurn = Turn<Earnings>;
/** What the vault is asked about. */
export type ServerQuestion = {
  readonly client: NodeId;
  readonly message: Omit<ReceiptSigned, 'signature'> | ReceiptCountersigned;
};

const [totalsRecord, heldPrefix] = ['receipts-totals', 'receipt-'];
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

export function restoreEarnings(turn: ServerTurn, records: ValueMap): void {
  const held = bySerial(
    recordsUnder<Stored>(records, heldPrefix).map(([, stored]) => ({ ...stored, since: 0, isSaved: true })),
  );
  const totals = (records[totalsRecord] as Totals | undefined) ?? turn.state.totals;
  turn.set({ held, totals, serial: Math.max(totals.forgotten, held.at(-1)?.receipt.serial ?? 0) });
}

const debtOf = ({ debts }: Earnings, client: NodeId): Debt => debts[client] ?? noDebt;
const heldOf = ({ held }: Earnings, serial: number): Held | undefined =>
  held.find(({ receipt }) => receipt.serial === serial);
export const isUnsettled = ({ payer, settled, receipt }: Held): boolean => payer !== null && settled < receipt.amount;
const unsettledOf = ({ held }: Earnings, client: NodeId): Held[] =>
  held.filter((one) => one.receipt.client === client && isUnsettled(one));

function setDebt(turn: ServerTurn, client: NodeId, debt: Debt): void {
  const { [client]: _, ...others } = turn.state.debts;
  turn.set({ debts: debt.steps.length === 0 && debt.lost === 0 ? others : { ...others, [client]: debt } });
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
export function admit(turn: ServerTurn, client: NodeId): boolean {
  if (hasCredit(turn.state, client)) return true;
  turn.observe('credit-refused', { client, unpaid: unpaidPositions(turn.state, client) });
  return false;
}

/** Notes a step that the server has answered. */
export function charge(turn: ServerTurn, client: NodeId, work: Work): void {
  const { steps, lost } = debtOf(turn.state, client);
  const all = [...steps, { ...work, at: turn.now, offer: null }];
  setDebt(turn, client, { lost: lost + positionsIn(all.splice(0, all.length - stepsOwedMax)), steps: all });
}

/**
 * The receipt that a new one extends. A long share takes a new serial number before the ledger's window leaves its own
 * behind.
 */
function baseOf(
  turn: ServerTurn,
  client: NodeId,
  wanted: ReceiptWanted,
  offered: number | undefined,
  at: Micros,
): Receipt {
  const {
    state,
    terms: { self: server, model },
  } = turn;
  const last = wanted.after === null ? undefined : heldOf(state, wanted.after.serial)?.receipt;
  if (last?.client === client && isSameShare(last, wanted) && last.units === wanted.after?.units) {
    const later = state.held.filter(({ receipt }) => receipt.client === client && receipt.serial > last.serial);
    if (later.length < serialsKept / 2) return last;
  }
  if (offered !== undefined && heldOf(state, offered) === undefined)
    return emptyReceipt({ client, server }, wanted, model, offered);
  // The wall clock keeps the numbers rising where the disk has lost the last one. No payment is repeated if it is
  // wrong.
  turn.set({ serial: Math.max(state.serial + 1, Math.floor(at)) });
  return emptyReceipt({ client, server }, wanted, model, turn.state.serial);
}

/** `at` is the wall clock. */
export function offerReceipt(turn: ServerTurn, client: NodeId, wanted: ReceiptWanted, at: Micros): void {
  const [{ steps, lost }, { ask }] = [debtOf(turn.state, client), wanted];
  const { named } = splitByNames(
    steps.filter((step) => isSameShare(step, wanted)),
    wanted.steps,
  );
  if (named.length === 0) {
    turn.reject('unknownWork', client);
    return turn.send(client, { kind: 'WorkUnknown', ask });
  }
  // A repeated question gets the same receipt.
  const receipt = extended(baseOf(turn, client, wanted, named[0]!.offer?.serial, at), named, turn.terms.price);
  const [offer, covered] = [{ serial: receipt.serial, digest: digestOf(receipt) }, new Set(named)];
  setDebt(turn, client, { lost, steps: steps.map((step) => (covered.has(step) ? { ...step, offer } : step)) });
  const question: ServerQuestion = {
    client,
    message: { kind: 'ReceiptSigned', ask, steps: named.map(nameOf), receipt },
  };
  turn.askVault(question, signReceipt.call(turn.signable(receipt)));
}

function store(turn: ServerTurn, held: Held): void {
  const { since: _, isSaved: __, ...stored } = held;
  const { serial, units } = held.receipt;
  turn.set({ held: bySerial([...turn.state.held.filter(({ receipt }) => receipt.serial !== serial), held]) });
  turn.save(`${heldPrefix}${serial}`, stored, held.isSaved ? '' : `${units}`);
}

function setTotals(turn: ServerTurn, changes: Partial<Totals>): void {
  turn.set({ totals: { ...turn.state.totals, ...changes } });
  turn.save(totalsRecord, turn.state.totals);
}

const confirmKept = (turn: ServerTurn, { client, serial, units }: Receipt): void =>
  turn.send(client, { kind: 'ReceiptKept', serial, units });

function refusalOf(earnings: Earnings, client: NodeId, receipt: Receipt): string | undefined {
  if (receipt.client !== client) return 'otherClient';
  if (receipt.server !== earnings.terms.self) return 'otherServer';
  if (receipt.model !== earnings.terms.model) return 'otherModel';
  const known = heldOf(earnings, receipt.serial)?.receipt;
  if (known !== undefined)
    return known.client === client && known.units < receipt.units ? undefined : 'replayedReceipt';
  const isOffered = debtOf(earnings, client).steps.some(({ offer }) => offer?.serial === receipt.serial);
  return isOffered || receipt.serial > earnings.totals.forgotten ? undefined : 'replayedReceipt';
}

export function takeCountersigned(turn: ServerTurn, client: NodeId, message: ReceiptCountersigned): void {
  const { receipt, signature, countersignature } = message;
  const held = heldOf(turn.state, receipt.serial);
  if (held?.receipt.client === client && digestOf(held.receipt) === digestOf(receipt)) {
    return held.isSaved ? confirmKept(turn, receipt) : store(turn, held);
  }
  const refusal = refusalOf(turn.state, client, receipt);
  if (refusal !== undefined) return turn.reject(refusal, client);
  const question: ServerQuestion = { client, message };
  turn.askVault(question, checkReceipt.call({ ...turn.signable(receipt), signature, countersignature }));
}

function forgetOldest(turn: ServerTurn): void {
  const { held, bounced, totals } = turn.state;
  const oldest =
    held.find((one) => !isUnsettled(one)) ?? held.find(({ receipt }) => bounced.includes(receipt.client)) ?? held[0]!;
  const { serial, client } = oldest.receipt;
  const [before, debt] = [unpaidPositions(turn.state, client), debtOf(turn.state, client)];
  turn.set({
    held: held.filter((one) => one !== oldest),
    totals: { ...totals, forgotten: Math.max(totals.forgotten, serial) },
  });
  setDebt(turn, client, { ...debt, lost: debt.lost + before - unpaidPositions(turn.state, client) });
  turn.save(`${heldPrefix}${serial}`, null);
}

function hold(
  turn: ServerTurn,
  { receipt, signature, countersignature }: ReceiptCountersigned,
  payer: string | null,
): void {
  const { client, serial, units } = receipt;
  const [before, digest, debt] = [heldOf(turn.state, serial), digestOf(receipt), debtOf(turn.state, client)];
  // Another offer for this serial number does not include this one's steps, so it cannot pay for its own on top of
  // them.
  const steps = debt.steps
    .filter(({ offer }) => offer?.digest !== digest)
    .map((step) => (step.offer?.serial === serial ? { ...step, offer: null } : step));
  setDebt(turn, client, { steps, lost: lostAfter(debt.lost, positionsIn(debt.steps) - positionsIn(steps)) });
  if (before === undefined && turn.state.held.length >= receiptsHeldMax) forgetOldest(turn);
  const since = before !== undefined && isUnsettled(before) ? before.since : turn.now;
  store(turn, { receipt, signature, countersignature, payer, settled: before?.settled ?? 0, since, isSaved: false });
  turn.set({ serial: Math.max(turn.state.serial, serial) });
  setTotals(turn, { units: turn.state.totals.units + units - (before?.receipt.units ?? 0) });
}

export function serverAnswered(turn: ServerTurn, { client, message }: ServerQuestion, result: Value): void {
  if (message.kind === 'ReceiptCountersigned') return hold(turn, message, result as string | null);
  const { serial, units } = message.receipt;
  turn.observe('receipt-signed', { client, serial, units });
  turn.send(client, { ...message, signature: result as Uint8Array });
}

export function receiptSaved(turn: ServerTurn, key: string, ticket: string): void {
  const saved = turn.state.held.find(
    ({ receipt }) => key === `${heldPrefix}${receipt.serial}` && ticket === `${receipt.units}`,
  );
  if (saved === undefined) return;
  turn.set({ held: turn.state.held.map((one) => (one === saved ? { ...one, isSaved: true } : one)) });
  confirmKept(turn, saved.receipt);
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
function writeOff(turn: ServerTurn, held: Held, amount: number): void {
  const { client } = held.receipt;
  const [before, debt] = [unpaidPositions(turn.state, client), debtOf(turn.state, client)];
  store(turn, { ...held, settled: amount, since: turn.now });
  setDebt(turn, client, { ...debt, lost: debt.lost + before - unpaidPositions(turn.state, client) });
}

/**
 * Gives up the receipts that have not grown to be worth the fee, so that they do not use up a client's credit for ever.
 */
export function writeOffSmall(turn: ServerTurn, isWorthFee: (amount: number) => boolean): void {
  for (const held of turn.state.held) {
    const {
      receipt: { client, serial, amount },
      since,
      settled,
    } = held;
    if (!isUnsettled(held) || turn.now < since + stepAgeMax || isWorthFee(amount - settled)) continue;
    turn.observe('receipt-bounced', { client, serial, amount: amount - settled, reason: 'belowFee' });
    writeOff(turn, held, amount);
  }
}

/** `reason` is why the ledger refused the receipt; null if it paid. Either may be told twice. */
export function settlementEnded(turn: ServerTurn, { client, serial, amount }: Receipt, reason: string | null): void {
  const [held, { bounced, totals }] = [heldOf(turn.state, serial), turn.state];
  if (held === undefined || held.settled >= amount) return;
  const isPaid = reason === null || reason === 'alreadySettled';
  if (!isPaid) turn.observe('receipt-bounced', { client, serial, amount: amount - held.settled, reason });
  if (reason === 'receiptExpired') return writeOff(turn, held, amount);
  if (!isPaid) return turn.set({ bounced: [...bounced.filter((one) => one !== client), client] });
  store(turn, { ...held, settled: amount, since: turn.now });
  setTotals(turn, { paid: totals.paid + amount - held.settled });
}

export const earningsDueAt = ({ debts, forgivenAt, terms }: Earnings): Micros =>
  Object.values(debts).reduce(
    (at, { steps }) => Math.min(at, (steps[0]?.at ?? Infinity) + stepAgeMax),
    forgivenAt + terms.forgiveAfter,
  );

export function tickEarnings(turn: ServerTurn): void {
  const [{ debts, forgivenAt, terms }, now] = [turn.state, turn.now];
  const isForgiving = now >= forgivenAt + terms.forgiveAfter;
  if (isForgiving) turn.set({ forgivenAt: now, bounced: [] });
  for (const [client, { steps, lost }] of Object.entries(debts)) {
    const stale = steps.filter(({ at }) => now >= at + stepAgeMax);
    if (!isForgiving && stale.length === 0) continue;
    setDebt(turn, client, { steps: steps.slice(stale.length), lost: (isForgiving ? 0 : lost) + positionsIn(stale) });
  }
}
