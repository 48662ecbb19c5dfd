/**
 * Transfers blobs between nodes: the request has name and length, the answer the bytes in chunks.
 *
 * The requesting node checks the digest, so that a peer can withhold a blob but not change it. The
 * name of a blob may be public, so knowing it gives no right: a peer gets only blobs that a message to it has named.
 */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import { decode, encode } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { limits as allLimits } from '../../../kernel/limits.ts';
import { isBlobRef, type BlobRef, type BlobStore } from '../../../kernel/storage/blobs.ts';
import { allocateBlob } from '../../../kernel/storage/shared-bytes.ts';
import { collectYoungGarbage } from '../../../platform/memory.ts';
import { joinPieces, piecesOf, resume } from './framing.ts';
import type { TransportLimits } from './options.ts';
import { patiently } from './questions.ts';
import { Turns } from './turns.ts';

export const blobStreamName = '/orrery/blobs/1';

/** Maximum number of blobs that a node requests from one peer at the same time. */
export const blobsAtOnceMax = 8;

const pieceBytesMax = 64_000;
const questionBytesMax = 256;

export interface BlobExchangeParts {
  readonly blobs: BlobStore;
  readonly limits: TransportLimits;
  /** A connection to a peer, which is dialed if necessary; undefined when it cannot be reached. */
  connectionTo(peer: NodeId): Promise<Connection | undefined>;
  /** Called when a chunk of a blob was received or sent. */
  progressed(connection: Connection): void;
}

/**
 * The lowest expected transfer rate, 8 kbit/s: one peer's share of a link when many download a model at once. A
 * receiver that timed out too soon would restart the download forever. If a peer is gone, its connection closes and
 * ends the wait earlier.
 */
const bytesPerMsMin = 1;

/** Node fires a longer timer at once. */
const timerMsMax = 2_147_483_647;

/** The time limit for blobs of the given size in all. */
export const blobsTimeoutMs = (bytes: number, { blobTimeoutMs }: Pick<TransportLimits, 'blobTimeoutMs'>): number =>
  Math.min(timerMsMax, blobTimeoutMs + Math.ceil(bytes / bytesPerMsMin));

/** The time limit between two chunks of a transfer. */
export const stallTimeoutMs = (limits: Pick<TransportLimits, 'blobTimeoutMs'>): number =>
  blobsTimeoutMs(blobsAtOnceMax * pieceBytesMax, limits);

interface ComingBlob {
  readonly peer: NodeId;
  readonly done: Promise<void>;
}

export class BlobExchange {
  readonly #parts: BlobExchangeParts;
  /** Blobs that are being received, by name; if several peers were asked, the latest one. */
  readonly #coming = new Map<string, ComingBlob>();
  readonly #turns = new Map<NodeId, Turns>();

  constructor(parts: BlobExchangeParts) {
    this.#parts = parts;
  }

  /** Fetches blobs under one shared timeout, because the message that waits for them blocks later ones. */
  async fetch(peer: NodeId, refs: readonly BlobRef[]): Promise<void> {
    const signal = AbortSignal.timeout(
      blobsTimeoutMs(
        refs.reduce((sum, { bytes }) => sum + bytes, 0),
        this.#parts.limits,
      ),
    );
    for (const ref of refs) await this.#bring(peer, ref, signal);
  }

  forget(peer: NodeId): void {
    this.#turns.delete(peer);
  }

