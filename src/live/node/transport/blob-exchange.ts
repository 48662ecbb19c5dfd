/**
 * Transfers blobs between nodes: the request has name and length, the answer the bytes in pieces (blob-streams.ts).
 *
 * The requesting node checks the digest, so that a peer can withhold a blob but not change it. The
 * name of a blob may be public, so knowing it gives no right: a peer gets only blobs that a message to it has named.
 *
 * A transfer that is cut off fails, and the message that named the blob counts as lost. When the peer names the blob
 * again, the transfer goes on where it stopped.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, Stream } from '@libp2p/interface';
import { isStrangerId, type NodeId } from '../../../kernel/ids.ts';
import type { BlobRef, BlobStore } from '../../../kernel/storage/blobs.ts';
import { pieceBytesMax, readAnswer, readRequest, sendRequest, writeAnswer } from './blob-streams.ts';
import type { TransportLimits } from './options.ts';
import { PartialBlobs, type PartialBlob } from './partial-blobs.ts';
import { patiently } from './questions.ts';
import { Turns } from './turns.ts';

export const blobStreamName = '/orrery/blobs/1';

/** Maximum number of blobs that a node requests from one peer at the same time. */
export const blobsAtOnceMax = 8;

export interface BlobExchangeParts {
  readonly blobs: BlobStore;
  readonly limits: TransportLimits;
  /** A connection to a peer, which is dialed if necessary; undefined when it cannot be reached. */
  connectionTo(peer: NodeId): Promise<Connection | undefined>;
  /** Called when a piece of a blob has arrived, or its receiver has made room for more. */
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

/** The time limit between two pieces of a transfer. */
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
  readonly #partial = new PartialBlobs();
  /** For each peer and blob, the offset at which this node's last answer was cut off. */
  readonly #cutOffsets = new Map<NodeId, WeakMap<Uint8Array, number>>();
  #isClosed = false;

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
    this.#cutOffsets.delete(peer);
  }

  /** Drops what was kept of transfers that were cut off, and keeps nothing of those that fail later. */
  close(): void {
    this.#isClosed = true;
    this.#partial.dropWhere(() => true);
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
    const { blobs, limits, connectionTo } = this.#parts;
    if (ref.bytes > limits.blobBytesMax) {
      throw new BlobsMissing(peer, `${ref.bytes} bytes are more than ${limits.blobBytesMax}`);
    }
    const connection = await connectionTo(peer);
    if (connection === undefined) throw new BlobsMissing(peer, 'there is no connection');

    const partial = this.#partial.take(ref, peer);
    try {
      await this.#receive(partial, connection, deadline);
    } catch (error) {
      // Anybody can be a stranger, and could push the blobs of members out.
      if (this.#isClosed || isStrangerId(peer)) partial.discard();
      else this.#partial.keep(partial);
      throw error;
    }

    const { bytes, digest } = partial.finish();
    if (!blobs.putNamed(ref, bytes, digest)) {
      partial.discard();
      throw new BlobsMissing(peer, `the received data is not ${ref.blob.slice(0, 12)}`);
    }
    if (blobs.find(ref) !== bytes) partial.discard(); // Another peer was faster.
    blobs.share(ref, peer);
    this.#partial.dropWhere((other) => !blobs.mustFetch(other.ref, other.peer));
  }

  /** Requests and receives the bytes that a blob lacks. Throws `BlobsMissing` unless all of them arrive. */
  async #receive(partial: PartialBlob, connection: Connection, deadline: AbortSignal): Promise<void> {
    const { limits, progressed } = this.#parts;
    const { ref, peer } = partial;
    // The deadline of a large model is days away, so a transfer also ends when no piece comes any more.
    const stalled = new AbortController();
    const stall = setTimeout(() => stalled.abort(), stallTimeoutMs(limits)).unref();
    const signal = AbortSignal.any([deadline, stalled.signal]);
    let hasProgressed = false;
    let failure: unknown;
    try {
      const stream = await connection.newStream(blobStreamName, { signal, runOnLimitedConnection: true });
      await patiently(stream, signal, async () => {
        sendRequest(stream, partial);
        await readAnswer(stream, partial, () => {
          hasProgressed = true;
          stall.refresh();
          progressed(connection);
        });
        await stream.close({ signal });
      });
    } catch (error) {
      failure = error;
    } finally {
      clearTimeout(stall);
    }

    // A blob that is whole counts even if its stream did not close well.
    if (partial.missingBytes === 0) return;
    if (signal.aborted) throw new BlobsMissing(peer, 'it took too long', failure);
    if (failure !== undefined || hasProgressed) throw new BlobsMissing(peer, 'the connection broke', failure);
    throw new BlobsMissing(peer, `it no longer has ${ref.blob.slice(0, 12)}`);
  }

  /**
   * Answers one request; a stream that ends without a byte means that this node has no such blob for the peer. `grants`
   * may delay or refuse the answer. The `bytes` of its argument are not the blob's length, but what the peer is charged
   * if it has asked for this blob before.
   */
  async answer(
    peer: NodeId,
    stream: Stream,
    connection: Connection,
    grants: (ref: BlobRef, gone: AbortSignal) => Promise<boolean>,
  ): Promise<void> {
    const { blobs, limits, progressed } = this.#parts;
    const gone = new AbortController();
    stream.addEventListener('close', () => gone.abort(), { once: true });
    const granted = await patiently(stream, AbortSignal.timeout(limits.blobTimeoutMs), async () => {
      const request = await readRequest(stream);
      if (request === undefined || !blobs.isSharedWith(request.ref, peer)) return undefined;
      const { ref, from } = request;
      const bytes = blobs.find(ref); // The node may drop it while the request waits.
      if (bytes === undefined) return undefined;
      const counted = { blob: ref.blob, bytes: this.#takeRepeatedBytes(peer, bytes, from) };
      return (await grants(counted, gone.signal)) ? { bytes, from } : undefined;
    });
    await patiently(stream, AbortSignal.timeout(blobsTimeoutMs(granted?.bytes.length ?? 0, limits)), async () => {
      if (granted !== undefined) {
        const { bytes, from } = granted;
        let offset = from;
        await writeAnswer(stream, bytes, from, {
          wrote: (end) => void (offset = end),
          progressed: () => progressed(connection),
        }).catch((error: unknown) => {
          this.#noteCut(peer, bytes, offset);
          throw error;
        });
      }
      await stream.close();
    });
  }

  #noteCut(peer: NodeId, bytes: Uint8Array, offset: number): void {
    this.#cutOffsets.set(peer, (this.#cutOffsets.get(peer) ?? new WeakMap()).set(bytes, offset));
  }

  /**
   * The bytes of a request that the peer may have been sent before. A request that continues a cut answer repeats only
   * what was in transit, so a link that breaks often does not use up the peer's allowance. Each cut serves one request.
   */
  #takeRepeatedBytes(peer: NodeId, bytes: Uint8Array, from: number): number {
    const offsets = this.#cutOffsets.get(peer);
    const cutOffset = from === 0 ? undefined : offsets?.get(bytes);
    offsets?.delete(bytes);
    return Math.max(0, (cutOffset ?? bytes.length) - from);
  }
}

/** A peer did not send blobs that it had named. */
export class BlobsMissing extends Error {
  constructor(peer: NodeId, why: string, cause?: unknown) {
    super(`blobs that ${peer} named did not arrive: ${why}`, { cause });
    this.name = 'BlobsMissing';
  }
}
