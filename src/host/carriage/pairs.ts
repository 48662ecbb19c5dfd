/** The state of a carriage (carriage.ts) for one passenger and one peer, and when that state needs attention. */
import type { CarrierFigures } from '../../authoring/actors/carrier.ts';
import type { Value } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { newIncoming, newOutgoing, type IncomingLanes, type OutgoingLanes } from './lanes.ts';
import {
  hasRepeats,
  hasWindowRoom,
  newReceiving,
  newSending,
  nextTimeOut,
  type Receiving,
  type Sending,
} from './window.ts';

export type CarriedLink = {
  readonly own: number;
  /** 0 while this end dials. */
  theirs: number;
  readonly outgoing: OutgoingLanes;
  readonly incoming: IncomingLanes;
  readonly sending: Sending;
  readonly receiving: Receiving;
  /** When the dial is sent next. */
  dialAt: Micros | null;
  /** When a receipt is owed, and for how many pieces. */
  receiptAt: Micros | null;
  unreceipted: number;
  /** Since when this end has waited for the peer in vain. */
  heardAt: Micros;
  /** When an idle link is tested; null if its node does not hear of links. */
  probeAt: Micros | null;
  /** Whether an empty piece is owed, whose receipt shows that the peer is there. */
  isProbing: boolean;
  /** Whether its node has left. */
  isClosing: boolean;
};

export type Pair = {
  readonly node: NodeId;
  readonly peer: NodeId;
  /** The token of the next link, or of the one that this end dials. */
  unused: number;
  link: CarriedLink | null;
  /** The peer's token, while this end owes an answer to the peer's dial. */
  caller: number | null;
  /** The end of a link, of which the peer is to be told. */
  farewell: { readonly mine: number; readonly yours: number; readonly ending: 'closed' | 'reset' } | null;
  wakeAt: Micros | null;
};

export const newPair = (node: NodeId, peer: NodeId, unused: number): Pair => ({
  node,
  peer,
  unused,
  link: null,
  caller: null,
  farewell: null,
  wakeAt: null,
});

export const newLink = (own: number, theirs: number, now: Micros): CarriedLink => ({
  own,
  theirs,
  outgoing: newOutgoing(),
  incoming: newIncoming(),
  sending: newSending(),
  receiving: newReceiving(),
  dialAt: theirs === 0 ? now : null,
  receiptAt: null,
  unreceipted: 0,
  heardAt: now,
  probeAt: null,
  isProbing: false,
  isClosing: false,
});

const hasUnsent = ({ outgoing, isProbing }: CarriedLink): boolean => outgoing.parcels > 0 || isProbing;

/** Whether parcels or a probe have yet to be acknowledged. */
export const isWaiting = (link: CarriedLink): boolean => hasUnsent(link) || link.sending.flights.length > 0;

/** Whether a piece with a new number may be sent. */
export const mayLaunch = (link: CarriedLink): boolean => hasUnsent(link) && hasWindowRoom(link.sending);

export function hasPiece({ link, caller, farewell }: Pair, now: Micros): boolean {
  if (caller !== null || farewell !== null) return true;
  if (link === null) return false;
  if (link.theirs === 0) return link.dialAt! <= now;
  const { receiptAt, sending } = link;
  return (receiptAt !== null && receiptAt <= now) || hasRepeats(sending) || mayLaunch(link);
}

/** When a link next needs attention; null if only a parcel or a piece can change it. */
export function deadlineOf(link: CarriedLink, figures: CarrierFigures, now: Micros): Micros | null {
  // A dial or a receipt that is due waits for the carrier, and not for a time.
  const toSend = [link.dialAt, link.receiptAt].filter((at) => at !== null && at > now);
  const silenceEndsAt = isWaiting(link) ? link.heardAt + figures.patienceUs : link.probeAt;
  const times = [...toSend, silenceEndsAt, nextTimeOut(link.sending, figures)].filter((at) => at !== null);
  return times.length === 0 ? null : Math.max(now, Math.min(...times));
}

/** A copy that shares only bytes, which never change. */
export const copyOfPairs = (pairs: readonly Pair[]): Pair[] => copyOf(pairs) as Pair[];

function copyOf(value: Value): Value {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  return Object.fromEntries(Object.entries(value).map(([key, part]) => [key, copyOf(part)]));
}
