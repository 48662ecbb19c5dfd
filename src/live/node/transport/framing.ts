/**
 * Length-prefixed framing on a stream: a 4-byte big-endian length, and then the bytes.
 *
 * The reader controls the pace. libp2p's own iterator buffers everything that arrives; here the stream is
 * paused while enough bytes wait, and then the sender has to wait too.
 */
import type { Stream, StreamMessageEvent } from '@libp2p/interface';
import { Uint8ArrayList } from 'uint8arraylist';
import { concatBytes } from '../../../kernel/encoding/bytes.ts';

const headBytes = 4;

/** Bytes that may wait for the reader before the stream is paused. */
const readAheadBytes = 256 * 1_024;

/** An allowance for the objects around a chunk, so that many tiny ones count for the memory that they take. */
export const chunkOverheadBytes = 256;

const readers = new WeakMap<Stream, () => number>();

/** The reader of a stream says how many bytes it has taken and not yet passed on. */
export function reportHeld(stream: Stream, heldBytes: () => number): void {
  readers.set(stream, heldBytes);
}

/** Undefined unless the stream's reader reports it. */
export const heldByReaderOf = (stream: Stream): number | undefined => readers.get(stream)?.();

/** What a reader of this file has taken from a stream and not yet passed on. */
interface Held {
  bytes: number;
  chunks: number;
}

function startHolding(stream: Stream): Held {
  const held: Held = { bytes: 0, chunks: 0 };
  reportHeld(stream, () => (held.bytes === 0 ? 0 : held.bytes + held.chunks * chunkOverheadBytes));
  return held;
}

/** Joins byte arrays, each with its length before it. */
export function joinPieces(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, piece) => sum + headBytes + piece.length, 0));
  const view = new DataView(whole.buffer);
  let offset = 0;
  for (const piece of pieces) {
    view.setUint32(offset, piece.length);
    whole.set(piece, offset + headBytes);
    offset += headBytes + piece.length;
  }
  return whole;
}

/** Cuts bytes into pieces, each with its length before it. Nothing is copied, so the bytes must not change. */
export function listPieces(bytes: Uint8Array, pieceBytes: number): Uint8ArrayList {
  const list = new Uint8ArrayList();
  for (let offset = 0; offset < bytes.length; offset += pieceBytes) {
    const piece = bytes.subarray(offset, offset + pieceBytes);
    const head = Buffer.allocUnsafe(headBytes);
    head.writeUInt32BE(piece.length);
    list.append(head, piece);
  }
  return list;
}

/** A length prefix exceeds the reader's limit. */
export class PieceTooLong extends Error {
  constructor(length: number, lengthMax: number) {
    super(`a piece of ${length} bytes was announced, and at most ${lengthMax} are taken`);
    this.name = 'PieceTooLong';
  }
}

/**
 * The bytes of a stream as they arrive. Ends with the stream, however that ends; bytes that had arrived by
 * then are still returned, unless this end aborted the stream itself. What arrives at one time is one chunk if it is
 * `joined`, which takes a copy.
 */
async function* chunksOf(stream: Stream, held: Held, form: 'joined' | 'apart'): AsyncGenerator<Uint8Array, void> {
  let chunks: Uint8Array[] = [];
  let waitingBytes = 0;
  let wake = (): void => {};
  const take = ({ data }: StreamMessageEvent): void => {
    for (const bytes of form === 'joined' || data instanceof Uint8Array ? [data.subarray()] : data) {
      // Sockets return Buffers, whose `slice` copies nothing; the parts that are read here may be kept for
      // longer than the rest.
      const chunk = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length);
      chunks.push(chunk);
      waitingBytes += chunk.length;
      held.bytes += chunk.length;
      held.chunks += 1;
    }
    if (waitingBytes >= readAheadBytes && stream.readStatus === 'readable') stream.pause();
    wake();
  };
  const wakeUp = (): void => wake();
  stream.addEventListener('message', take);
  stream.addEventListener('end', wakeUp);
  stream.addEventListener('close', wakeUp);
  try {
    for (;;) {
      if (chunks.length === 0) resume(stream);
      if (chunks.length === 0) {
        if (isOver(stream)) return;
        await new Promise<void>((resolve) => (wake = resolve));
      }
      const ready = chunks;
      chunks = [];
      waitingBytes = 0;
      for (const chunk of ready) {
        if (stream.status === 'aborted') return;
        yield chunk;
      }
    }
  } finally {
    held.bytes = 0;
    stream.removeEventListener('message', take);
    stream.removeEventListener('end', wakeUp);
    stream.removeEventListener('close', wakeUp);
  }
}

