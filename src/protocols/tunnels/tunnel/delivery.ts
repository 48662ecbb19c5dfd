/**
 * Delivery of pieces exactly once and in order, over links that come and go.
 *
 * Each link keeps its own order, and the sender repeats on a new link everything that is unacknowledged. So the
 * receiver may see a piece twice, but never a gap, and needs no buffer to reorder.
 */
import { writeBytesMax } from './operations.ts';
import type { TunnelOptions } from './options.ts';
import { mimicPieceBytes, mimics } from './paces.ts';
import type { Piece } from './records.ts';

/**
 * The *weight* of a piece: how much it counts in buffers and windows. The fixed part limits the number of small pieces.
 */
export const weightOf = (bytes: number): number => bytes + 256;
export const weightOfPiece = (piece: Piece): number => weightOf(piece.type === 'data' ? piece.bytes : 0);

/** The weight that a flow may have unread. */
export const flowWindow: number = 4 * weightOf(writeBytesMax);
/**
 * The most weight that may be in flight on a link. It limits what must be resent after a change of link, and what HTX
 * must queue.
 */
const flightMax = flowWindow;

type Buffered = Pick<TunnelOptions, 'buffer' | 'routes'>;

/**
 * The most weight in flight when the tunnel is a carrier, where nothing else limits the rate. A probe waits behind the
 * data in flight, so the limit is small on the slow routes of mimicry.
 */
export const carriedFlightMax = (options: Buffered): number =>
  mimics(options) ? 4 * weightOf(mimicPieceBytes) : Math.max(flightMax, Math.floor(options.buffer / 4));

/**
 * A window holds this many full flights. HTX returns credit when half a window is used, so such a window never delays a
 * flight.
 */
export const flightsPerWindow = 3;

/**
 * Below this weight, a carrier sends no acknowledgement of its own, and only adds one to other records. The limit
 * leaves its peer room for a piece of the largest size. That also holds for a peer with a smaller `buffer`, whose
 * narrower window shows that it allows less in flight.
 */
export const unreceiptedMax = (options: Buffered, peerWindowBytes = Infinity): number =>
  Math.min(carriedFlightMax(options), options.buffer, peerWindowBytes / flightsPerWindow) / 2;

/**
 * The most weight in an outbox. Data may fill it up to `buffer`. Other pieces cannot wait, so they have a reserve, and
 * a session that exhausts the reserve ends.
 */
export const outboxWeightMax = ({ buffer, flowsMax }: Pick<TunnelOptions, 'buffer' | 'flowsMax'>): number =>
  buffer + 16 * flowsMax * weightOf(0);

/** The unacknowledged pieces. `next` is the number of the next new one. */
export type Outbox = { readonly pieces: readonly Piece[]; readonly next: number; readonly weight: number };

export const emptyOutbox: Outbox = { pieces: [], next: 0, weight: 0 };

export const withPiece = ({ pieces, next, weight }: Outbox, piece: Piece): Outbox => ({
  pieces: [...pieces, piece],
  next: next + 1,
  weight: weight + weightOfPiece(piece),
});

/** Drops the pieces before `next`. Undefined if the peer acknowledges what does not exist. */
export function acknowledge(
  outbox: Outbox,
  next: number,
): { readonly outbox: Outbox; readonly done: readonly Piece[] } | undefined {
  if (next > outbox.next) return undefined;
  const done = outbox.pieces.slice(0, Math.max(0, outbox.pieces.length - (outbox.next - next)));
  const weight = done.reduce((left, piece) => left - weightOfPiece(piece), outbox.weight);
  return { outbox: { pieces: outbox.pieces.slice(done.length), next: outbox.next, weight }, done };
}

/** What to send on a link that has carried every unacknowledged piece before `sent`. */
export function duePieces({ pieces }: Outbox, sent: number, weightMax = flightMax): Piece[] {
  const due: Piece[] = [];
  let flight = 0;
  for (const piece of pieces) {
    flight += weightOfPiece(piece);
    if (flight > weightMax && piece !== pieces[0]) break;
    if (piece.seq >= sent) due.push(piece);
  }
  return due;
}

/**
 * The first of the due pieces that fit on a link of a redundant session, on which `underWay` has yet to arrive.
 *
 * The faster link empties the outbox, so the outbox does not bound what waits on the slower one. A link that is full
 * therefore pauses, and later skips the pieces that the other link has delivered meanwhile.
 */
export function piecesThatFit(due: readonly Piece[], underWay: number, weightMax = flightMax): Piece[] {
  const fitting: Piece[] = [];
  let flight = underWay;
  for (const piece of due) {
    if (flight > 0 && flight + weightOfPiece(piece) > weightMax) break;
    flight += weightOfPiece(piece);
    fitting.push(piece);
  }
  return fitting;
}
