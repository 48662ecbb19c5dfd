/** The rows that one process keeps between its calls, so that each set of rows is converted and sent once. */
import { createHash } from 'node:crypto';
import type { Value } from '../../kernel/codec.ts';
import type { ProgramRequest, ProgramRows } from '../../kernel/user-code/programs.ts';

/** A process keeps this much, and drops the least recently used rows first. Larger rows come with every request. */
export const keptRowsLimits = { bytesMax: 256 * 1024 * 1024, setsMax: 4_096 } as const;

/** The request with its rows among its arrays, as a program needs it that keeps none. */
export function withRows({ head, body, rows }: ProgramRequest): ProgramRequest {
  if (rows === undefined) return { head, body };
  const { arrays, parts } = rows.convert();
  return { head: { ...head, arrays: [...(head['arrays'] as Value[]), ...arrays] }, body: [...body, ...parts] };
}

function nameOf({ identity }: ProgramRows): string {
  const hash = createHash('sha256');
  for (const part of identity) hash.update(`${part.byteLength} `).update(part);
  return hash.digest('hex');
}

export class KeptRows {
  /** The bytes of each set, by its name, from the least to the most recently used. */
  readonly #sizes = new Map<string, number>();
  /** The sets whose request has failed, so that the process may or may not have them. */
  readonly #doubtful = new Set<string>();
  #bytes = 0;

  /** The request as it is sent. It has its rows only if the process lacks them. */
  prepare(request: ProgramRequest): ProgramRequest {
    const { rows } = request;
    if (rows === undefined || rows.bytes > keptRowsLimits.bytesMax) return withRows(request);

    const rowsName = nameOf(rows);
    const isKept = this.#sizes.has(rowsName) && !this.#doubtful.has(rowsName);
    const { head, body } = isKept ? request : withRows(request);
    this.#drop(rowsName);
    const dropsRows: string[] = [];
    for (const oldest of this.#sizes.keys()) {
      if (this.#bytes + rows.bytes <= keptRowsLimits.bytesMax && this.#sizes.size < keptRowsLimits.setsMax) break;
      this.#drop(oldest);
      dropsRows.push(oldest);
    }
    this.#sizes.set(rowsName, rows.bytes);
    this.#bytes += rows.bytes;
    return { head: { ...head, rowsName, ...(dropsRows.length > 0 && { dropsRows }) }, body };
  }

  /** Has the rows of a failed request sent again. */
  doubt({ head: { rowsName } }: ProgramRequest): void {
    if (typeof rowsName === 'string') this.#doubtful.add(rowsName);
  }

  #drop(name: string): void {
    this.#bytes -= this.#sizes.get(name) ?? 0;
    this.#sizes.delete(name);
    this.#doubtful.delete(name);
  }
}
