/**
 * Reads a stored run once for all tables.
 *
 * Observations come first and then the trace, each in its own order. Time is virtual and in microseconds
 * here; tables have seconds or milliseconds, as the names of their columns say. The trace of a long run is
 * read up to a limit, which the report mentions.
 */
import type { SeenObservation } from '../../actors/system.ts';
import type { TraceReader, TraceRecord } from '../../judge/trace-reader.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';

/** The maker of a table; it receives the records for which it has a method. */
export interface RunReader {
  observation?(observation: SeenObservation): void;
  record?(record: TraceRecord): void;
}

/** Maximum number of records of a trace that are read, which takes a few seconds. */
export const recordsReadMax = 1_000_000;

export interface Pass {
  /** The time up to which the trace was read; undefined when all of it was. */
  readonly traceReadUntilUs: Micros | undefined;
}

/** Passes a run to its readers. Throws `TraceRefused` for a damaged trace. */
export function readRun(
  { trace, observations }: { readonly trace: TraceReader; readonly observations: TraceReader },
  readers: readonly RunReader[],
): Pass {
  for (const observation of observationsIn(observations)) {
    for (const reader of readers) reader.observation?.(observation);
  }
  let count = 0;
  for (const record of trace.records(true)) {
    count += 1;
    if (count > recordsReadMax) return { traceReadUntilUs: record.at };
    for (const reader of readers) reader.record?.(record);
  }
  return { traceReadUntilUs: undefined };
}

export function* observationsIn(chain: TraceReader): Generator<SeenObservation, void, undefined> {
  for (const { at, node, value } of chain.records(true)) {
    const [kind, data] = Array.isArray(value) ? (value as readonly Value[]) : [];
    if (typeof kind === 'string' && isMap(data)) yield { at, node, kind, data };
  }
}

/** Whether a value is a map of values. */
export function isMap(value: unknown): value is ValueMap {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof Uint8Array);
}

/** A field's number; undefined where it has none. */
export function numberIn(data: ValueMap, field: string): number | undefined {
  const value = data[field];
  return typeof value === 'number' ? value : undefined;
}

export function seconds(us: Micros): number {
  return us / microsPerSecond;
}

export function milliseconds(us: Micros): number {
  return us / microsPerMs;
}
