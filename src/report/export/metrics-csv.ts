/** Exports the numbers that nodes record in each round as CSV: a line for each observation, in the order of time. */
import type { TableCell } from '../../kernel/text/table.ts';
import { roundIn } from '../run-tables/node-metrics.ts';
import { numberIn, seconds } from '../run-tables/reading.ts';
import { csvOf } from '../table.ts';
import type { RunNumbers } from './run-about.ts';

const rowsPerPiece = 4_096;

export function* metricsCsv({ about, metrics, observations }: RunNumbers): Generator<Uint8Array, void, undefined> {
  const fields = [...new Set(metrics.flatMap((one) => one.fields))];
  const columns = ['round', 'time_s', 'node', 'byzantine', ...fields];
  const head = csvOf({ columns, rows: [] });
  const rows: TableCell[][] = [];
  const takeRows = (): Uint8Array => Buffer.from(csvOf({ columns, rows: rows.splice(0) }).slice(head.length));
  yield Buffer.from(head);
  for (const { at, node, kind, data } of observations) {
    const source = metrics.find(({ definition }) => definition.kind === kind);
    const round = source === undefined ? undefined : roundIn(data, source.definition.roundField);
    if (round === undefined) continue;
    rows.push([
      round,
      seconds(at),
      node,
      about.byzantine.has(node),
      ...fields.map((field) => numberIn(data, field) ?? null),
    ]);
    if (rows.length === rowsPerPiece) yield takeRows();
  }
  yield takeRows();
}
