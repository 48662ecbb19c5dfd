/** What one authenticated peer may ask of a node. A peer that asks for more is served more slowly. */
import { TokenBucket, type BucketState, type MonotonicClock, type TokenRate } from '../kernel/network/token-bucket.ts';

export interface AllowanceLimits {
  readonly framesOfPeer: TokenRate;
  /** A cluster's links settle on a few streams each. */
  readonly streamsOfPeer: TokenRate;
  /** Frames that the host refuses after it has checked them. */
  readonly refusalsOfPeer: TokenRate;
  /** Bytes of blobs that the peer has requested `freeRequests` times already. */
  readonly repeatedBytesOfPeer: TokenRate;
}

/** An honest peer requests a blob again after a broken connection, a restart, or when it has dropped the blob. */
const freeRequests = 3;
/** A count ends this long after its first request, so that the restarts of a peer do not add up over weeks. */
const countedForMs = 60_000;
const rememberedBlobsMax = 256;
/** A repeated request that would have to wait longer is declined. */
const repeatWaitMsMax = 30_000;

/** Other refusals happen to honest peers too: a blob has been dropped, or the peer runs a newer release. */
const forgeries: ReadonlySet<string> = new Set(['badSignature', 'malformed']);

type Requests = { readonly count: number; readonly sinceMs: number };

export type AllowanceState = {
  readonly buckets: readonly BucketState[];
  readonly requests: readonly (readonly [string, Requests])[];
};

export class PeerAllowance {
  readonly frames: TokenBucket;
  readonly streams: TokenBucket;
  readonly #refusals: TokenBucket;
  readonly #repeatedBytes: TokenBucket;
  /** The number of requests for each blob; the least recent comes first. */
  #requests = new Map<string, Requests>();
  readonly #now: MonotonicClock;

  constructor(limits: AllowanceLimits, now: MonotonicClock) {
    this.#now = now;
    this.frames = new TokenBucket(limits.framesOfPeer, now);
    this.streams = new TokenBucket(limits.streamsOfPeer, now);
    this.#refusals = new TokenBucket(limits.refusalsOfPeer, now);
    this.#repeatedBytes = new TokenBucket(limits.repeatedBytesOfPeer, now);
  }

  /** The host has refused a frame. The next one is read after `waitMs`. */
  refused(reason: string): { readonly waitMs: number; readonly isOffence: boolean } {
    const waitMs = reason === 'mailboxFull' ? 0 : this.#refusals.borrow();
    return { waitMs, isOffence: waitMs > 0 && forgeries.has(reason) };
  }

  /** The milliseconds until a request for a blob is answered; undefined if it is declined. */
  requested(blob: string, bytes: number): number | undefined {
    const earlier = this.#requests.get(blob);
    const nowMs = this.#now();
    const isCounted = earlier !== undefined && nowMs - earlier.sinceMs < countedForMs;
    const count = isCounted ? earlier.count + 1 : 1;
    this.#requests.delete(blob);
    this.#requests.set(blob, { count, sinceMs: isCounted ? earlier.sinceMs : nowMs });
    if (this.#requests.size > rememberedBlobsMax) this.#requests.delete(this.#requests.keys().next().value!);
    if (count <= freeRequests) return 0;
    const { waitMs } = this.#repeatedBytes;
    if (waitMs > repeatWaitMsMax) return undefined;
    this.#repeatedBytes.borrow(bytes);
    return waitMs;
  }

  get #buckets(): readonly TokenBucket[] {
    return [this.frames, this.streams, this.#refusals, this.#repeatedBytes];
  }

  save(): AllowanceState {
    return { buckets: this.#buckets.map((bucket) => bucket.save()), requests: [...this.#requests] };
  }

  load({ buckets, requests }: AllowanceState): void {
    for (const [index, bucket] of this.#buckets.entries()) bucket.load(buckets[index]!);
    this.#requests = new Map(requests);
  }
}
