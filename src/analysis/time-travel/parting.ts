/**
 * Where two stored runs diverge: the first record that is not the same in both.
 *
 * Their scenarios may differ, and with them the headers of their traces and all hashes of the chain. So the hashes of
 * individual segments, from the segment tables, are compared, and only the first differing segment is read.
 */
import { compareSegments, type Side } from '../../judge/first-difference.ts';
import type { StoredTrace } from '../../run/folder/open.ts';
import type { TraceRecords } from './trace-records.ts';

export interface TracedRun {
  readonly trace: StoredTrace;
  readonly records: TraceRecords;
}

export interface Parting {
  /** Number of the first record that differs. */
  readonly sequence: number;
  readonly left: Side;
  readonly right: Side;
}

/** Finds the first record in which two runs differ. Returns undefined if every record is the same. */
export function partingOf(left: TracedRun, right: TracedRun): Parting | undefined {
  const a = left.trace.table.segments;
  const b = right.trace.table.segments;
  const segment = a.findIndex(({ hash }, index) => hash !== b[index]?.hash);
  const first = segment < 0 ? a.length : segment;
  if (first === a.length && a.length === b.length) return undefined;
  // Past its last segment, the shorter run is represented by an empty segment at its end.
  const empty = {
    bytes: new Uint8Array(0),
    bounds: [0],
    firstPosition: Math.min(left.records.length, right.records.length),
  };
  const segmentOf = ({ records }: TracedRun, count: number) => (first < count ? records.segment(first) : empty);
  const found = compareSegments(
    left.trace.reader,
    segmentOf(left, a.length),
    right.trace.reader,
    segmentOf(right, b.length),
  );
  return found?.part === 'record' ? { sequence: found.sequence, left: found.left, right: found.right } : undefined;
}
