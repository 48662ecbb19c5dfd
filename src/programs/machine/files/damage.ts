/**
 * What a power failure and bit rot do to files.
 *
 * Changes of names and attributes reach the disk whole and in order, as in a journalling file system. The data of each
 * file reaches it in order too, but apart from names and other files, and a write may end at the border of a sector.
 * These are persistence properties in the sense of Pillai et al., "All File Systems Are Not Created Equal", OSDI 2014.
 */
import type { FileDamage, PowerLoss } from '../../../kernel/storage/saves.ts';
import { RandomStream } from '../random.ts';
import { describeChange, pathIn } from './change-words.ts';
import type { Change, DataChange } from './changes.ts';
import { ChangeLog } from './log.ts';
import { kinds, type Tree } from './tree.ts';

type Write = Extract<Change, { type: 'write' }>;
type Harm = Pick<PowerLoss, 'tornWrites' | 'reorder'>;
/** What is left of the changes that do not survive whole. */
type Remains = Map<Change, readonly Change[]>;

const sectorBytes = 512;
const lossesListedMax = 20;

const isData = (change: Change): change is DataChange => change.type === 'write' || change.type === 'resize';
const below = (random: RandomStream, count: number): number => Math.floor(random.uniform() * count);

/** The inodes whose fsync makes a change safe. */
function guardsOf(change: Change, { reorder }: Harm): number[] {
  if (isData(change) || change.type === 'set') return [change.inode];
  if (!('folder' in change)) return [];
  const folders = change.type === 'rename' ? [change.folder, change.toFolder] : [change.folder];
  return reorder ? folders : [...folders, change.inode];
}

/** The changes that no fsync has made safe, in lists that each reach the disk in order. The names have the key 0. */
function unsyncedOf(
  changes: readonly Change[],
  harm: Harm,
  { believesLies }: { readonly believesLies: boolean },
): Map<number, Change[]> {
  const syncedUpTo = new Map<number, number>();
  for (const [index, change] of changes.entries()) {
    if (change.type !== 'sync' || (change.lie !== '' && !believesLies)) continue;
    syncedUpTo.set(change.inode, Math.max(index - change.missed, syncedUpTo.get(change.inode) ?? 0));
  }
  const lists = new Map<number, Change[]>();
  for (const [index, change] of changes.entries()) {
    const guards = guardsOf(change, harm);
    if (guards.length === 0) continue;
    const key = isData(change) ? change.inode : 0;
    if (guards.some((inode) => index < (syncedUpTo.get(inode) ?? 0))) lists.delete(key);
    else if (lists.has(key)) lists.get(key)!.push(change);
    else lists.set(key, [change]);
  }
  return lists;
}

/** How many of `count` changes survive. Bugs gather at the ends, so those are drawn often. */
function keptCount(random: RandomStream, count: number): number {
  return [0, count - 1, count][below(random, 5)] ?? below(random, count);
}

/** The first sectors of a write, perhaps none. */
function firstSectors(write: Write, random: RandomStream): Change[] {
  const first = Math.floor(write.offset / sectorBytes);
  const borders = Math.floor((write.offset + write.bytes.length - 1) / sectorBytes) - first;
  if (borders === 0 || below(random, 2) === 0) return [];
  const end = (first + 1 + below(random, borders)) * sectorBytes;
  return [{ ...write, bytes: write.bytes.slice(0, end - write.offset) }];
}

/** A write that ends at any byte. The rest of it is missing, zeros or noise. */
function torn(write: Write, random: RandomStream): Change[] {
  const length = below(random, write.bytes.length);
  const way = below(random, 3);
  if (way === 0) return length === 0 ? [] : [{ ...write, bytes: write.bytes.slice(0, length) }];
  const bytes = new Uint8Array(write.bytes).fill(0, length);
  if (way === 1) bytes.set(random.bytes(Math.min(sectorBytes, bytes.length - length)), length);
  return [{ ...write, bytes }];
}

function remainsOf(lists: Iterable<readonly Change[]>, harm: Harm, random: RandomStream): [Remains, tears: number] {
  const remains: Remains = new Map();
  let tears = 0;
  for (const list of lists) {
    const lost = list.slice(keptCount(random, list.length));
    for (const [index, change] of lost.entries()) {
      if (change.type !== 'write') remains.set(change, []);
      else if (index === 0) remains.set(change, (harm.tornWrites ? torn : firstSectors)(change, random));
      else if (!harm.reorder || below(random, 2) === 0) remains.set(change, []);
    }
    if (harm.tornWrites && lost[0]?.type === 'write') tears += 1;
  }
  return [remains, tears];
}

/** Follows the changes in `tree`, so that each loss has the path that its file had then. */
function lossesIn(tree: Tree, changes: readonly Change[], remains: Remains): string[] {
  const losses = new Set<string>();
  const wordsOf = (change: Change): string =>
    change.type === 'write' && remains.get(change)!.length > 0
      ? `a part of a write to ${pathIn(tree, change.inode)}`
      : describeChange(tree, change);
  for (const change of changes) {
    if (remains.has(change)) losses.add(wordsOf(change));
    tree.apply(change);
  }
  const more = losses.size - lossesListedMax;
  return [...losses].slice(0, lossesListedMax).concat(more > 0 ? [`${more} more`] : []);
}

/** The faults without which nothing that an fsync had covered would be lost. */
function liesIn(changes: readonly Change[], harm: Harm, remains: Remains): string[] {
  const lies = new Set(changes.flatMap((change) => (change.type === 'sync' && change.lie !== '' ? [change.lie] : [])));
  if (lies.size === 0) return [];
  const unsynced = new Set([...unsyncedOf(changes, harm, { believesLies: true }).values()].flat());
  return [...remains.keys()].every((change) => unsynced.has(change)) ? [] : [...lies];
}

export const fileDamage: FileDamage = {
  losePower(records, { seed, atUs, ...harm }) {
    const log = new ChangeLog(records);
    const changes = log.takeUnsafe(atUs);
    const lists = [...unsyncedOf(changes, harm, { believesLies: false }).values()];
    const [remains, tears] = remainsOf(lists, harm, new RandomStream(seed));
    const losses = remains.size === 0 ? [] : lossesIn(log.tree(), changes, remains);
    for (const change of changes.flatMap((one) => remains.get(one) ?? [one])) log.add(change, atUs);
    if (changes.length > 0) log.add({ type: 'settle' }, atUs);
    const lies = liesIn(changes, harm, remains);
    return { changes: log.takeUnsaved(atUs), atStake: lists.length, tears, lies, losses };
  },

  rot(records, seed, share) {
    const log = new ChangeLog(records);
    const random = new RandomStream(seed);
    const paths: string[] = [];
    for (const { number: inode, kind, size, pages, path } of log.tree().inodes.values()) {
      if (kind !== kinds.file || size === 0 || random.uniform() >= share) continue;
      const offset = below(random, size);
      const bytes = pages.read(offset, 1).map((byte) => byte ^ (1 << below(random, 8)));
      log.add({ type: 'fill', inode, offset, bytes }, 0);
      paths.push(path);
    }
    if (paths.length > 0) log.add({ type: 'settle' }, 0);
    return { changes: log.takeUnsaved(0), paths };
  },
};
