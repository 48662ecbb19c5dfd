/** What a phone holds at most, and how much it takes from one link. */
import type { Micros } from '../../kernel/time.ts';

export const frameBytesMax = 512;

/** Entries of each store; `assemblies` are those of one link. The option `carries` bounds the envelopes. */
export const bounds = {
  seen: 1_000,
  relays: 256,
  posts: 1_000,
  outbox: 100,
  shown: 1_000,
  showing: 256,
  assemblies: 16,
} as const;

/** Posts of one sender that a phone keeps for sync. */
export const postsPerSenderMax = 50;

/** Frames in the answer to one request to sync; the next request gets the rest. */
export const responseFramesMax = 512;

/** How a phone hands pieces to one neighbour. It stays below what that one takes, also if frames bunch up. */
export const piecePace = { everyUs: 10_000, burst: 16, queued: 256 } as const;

/**
 * Token buckets of a link. The frames of unsigned floods have one of their own: honest phones pass a flooder's packets
 * on, and those must not use up the frames that couriers and sync need. Pieces count in no bucket but theirs.
 */
const rates = {
  frames: { everyUs: 10_000, burst: 1_024 },
  floods: { everyUs: 100_000, burst: 50 },
  syncs: { everyUs: 1_000_000, burst: 4 },
  pieces: { everyUs: 8_000, burst: 512 },
} as const;

/** For each bucket, when it will be full again. A bucket that is not listed is full. */
export type Buckets = Readonly<Partial<Record<keyof typeof rates, Micros>>>;

export const fullBuckets: Buckets = { frames: 0, floods: 0, syncs: 0 };

/** Takes `count` tokens; undefined if there are fewer. */
export function takeTokens(buckets: Buckets, name: keyof Buckets, now: Micros, count: number): Buckets | undefined {
  const { everyUs, burst } = rates[name];
  const fullAt = Math.max(now, buckets[name] ?? 0) + count * everyUs;
  return fullAt - now > burst * everyUs ? undefined : { ...buckets, [name]: fullAt };
}
