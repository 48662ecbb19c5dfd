/** Tells whether a cell such as 1.234 is a fraction or has thousands. */
import type { Row, Separator } from './rows.ts';
import type { ColumnScale } from './scale-check.ts';
import { decimalShownBy, writtenNumber, type Decimal } from './values.ts';

/** A file's decimal mark is decided by this many numbers that have one. */
const decimalVotes = 25;
/** The first number that shows its mark may be a slip. Each further one can make thousands of this many others. */
const groupedPerVoteMax = 20;

const markIn = (cell: string): Decimal => (cell.includes(',') ? 'comma' : 'point');
const otherMark = (mark: Decimal): Decimal => (mark === 'comma' ? 'point' : 'comma');

/** The mark that most of the first numbers show; undefined where none does, or only a stray one. */
export function commonDecimal(rows: Iterable<Row>, columns: readonly number[]): Decimal | undefined {
  if (columns.length === 0) return undefined;
  const votes = { point: 0, comma: 0 };
  const unclear = { point: 0, comma: 0 };
  for (const { fields } of rows) {
    for (const at of columns) {
      const cell = fields[at] ?? '';
      const shown = decimalShownBy(cell);
      if (shown === 'either') unclear[markIn(cell)] += 1;
      else if (shown !== undefined) votes[shown] += 1;
    }
    if (votes.point + votes.comma >= decimalVotes) break;
  }
  if (votes.point + votes.comma === 0) return undefined;
  const mark = votes.comma > votes.point ? 'comma' : 'point';
  const groupedMax = Math.max(1, groupedPerVoteMax * (votes[mark] - 1));
  return unclear[otherMark(mark)] > groupedMax ? undefined : mark;
}

/** Where the decimal mark is unknown, 1.234 is no number, unless commas separate the fields. */
export const isUnclear = (cell: string, separator: Separator): boolean =>
  (separator !== 'comma' || cell.includes(',')) && decimalShownBy(cell) === 'either';

/** All that may decide the mark of a cell under differential privacy. No other row is among it. */
export interface RowEvidence {
  readonly fields: readonly string[];
  /** The places of the row's numbers. */
  readonly numeric: readonly number[];
  readonly separator: Separator;
  readonly scale: ColumnScale | undefined;
  readonly asked: Decimal | undefined;
}

/** The mark that brings a cell nearer to the size of the column's numbers. The two readings differ by a factor of 1000. */
function decimalByScale(cell: string, { mean, deviation }: ColumnScale): Decimal {
  const own = markIn(cell);
  const fraction = writtenNumber(cell, own);
  const thousands = writtenNumber(cell, otherMark(own));
  return fraction * thousands < mean * mean + deviation * deviation ? otherMark(own) : own;
}

/** The mark of one cell, without a look at any other row; undefined if nothing tells. */
export function decimalInRow(
  cell: string,
  { fields, numeric, separator, scale, asked }: RowEvidence,
): Decimal | undefined {
  const own = markIn(cell);
  // This spares most cells the slower test: only a mark before exactly three digits can group thousands.
  if (!/[.,]\d{3}(?!\d)/u.test(cell) && /^[ -~]*$/u.test(cell)) return own;
  const shown = decimalShownBy(cell);
  if (shown !== 'either') return shown ?? own;

  for (const at of numeric) {
    const beside = decimalShownBy(fields[at] ?? '');
    if (beside === 'point' || beside === 'comma') return beside;
  }
  const isUsualFraction = separator === (own === 'point' ? 'comma' : 'semicolon');
  if (isUsualFraction) return own;
  if (scale !== undefined) return decimalByScale(cell, scale);
  return asked ?? (own === 'point' && separator !== 'semicolon' ? own : undefined);
}
