/**
 * When something large that was sent is sent again.
 *
 * A stream brings what it was given unless it breaks, so that a repetition is worth its while only after a break, or after
 * so long that the receiver must have refused the first copy. How long that is follows from earlier transfers to the same
 * peer, as a time-out of TCP follows from its round trips (V. Paxson et al., "Computing TCP's Retransmission Timer",
 * RFC 6298): the smoothed time and four deviations, and twice as long after each repetition. Unlike there a time counts from
 * the first copy on the present link, since that is the one which a stream delivers.
 */
import type { Micros } from '../../kernel/time.ts';

/** How long transfers to one peer take, to the answer. */
export type Pace = {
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

/** Before anything was measured a line is taken for one of 64 kbit/s, and no transfer for longer than ten seconds. */
const assumedBytesPerSecond = 8_000;
const assumedMaxUs = 10_000_000;
/** Weights of the newest measurement (§2). */
const smoothing = 1 / 8;
const deviationSmoothing = 1 / 4;
/** A peer that was away for long is found again within 16 times the first wait. */
const doublingsMax = 4;

/** A transfer that begins now, or one more try of `before`. */
export function sentNow(before: Transfer | null, bytes: number, nowUs: Micros): Transfer {
  // How long a link was gone says nothing of how long transfers take.
  const isCarried = before !== null && before.bytes > 0;
  return { firstUs: isCarried ? before.firstUs : nowUs, latestUs: nowUs, tries: (before?.tries ?? 0) + 1, bytes };
}

/** A transfer this many times longer than the next one does not predict it: a share says little of a model. */
const comparedMax = 2;

/** The pace once a transfer was answered. */
export function paceAfter(pace: Pace | null, { firstUs, bytes }: Transfer, nowUs: Micros): Pace {
  const tookUs = nowUs - firstUs;
  if (pace === null || pace.bytes > comparedMax * bytes) return { bytes, smoothedUs: tookUs, deviationUs: tookUs / 2 };
  const { smoothedUs, deviationUs } = paceFor(pace, bytes);
  return {
    bytes,
    smoothedUs: smoothedUs + smoothing * (tookUs - smoothedUs),
    deviationUs: deviationUs + deviationSmoothing * (Math.abs(tookUs - smoothedUs) - deviationUs),
  };
}

function paceFor({ smoothedUs, deviationUs, bytes: measured }: Pace, bytes: number): Pace {
  const factor = Math.max(1, bytes / Math.max(1, measured));
  return { bytes, smoothedUs: smoothedUs * factor, deviationUs: deviationUs * factor };
}

/** How long the answer to a transfer usually takes at most. */
function expectedUs(bytes: number, pace: Pace | null): Micros {
  if (bytes === 0) return 0;
  if (pace === null) return Math.min(assumedMaxUs, (bytes / assumedBytesPerSecond) * 1_000_000);
  const { smoothedUs, deviationUs } = paceFor(pace, bytes);
  return smoothedUs + 4 * deviationUs;
}

/** How long a transfer is given since its latest try, and at least `leastUs`, before it is repeated. */
export function patienceUs({ bytes, tries }: Pick<Transfer, 'bytes' | 'tries'>, pace: Pace | null, leastUs: Micros): Micros {
  return Math.max(leastUs, expectedUs(bytes, pace) * (1 << Math.min(tries - 1, doublingsMax)));
}

/** Whether a transfer may be on its way still; nothing is where none was sent. */
export function isUnderWay(transfer: Transfer | null, pace: Pace | null, leastUs: Micros, nowUs: Micros): boolean {
  return transfer !== null && nowUs - transfer.latestUs < patienceUs(transfer, pace, leastUs);
}

/** The transfer once its link is gone: nothing of it is on its way. */
export function lostWithLink<T extends Transfer>(transfer: T | null): T | null {
  return transfer === null ? null : { ...transfer, bytes: 0 };
}
