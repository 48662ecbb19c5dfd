/** The rules of flooding and of couriers, over plain values. */
import type { ValueMap } from '../../kernel/codec.ts';
import { hashOfText } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { bounds } from './bounds.ts';
import type { MeshOptions } from './options.ts';

const seenUs = 300_000_000;
/** How far another phone's clock may be ahead. */
export const skewMsMax = 120_000;

/** A flooded packet that was accepted, with the highest TTL that any copy of it had. */
export type Seen = { readonly id: string; readonly ttl: number; readonly at: Micros };

export const findSeen = (seen: readonly Seen[], id: string): Seen | undefined =>
  seen.findLast((entry) => entry.id === id);

/** Adds an entry. Drops the entries that are too old, and the oldest entry if there are too many. */
export function withSeen(seen: readonly Seen[], entry: Seen): Seen[] {
  const keptEntries = seen.filter(({ id, at }) => entry.at - at < seenUs && id !== entry.id);
  keptEntries.push(entry);
  return keptEntries.length > bounds.seen ? keptEntries.slice(1) : keptEntries;
}

/**
 * The random wait before a phone relays a packet; `uniform` is in [0, 1). Copies that arrive during the wait show which
 * neighbours already have the packet.
 */
export const jitterUs = (uniform: number): Micros => 10_000 + Math.floor(uniform * 210_000);

/** A relay of a post is cancelled once this many further neighbours have sent it. */
export const duplicatesThatCancel = 2;

/** The neighbours that get a post: 1 + ⌈log₂ n⌉ of n, chosen by its id, so that each post takes other links. */
export function fanOut(neighbours: readonly NodeId[], id: string): readonly NodeId[] {
  const count = 1 + (32 - Math.clz32(neighbours.length - 1));
  return count >= neighbours.length
    ? neighbours
    : neighbours.toSorted((a, b) => hashOfText(id + a) - hashOfText(id + b)).slice(0, count);
}

/** Why a message sent at this time is refused now; undefined if it is accepted. */
export function ageRefusal(
  sentAtMs: number,
  nowMs: number,
  { lifetime }: MeshOptions,
): 'expired' | 'fromTheFuture' | undefined {
  if (sentAtMs > nowMs + skewMsMax) return 'fromTheFuture';
  return (nowMs - sentAtMs) * 1_000 > lifetime ? 'expired' : undefined;
}

/**
 * The number of copies that is never halved: every phone that is met becomes a courier (Vahdat and Becker, "Epidemic
 * routing", 2000).
 */
export const unlimitedCopies = 255;

/** The copies with which an envelope sets out; 0 without couriers. */
export const copiesOf = ({ copies }: MeshOptions): number => (copies === 'unlimited' ? unlimitedCopies : (copies ?? 0));

/**
 * Binary spray and wait (Spyropoulos, Psounis and Raghavendra, WDTN 2005): a courier hands over half of its copies, and
 * keeps the last copy for the recipient.
 */
export function spray(copies: number): { readonly given: number; readonly kept: number } {
  if (copies === unlimitedCopies) return { given: copies, kept: copies };
  const given = Math.floor(copies / 2);
  return { given, kept: copies - given };
}

export const dayOf = (timeMs: number): number => Math.floor(timeMs / 86_400_000);

/** One shown message. Each is stored as a separate record, because the size of a record is limited. */
type Slot = { readonly slot: number; readonly message: string; readonly sentAtMs: number };

/**
 * The messages that a phone has shown. The phone shows no message that was sent at or before `floorMs`, so it may
 * forget such messages.
 */
export type Shown = { readonly floorMs: number; readonly messages: readonly Slot[] };

export const nothingShown: Shown = { floorMs: -1, messages: [] };

/** Appends a message. The message takes a free slot, or else the slot of the oldest message. */
export function withShown({ floorMs, messages }: Shown, message: string, sentAtMs: number): Shown {
  if (messages.length < bounds.shown) {
    const takenSlots = new Set(messages.map(({ slot }) => slot));
    let slot = 0;
    while (takenSlots.has(slot)) slot += 1;
    return { floorMs, messages: [...messages, { slot, message, sentAtMs }] };
  }
  const oldest = messages.reduce((least, entry) => (entry.sentAtMs < least.sentAtMs ? entry : least));
  return {
    floorMs: Math.max(floorMs, oldest.sentAtMs),
    messages: [...messages.filter((entry) => entry !== oldest), { slot: oldest.slot, message, sentAtMs }],
  };
}

type ShownRecord = Slot & { readonly floorMs: number };

/** The 1 is the version of this format. */
const shownPrefix = 'mesh-shown/1/';

/**
 * The record that stores the newest message. It includes `floorMs`, so the one write that forgets an old message also
 * prevents that message from being shown again.
 */
export function lastShownRecord({ floorMs, messages }: Shown): readonly [key: string, value: ShownRecord] {
  const last = messages.at(-1)!;
  return [shownPrefix + last.slot, { ...last, floorMs }];
}

/**
 * Restores the shown messages. If a record is damaged, the phone cannot tell what it has shown, so it shows nothing
 * that was sent before now.
 */
export function restoreShown(records: ValueMap, damaged: readonly string[], nowMs: number): Shown {
  const isShown = (key: string): boolean => key.startsWith(shownPrefix);
  const savedRecords = Object.keys(records)
    .filter(isShown)
    .sort()
    .map((key) => records[key] as ShownRecord);
  return {
    floorMs: Math.max(
      damaged.some(isShown) ? nowMs : nothingShown.floorMs,
      ...savedRecords.map(({ floorMs }) => floorMs),
    ),
    messages: savedRecords.map(({ slot, message, sentAtMs }) => ({ slot, message, sentAtMs })),
  };
}
