/** The client's side: what it has seen of each share, what it has accepted, and the receipt for which it waits. */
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

/** Beyond this, ended shares are written off, oldest first. The client's limit of requests bounds the others. */
export const sharesMax = 1_024;

/** No accident makes a false receipt, so this many use up a server's credit, however small they are. */
const falseReceiptsMax = 4;

/** A message that is repeated until its answer comes. */
type Exchange = {
  readonly message: ReceiptWanted | ReceiptCountersigned;
  readonly since: Micros;
  readonly sentAt: Micros;
};

type Due = Salted & {
  readonly server: NodeId;
  readonly request: string;
  /** Answers that are not verified yet, and accepted ones that no receipt covers. */
  readonly seen: readonly Work[];
  readonly accepted: readonly Work[];
  /** The receipt that the client countersigned last. */
  readonly last: Receipt | null;
  readonly exchange: Exchange | null;
  readonly isEnded: boolean;
};

export type Dues = {
  readonly terms: Terms;
  readonly shares: readonly Due[];
  readonly reputations: Reputations;
  readonly asks: number;
  readonly forgivenAt: Micros;
  /** What the wall clock showed when this incarnation began. */
  readonly startedAt: Micros;
  /** The salts of all shares derive from it. */
  readonly salt: string;
};

export type ClientStep = ReceiptsStep<Dues>;
/** What the vault is asked about. */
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

function noteForgiving(step: ClientStep): void {
  step.set({ forgivenAt: step.mono });
  step.save(forgivenRecord, { version: 1, at: step.state.startedAt + step.mono });
}

/** `at` is the wall clock. */
export function restoreDues(step: ClientStep, records: ValueMap, at: Micros): void {
  const last = records[forgivenRecord] as { readonly at: Micros } | undefined;
  step.set({ reputations: reputationsIn(records), startedAt: at - step.mono });
  if (last === undefined || last.at > at) noteForgiving(step);
  else step.set({ forgivenAt: step.mono - Math.min(at - last.at, step.terms.forgiveAfter) });
  step.askVault(null, drawSalt.call({}));
}

/** Accepted positions that were written off, or whose receipt is overdue. */
export function unsignedPositions(dues: Dues, server: NodeId): number {
  const isOverdue = ({ exchange }: Due): boolean => exchange !== null && exchange.sentAt > exchange.since;
  const overdue = dues.shares.filter((due) => due.server === server && isOverdue(due));
  return overdue.reduce((sum, { accepted }) => sum + positionsIn(accepted), reputationOf(dues, server).lost);
}

/** By how much a route multiplies the time of a server; infinite for one that gets no more work. */
export function costFactorOfServer(dues: Dues, server: NodeId): number {
  const { isConvicted, score } = reputationOf(dues, server);
  return isConvicted || unsignedPositions(dues, server) >= dues.terms.credit ? Infinity : costFactorOfScore(score);
}

function sent(step: ClientStep, server: NodeId, message: Exchange['message']): Exchange {
  step.send(server, message);
  return { message, since: step.mono, sentAt: step.mono };
}

function askIfDue(step: ClientStep, due: Due): Due {
  const { server, session, from, to, salt, accepted, last } = due;
  const { every, credit } = step.terms;
  if (due.exchange !== null || accepted.length === 0) return due;
  if (!due.isEnded && accepted.length < stepsPerReceiptMax && positionsIn(accepted) < Math.min(every, credit / 4)) {
    return due;
  }
  const ask = step.state.asks + 1;
  step.set({ asks: ask });
  const after = last && { serial: last.serial, units: last.units };
  const steps = accepted.slice(0, stepsPerReceiptMax).map(nameOf);
  return {
    ...due,
    exchange: sent(step, server, { kind: 'ReceiptWanted', session, from, to, salt, ask, after, steps }),
  };
}

/** Changes the chosen shares, asks for the receipts that are then due, and drops the shares that are done. */
function change(step: ClientStep, isChosen: (due: Due) => boolean, changes: (due: Due) => Partial<Due>): void {
  const all = step.state.shares.map((due) => (isChosen(due) ? askIfDue(step, { ...due, ...changes(due) }) : due));
  const isDone = ({ isEnded, exchange }: Due): boolean => isEnded && exchange === null;
  const shares = all.filter((due) => !isDone(due));
  step.set({ shares });
  for (const request of new Set(all.filter(isDone).map((due) => due.request))) {
    if (!shares.some((due) => due.request === request)) step.observe('request-receipted', { request });
  }
}

