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
import { lostAfter, type Terms, type Turn } from './turn.ts';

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

export type ClientTurn = Turn<Dues>;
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

function noteForgiving(turn: ClientTurn): void {
  turn.set({ forgivenAt: turn.now });
  turn.save(forgivenRecord, { version: 1, at: turn.state.startedAt + turn.now });
}

/** `at` is the wall clock. */
export function restoreDues(turn: ClientTurn, records: ValueMap, at: Micros): void {
  const last = records[forgivenRecord] as { readonly at: Micros } | undefined;
  turn.set({ reputations: reputationsIn(records), startedAt: at - turn.now });
  if (last === undefined || last.at > at) noteForgiving(turn);
  else turn.set({ forgivenAt: turn.now - Math.min(at - last.at, turn.terms.forgiveAfter) });
  turn.askVault(null, drawSalt.call({}));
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

function sent(turn: ClientTurn, server: NodeId, message: Exchange['message']): Exchange {
  turn.send(server, message);
  return { message, since: turn.now, sentAt: turn.now };
}

function askIfDue(turn: ClientTurn, due: Due): Due {
  const [{ server, session, from, to, salt, accepted, last }, { every, credit }] = [due, turn.terms];
  if (due.exchange !== null || accepted.length === 0) return due;
  if (!due.isEnded && accepted.length < stepsPerReceiptMax && positionsIn(accepted) < Math.min(every, credit / 4))
    return due;
  const ask = turn.state.asks + 1;
  turn.set({ asks: ask });
  const [after, steps] = [
    last && { serial: last.serial, units: last.units },
    accepted.slice(0, stepsPerReceiptMax).map(nameOf),
  ];
  return {
    ...due,
    exchange: sent(turn, server, { kind: 'ReceiptWanted', session, from, to, salt, ask, after, steps }),
  };
}

/** Changes the chosen shares, asks for the receipts that are then due, and drops the shares that are done. */
function change(turn: ClientTurn, isChosen: (due: Due) => boolean, changes: (due: Due) => Partial<Due>): void {
  const all = turn.state.shares.map((due) => (isChosen(due) ? askIfDue(turn, { ...due, ...changes(due) }) : due));
  const isDone = ({ isEnded, exchange }: Due): boolean => isEnded && exchange === null;
  const shares = all.filter((due) => !isDone(due));
  turn.set({ shares });
  for (const request of new Set(all.filter(isDone).map((due) => due.request))) {
    if (!shares.some((due) => due.request === request)) turn.observe('request-receipted', { request });
  }
}

function writeOff(
  turn: ClientTurn,
  { server, request }: Due,
  steps: readonly Work[],
  reason: string,
  gain: number,
): void {
  if (steps.length === 0) return;
  turn.observe('work-written-off', { server, request, units: unitsIn(steps), reason });
  const least = gain === points.falseReceipt ? Math.ceil(turn.terms.credit / falseReceiptsMax) : 0;
  rate(turn, server, gain, { lost: reputationOf(turn.state, server).lost + Math.max(least, positionsIn(steps)) });
}

/** Ends the exchange of a share without a receipt for its first `count` steps. */
function giveUp(turn: ClientTurn, due: Due, count: number, reason: string, gain: number = points.writeOff): void {
  writeOff(turn, due, due.accepted.slice(0, count), reason, gain);
  change(
    turn,
    (one) => one === due,
    () => ({ accepted: due.accepted.slice(count), exchange: null }),
  );
}

/** Notes a server's answer to a step. */
export function see(turn: ClientTurn, server: NodeId, request: string, work: Work): void {
  if (reputationOf(turn.state, server).isConvicted) return;
  const isShare = (due: Due): boolean => due.server === server && isSameShare(due, work);
  if (turn.state.shares.some(isShare)) return change(turn, isShare, ({ seen }) => ({ seen: [...seen, work] }));
  const oldest = turn.state.shares.length < sharesMax ? undefined : turn.state.shares.find(({ isEnded }) => isEnded);
  if (oldest !== undefined) giveUp(turn, oldest, oldest.accepted.length, 'tooManyShares', 0);
  const [{ session, from, to }, salt] = [work, digestOf([turn.state.salt, server, work.session])];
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
  turn.set({ shares: [...turn.state.shares, due] });
}

/** The client relies on the answers that `isGood` chooses, and so owes their servers. */
export function accept(turn: ClientTurn, request: string, isGood: (work: Work) => boolean): void {
  const goodOf = ({ seen }: Due): Work[] => seen.filter(isGood);
  const chosen = turn.state.shares.filter((due) => due.request === request && goodOf(due).length > 0);
  if (chosen.length === 0) return;
  turn.observe('work-accepted', {
    request,
    servers: chosen.map(({ server }) => server),
    units: chosen.map((due) => unitsIn(goodOf(due))),
  });
  change(
    turn,
    (due) => chosen.includes(due),
    (due) => ({ seen: due.seen.filter((work) => !isGood(work)), accepted: [...due.accepted, ...goodOf(due)] }),
  );
}

/** The client will never rely on the answers that `isVoid` chooses. */
export function discard(turn: ClientTurn, request: string, isVoid: (work: Work) => boolean): void {
  const isHit = (due: Due): boolean => due.request === request && due.seen.some(isVoid);
  if (turn.state.shares.some(isHit))
    change(turn, isHit, ({ seen }) => ({ seen: seen.filter((work) => !isVoid(work)) }));
}

/** A server that was outvoted forfeits all its answers that are not accepted yet, in every request. */
export function convict(turn: ClientTurn, server: NodeId): void {
  const units = unitsIn(turn.state.shares.flatMap((due) => (due.server === server ? due.seen : [])));
  turn.observe('work-forfeited', { server, units });
  rate(turn, server, 0, { isConvicted: true });
  change(
    turn,
    (due) => due.server === server,
    () => ({ seen: [] }),
  );
}

export function endRequest(turn: ClientTurn, request: string): void {
  if (!turn.state.shares.some((due) => due.request === request)) return turn.observe('request-receipted', { request });
  change(
    turn,
    (due) => due.request === request,
    () => ({ seen: [], isEnded: true }),
  );
}

function askedOf({ state }: ClientTurn, server: NodeId, ask: number): { due: Due; count: number } | undefined {
  for (const due of state.shares) {
    const wanted = due.exchange?.message;
    if (due.server === server && wanted?.kind === 'ReceiptWanted' && wanted.ask === ask)
      return { due, count: wanted.steps.length };
  }
  return undefined;
}

export function takeWorkUnknown(turn: ClientTurn, server: NodeId, { ask }: WorkUnknown): void {
  const asked = askedOf(turn, server, ask);
  if (asked !== undefined) giveUp(turn, asked.due, asked.count, 'unknownWork');
}

export function refuseReceipt(turn: ClientTurn, { server, message }: ClientQuestion, reason: string): void {
  const asked = askedOf(turn, server, message.ask);
  turn.reject(reason, server);
  if (asked === undefined) return;
  turn.observe('receipt-refused', { server, reason });
  giveUp(turn, asked.due, asked.count, reason, points.falseReceipt);
}

export function takeSigned(turn: ClientTurn, server: NodeId, message: ReceiptSigned): void {
  const [asked, { receipt, signature }, { self: client, model, price }] = [
    askedOf(turn, server, message.ask),
    message,
    turn.terms,
  ];
  // An honest server answers a repeated question twice, so this costs no reputation.
  if (asked === undefined) return turn.reject('replayedReceipt', server);
  const { due, count } = asked;
  const { named } = splitByNames(due.accepted.slice(0, count), message.steps);
  const base =
    due.last?.serial === receipt.serial ? due.last : emptyReceipt({ client, server }, due, model, receipt.serial);
  const reason = named.length < message.steps.length ? 'otherWork' : mismatchOf(receipt, extended(base, named, price));
  const question: ClientQuestion = { server, message };
  if (reason === undefined) turn.askVault(question, countersignReceipt.call({ ...turn.signable(receipt), signature }));
  else refuseReceipt(turn, question, reason);
}

function countersigned(turn: ClientTurn, { server, message }: ClientQuestion, countersignature: Uint8Array): void {
  const [asked, { receipt, signature }] = [askedOf(turn, server, message.ask), message];
  if (asked === undefined) return;
  const { due, count } = asked;
  const { named, others } = splitByNames(due.accepted.slice(0, count), message.steps);
  const [{ session, from, to, serial, units, amount }, before] = [receipt, reputationOf(turn.state, server)];
  turn.observe('receipt-countersigned', { server, request: due.request, session, from, to, serial, units, amount });
  rate(turn, server, points.receipt, {
    units: before.units + unitsIn(named),
    lost: lostAfter(before.lost, positionsIn(named)),
  });
  writeOff(turn, due, others, 'unknownWork', points.writeOff);
  const exchange = sent(turn, server, { kind: 'ReceiptCountersigned', receipt, signature, countersignature });
  change(
    turn,
    (one) => one === due,
    () => ({ accepted: due.accepted.slice(count), last: receipt, exchange }),
  );
}

export function clientAnswered(turn: ClientTurn, question: ClientQuestion | null, result: Value): void {
  if (question === null) turn.set({ salt: result as string });
  else countersigned(turn, question, result as Uint8Array);
}

export function takeKept(turn: ClientTurn, server: NodeId, { serial, units }: ReceiptKept): void {
  const isKept = ({ exchange, last }: Due): boolean =>
    exchange?.message.kind === 'ReceiptCountersigned' &&
    last?.server === server &&
    last.serial === serial &&
    last.units === units;
  change(turn, isKept, () => ({ exchange: null }));
}

export const duesDueAt = ({ shares, forgivenAt, terms }: Dues): Micros =>
  shares.reduce(
    (at, { exchange }) => Math.min(at, (exchange?.sentAt ?? Infinity) + terms.retryAfter),
    forgivenAt + terms.forgiveAfter,
  );

export function tickDues(turn: ClientTurn): void {
  const [{ shares, reputations, forgivenAt, terms }, now] = [turn.state, turn.now];
  if (now >= forgivenAt + terms.forgiveAfter) {
    noteForgiving(turn);
    for (const server of Object.keys(reputations).sort()) {
      // Routes avoid a server with a bad score, so it cannot earn a better one. Half of that score is forgiven.
      const { lost, score, isConvicted } = reputations[server]!;
      const gain = isConvicted || score >= 0 ? 0 : Math.ceil(-score / 2);
      if (lost > 0 || gain > 0) rate(turn, server, gain, { lost: 0 });
    }
  }
  for (const due of shares) {
    const { exchange, server, accepted } = due;
    if (exchange === null || now < exchange.sentAt + terms.retryAfter) continue;
    if (now >= exchange.since + terms.giveUpAfter) {
      giveUp(turn, due, accepted.length, 'noAnswer');
      continue;
    }
    turn.send(server, exchange.message);
    change(
      turn,
      (one) => one === due,
      () => ({ exchange: { ...exchange, sentAt: now } }),
    );
  }
}
