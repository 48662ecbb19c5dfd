/**
 * Warns when the clock of a node's machine is far from the clocks of its peers.
 *
 * A single peer that differs may itself be wrong, and will find that out from its other peers. So the median offset is
 * used. Of two middle values, the value closer to zero is taken.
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

  /** The median lead of the peers' clocks, in ms; null until a peer's clock has been compared. */
  get aheadMs(): number | null {
    const leadsMs = [...this.#aheadMs.values()].sort((a, b) => a - b);
    if (leadsMs.length === 0) return null;
    const lower = leadsMs[(leadsMs.length - 1) >> 1]!;
    const upper = leadsMs[leadsMs.length >> 1]!;
    return Math.abs(lower) < Math.abs(upper) ? lower : upper;
  }

  readonly compared = (peer: NodeId, aheadMs: number): void => {
    this.#aheadMs.set(peer, aheadMs);
    const medianMs = this.aheadMs!;
    const isOff = Math.abs(medianMs) > toleratedMs;
    if (isOff === this.#isOff) return;
    this.#isOff = isOff;
    if (!isOff) return this.#log.say('info', 'the clock of this machine agrees with those of its peers');
    const seconds = (Math.abs(medianMs) / 1_000).toFixed(1);
    const offsetText = `${seconds} s ${medianMs > 0 ? 'behind' : 'ahead of'} that of ${this.#aheadMs.size === 1 ? peer : 'most'}`;
    const peersText = this.#aheadMs.size === 1 ? '' : ` of ${counted(this.#aheadMs.size, 'peer')}`;
    this.#log.say(
      'warn',
      `the clock of this machine is ${offsetText}${peersText}: set it by NTP, or times in logs cannot be compared`,
    );
  };
}
