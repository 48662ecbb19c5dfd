/**
 * What a stream of a blob carries: a request with the blob's name and length, and then the blob in pieces.
 *
 * A request with `from` asks only for the bytes from that offset on. The answer confirms that with an empty first
 * piece.
 */
import type { Stream } from '@libp2p/interface';
import { decode, encode } from '../../../kernel/codec.ts';
import { isBlobRef, type BlobRef } from '../../../kernel/storage/blobs.ts';
import { countTransferredBytes } from '../../../platform/memory.ts';
import { joinPieces, listPieces, partsOfPieces, piecesOf, resume } from './framing.ts';
import type { PartialBlob } from './partial-blobs.ts';

/** The longest piece of a blob. */
export const pieceBytesMax = 64_000;

const requestBytesMax = 256;

/** A request for the bytes of a blob from an offset on. */
export interface BlobRequest {
  readonly ref: BlobRef;
  readonly from: number;
}

/** Asks for the bytes that are still missing. */
export function sendRequest(stream: Stream, { ref: { blob, bytes }, receivedBytes: from }: PartialBlob): void {
  stream.send(joinPieces([encode(from === 0 ? { blob, bytes } : { blob, bytes, from })]));
}

/** Reads a request for a blob from a stream. Returns undefined if the request is malformed. */
export async function readRequest(stream: Stream): Promise<BlobRequest | undefined> {
  const { value: piece } = await piecesOf(stream, requestBytesMax).next();
  const request = piece === undefined ? undefined : decode(piece);
  if (request === undefined || !isBlobRef(request)) return undefined;

  const { from = 0 } = request as { readonly from?: unknown };
  if (typeof from !== 'number' || !Number.isInteger(from) || from < 0 || from > request.bytes) return undefined;
  return { ref: request, from };
}

/** Smaller blobs leave too little garbage to matter. */
const largeTransferBytesMin = 2 * 1024 * 1024;

const tooMuch = (): Error => new Error('more bytes arrived than were requested');

/** Adds an answer to `partial`, until that is whole or the stream ends. `progressed` is called after each piece. */
export async function readAnswer(stream: Stream, partial: PartialBlob, progressed: () => void): Promise<void> {
  const isLarge = partial.ref.bytes >= largeTransferBytesMin;
  let awaitsConfirmation = partial.receivedBytes > 0;
  const awaitedParts = partial.missingBytes === 0 ? [] : partsOfPieces(stream, pieceBytesMax);
  for await (const { part, restBytes } of awaitedParts) {
    if (awaitsConfirmation) {
      awaitsConfirmation = false;
      if (part.length === 0) continue;
      partial.rewind();
      return stream.abort(new Error('the answer does not confirm the requested offset'));
    }
    // Further empty pieces would cost time, and count against no limit.
    if (part.length === 0) return stream.abort(tooMuch());
    if (part.length + restBytes > partial.missingBytes) {
      partial.rewind();
      return stream.abort(tooMuch());
    }

    partial.append(part);
    if (restBytes === 0) progressed();
    if (isLarge) countTransferredBytes(part.length);
    if (partial.missingBytes === 0) break;
  }
  // Further bytes are not expected, and would fill a buffer.
  stream.addEventListener('message', () => stream.abort(tooMuch()), { once: true });
  resume(stream);
}

/**
 * Each write costs a frame, a system call and a window update, so a fast link gets several pieces in one. The receiver
 * sees only whole frames, so on a slow link long ones would look like a stall, and would delay heartbeats.
 */
const fastLink = {
  piecesPerWrite: 4,
  bytesPerMsMin: 1_000,
  /** Buffers take the first bytes at once, however slow the link is. */
  provenAfterBytes: 1024 * 1024,
} as const;

/** What `writeAnswer` reports. */
export interface AnswerEvents {
  /** The bytes up to this offset have been handed to the stream. */
  wrote(offset: number): void;
  /** The receiver has made room for more. */
  progressed(): void;
}

/** Sends the bytes of a blob from an offset on, without copying them. */
export async function writeAnswer(
  stream: Stream,
  bytes: Uint8Array,
  from: number,
  events: AnswerEvents,
): Promise<void> {
  if (from > 0) stream.send(joinPieces([new Uint8Array(0)]));
  const startMs = performance.now();
  for (let offset = from; offset < bytes.length;) {
    const isFast = offset - from > fastLink.provenAfterBytes + fastLink.bytesPerMsMin * (performance.now() - startMs);
    const end = Math.min(bytes.length, offset + pieceBytesMax * (isFast ? fastLink.piecesPerWrite : 1));
    stream.send(listPieces(bytes.subarray(offset, end), pieceBytesMax));
    if (bytes.length >= largeTransferBytesMin) countTransferredBytes(end - offset);
    offset = end;
    events.wrote(offset);
    if (!stream.writableNeedsDrain) continue;
    await waitUntilDrained(stream);
    events.progressed();
  }
}

/** Resolves when a stream can be written again. From its second use on, libp2p's own `onDrain` resolves at once. */
async function waitUntilDrained(stream: Stream): Promise<void> {
  while (stream.writableNeedsDrain) {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const end = (): void => reject(new Error('the stream ended before everything was sent'));
    // libp2p sends its own buffer right after the event, and may be full again at once.
    stream.addEventListener('drain', () => queueMicrotask(resolve), { once: true });
    stream.addEventListener('close', end, { once: true });
    await promise.finally(() => stream.removeEventListener('close', end));
  }
}