  async #bring(peer: NodeId, ref: BlobRef, signal: AbortSignal): Promise<void> {
    const { blobs, limits } = this.#parts;
    let awaited: ComingBlob | undefined;
    while (blobs.mustFetch(ref, peer)) {
      const other = this.#coming.get(ref.blob);
      if (other === undefined || other === awaited) return this.#begin(peer, ref, signal);
      if (other.peer === peer) return other.done;
      // In a private store, what another peer sends does not count for this one.
      if (blobs.isPrivate) return this.#begin(peer, ref, signal);

      // Where another peer cannot send it, or is slow, this peer is asked as well.
      awaited = other;
      await Promise.race([other.done.catch(() => {}), sleep(limits.blobPatienceMs, undefined, { ref: false })]);
    }
  }

  #begin(peer: NodeId, ref: BlobRef, signal: AbortSignal): Promise<void> {
    const done = this.#askInTurn(peer, ref, signal).finally(() => {
      if (this.#coming.get(ref.blob) === coming) this.#coming.delete(ref.blob);
    });
    const coming = { peer, done };
    this.#coming.set(ref.blob, coming);
    return done;
  }

  async #askInTurn(peer: NodeId, ref: BlobRef, signal: AbortSignal): Promise<void> {
    let turns = this.#turns.get(peer);
    if (turns === undefined) this.#turns.set(peer, (turns = new Turns(blobsAtOnceMax)));
    await turns.begin(0);
    await this.#ask(peer, ref, signal).finally(() => turns.end());
  }

  async #ask(peer: NodeId, ref: BlobRef, deadline: AbortSignal): Promise<void> {
    const { blobs, limits, connectionTo, progressed } = this.#parts;
    if (ref.bytes > limits.blobBytesMax) {
      throw new BlobsMissing(peer, `${ref.bytes} bytes are more than ${limits.blobBytesMax}`);
    }
    const connection = await connectionTo(peer);
    if (connection === undefined) throw new BlobsMissing(peer, 'there is no connection');
    let bytes: Uint8Array | undefined;
    const digest = createHash('sha256');
    // The deadline of a large model is days away, so a transfer also ends when no chunk comes any more.
    const stalled = new AbortController();
    const stall = setTimeout(() => stalled.abort(), stallTimeoutMs(limits)).unref();
    const signal = AbortSignal.any([deadline, stalled.signal]);
    const received = (piece: Uint8Array): void => {
      digest.update(piece);
      stall.refresh();
      progressed(connection);
    };
    try {
      const stream = await connection.newStream(blobStreamName, { signal, runOnLimitedConnection: true });
      bytes = await patiently(stream, signal, async () => {
        stream.send(joinPieces([encode(ref)]));
        const whole = await readWhole(stream, ref.bytes, received);
        abortOnMoreBytes(stream);
        await stream.close({ signal });
        return whole;
      });
    } catch (error) {
      throw new BlobsMissing(peer, signal.aborted ? 'it took too long' : 'the connection broke', error);
    } finally {
      clearTimeout(stall);
    }
    if (signal.aborted) throw new BlobsMissing(peer, 'it took too long');
    if (bytes === undefined) throw new BlobsMissing(peer, `it no longer has ${ref.blob.slice(0, 12)}`);
    if (blobs.putNamed(ref, bytes, digest.digest('hex'))) return blobs.share(ref, peer);
    throw new BlobsMissing(peer, `the received data is not ${ref.blob.slice(0, 12)}`);
  }

  /** Answers one request; a stream that ends without a byte means that this node has no such blob for the peer. */
  async answer(
    peer: NodeId,
    stream: Stream,
    connection: Connection,
    grants: (ref: BlobRef, gone: AbortSignal) => Promise<boolean>,
  ): Promise<void> {
    const { blobs, limits, progressed } = this.#parts;
    const gone = new AbortController();
    stream.addEventListener('close', () => gone.abort(), { once: true });
    const bytes = await patiently(stream, AbortSignal.timeout(limits.blobTimeoutMs), async () => {
      const { value: question } = await piecesOf(stream, questionBytesMax).next();
      const ref = question === undefined ? undefined : decode(question);
      if (ref === undefined || !isBlobRef(ref) || !blobs.isSharedWith(ref, peer)) return undefined;
      const held = blobs.find(ref); // The node may drop it while the request waits.
      return (await grants(ref, gone.signal)) ? held : undefined;
    });
    await patiently(stream, AbortSignal.timeout(blobsTimeoutMs(bytes?.length ?? 0, limits)), async () => {
      if (bytes !== undefined) await writeWhole(stream, bytes, () => progressed(connection));
      await stream.close();
    });
  }
}

const bytesBetweenCollections = 512 * 1024;
let bytesSinceCollection = 0;

/** Each chunk leaves several dead buffers. V8 would mark the whole heap for them, again and again during a large blob. */
function collectAfter(chunkBytes: number, blobBytes: number): void {
  if (blobBytes < allLimits.largeBlobBytes) return;
  bytesSinceCollection += chunkBytes;
  if (bytesSinceCollection < bytesBetweenCollections) return;
  bytesSinceCollection = 0;
  collectYoungGarbage();
}

/** Reads a response; undefined if its length is not the requested one. */
async function readWhole(
  stream: Stream,
  length: number,
  received: (piece: Uint8Array) => void,
): Promise<Uint8Array | undefined> {
  if (length === 0) return new Uint8Array(0);
  let whole: Uint8Array | undefined;
  let offset = 0;
  for await (const piece of piecesOf(stream, pieceBytesMax)) {
    // Memory is allocated when the first bytes arrive, not for an announced length alone.
    whole ??= length > allLimits.blobBytesMax ? allocateBlob(length) : new Uint8Array(length);
    if (offset + piece.length > length) {
      stream.abort(tooMuch());
      return undefined;
    }
    whole.set(piece, offset);
    offset += piece.length;
    received(piece);
    collectAfter(piece.length, length);
    if (offset === length) return whole;
  }
  return undefined;
}

const tooMuch = (): Error => new Error('more bytes arrived than were requested');

/** Aborts a stream as soon as more bytes arrive: they are not expected and would fill a buffer. */
function abortOnMoreBytes(stream: Stream): void {
  stream.addEventListener('message', () => stream.abort(tooMuch()), { once: true });
  resume(stream);
}

async function writeWhole(stream: Stream, bytes: Uint8Array, progressed: () => void): Promise<void> {
  for (let offset = 0; offset < bytes.length; offset += pieceBytesMax) {
    stream.send(joinPieces([bytes.subarray(offset, offset + pieceBytesMax)]));
    collectAfter(pieceBytesMax, bytes.length);
    if (!stream.writableNeedsDrain) continue;
    await drained(stream);
    progressed();
  }
}

/** Resolves when a stream can be written again. From its second use on, libp2p's own `onDrain` resolves at once. */
async function drained(stream: Stream): Promise<void> {
  while (stream.writableNeedsDrain) {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const end = (): void => reject(new Error('the stream ended before everything was sent'));
    // libp2p sends its own buffer right after the event, and may be full again at once.
    stream.addEventListener('drain', () => queueMicrotask(resolve), { once: true });
    stream.addEventListener('close', end, { once: true });
    await promise.finally(() => stream.removeEventListener('close', end));
  }
}

/** A peer did not send blobs that it had named. */
export class BlobsMissing extends Error {
  constructor(peer: NodeId, why: string, cause?: unknown) {
    super(`blobs that ${peer} named did not arrive: ${why}`, { cause });
    this.name = 'BlobsMissing';
  }
}
