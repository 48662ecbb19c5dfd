/**
 * Measures the difference between a peer's wall clock and this node's. The network does not depend on wall
 * clocks, but comparing the logs of two machines does.
 */
import type { Connection } from '@libp2p/interface';
import type { NodeId } from '../../../kernel/ids.ts';
import { ask } from './questions.ts';

export const clockStreamName = '/orrery/clock/1';

export interface WallClock {
  /** ms since 1970. */
  readonly now: () => number;
  /** Receives how many ms a peer's clock is ahead of this one; negative where it is behind. */
  readonly compared: (peer: NodeId, aheadMs: number) => void;
}

/**
 * Asks a peer for its time and returns the difference; undefined when it does not answer. The travel time of
 * the answer is unknown, so differences within it count as zero.
 */
export async function aheadMsOf(
  connection: Connection,
  now: WallClock['now'],
  timeoutMs: number,
): Promise<number | undefined> {
  const before = now();
  const theirs = await ask(connection, clockStreamName, null, AbortSignal.timeout(timeoutMs)).catch(() => {});
  const after = now();
  if (typeof theirs !== 'number' || !Number.isFinite(theirs)) return undefined;
  if (theirs > after) return theirs - after;
  return Math.min(0, theirs - before);
}
