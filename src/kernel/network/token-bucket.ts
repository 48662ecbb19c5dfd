/** Token buckets for rate limits. */

export interface TokenRate {
  readonly perSecond: number;
  readonly burst: number;
}

/** A monotonic clock in milliseconds. */
export type MonotonicClock = () => number;

export type BucketState = readonly [tokens: number, countedAt: number];

export class TokenBucket {
  readonly #rate: TokenRate;
  readonly #now: MonotonicClock;
  #tokens: number;
  #countedAt: number;

  constructor(rate: TokenRate, now: MonotonicClock) {
    this.#rate = rate;
    this.#now = now;
    this.#tokens = rate.burst;
    this.#countedAt = now();
  }

  /** Whether all tokens are available again. */
  get isFull(): boolean {
    this.#fill();
    return this.#tokens >= this.#rate.burst;
  }

  /** The milliseconds until there is a token, or 0. */
  get waitMs(): number {
    this.#fill();
    return this.#tokens >= 1 ? 0 : ((1 - this.#tokens) / this.#rate.perSecond) * 1_000;
  }

  #fill(): void {
    const now = this.#now();
    this.#tokens = Math.min(this.#rate.burst, this.#tokens + ((now - this.#countedAt) / 1_000) * this.#rate.perSecond);
    this.#countedAt = now;
  }

  /** Takes a token if there is one. */
  take(): boolean {
    this.#fill();
    if (this.#tokens < 1) return false;
    this.#tokens -= 1;
    return true;
  }

  /**
   * Takes tokens even if the bucket is empty; returns the milliseconds to wait until it is refilled, or 0. −1 gives one
   * back.
   */
  borrow(count = 1): number {
    // The clock is read only when necessary: this runs for every frame.
    if (this.#tokens < count) this.#fill();
    this.#tokens -= count;
    return this.#tokens >= 0 ? 0 : (-this.#tokens / this.#rate.perSecond) * 1_000;
  }

  save(): BucketState {
    return [this.#tokens, this.#countedAt];
  }

  load(state: BucketState): void {
    [this.#tokens, this.#countedAt] = state;
  }
}

/** One bucket for each of many names. Full ones are removed, so that untrusted names cannot fill the memory. */
export class TokenBuckets {
  readonly #rate: TokenRate;
  readonly #now: MonotonicClock;
  readonly #buckets = new Map<string, TokenBucket>();
  #sweepAt = 1_024;

  constructor(rate: TokenRate, now: MonotonicClock) {
    this.#rate = rate;
    this.#now = now;
  }

  take(name: string): boolean {
    let bucket = this.#buckets.get(name);
    if (bucket === undefined) {
      if (this.#buckets.size >= this.#sweepAt) this.#sweep();
      this.#buckets.set(name, (bucket = new TokenBucket(this.#rate, this.#now)));
    }
    return bucket.take();
  }

  #sweep(): void {
    for (const [name, bucket] of this.#buckets) if (bucket.isFull) this.#buckets.delete(name);
    this.#sweepAt = Math.max(1_024, this.#buckets.size * 2);
  }
}
