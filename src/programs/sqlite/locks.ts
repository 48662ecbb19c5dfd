/**
 * The locks of one database file, among the connections of a process (sqlite.org/lockingv3.html and walformat.html).
 * They are in memory, so they end with the process, as POSIX locks do.
 */

const levels = { none: 0, shared: 1, reserved: 2, pending: 3, exclusive: 4 } as const;
const walFlags = { unlock: 1, exclusive: 8 } as const;

/** What one connection holds: a level for the file, and a bit for each lock of the WAL index. */
export interface Holder {
  level: number;
  sharedBits: number;
  exclusiveBits: number;
}

/** Each method that takes a lock returns false if another connection prevents it. */
export class FileLocks {
  readonly #holders = new Set<Holder>();

  join(): Holder {
    const holder = { level: levels.none, sharedBits: 0, exclusiveBits: 0 };
    this.#holders.add(holder);
    return holder;
  }

  leave(holder: Holder): void {
    this.#holders.delete(holder);
  }

  get hasWriter(): boolean {
    return [...this.#holders].some(({ level }) => level >= levels.reserved);
  }

  #others(holder: Holder): Holder[] {
    return [...this.#holders].filter((other) => other !== holder);
  }

  raise(holder: Holder, level: number): boolean {
    if (holder.level >= level) return true;
    const highest = Math.max(levels.none, ...this.#others(holder).map((other) => other.level));
    if (highest >= (level === levels.shared ? levels.pending : levels.reserved)) return false;

    if (level === levels.exclusive && highest === levels.shared) {
      // A writer that waits for readers keeps new ones out.
      if (holder.level === levels.reserved) holder.level = levels.pending;
      return false;
    }
    holder.level = level;
    return true;
  }

  lower(holder: Holder, level: number): void {
    holder.level = Math.min(holder.level, level);
  }

  /** Takes or releases `count` locks of the WAL index, as `xShmLock` does. */
  changeWalLocks(holder: Holder, first: number, count: number, flags: number): boolean {
    const bits = ((1 << count) - 1) << first;
    if ((flags & walFlags.unlock) !== 0) {
      holder.sharedBits &= ~bits;
      holder.exclusiveBits &= ~bits;
      return true;
    }

    const isExclusive = (flags & walFlags.exclusive) !== 0;
    const conflicts = (other: Holder): number => bits & (other.exclusiveBits | (isExclusive ? other.sharedBits : 0));
    if (this.#others(holder).some((other) => conflicts(other) !== 0)) return false;
    holder[isExclusive ? 'exclusiveBits' : 'sharedBits'] |= bits;
    return true;
  }
}