function isOver(stream: Stream): boolean {
  const isClosed = stream.status === 'closed' || stream.status === 'reset';
  return stream.status === 'aborted' || stream.readableEnded || (isClosed && stream.readBufferLength === 0);
}

/** Resumes a paused stream. */
export function resume(stream: Stream): void {
  if (stream.readStatus !== 'paused') return;
  try {
    stream.resume();
  } catch {
    // libp2p first emits the waiting bytes, and then tries to notify a peer that may be gone already.
  }
}

/** The byte arrays of a stream, without an incomplete last one. Throws `PieceTooLong`. */
export async function* piecesOf(stream: Stream, lengthMax: number): AsyncGenerator<Uint8Array, void> {
  let parts: Uint8Array[] = [];
  let partsBytes = 0;
  /** The number of bytes that must be there before parsing can continue: a length, or a whole frame. */
  let awaitedBytes = headBytes;
  const held = startHolding(stream);
  for await (const chunk of chunksOf(stream, held, 'joined')) {
    parts.push(chunk);
    partsBytes += chunk.length;
    if (partsBytes < awaitedBytes) continue;
    const bytes = parts.length === 1 ? chunk : concatBytes(...parts);
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    let offset = 0;
    for (;;) {
      awaitedBytes = headBytes;
      if (bytes.length - offset < headBytes) break;
      const length = view.getUint32(offset);
      if (length > lengthMax) throw new PieceTooLong(length, lengthMax);
      awaitedBytes += length;
      if (bytes.length - offset < awaitedBytes) break;
      held.bytes -= awaitedBytes;
      yield bytes.subarray(offset + headBytes, offset + awaitedBytes);
      offset += awaitedBytes;
    }
    held.chunks -= parts.length - 1;
    parts = [bytes.subarray(offset)];
    partsBytes = bytes.length - offset;
  }
}

/** Consecutive bytes of one piece. They are empty only if the piece is. */
export interface PiecePart {
  readonly part: Uint8Array;
  /** How many bytes of the piece are still to come. */
  readonly restBytes: number;
}

/** As `piecesOf`, but gives each piece in the parts in which it arrives, so that nothing is copied. */
export async function* partsOfPieces(stream: Stream, lengthMax: number): AsyncGenerator<PiecePart, void> {
  const held = startHolding(stream);
  let missingHeadBytes = headBytes;
  let restBytes = 0;
  for await (const chunk of chunksOf(stream, held, 'apart')) {
    for (let offset = 0; offset < chunk.length;) {
      for (; missingHeadBytes > 0 && offset < chunk.length; missingHeadBytes -= 1, offset += 1) {
        restBytes = 256 * restBytes + chunk[offset]!;
      }
      if (missingHeadBytes > 0) break;
      if (restBytes > lengthMax) throw new PieceTooLong(restBytes, lengthMax);
      if (restBytes > 0 && offset === chunk.length) break;

      const part = chunk.subarray(offset, offset + restBytes);
      offset += part.length;
      restBytes -= part.length;
      if (restBytes === 0) missingHeadBytes = headBytes;
      yield { part, restBytes };
    }
    held.bytes -= chunk.length;
    held.chunks -= 1;
  }
}
