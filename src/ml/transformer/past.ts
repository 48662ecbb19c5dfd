/**
 * The earlier inputs of a request, as blobs.
 *
 * They are cut like the binary digits of their number: 11 tokens lie in blobs of 8, 2 and 1. So a step names O(log n)
 * blobs, copies O(log n) rows on average, and the names do not depend on how the tokens were divided into steps.
 */
import type { TaskContext } from '../../kernel/node/tasks.ts';
import type { BlobRef } from '../../kernel/storage/blobs.ts';

/** Keeps a blob of the widest model within the limit of blobs. */
const rowsPerBlobMax = 1_024;

interface Cut {
  readonly first: number;
  readonly rows: number;
}

function cutsOf(rows: number): Cut[] {
  const cuts: Cut[] = [];
  for (let first = 0, size = rowsPerBlobMax; first < rows; first += size) {
    while (first + size > rows) size /= 2;
    cuts.push({ first, rows: size });
  }
  return cuts;
}

/** Rows of equal length in blobs. */
export interface Rows {
  readonly blobs: readonly BlobRef[];
  readonly count: number;
  readonly rowBytes: number;
}

export function isWellCut({ blobs, count, rowBytes }: Rows): boolean {
  const cuts = cutsOf(count);
  return cuts.length === blobs.length && cuts.every(({ rows }, at) => blobs[at]!.bytes === rows * rowBytes);
}

/** Copies the rows `[from, to)` to the start of `into`. It reads only the blobs that hold them. */
export function copyRows(
  { blobs, rowBytes }: Rows,
  from: number,
  to: number,
  into: Uint8Array,
  context: TaskContext,
): void {
  const start = from * rowBytes;
  const end = to * rowBytes;
  let offset = 0;
  for (const ref of blobs) {
    const low = Math.max(start, offset);
    const high = Math.min(end, offset + ref.bytes);
    if (low < high) into.set(context.read(ref).subarray(low - offset, high - offset), low - start);
    offset += ref.bytes;
  }
}

/** The first `kept` of the earlier rows, and then the added ones. */
export function withRows(earlier: Rows, kept: number, added: Uint8Array, context: TaskContext): Rows {
  const { rowBytes } = earlier;
  const count = kept + added.length / rowBytes;
  const before = cutsOf(earlier.count);
  const blobs = cutsOf(count).map(({ first, rows }, at) => {
    if (first + rows <= kept && before[at]?.first === first && before[at].rows === rows) return earlier.blobs[at]!;
    const bytes = new Uint8Array(rows * rowBytes);
    const firstAdded = Math.min(Math.max(first, kept), first + rows);
    copyRows(earlier, first, firstAdded, bytes, context);
    if (firstAdded < first + rows) {
      bytes.set(
        added.subarray((firstAdded - kept) * rowBytes, (first + rows - kept) * rowBytes),
        (firstAdded - first) * rowBytes,
      );
    }
    return context.write(bytes);
  });
  return { blobs, count, rowBytes };
}
