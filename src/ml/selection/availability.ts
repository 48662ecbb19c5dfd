/** Availability traces: when each worker can be selected, read from a table with one row for each span of time. */
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { dimensions, readQuantity } from '../../kernel/text/units.ts';
import { DatasetRefused, type NamedFile } from '../data/dataset.ts';
import { isBlank, rowsOf, separators, type Separator } from '../data/table/rows.ts';
import { openText, type TableText } from '../data/table/text.ts';
import { decimalShownBy, quoted, visibleText, writtenNumber } from '../data/table/values.ts';

type Span = readonly [fromUs: number, toUs: number];

export type Availability = {
  /** Worker n follows trace n, modulo their number. */
  readonly traces: readonly (readonly Span[])[];
  /** The end of the last span, at which all traces begin again. */
  readonly periodUs: number;
};

/** The spans of a worker's trace. Workers take the traces by their indices, in a cycle. */
export const spansOf = ({ traces }: Availability, worker: NodeId): readonly Span[] =>
  traces[(parseNodeId(worker)?.index ?? 0) % traces.length] ?? [];

export function isAvailable(availability: Availability, worker: NodeId, atUs: number): boolean {
  const timeUs = atUs % availability.periodUs;
  return spansOf(availability, worker).some(([fromUs, toUs]) => fromUs <= timeUs && timeUs < toUs);
}

const spansMax = 1_000_000;
/** Lines in which the header is looked for. */
const headLinesMax = 30;
const columnNames = [
  ['worker', 'device'],
  ['from', 'start'],
  ['to', 'end'],
] as const;

interface Header {
  readonly separator: Separator;
  readonly line: number;
  readonly names: readonly string[];
  /** The indices of the three columns. */
  readonly columns: readonly number[];
}

const nameOf = (cell: string): string => visibleText(cell).toLowerCase();

function headerBy(file: string, text: TableText, separator: Separator): Header | undefined {
  try {
    for (const { line, fields } of rowsOf(file, text.pieces(), separator)) {
      if (line > headLinesMax) break;
      const names = fields.map(nameOf);
      const found = columnNames.map((wanted) =>
        [...names.keys()].filter((column) => wanted.some((name) => name === names[column])),
      );
      if (found.every(({ length }) => length === 1)) return { separator, line, names, columns: found.flat() };
    }
  } catch (error) {
    // Quotes need not pair up under the wrong separator.
    if (!(error instanceof DatasetRefused)) throw error;
  }
  return undefined;
}

function timeOf(where: string, cell: string, separator: Separator): number {
  const shown = decimalShownBy(cell);
  if (shown === 'either' && (separator === 'semicolon' || cell.includes(','))) {
    throw new DatasetRefused(
      where,
      `${quoted(cell)} could be a fraction or thousands: write it with a unit, as in 1.25s or 1250s`,
    );
  }
  const seconds = /^[\d\s.,'+e-]+$/iu.test(cell)
    ? writtenNumber(cell, shown === 'comma' ? 'comma' : 'point')
    : Number.NaN;
  const timeUs = readQuantity(cell, dimensions.duration) ?? Math.round(seconds * 1_000_000);
  if (Number.isSafeInteger(timeUs) && timeUs >= 0) return timeUs;
  throw new DatasetRefused(
    where,
    `${quoted(cell)} is not a time since the first round: write seconds, or a duration such as 90s or 2h`,
  );
}

function workerIndexOf(where: string, cell: string, workers: number): number {
  const index = Number(/^(?:worker-)?(\d+)$/iu.exec(cell)?.[1]);
  if (index < workers) return index;
  const fix = 'name the column "device" to deal its traces out to the workers in turn';
  throw new DatasetRefused(where, `${quoted(cell)} is none of worker-0 to worker-${workers - 1}: ${fix}`);
}

/** Adds a new device to `known`, which maps normalised names to original ones, and returns its index. */
function deviceIndexOf(where: string, name: string, known: Map<string, string>): number {
  const plain = name.normalize('NFKC').toLowerCase().replace(/[.:]$/u, '');
  if (/^(?:total|sum)$/u.test(plain)) {
    throw new DatasetRefused(where, `${quoted(name)} looks like a row of sums: delete or rename it`);
  }
  const alike = known.get(plain);
  if (alike === undefined) return known.set(plain, name).size - 1;
  throw new DatasetRefused(
    where,
    `${quoted(name)} and ${quoted(alike)} may be one device: write them alike, or more differently`,
  );
}

/** The traces of a file for this many workers. Throws `DatasetRefused`. */
export function parseAvailability(
  file: NamedFile,
  workers: number,
  gunzip: (bytes: Uint8Array) => Uint8Array,
): Availability {
  const text = openText(file, gunzip);
  const header = (Object.keys(separators) as Separator[])
    .map((one) => headerBy(file.name, text, one))
    .find((one) => one !== undefined);
  if (header === undefined) {
    throw new DatasetRefused(file.name, 'no line names the columns worker (or device), from and to, once each');
  }
  const { separator, columns, names } = header;
  const namesWorkers = names.includes('worker');
  const traces: Span[][] = Array.from({ length: namesWorkers ? workers : 0 }, () => []);
  const devices = new Map<string, number>();
  const spellings = new Map<string, string>();
  let periodUs = 0;
  let spans = 0;
  for (const { line, fields } of rowsOf(file.name, text.pieces(), separator)) {
    if (line <= header.line || isBlank(fields) || (fields[0]!.startsWith('#') && isBlank(fields.slice(1)))) continue;
    if (columns.every((column) => nameOf(fields[column] ?? '') === names[column])) continue; // The header of a file that was appended.
    const where = `${file.name}:${line}`;
    const [who, from, to] = columns.map((column) => visibleText(fields[column] ?? ''));
    if (!who || !from || !to) {
      throw new DatasetRefused(where, `a row needs all of ${columns.map((column) => names[column]).join(', ')}`);
    }
    if (!isBlank(fields.slice(names.length))) {
      throw new DatasetRefused(where, `the row has more fields than the header's ${names.length}`);
    }
    if (!devices.has(who)) {
      devices.set(who, namesWorkers ? workerIndexOf(where, who, workers) : deviceIndexOf(where, who, spellings));
    }
    const fromUs = timeOf(where, from, separator);
    const toUs = timeOf(where, to, separator);
    if (toUs <= fromUs) {
      throw new DatasetRefused(
        where,
        `the span ends at ${quoted(to)}, which is not after its start at ${quoted(from)}`,
      );
    }
    if ((spans += 1) > spansMax) throw new DatasetRefused(where, `a file has at most ${spansMax} spans`);
    (traces[devices.get(who)!] ??= []).push([fromUs, toUs]);
    periodUs = Math.max(periodUs, toUs);
  }
  if (spans === 0) throw new DatasetRefused(file.name, 'there are no rows, so no worker would ever be available');
  return { traces: traces.slice(0, workers), periodUs };
}
