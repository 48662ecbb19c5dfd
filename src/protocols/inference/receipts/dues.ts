/**
 * The client's side of receipts: which work it owes each server for, and the receipts for which it waits.
 *
 * A share is the range of layers that one server computes for one request. Work is measured in token positions, and
 * priced in units, each of which is one layer for one position.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';
import { countersignReceipt, drawSalt } from './acts.ts';
import {
  stepsPerReceiptMax,
  type ReceiptCountersigned,
  type ReceiptKept,
  type ReceiptSigned,
  type ReceiptWanted,
  type WorkUnknown,
} from './messages.ts';
import {
  digestOf,
  emptyReceipt,
  extended,
  isSameShare,
  mismatchOf,
  nameOf,
  positionsIn,
  splitByNames,
  unitsIn,
  type Receipt,
  type Salted,
  type Work,
} from './receipt.ts';
import { costFactorOfScore, points, rate, reputationOf, reputationsIn, type Reputations } from './reputation.ts';
import { lostAfter, type Terms, type ReceiptsStep } from './step.ts';

/**
 * The most shares that a client tracks. Beyond this, it writes off ended shares, oldest first. The client's limit of
 * requests bounds the number of running shares.
 */
export const sharesMax = 1_024;

/** No accident makes a false receipt, so this many use up a server's credit, however small they are. */
const falseReceiptsMax = 4;

/** The client asks for a receipt early enough that this many fit into a server's credit. */
const receiptsPerCredit = 4;

/** A message that is repeated until its answer comes. It was first sent at `since`, and last at `sentAt`. */
type Exchange = {
  readonly message: ReceiptWanted | ReceiptCountersigned;
  readonly since: Micros;
  readonly sentAt: Micros;
};

/** The client's account of one share: the work that it has received, and how far receipts cover that work. */
type ShareAccount = Salted & {
  readonly server: NodeId;
  readonly request: string;
  /** The answers that are not verified yet. */
  readonly seen: readonly Work[];
  /** The accepted answers that no receipt covers yet. */
  readonly accepted: readonly Work[];
  /** The receipt that the client countersigned last. */
  readonly last: Receipt | null;
  readonly exchange: Exchange | null;
  readonly isEnded: boolean;
};

/** The client's state of receipts. */
export type Dues = {
  readonly terms: Terms;
  readonly shares: readonly ShareAccount[];
  readonly reputations: Reputations;
  /** How many receipts the client has asked for. The count numbers its requests. */
  readonly asks: number;
  readonly forgivenAt: Micros;
  /** What the wall clock showed when this incarnation began. */
  readonly startedAt: Micros;
  /** The salts of all shares derive from it. */
  readonly salt: string;
};

export type ClientStep = ReceiptsStep<Dues>;
/** The signed receipt that the client has asked its vault to countersign. */
export type ClientQuestion = { readonly server: NodeId; readonly message: ReceiptSigned };

export const firstDues = (terms: Terms): Dues => ({
  terms,
  shares: [],
  reputations: {},
  asks: 0,
  forgivenAt: 0,
  startedAt: 0,
  salt: '',
});

/** When the client last forgave, by the wall clock. Without it, one that restarts often would bar a server for ever. */
const forgivenRecord = 'receipts-forgiven';

function recordForgivenessTime(step: ClientStep): void {
  step.set({ forgivenAt: step.mono });
  step.save(forgivenRecord, { version: 1, at: step.state.startedAt + step.mono });
}

/** Restores the reputations and the time of the last forgiveness from the records. `at` is the wall clock. */
export function restoreDues(step: ClientStep, records: ValueMap, at: Micros): void {
  const last = records[forgivenRecord] as { readonly at: Micros } | undefined;
  step.set({ reputations: reputationsIn(records), startedAt: at - step.mono });
  if (last === undefined || last.at > at) recordForgivenessTime(step);
  else step.set({ forgivenAt: step.mono - Math.min(at - last.at, step.terms.forgiveAfter) });
  step.askVault(null, drawSalt.call({}));
}

