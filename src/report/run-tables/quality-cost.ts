/**
 * Tables that put the quality of a run's result, such as a model's accuracy, beside the bytes that were sent for it.
 */
import { tableOf, type Table } from '../../kernel/text/table.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import { recordsOf } from '../table.ts';
import type { MeasuredTable } from './measures.ts';
import type { Traffic } from './traffic.ts';

export interface QualityCost {
  /** Columns: round, time_s, megabytes, value. One row for each round that was measured. */
  readonly curve: Table;
  /** For readers: when each level was first reached, and the totals. */
  readonly totals: Table;
}

const levels = [0.5, 0.8, 0.9, 0.95];
const bytesPerMegabyte = 1_000_000;

type Point = { readonly round: number; readonly time_s: number; readonly megabytes: number; readonly value: number };

/** Where several nodes measure a round, it has the mean of their values and the time of the last. */
function pointsOf({ table }: MeasuredTable, traffic: Traffic): Point[] {
  const rounds = Map.groupBy(recordsOf(table), ({ round }) => Number(round));
  return Array.from(rounds, ([round, rows]) => {
    const time = Number(rows.at(-1)!['time_s']);
    const value = rows.reduce((sum, row) => sum + Number(row['value']), 0) / rows.length;
    return {
      round,
      time_s: time,
      megabytes: traffic.bytesUntil(Math.round(time * microsPerSecond)) / bytesPerMegabyte,
      value,
    };
  }).sort((a, b) => a.time_s - b.time_s || a.round - b.round);
}

/**
 * `readUntilUs` is given where only a part of the trace was read. The bytes after it are unknown, and the tables end
 * there.
 */
export function qualityCostOf(
  quality: MeasuredTable,
  traffic: Traffic,
  endUs: Micros,
  readUntilUs: Micros | undefined,
): QualityCost {
  const untilUs = readUntilUs ?? endUs;
  const points = pointsOf(quality, traffic).filter(({ time_s: time }) => time <= untilUs / microsPerSecond);
  const { name } = quality.measure;
  const columns = ['when', name, 'round', 'time (s)', 'sent (MB)'];
  const rowOf = (when: string, { value, round, time_s: time, megabytes }: Point) => [
    when,
    Number(value.toFixed(4)),
    round,
    Number(time.toFixed(3)),
    Number(megabytes.toFixed(3)),
  ];
  // A round that passes several levels is listed once, under the highest.
  const firsts = new Map(levels.map((level) => [points.find(({ value }) => value >= level), level]));
  const reached = [...firsts].flatMap(([first, level]) =>
    first === undefined ? [] : [rowOf(`first at ${level} or more`, first)],
  );
  const last = points.toSorted((a, b) => a.round - b.round).at(-1);
  const whole = { time_s: untilUs / microsPerSecond, megabytes: traffic.bytesUntil(untilUs) / bytesPerMegabyte };
  const when = readUntilUs === undefined ? 'at the end' : 'as far as the trace was read';
  return {
    curve: tableOf(['round', 'time_s', 'megabytes', 'value'], points),
    totals: { columns, rows: last === undefined ? [] : [...reached, rowOf(when, { ...last, ...whole })] },
  };
}
