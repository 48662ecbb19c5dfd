/**
 * The replay tags of a mix: a set in memory for each of its keys, and the same tags as pages on its disk.
 *
 * A tag is appended to the last page of its key, and only changed pages are written, so the cost of a packet does not
 * grow with the number of tags. No tag expires: a key's tags are removed together, after the key has been erased.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import { pickKeys } from '../../kernel/collections/maps.ts';
import { fromHex, toHex } from '../../kernel/encoding/bytes.ts';

/**
 * Tags are keyed by the mix's secret, so a sender cannot aim at a collision. One by chance costs a packet, and admits
 * no replay.
 */
export const tagBytes = 8;
const tagDigits = 2 * tagBytes;
/** A page fits into a record. */
const tagsPerPage = 120;
/** A record's key gives the page number three digits, so a Sphinx key has at most 1,000 pages of tags. */
export const tagsPerKeyMax: number = 1_000 * tagsPerPage;

/** An immutable set of tags in hexadecimal. It is a trie over three digits, so that an insertion copies little. */
export type TagSet = readonly (TagSet | string)[];
const levels = 3;
const emptyLevel: TagSet = Array.from({ length: 16 }, () => []);
const branchOf = (set: TagSet, tag: string, level: number): TagSet =>
  (set[Number.parseInt(tag[level]!, 16)] as TagSet | undefined) ?? [];

export function hasTag(set: TagSet, tag: string, level = 0): boolean {
  return level === levels ? set.includes(tag) : hasTag(branchOf(set, tag, level), tag, level + 1);
}

export function withTag(set: TagSet, tag: string, level = 0): TagSet {
  if (level === levels) return [...set, tag];
  return (set.length === 0 ? emptyLevel : set).with(
    Number.parseInt(tag[level]!, 16),
    withTag(branchOf(set, tag, level), tag, level + 1),
  );
}

/** `tail` holds the digits of page number `page`, the last one. */
type KeyTags = { readonly seen: TagSet; readonly page: number; readonly tail: string };

export type TagLog = {
  readonly keys: Readonly<Record<string, KeyTags>>;
  /** The digits of the pages that have changed since `takePages`, by record. */
  readonly changed: Readonly<Record<string, string>>;
};

export const emptyLog: TagLog = { keys: {}, changed: {} };
const noTags: KeyTags = { seen: [], page: 0, tail: '' };

/** The 1 is the version of this format. */
const recordOf = (key: string, page: number): string => `mix-tags/1/${key}/${page}`;

function pageOf(record: string): { readonly key: string; readonly page: number } | undefined {
  const match = /^mix-tags\/1\/([\d.]+)\/(\d{1,3})$/u.exec(record);
  return match === null ? undefined : { key: match[1]!, page: Number(match[2]) };
}

/** How many packets a key has accepted. */
export function countTags(log: TagLog, key: string): number {
  const { page, tail } = log.keys[key] ?? noTags;
  return page * tagsPerPage + tail.length / tagDigits;
}

/**
 * The log with one more tag, or why the packet is refused. A full key accepts nothing, since it could not refuse a
 * second copy.
 */
export function appendTag(log: TagLog, key: string, tag: string, tagsMax: number): TagLog | 'replayed' | 'tagsFull' {
  const { seen, page, tail } = log.keys[key] ?? noTags;
  if (hasTag(seen, tag)) return 'replayed';
  if (countTags(log, key) >= tagsMax) return 'tagsFull';
  const inTail = tail.length / tagDigits;
  const last = inTail === tagsPerPage ? { page: page + 1, tail: tag } : { page, tail: tail + tag };
  return {
    keys: { ...log.keys, [key]: { seen: withTag(seen, tag), ...last } },
    changed: { ...log.changed, [recordOf(key, last.page)]: last.tail },
  };
}

/** The records that make all tags so far durable. */
export function takePages(log: TagLog): {
  readonly log: TagLog;
  readonly pages: readonly (readonly [string, Uint8Array])[];
} {
  const pages = Object.keys(log.changed)
    .sort()
    .map((record) => [record, fromHex(log.changed[record]!)] as const);
  return { log: { keys: log.keys, changed: {} }, pages };
}

/** Drops the tags of every key but `kept`, and names their records. */
export function keepKeys(
  log: TagLog,
  kept: readonly string[],
): { readonly log: TagLog; readonly removed: readonly string[] } {
  const gone = Object.keys(log.keys)
    .filter((key) => !kept.includes(key))
    .sort();
  const removed = gone.flatMap((key) =>
    Array.from({ length: log.keys[key]!.page + 1 }, (_, page) => recordOf(key, page)),
  );
  const keys = pickKeys(log.keys, kept);
  const changed = Object.fromEntries(
    Object.entries(log.changed).filter(([record]) => kept.includes(pageOf(record)!.key)),
  );
  return { log: { keys, changed }, removed };
}

/** Reads the log from a disk. The keys in `unsafe` have lost tags, and must not accept another packet. */
export function restoreLog(
  records: ValueMap,
  damaged: readonly string[],
): { readonly log: TagLog; readonly unsafe: readonly string[] } {
  const keys: Record<string, KeyTags> = {};
  const unsafe = new Set<string>();
  for (const record of [...Object.keys(records), ...damaged].sort()) {
    const place = pageOf(record);
    if (place === undefined) continue;
    const bytes = records[record];
    const isWhole =
      bytes instanceof Uint8Array && bytes.length % tagBytes === 0 && bytes.length <= tagsPerPage * tagBytes;
    if (!isWhole) unsafe.add(place.key);
    const digits = isWhole ? toHex(bytes) : '';
    const before = keys[place.key] ?? noTags;
    let { seen } = before;
    for (let start = 0; start < digits.length; start += tagDigits) {
      seen = withTag(seen, digits.slice(start, start + tagDigits));
    }
    keys[place.key] = place.page >= before.page ? { seen, page: place.page, tail: digits } : { ...before, seen };
  }
  return { log: { keys, changed: {} }, unsafe: [...unsafe] };
}
