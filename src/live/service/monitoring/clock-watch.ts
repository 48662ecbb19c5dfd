/**
 * Warns when the clock of a node's machine is far off those of its peers.
 *
 * A single peer that differs may itself be wrong, and will find that out when it meets others. So the median offset is
 * used; of two middle values, the one closer to zero.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import type { NodeLog } from './node-log.ts';

/** The largest tolerated offset; clocks synchronized by NTP agree much more closely. */
export const toleratedMs = 2_000;

export class ClockWatch {
  readonly #log: Pick<NodeLog, 'say'>;
  readonly #aheadMs = new Map<NodeId, number>();
  /** Whether the last log line was a warning. */
  #isOff = false;

  constructor(log: Pick<NodeLog, 'say'>) {
    this.#log = log;
  }

  /** The median lead of the peers' clocks, in ms; null before one was received. */
  get aheadMs(): number | null {
    const all = [...this.#aheadMs.values()].sort((a, b) => a - b);
    if (all.length === 0) return null;
    const lower = all[(all.length - 1) >> 1]!;
    const upper = all[all.length >> 1]!;
    return Math.abs(lower) < Math.abs(upper) ? lower : upper;
  }

  readonly compared = (peer: NodeId, aheadMs: number): void => {
    this.#aheadMs.set(peer, aheadMs);
    const middle = this.aheadMs!;
    const isOff = Math.abs(middle) > toleratedMs;
    if (isOff === this.#isOff) return;
    this.#isOff = isOff;
    if (!isOff) return this.#log.say('info', 'the clock of this machine agrees with those of its peers');
    const seconds = (Math.abs(middle) / 1_000).toFixed(1);
    const which = `${seconds} s ${middle > 0 ? 'behind' : 'ahead of'} that of ${this.#aheadMs.size === 1 ? peer : 'most'}`;
    const heard = this.#aheadMs.size === 1 ? '' : ` of ${counted(this.#aheadMs.size, 'peer')}`;
    this.#log.say(
      'warn',
      `the clock of this machine is ${which}${heard}: set it by NTP, or times in logs cannot be compared`,
    );
  };
}
