/**
 * A large message on a stream: an announcement, the message in pieces, and then its envelope without a message.
 *
 * The announcement is two bytes 0, with which no envelope begins, and the length as a big-endian u32. The pieces share
 * the stream with the other frames of their protocol, so they keep their order and obey the receiver's flow control.
 * An urgent frame may come between two of them, after an empty piece.
 */
import type { Frame } from '../../../host/frames.ts';
import { encodeEnvelope } from './envelope.ts';

/** The size of each piece of a large frame, except the last. */
const pieceBytes = 65_000;
const announcementBytes = 6;

/** How many pieces `pieceOf` makes of a frame. */
export const pieceCountOf = ({ bulkBytes }: Frame): number =>
  bulkBytes === undefined ? 1 : Math.ceil(bulkBytes / pieceBytes) + 2;

/** One of the pieces in which a frame is written. A small frame is a single piece, its envelope. */
export function pieceOf(frame: Frame, index: number): Uint8Array {
  if (frame.bulkBytes === undefined) return encodeEnvelope(frame);
  if (index === pieceCountOf(frame) - 1) return encodeEnvelope({ ...frame, bytes: new Uint8Array(0) });
  if (index > 0) return frame.bytes.subarray((index - 1) * pieceBytes, index * pieceBytes);
  const announcement = new Uint8Array(announcementBytes);
  new DataView(announcement.buffer).setUint32(2, frame.bulkBytes);
  return announcement;
}

export const urgentPiecesOf = (frame: Frame): Uint8Array[] => [new Uint8Array(0), encodeEnvelope(frame)];

/** The length of the message that follows; undefined if the piece is no announcement. */
export function announcedBytes(piece: Uint8Array): number | undefined {
  if (piece.length !== announcementBytes || piece[0] !== 0 || piece[1] !== 0) return undefined;
  return new DataView(piece.buffer, piece.byteOffset).getUint32(2);
}

export class MalformedFrame extends Error {}

/** Reads what follows an announcement; undefined if the stream ends before. Throws `MalformedFrame`. */
export async function readAnnounced(
  pieces: AsyncIterator<Uint8Array, void>,
  length: number,
  { progressed, takeUrgent }: { progressed(): void; takeUrgent(envelope: Uint8Array): Promise<void> },
): Promise<{ readonly bytes: Uint8Array; readonly envelope: Uint8Array } | undefined> {
  const bytes = new Uint8Array(length);
  for (let offset = 0; ;) {
    const { done, value: piece } = await pieces.next();
    if (done === true) return undefined;
    if (piece.length === 0) {
      const urgent = await pieces.next();
      if (urgent.done !== true) await takeUrgent(urgent.value);
      continue;
    }
    if (offset >= length) return { bytes, envelope: piece };
    if (piece.length !== Math.min(pieceBytes, length - offset)) throw new MalformedFrame();
    bytes.set(piece, offset);
    offset += piece.length;
    progressed();
  }
}