/** Counts the accepted positions of a server that were written off, or whose receipt is overdue. */
export function unsignedPositions(dues: Dues, server: NodeId): number {
  const wasRepeated = ({ since, sentAt }: Exchange): boolean => sentAt > since;
  const isOverdue = ({ exchange }: ShareAccount): boolean => exchange !== null && wasRepeated(exchange);
  const overdue = dues.shares.filter((share) => share.server === server && isOverdue(share));
  return overdue.reduce((sum, { accepted }) => sum + positionsIn(accepted), reputationOf(dues, server).lost);
}

/** By how much a route multiplies the time of a server; infinite for one that gets no more work. */
export function costFactorOfServer(dues: Dues, server: NodeId): number {
  const { isConvicted, score } = reputationOf(dues, server);
  return isConvicted || unsignedPositions(dues, server) >= dues.terms.credit ? Infinity : costFactorOfScore(score);
}

function startExchange(step: ClientStep, server: NodeId, message: Exchange['message']): Exchange {
  step.send(server, message);
  return { message, since: step.mono, sentAt: step.mono };
}

function requestReceiptIfDue(step: ClientStep, share: ShareAccount): ShareAccount {
  const { server, session, from, to, salt, accepted, last } = share;
  const { every, credit } = step.terms;
  if (share.exchange !== null || accepted.length === 0) return share;
  const positionsPerReceipt = Math.min(every, credit / receiptsPerCredit);
  const isReceiptDue =
    share.isEnded || accepted.length >= stepsPerReceiptMax || positionsIn(accepted) >= positionsPerReceipt;
  if (!isReceiptDue) return share;
  const ask = step.state.asks + 1;
  step.set({ asks: ask });
  const after = last && { serial: last.serial, units: last.units };
  const steps = accepted.slice(0, stepsPerReceiptMax).map(nameOf);
  return {
    ...share,
    exchange: startExchange(step, server, { kind: 'ReceiptWanted', session, from, to, salt, ask, after, steps }),
  };
}

/** Changes the chosen shares, asks for the receipts that are then due, and drops the shares that are done. */
function updateShares(
  step: ClientStep,
  isChosen: (share: ShareAccount) => boolean,
  changes: (share: ShareAccount) => Partial<ShareAccount>,
): void {
  const all = step.state.shares.map((share) =>
    isChosen(share) ? requestReceiptIfDue(step, { ...share, ...changes(share) }) : share,
  );
  const isDone = ({ isEnded, exchange }: ShareAccount): boolean => isEnded && exchange === null;
  const shares = all.filter((share) => !isDone(share));
  step.set({ shares });
  for (const request of new Set(all.filter(isDone).map((share) => share.request))) {
    if (!shares.some((share) => share.request === request)) step.observe('request-receipted', { request });
  }
}

/**
 * Gives up on a receipt for this work. Its positions count against the server's credit, and the server's score changes.
 */
function writeOff(
  step: ClientStep,
  { server, request }: ShareAccount,
  work: readonly Work[],
  reason: string,
  scoreChange: number,
): void {
  if (work.length === 0) return;
  step.observe('work-written-off', { server, request, units: unitsIn(work), reason });
  const isFalseReceipt = scoreChange === points.falseReceipt;
  const lostMin = isFalseReceipt ? Math.ceil(step.terms.credit / falseReceiptsMax) : 0;
  rate(step, server, scoreChange, {
    lost: reputationOf(step.state, server).lost + Math.max(lostMin, positionsIn(work)),
  });
}

/** Ends the exchange of a share, and writes off its first `count` accepted answers. */
function giveUp(
  step: ClientStep,
  share: ShareAccount,
  count: number,
  reason: string,
  scoreChange: number = points.writeOff,
): void {
  writeOff(step, share, share.accepted.slice(0, count), reason, scoreChange);
  updateShares(
    step,
    (one) => one === share,
    () => ({ accepted: share.accepted.slice(count), exchange: null }),
  );
}

