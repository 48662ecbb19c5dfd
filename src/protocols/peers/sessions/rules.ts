/**
 * Token buckets, bans and replay memory in bounded space.
 *
 * A bucket is one number, the time at which it is full again (the generic cell rate algorithm of ITU-T I.371), so no
 * fraction of a token is lost. A full bucket, an ended ban and an old handshake need no entry, so one kind of table
 * serves all three.
 */
import type { Micros } from '../../../kernel/time.ts';

/** A bucket holds `burst` tokens, and gains one in each `every`. */
export type Rate = { readonly burst: number; readonly every: Micros };

/** The earliest time at which a bucket has a token. */
export const nextTokenAt = (fullAt: Micros, { burst, every }: Rate): Micros => fullAt - (burst - 1) * every;

/** The bucket after one token is taken; undefined if it is empty. */
export function takeToken(fullAt: Micros, now: Micros, rate: Rate): Micros | undefined {
  return nextTokenAt(fullAt, rate) > now ? undefined : Math.max(fullAt, now) + rate.every;
}

export type Expiring = readonly { readonly name: string; readonly until: Micros }[];

/** 0 for a name without an entry. */
export const expiryOf = (table: Expiring, name: string): Micros =>
  table.find((entry) => entry.name === name)?.until ?? 0;

/** Sets an entry and drops the expired ones. A full table gives up the entry that would expire first. */
export function withExpiry(table: Expiring, name: string, until: Micros, now: Micros, entriesMax: number): Expiring {
  const kept = table.filter((entry) => entry.until > now && entry.name !== name);
  if (kept.length >= entriesMax) {
    kept.splice(
      kept.reduce((first, entry, at) => (entry.until < kept[first]!.until ? at : first), 0),
      1,
    );
  }
  return [...kept, { name, until }];
}

/** The first item of the largest group. Evicting it makes a flood displace its own connections. */
export function firstOfLargestGroup<Item>(items: readonly Item[], groupOf: (item: Item) => string): Item | undefined {
  const sizes = new Map<string, number>();
  for (const item of items) sizes.set(groupOf(item), (sizes.get(groupOf(item)) ?? 0) + 1);
  const largest = Math.max(...sizes.values());
  return items.find((item) => sizes.get(groupOf(item)) === largest);
}

/** All callers of an onion service or a local proxy share such an address. */
export const isLoopback = (address: string): boolean => /^(?:(?:::ffff:)?127(?:\.\d+){3}|::1)$/u.test(address);
