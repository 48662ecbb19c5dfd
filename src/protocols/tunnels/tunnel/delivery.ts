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

/** What a piece counts in buffers and windows. The fixed part bounds the number of small pieces. */
export const weightOf = (bytes: number): number => bytes + 256;
export const weightOfPiece = (piece: Piece): number => weightOf(piece.type === 'data' ? piece.bytes : 0);

/** The weight that a flow may have unread. */
export const flowWindow: number = 4 * weightOf(writeBytesMax);
/** The weight that may be under way on a link. It bounds what a move has to repeat, and what HTX has to queue. */
const flightMax = flowWindow;

type Buffered = Pick<TunnelOptions, 'buffer' | 'routes'>;

/** The same for a carrier, where it is all that bounds the rate. A probe waits behind it, so mimicry keeps it small. */
export const carriedFlightMax = (options: Buffered): number =>
  mimics(options) ? 4 * weightOf(mimicPieceBytes) : Math.max(flightMax, Math.floor(options.buffer / 4));

/** HTX returns credit when half a window is used, so a window of so many flights never holds one back. */
export const flightsPerWindow = 3;

/**
 * A carrier acknowledges less weight than this only with other records. Its peer can still send a largest piece, also
 * one of an earlier release, whose narrower window tells of a smaller flight.
 */
export const unreceiptedMax = (options: Buffered, peerWindowBytes = Infinity): number =>
  Math.min(carriedFlightMax(options), options.buffer, peerWindowBytes / flightsPerWindow) / 2;

/** Data stops at `buffer`. Other pieces cannot wait and have a reserve; a session that exhausts it ends. */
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
