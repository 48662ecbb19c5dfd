/**
 * Retransmission time-outs for large transfers.
 *
 * A stream is reliable unless it breaks, so resending is useful only after a break, or after so long that the receiver
 * must have rejected the first copy. The time-out is estimated from earlier transfers to the same peer, as TCP's is
 * from round trips (V. Paxson et al., "Computing TCP's Retransmission Timer", RFC 6298): the smoothed time plus four
 * deviations, doubled after each retransmission. Unlike in TCP, time is measured from the first copy on the current
 * link, since a stream delivers that one.
 */
import { backOff, type Micros } from '../../../kernel/time.ts';

/** How long transfers to one peer take, from sending until the reply. */
export type TransferPace = {
  /** Length of the last one that was measured; a longer one takes longer in proportion. */
  readonly bytes: number;
  readonly smoothedUs: Micros;
  readonly deviationUs: Micros;
};

/** Something that was sent and may be on its way. */
export type Transfer = {
  /** When its first copy on the present link was sent. */
  readonly firstUs: Micros;
  /** When it was repeated last, or sent. */
  readonly latestUs: Micros;
  readonly tries: number;
  /** 0 once the link that carried it is gone. */
  readonly bytes: number;
};

/** Before the first measurement, assume a link of 64 kbit/s and at most ten seconds per transfer. */
const assumedBytesPerSecond = 8_000;
const assumedMaxUs = 10_000_000;
/** Weights of the newest measurement (§2). */
const smoothing = 1 / 8;
const deviationSmoothing = 1 / 4;
/**
 * Caps the backoff at 16 times the first wait, so a peer that returns after a long outage is reached within that time.
 */
const doublingsMax = 4;

/** A transfer that begins now, or one more try of `before`. */
export function sentNow(before: Transfer | null, bytes: number, nowUs: Micros): Transfer {
  // How long a link was gone says nothing of how long transfers take.
  const isCarried = before !== null && before.bytes > 0;
  return { firstUs: isCarried ? before.firstUs : nowUs, latestUs: nowUs, tries: (before?.tries ?? 0) + 1, bytes };
}

/** A transfer this many times larger than the next one does not predict it: a data shard says little about a model. */
const comparedMax = 2;

/** The pace once a transfer was answered. */
export function paceAfter(pace: TransferPace | null, { firstUs, bytes }: Transfer, nowUs: Micros): TransferPace {
  const tookUs = nowUs - firstUs;
  if (pace === null || pace.bytes > comparedMax * bytes) return { bytes, smoothedUs: tookUs, deviationUs: tookUs / 2 };
  const { smoothedUs, deviationUs } = paceFor(pace, bytes);
  return {
    bytes,
    smoothedUs: smoothedUs + smoothing * (tookUs - smoothedUs),
    deviationUs: deviationUs + deviationSmoothing * (Math.abs(tookUs - smoothedUs) - deviationUs),
  };
}

function paceFor({ smoothedUs, deviationUs, bytes: measured }: TransferPace, bytes: number): TransferPace {
  const factor = Math.max(1, bytes / Math.max(1, measured));
  return { bytes, smoothedUs: smoothedUs * factor, deviationUs: deviationUs * factor };
}

/** How long the answer to a transfer usually takes at most. */
function expectedUs(bytes: number, pace: TransferPace | null): Micros {
  if (bytes === 0) return 0;
  if (pace === null) return Math.min(assumedMaxUs, (bytes / assumedBytesPerSecond) * 1_000_000);
  const { smoothedUs, deviationUs } = paceFor(pace, bytes);
  return smoothedUs + 4 * deviationUs;
}

/** The retransmission time-out, counted from the latest attempt; at least `leastUs`. */
export function retransmissionTimeoutUs(
  { bytes, tries }: Pick<Transfer, 'bytes' | 'tries'>,
  pace: TransferPace | null,
  leastUs: Micros,
): Micros {
  return Math.max(leastUs, backOff(expectedUs(bytes, pace), tries - 1, doublingsMax));
}

/** Whether a transfer may still be in flight; false for null. */
export function isUnderWay(
  transfer: Transfer | null,
  pace: TransferPace | null,
  leastUs: Micros,
  nowUs: Micros,
): boolean {
  return transfer !== null && nowUs - transfer.latestUs < retransmissionTimeoutUs(transfer, pace, leastUs);
}

/** The transfer once its link is gone: nothing of it is on its way. */
export function lostWithLink<T extends Transfer>(transfer: T | null): T | null {
  return transfer === null ? null : { ...transfer, bytes: 0 };
}