/** Records a server's answer, which is not verified yet, in the account of its share. */
export function see(step: ClientStep, server: NodeId, request: string, work: Work): void {
  if (reputationOf(step.state, server).isConvicted) return;
  const isShare = (share: ShareAccount): boolean => share.server === server && isSameShare(share, work);
  if (step.state.shares.some(isShare)) return updateShares(step, isShare, ({ seen }) => ({ seen: [...seen, work] }));
  const oldest = step.state.shares.length < sharesMax ? undefined : step.state.shares.find(({ isEnded }) => isEnded);
  if (oldest !== undefined) giveUp(step, oldest, oldest.accepted.length, 'tooManyShares', 0);
  const { session, from, to } = work;
  const salt = digestOf([step.state.salt, server, work.session]);
  const share = {
    server,
    request,
    session,
    from,
    to,
    salt,
    seen: [work],
    accepted: [],
    last: null,
    exchange: null,
    isEnded: false,
  };
  step.set({ shares: [...step.state.shares, share] });
}

/** The client relies on the answers that `isGood` chooses, and so owes their servers. */
export function accept(step: ClientStep, request: string, isGood: (work: Work) => boolean): void {
  const listGoodWork = ({ seen }: ShareAccount): Work[] => seen.filter(isGood);
  const chosen = step.state.shares.filter((share) => share.request === request && listGoodWork(share).length > 0);
  if (chosen.length === 0) return;
  step.observe('work-accepted', {
    request,
    servers: chosen.map(({ server }) => server),
    units: chosen.map((share) => unitsIn(listGoodWork(share))),
  });
  updateShares(
    step,
    (share) => chosen.includes(share),
    (share) => ({
      seen: share.seen.filter((work) => !isGood(work)),
      accepted: [...share.accepted, ...listGoodWork(share)],
    }),
  );
}

/** The client will never rely on the answers that `isVoid` chooses. */
export function discard(step: ClientStep, request: string, isVoid: (work: Work) => boolean): void {
  const isHit = (share: ShareAccount): boolean => share.request === request && share.seen.some(isVoid);
  if (step.state.shares.some(isHit)) {
    updateShares(step, isHit, ({ seen }) => ({ seen: seen.filter((work) => !isVoid(work)) }));
  }
}

/** A server that was outvoted forfeits all its answers that are not accepted yet, in every request. */
export function convict(step: ClientStep, server: NodeId): void {
  const units = unitsIn(step.state.shares.flatMap((share) => (share.server === server ? share.seen : [])));
  step.observe('work-forfeited', { server, units });
  rate(step, server, 0, { isConvicted: true });
  updateShares(
    step,
    (share) => share.server === server,
    () => ({ seen: [] }),
  );
}

/** Drops the unverified answers of a request that has ended, and asks for its last receipts. */
export function endRequest(step: ClientStep, request: string): void {
  if (!step.state.shares.some((share) => share.request === request)) {
    return step.observe('request-receipted', { request });
  }
  updateShares(
    step,
    (share) => share.request === request,
    () => ({ seen: [], isEnded: true }),
  );
}

/** Finds the share that waits for the receipt with the number `ask`, and how many answers that receipt is to cover. */
function findPendingRequest(
  { state }: ClientStep,
  server: NodeId,
  ask: number,
): { share: ShareAccount; count: number } | undefined {
  for (const share of state.shares) {
    const wanted = share.exchange?.message;
    if (share.server === server && wanted?.kind === 'ReceiptWanted' && wanted.ask === ask) {
      return { share, count: wanted.steps.length };
    }
  }
  return undefined;
}

export function takeWorkUnknown(step: ClientStep, server: NodeId, { ask }: WorkUnknown): void {
  const asked = findPendingRequest(step, server, ask);
  if (asked !== undefined) giveUp(step, asked.share, asked.count, 'unknownWork');
}

export function refuseReceipt(step: ClientStep, { server, message }: ClientQuestion, reason: string): void {
  const asked = findPendingRequest(step, server, message.ask);
  step.reject(reason, server);
  if (asked === undefined) return;
  step.observe('receipt-refused', { server, reason });
  giveUp(step, asked.share, asked.count, reason, points.falseReceipt);
}