function writeOff(
  step: ClientStep,
  { server, request }: Due,
  steps: readonly Work[],
  reason: string,
  gain: number,
): void {
  if (steps.length === 0) return;
  step.observe('work-written-off', { server, request, units: unitsIn(steps), reason });
  const least = gain === points.falseReceipt ? Math.ceil(step.terms.credit / falseReceiptsMax) : 0;
  rate(step, server, gain, { lost: reputationOf(step.state, server).lost + Math.max(least, positionsIn(steps)) });
}

/** Ends the exchange of a share without a receipt for its first `count` steps. */
function giveUp(step: ClientStep, due: Due, count: number, reason: string, gain: number = points.writeOff): void {
  writeOff(step, due, due.accepted.slice(0, count), reason, gain);
  change(
    step,
    (one) => one === due,
    () => ({ accepted: due.accepted.slice(count), exchange: null }),
  );
}

/** Notes a server's answer to a step. */
export function see(step: ClientStep, server: NodeId, request: string, work: Work): void {
  if (reputationOf(step.state, server).isConvicted) return;
  const isShare = (due: Due): boolean => due.server === server && isSameShare(due, work);
  if (step.state.shares.some(isShare)) return change(step, isShare, ({ seen }) => ({ seen: [...seen, work] }));
  const oldest = step.state.shares.length < sharesMax ? undefined : step.state.shares.find(({ isEnded }) => isEnded);
  if (oldest !== undefined) giveUp(step, oldest, oldest.accepted.length, 'tooManyShares', 0);
  const { session, from, to } = work;
  const salt = digestOf([step.state.salt, server, work.session]);
  const due = {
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
  step.set({ shares: [...step.state.shares, due] });
}

/** The client relies on the answers that `isGood` chooses, and so owes their servers. */
export function accept(step: ClientStep, request: string, isGood: (work: Work) => boolean): void {
  const goodOf = ({ seen }: Due): Work[] => seen.filter(isGood);
  const chosen = step.state.shares.filter((due) => due.request === request && goodOf(due).length > 0);
  if (chosen.length === 0) return;
  step.observe('work-accepted', {
    request,
    servers: chosen.map(({ server }) => server),
    units: chosen.map((due) => unitsIn(goodOf(due))),
  });
  change(
    step,
    (due) => chosen.includes(due),
    (due) => ({ seen: due.seen.filter((work) => !isGood(work)), accepted: [...due.accepted, ...goodOf(due)] }),
  );
}

/** The client will never rely on the answers that `isVoid` chooses. */
export function discard(step: ClientStep, request: string, isVoid: (work: Work) => boolean): void {
  const isHit = (due: Due): boolean => due.request === request && due.seen.some(isVoid);
  if (step.state.shares.some(isHit)) {
    change(step, isHit, ({ seen }) => ({ seen: seen.filter((work) => !isVoid(work)) }));
  }
}

/** A server that was outvoted forfeits all its answers that are not accepted yet, in every request. */
export function convict(step: ClientStep, server: NodeId): void {
  const units = unitsIn(step.state.shares.flatMap((due) => (due.server === server ? due.seen : [])));
  step.observe('work-forfeited', { server, units });
  rate(step, server, 0, { isConvicted: true });
  change(
    step,
    (due) => due.server === server,
    () => ({ seen: [] }),
  );
}

export function endRequest(step: ClientStep, request: string): void {
  if (!step.state.shares.some((due) => due.request === request)) return step.observe('request-receipted', { request });
  change(
    step,
    (due) => due.request === request,
    () => ({ seen: [], isEnded: true }),
  );
}

function askedOf({ state }: ClientStep, server: NodeId, ask: number): { due: Due; count: number } | undefined {
  for (const due of state.shares) {
    const wanted = due.exchange?.message;
    if (due.server === server && wanted?.kind === 'ReceiptWanted' && wanted.ask === ask) {
      return { due, count: wanted.steps.length };
    }
  }
  return undefined;
}

export function takeWorkUnknown(step: ClientStep, server: NodeId, { ask }: WorkUnknown): void {
  const asked = askedOf(step, server, ask);
  if (asked !== undefined) giveUp(step, asked.due, asked.count, 'unknownWork');
}

export function refuseReceipt(step: ClientStep, { server, message }: ClientQuestion, reason: string): void {
  const asked = askedOf(step, server, message.ask);
  step.reject(reason, server);
  if (asked === undefined) return;
  step.observe('receipt-refused', { server, reason });
  giveUp(step, asked.due, asked.count, reason, points.falseReceipt);
}

export function takeSigned(step: ClientStep, server: NodeId, message: ReceiptSigned): void {
  const asked = askedOf(step, server, message.ask);
  const { receipt, signature } = message;
  const { self: client, model, price } = step.terms;
  // An honest server answers a repeated question twice, so this costs no reputation.
  if (asked === undefined) return step.reject('replayedReceipt', server);
  const { due, count } = asked;
  const { named } = splitByNames(due.accepted.slice(0, count), message.steps);
  const base =
    due.last?.serial === receipt.serial ? due.last : emptyReceipt({ client, server }, due, model, receipt.serial);
  const reason = named.length < message.steps.length ? 'otherWork' : mismatchOf(receipt, extended(base, named, price));
  const question: ClientQuestion = { server, message };
  if (reason === undefined) step.askVault(question, countersignReceipt.call({ ...step.signable(receipt), signature }));
  else refuseReceipt(step, question, reason);
}

function countersigned(step: ClientStep, { server, message }: ClientQuestion, countersignature: Uint8Array): void {
  const asked = askedOf(step, server, message.ask);
  const { receipt, signature } = message;
  if (asked === undefined) return;
  const { due, count } = asked;
  const { named, others } = splitByNames(due.accepted.slice(0, count), message.steps);
  const { session, from, to, serial, units, amount } = receipt;
  const before = reputationOf(step.state, server);
  step.observe('receipt-countersigned', { server, request: due.request, session, from, to, serial, units, amount });
  rate(step, server, points.receipt, {
    units: before.units + unitsIn(named),
    lost: lostAfter(before.lost, positionsIn(named)),
  });
  writeOff(step, due, others, 'unknownWork', points.writeOff);
  const exchange = sent(step, server, { kind: 'ReceiptCountersigned', receipt, signature, countersignature });
  change(
    step,
    (one) => one === due,
    () => ({ accepted: due.accepted.slice(count), last: receipt, exchange }),
  );
}

export function clientAnswered(step: ClientStep, question: ClientQuestion | null, result: Value): void {
  if (question === null) step.set({ salt: result as string });
  else countersigned(step, question, result as Uint8Array);
}

export function takeKept(step: ClientStep, server: NodeId, { serial, units }: ReceiptKept): void {
  const isKept = ({ exchange, last }: Due): boolean =>
    exchange?.message.kind === 'ReceiptCountersigned' &&
    last?.server === server &&
    last.serial === serial &&
    last.units === units;
  change(step, isKept, () => ({ exchange: null }));
}

export const duesDueAt = ({ shares, forgivenAt, terms }: Dues): Micros =>
  shares.reduce(
    (at, { exchange }) => Math.min(at, (exchange?.sentAt ?? Infinity) + terms.retryAfter),
    forgivenAt + terms.forgiveAfter,
  );

export function tickDues(step: ClientStep): void {
  const { shares, reputations, forgivenAt, terms } = step.state;
  const now = step.mono;
  if (now >= forgivenAt + terms.forgiveAfter) {
    noteForgiving(step);
    for (const server of Object.keys(reputations).sort()) {
      // Routes avoid a server with a bad score, so it cannot earn a better one. Half of that score is forgiven.
      const { lost, score, isConvicted } = reputations[server]!;
      const gain = isConvicted || score >= 0 ? 0 : Math.ceil(-score / 2);
      if (lost > 0 || gain > 0) rate(step, server, gain, { lost: 0 });
    }
  }
  for (const due of shares) {
    const { exchange, server, accepted } = due;
    if (exchange === null || now < exchange.sentAt + terms.retryAfter) continue;
    if (now >= exchange.since + terms.giveUpAfter) {
      giveUp(step, due, accepted.length, 'noAnswer');
      continue;
    }
    step.send(server, exchange.message);
    change(
      step,
      (one) => one === due,
      () => ({ exchange: { ...exchange, sentAt: now } }),
    );
  }
}
