/**
 * Limits the bytes that a link has under way, so that they wait about `queueUsMax` in the carrier's queues. On a slow
 * line, heartbeats and probes would otherwise wait behind a whole model. Like LEDBAT (RFC 6817), it takes the time by
 * which a round trip exceeds the shortest one for that wait. All state is plain data, changed in place.
 */
import type { Micros } from '../../kernel/time.ts';

export type Pacing = {
  readonly queueUsMax: Micros;
  /** How many bytes may be under way. */
  windowBytes: number;
  /** The round trip without queues; null before the first. */
  baseUs: Micros | null;
};

/** Also the first and the least window: all links of a swarm may begin at once on one line. */
const pieceBytesMin = 2_048;
/** A window has several pieces, so that the line does not rest while one is acknowledged. */
const piecesOfWindow = 4;

export const newPacing = (queueUsMax: Micros): Pacing => ({ queueUsMax, windowBytes: pieceBytesMin, baseUs: null });

/** The most content of the next piece. */
export const pacedPieceBytes = ({ windowBytes }: Pacing): number =>
  Math.max(pieceBytesMin, Math.floor(windowBytes / piecesOfWindow));

/** Whether another piece may leave: at least half of it must fit into the window. */
export const hasPacedRoom = (pacing: Pacing, loadBytes: number): boolean =>
  loadBytes + pacedPieceBytes(pacing) / 2 <= pacing.windowBytes;

/** Takes the round trip of a piece, which brought the bytes under way to `loadBytes`. */
export function adjustWindow(pacing: Pacing, roundTripUs: Micros, loadBytes: number): void {
  const baseUs = Math.min(pacing.baseUs ?? roundTripUs, roundTripUs);
  // A delay that persists under the least load comes from a longer route, not from queues, so the base rises to it.
  const isLight = loadBytes <= pieceBytesMin;
  pacing.baseUs = isLight ? baseUs + Math.floor((roundTripUs - baseUs) / 16) : baseUs;

  const targetUs = baseUs + pacing.queueUsMax;
  // The added bytes let links that share a line converge to equal shares.
  const fittingBytes = Math.floor((loadBytes * targetUs) / Math.max(1, roundTripUs)) + pieceBytesMin / 2;
  if (roundTripUs > targetUs) {
    // A late heartbeat says little of what the line takes, so one receipt at most halves the window.
    const shrunkBytes = Math.max(fittingBytes, Math.floor(pacing.windowBytes / 2), pieceBytesMin);
    pacing.windowBytes = Math.min(pacing.windowBytes, shrunkBytes);
    return;
  }

  // On a far line the target is hardly above the base, and the window would grow too slowly.
  const isIdle = roundTripUs - baseUs < pacing.queueUsMax / 4;
  pacing.windowBytes = Math.max(pacing.windowBytes, fittingBytes, isIdle ? 2 * loadBytes : 0);
}