/** Checks a server's signed receipt against the accepted work, and has the vault countersign it if they match. */
export function takeSigned(step: ClientStep, server: NodeId, message: ReceiptSigned): void {
  const asked = findPendingRequest(step, server, message.ask);
  const { receipt, signature } = message;
  const { self: client, model, price } = step.terms;
  // An honest server answers a repeated question twice, so this costs no reputation.
  if (asked === undefined) return step.reject('replayedReceipt', server);
  const { share, count } = asked;
  const { named } = splitByNames(share.accepted.slice(0, count), message.steps);
  const base =
    share.last?.serial === receipt.serial ? share.last : emptyReceipt({ client, server }, share, model, receipt.serial);
  const reason = named.length < message.steps.length ? 'otherWork' : mismatchOf(receipt, extended(base, named, price));
  const question: ClientQuestion = { server, message };
  if (reason === undefined) step.askVault(question, countersignReceipt.call({ ...step.signable(receipt), signature }));
  else refuseReceipt(step, question, reason);
}

function sendCountersignature(
  step: ClientStep,
  { server, message }: ClientQuestion,
  countersignature: Uint8Array,
): void {
  const asked = findPendingRequest(step, server, message.ask);
  const { receipt, signature } = message;
  if (asked === undefined) return;
  const { share, count } = asked;
  const { named, others } = splitByNames(share.accepted.slice(0, count), message.steps);
  const { session, from, to, serial, units, amount } = receipt;
  const before = reputationOf(step.state, server);
  step.observe('receipt-countersigned', { server, request: share.request, session, from, to, serial, units, amount });
  rate(step, server, points.receipt, {
    units: before.units + unitsIn(named),
    lost: lostAfter(before.lost, positionsIn(named)),
  });
  writeOff(step, share, others, 'unknownWork', points.writeOff);
  const exchange = startExchange(step, server, { kind: 'ReceiptCountersigned', receipt, signature, countersignature });
  updateShares(
    step,
    (one) => one === share,
    () => ({ accepted: share.accepted.slice(count), last: receipt, exchange }),
  );
}

/** Handles an answer of the client's vault: the salt if `question` is null, and otherwise a countersignature. */
export function clientAnswered(step: ClientStep, question: ClientQuestion | null, result: Value): void {
  if (question === null) step.set({ salt: result as string });
  else sendCountersignature(step, question, result as Uint8Array);
}

/** Ends the exchange of a countersigned receipt, which the server has confirmed that it keeps. */
export function takeKept(step: ClientStep, server: NodeId, { serial, units }: ReceiptKept): void {
  const isKept = ({ exchange, last }: ShareAccount): boolean =>
    exchange?.message.kind === 'ReceiptCountersigned' &&
    last?.server === server &&
    last.serial === serial &&
    last.units === units;
  updateShares(step, isKept, () => ({ exchange: null }));
}

/** When `tickDues` next has something to do. */
export const duesDueAt = ({ shares, forgivenAt, terms }: Dues): Micros =>
  shares.reduce(
    (at, { exchange }) => Math.min(at, (exchange?.sentAt ?? Infinity) + terms.retryAfter),
    forgivenAt + terms.forgiveAfter,
  );

/** Forgives servers periodically, repeats unanswered messages, and gives up on those that stay unanswered. */
export function tickDues(step: ClientStep): void {
  const { shares, reputations, forgivenAt, terms } = step.state;
  const now = step.mono;
  if (now >= forgivenAt + terms.forgiveAfter) {
    recordForgivenessTime(step);
    for (const server of Object.keys(reputations).sort()) {
      // Routes avoid a server with a bad score, so it cannot earn a better one. Half of that score is forgiven.
      const { lost, score, isConvicted } = reputations[server]!;
      const scoreChange = isConvicted || score >= 0 ? 0 : Math.ceil(-score / 2);
      if (lost > 0 || scoreChange > 0) rate(step, server, scoreChange, { lost: 0 });
    }
  }
  for (const share of shares) {
    const { exchange, server, accepted } = share;
    if (exchange === null || now < exchange.sentAt + terms.retryAfter) continue;
    if (now >= exchange.since + terms.giveUpAfter) {
      giveUp(step, share, accepted.length, 'noAnswer');
      continue;
    }
    step.send(server, exchange.message);
    updateShares(
      step,
      (one) => one === share,
      () => ({ exchange: { ...exchange, sentAt: now } }),
    );
  }
}
