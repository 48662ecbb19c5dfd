/**
 * Compares the observations of a run that was stored without notes (kernel/verdicts/notes) with those of its replay.
 */
import type { Value } from '../kernel/codec.ts';
import { notePrefix } from '../kernel/verdicts/notes.ts';
import { firstDifferingPath } from './first-difference.ts';
import { TraceRefused } from './trace-format.ts';
import type { TraceReader, TraceRecord } from './trace-reader.ts';

const contentOf = ({ sequence, at, node, value }: TraceRecord): Value => [sequence, at, node, value];

/** Whether `replayed` has notes, and is `stored` without them. */
export function lacksOnlyNotes(stored: Pick<TraceReader, 'records'>, replayed: Pick<TraceReader, 'records'>): boolean {
  let hasNotes = false;
  try {
    const expected = stored.records()[Symbol.iterator]();
    for (const record of replayed.records()) {
      if (Array.isArray(record.value) && String(record.value[0]).startsWith(notePrefix)) {
        hasNotes = true;
        continue;
      }
      const next = expected.next();
      if (next.done === true || firstDifferingPath(contentOf(next.value), contentOf(record)) !== undefined) {
        return false;
      }
    }
    return hasNotes && expected.next().done === true;
  } catch (error) {
    if (error instanceof TraceRefused) return false;
    throw error;
  }
}
