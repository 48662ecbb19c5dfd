/**
 * How long a table of 100,000 rows and 100 columns takes to be read, against papaparse alone, and how much memory.
 *
 * What is counted is processor time of this process, in turns, so that both meet the same machine. papaparse splits the
 * same text into fields, piece by piece, and nothing is done with them. Memory is that of a process of its own, whose
 * most resident bytes are compared with those that it had with the file in memory and its code loaded.
 */
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import Papa from 'papaparse';
import { parseCsv } from '../../src/ml/data/csv-file.ts';
import { drawBetween, streamOf } from '../../src/ml/streams.ts';
import type { Figure } from './figure.ts';
import { bySize } from './size.ts';
import { spreadOf } from './spread.ts';

const rows = bySize(100_000, 1_000);
const columns = 100;

/** A table of numbers with four decimals and five classes: 83 MB. */
function tableBytes(): Uint8Array {
  const stream = streamOf({ low: 1, high: 1 });
  const lines = [`${Array.from({ length: columns }, (_, column) => `f${column}`).join(',')},label`];
  for (let row = 0; row < rows; row += 1) {
    const numbers = Array.from({ length: columns }, () => drawBetween(stream, -50, 50).toFixed(4));
    lines.push(`${numbers.join(',')},${'abcde'[row % 5]}`);
  }
  return new TextEncoder().encode(`${lines.join('\n')}\n`);
}

/** Processor time of this process for one call, in milliseconds: garbage collection beside it counts. */
function milliseconds(work: () => void): number {
  const before = process.cpuUsage();
  work();
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

function papaparseAlone(bytes: Uint8Array): void {
  let fields = 0;
  const chunk = ({ data }: { readonly data: readonly (readonly string[])[] }): void => {
    for (const row of data) fields += row.length;
  };
  // Its types allow chunks only for files and streams, but strings are chunked too.
  const settings = { delimiter: ',', newline: '\n', chunkSize: 1024 * 1024, chunk } as unknown as Papa.ParseConfig<
    string[]
  >;
  Papa.parse<string[]>(new TextDecoder().decode(bytes), settings);
  if (fields < rows * columns) throw new Error(`papaparse found ${fields} fields`);
}

const notPacked = (): never => {
  throw new Error('the table is not packed');
};

/** Milliseconds, the ratio to papaparse, and mebibytes beside the file. */
export function tableFigures(repeat: number): Promise<readonly Figure[]> {
  const bytes = tableBytes();
  const [times, ratios, memory]: [number[], number[], number[]] = [[], [], []];
  for (let repetition = 0; repetition <= repeat; repetition += 1) {
    const alone = milliseconds(() => papaparseAlone(bytes));
    const time = milliseconds(() => void parseCsv({ name: 'table.csv', bytes }, {}, notPacked));
    if (repetition === 0) continue; // It only warms up.
    times.push(time);
    ratios.push(time / alone);
  }
  const folder = mkdtempSync(join(tmpdir(), 'orrery-bench-'));
  try {
    const file = join(folder, 'table.csv');
    writeFileSync(file, bytes);
    const reader = fileURLToPath(new URL('table-process.ts', import.meta.url));
    for (let repetition = 0; repetition < repeat; repetition += 1) {
      memory.push(Number(execFileSync(process.execPath, [reader, file], { encoding: 'utf8' })));
    }
  } finally {
    rmSync(folder, { recursive: true });
  }
  const what = `${rows} × ${columns}`;
  return Promise.resolve([
    { name: 'table', what: `${what} read, processor time`, unit: 'ms', digits: 0, spread: spreadOf(times) },
    { name: 'table', what: 'against papaparse alone', unit: '×', digits: 2, spread: spreadOf(ratios) },
    { name: 'table', what: 'most memory beside the file', unit: 'MiB', digits: 0, spread: spreadOf(memory) },
  ]);
}
