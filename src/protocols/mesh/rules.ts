/** The rules of flooding and of couriers, over plain values. */
import type { NodeId } from '../../kernel/ids.ts';
import { hashOfText } from '../../kernel/short-hash.ts';
import type { Micros } from '../../kernel/time.ts';
import { bounds } from './bounds.ts';
import type { MeshOptions } from './options.ts';

const seenUs = 300_000_000;
/** How far another phone's clock may be ahead. */
const skewMsMax = 120_000;

/** A flooded packet that was taken, with the highest TTL that it came with. */
export type Seen = { readonly id: string; readonly ttl: number; readonly at: Micros };

export const findSeen = (seen: readonly Seen[], id: string): Seen | undefined => seen.findLast((one) => one.id === id);

/** Adds an entry, and drops those that are too old or too many. */
export function withSeen(seen: readonly Seen[], entry: Seen): Seen[] {
  const kept = seen.filter(({ id, at }) => entry.at - at < seenUs && id !== entry.id);
  kept.push(entry);
  return kept.length > bounds.seen ? kept.slice(1) : kept;
}

/** The wait before a relay, from a uniform. Copies that arrive meanwhile show which neighbours need none. */
export const jitterUs = (uniform: number): Micros => 10_000 + Math.floor(uniform * 210_000);

/** A relay of a post is cancelled once so many further neighbours have sent it. */
export const duplicatesThatCancel = 2;

/** The neighbours that get a post: 1 + ⌈log₂ n⌉ of n, chosen by its id, so that each post takes other links. */
export function fanOut(neighbours: readonly NodeId[], id: string): readonly NodeId[] {
  const count = 1 + (32 - Math.clz32(neighbours.length - 1));
  return count >= neighbours.length ? neighbours : neighbours.toSorted((a, b) => hashOfText(id + a) - hashOfText(id + b)).slice(0, count);
}

/** Why a message of this time is not taken now; undefined if it is. */
export function ageRefusal(sentAtMs: number, nowMs: number, { lifetime }: MeshOptions): 'expired' | 'fromTheFuture' | undefined {
  if (sentAtMs > nowMs + skewMsMax) return 'fromTheFuture';
  return (nowMs - sentAtMs) * 1_000 > lifetime ? 'expired' : undefined;
}

/** The number of copies that is never halved: every phone that is met becomes a courier (Vahdat and Becker, "Epidemic routing", 2000). */
export const unlimitedCopies = 255;

/** The copies with which an envelope sets out; 0 without couriers. */
export const copiesOf = ({ copies }: MeshOptions): number => (copies === 'unlimited' ? unlimitedCopies : (copies ?? 0));

/**
 * Binary spray and wait (Spyropoulos, Psounis and Raghavendra, WDTN 2005): a courier hands over half of its copies, and keeps the last
 * one for the recipient.
 */
export function spray(copies: number): { readonly given: number; readonly kept: number } {
  if (copies === unlimitedCopies) return { given: copies, kept: copies };
  const given = Math.floor(copies / 2);
  return { given, kept: copies - given };
}

export const dayOf = (timeMs: number): number => Math.floor(timeMs / 86_400_000);

/** The messages that a phone has shown. It shows none that was sent at or before `floorMs`, so it may forget those. */
export type Shown = { readonly floorMs: number; readonly messages: readonly { readonly message: string; readonly sentAtMs: number }[] };

export const nothingShown: Shown = { floorMs: -1, messages: [] };

export function withShown(shown: Shown, message: string, sentAtMs: number): Shown {
  const messages = [...shown.messages, { message, sentAtMs }];
  if (messages.length <= bounds.shown) return { ...shown, messages };
  const floorMs = Math.min(...messages.map((one) => one.sentAtMs));
  return { floorMs, messages: messages.filter((one) => one.sentAtMs > floorMs) };
}
