/**
 * Contrasts: figures that compare measures, or a cell with its baseline. Both sides of a comparison come from the same
 * seed.
 */
import type { LedgerEntry } from '../results/entry.ts';
import { isFailure } from './conduct.ts';
import { cellText, type Cell } from './grid.ts';
import { figureName, type ChosenMeasure } from './measures/define.ts';
import { crossFitted, estimateOfBest, estimateOfRatio } from './paired.ts';
import type { StudyPlan } from './plan.ts';
import { deviationOf, estimateOf } from './statistics.ts';
import type { CellEstimate } from './summary.ts';
import type { DecodedContrast } from './words.ts';

/** One value for each seed; null where a run failed or has none. */
type Series = readonly (number | null)[];

export const isRatio = ({ over, relative }: DecodedContrast): boolean => over !== undefined || relative === true;

/** The measures under a contrast's `of`. Of several, the contrast takes the greatest. */
export const candidatesOf = ({ of }: DecodedContrast): readonly string[] => (typeof of === 'string' ? [of] : of);

/** A contrast as a column of the tables. */
export function makeContrastColumn(contrast: DecodedContrast, measures: readonly ChosenMeasure[]): ChosenMeasure {
  const unit = isRatio(contrast) ? '' : measures.find(({ column }) => column === candidatesOf(contrast)[0])!.unit;
  return { column: contrast.as, measure: contrast.as, unit, isShare: false, parameters: {} };
}

/** The measures and then the contrasts. */
export const columnsOf = ({ measures, contrasts = [] }: StudyPlan): ChosenMeasure[] => [
  ...measures,
  ...contrasts.map((contrast) => makeContrastColumn(contrast, measures)),
];

/** What a contrast is, as a sentence. */
export function contrastText(contrast: DecodedContrast): string {
  const { as, minus, over, baseline, relative } = contrast;
  const candidates = candidatesOf(contrast);
  const minuend = candidates.length > 1 ? `the greatest of ${candidates.join(', ')}` : candidates[0]!;
  const figure = minus === undefined ? minuend : `${minuend}, less ${minus}`;
  if (baseline === undefined) return `${as} is ${figure}${over === undefined ? '' : `, over ${over}`}.`;
  const where = `its value at ${cellText({ labels: baseline })}`;
  if (relative === true) return `${as} is ${figure}, over ${where}.`;
  return `${as} is ${figure}, less ${where}${over === undefined ? '' : `, over the same difference of ${over}`}.`;
}

const difference = (a: Series, b: Series): Series =>
  a.map((value, seed) => (value === null || b[seed] === null ? null : value - b[seed]!));

/** The figures of a study's runs, by cell and seed. */
export class Figures {
  readonly #plan: StudyPlan;
  readonly #entries: ReadonlyMap<Cell, readonly LedgerEntry[]>;
  readonly #cells: ReadonlyMap<string, Cell>;

  constructor(plan: StudyPlan, entries: ReadonlyMap<Cell, readonly LedgerEntry[]>) {
    this.#plan = plan;
    this.#entries = entries;
    this.#cells = new Map(plan.cells.map((cell) => [cellText(cell), cell]));
  }

  #measured(cell: Cell, column: string): Series {
    const name = figureName(this.#plan.measures.find((measure) => measure.column === column)!);
    return this.#entries.get(cell)!.map((entry) => (isFailure(entry) ? null : (entry.measures[name] ?? null)));
  }

  #baselineOf(cell: Cell, { baseline }: DecodedContrast): Cell {
    return this.#cells.get(cellText({ labels: { ...cell.labels, ...baseline } }))!;
  }

  /** The series of the candidates that the cell has, and then that of the divisor, if there is one. */
  #seriesOf(cell: Cell, contrast: DecodedContrast): Series[] {
    const { minus, over, baseline, relative } = contrast;
    const base = this.#baselineOf(cell, contrast);
    const figureOf =
      (column: string) =>
      (at: Cell): Series =>
        minus === undefined
          ? this.#measured(at, column)
          : difference(this.#measured(at, column), this.#measured(at, minus));
    const changeOf = (figure: (at: Cell) => Series): Series =>
      baseline === undefined ? figure(cell) : difference(figure(cell), figure(base));
    const figures = candidatesOf(contrast).map(figureOf);
    if (relative === true) return [figures[0]!(cell), figures[0]!(base)];
    if (over !== undefined) return [changeOf(figures[0]!), changeOf((at) => this.#measured(at, over))];
    const all = figures.map(changeOf);
    const present = all.filter((series) => series.some((value) => value !== null));
    return present.length > 0 ? present : all;
  }

  estimate(cell: Cell, contrast: DecodedContrast, measure: ChosenMeasure): CellEstimate {
    const base = this.#baselineOf(cell, contrast);
    // At the baseline, a ratio of two differences is 0 / 0.
    if (contrast.over !== undefined && contrast.baseline !== undefined && base === cell) {
      return { cell, measure, estimate: estimateOf([]), missing: 0, failed: 0 };
    }
    const series = this.#seriesOf(cell, contrast);
    const whole = series.map((one) =>
      one.filter((_, seed): _ is number => series.every((other) => other[seed] !== null)),
    );
    const estimate = isRatio(contrast) ? estimateOfRatio(whole[0]!, whole[1]!) : estimateOfBest(whole);
    const failed = this.#entries
      .get(cell)!
      .filter((entry, seed) => isFailure(entry) || isFailure(this.#entries.get(base)![seed]!)).length;
    const deviation = series.length === 1 && { deviation: deviationOf(whole[0]!) };
    return { cell, measure, estimate, ...deviation, missing: this.#plan.seeds.length - estimate.n - failed, failed };
  }

  /** The measures that a contrast compares, each with the runs of the cell and of its baseline. */
  listSources(cell: Cell, contrast: DecodedContrast): { measure: ChosenMeasure; runs: readonly LedgerEntry[] }[] {
    const columns = new Set([...candidatesOf(contrast), contrast.minus, contrast.over]);
    const runs = [cell, this.#baselineOf(cell, contrast)].flatMap((one) => this.#entries.get(one)!);
    return this.#plan.measures.filter(({ column }) => columns.has(column)).map((measure) => ({ measure, runs }));
  }

  /** The values of a measure, or of a contrast that is no ratio; undefined unless every seed has one. */
  valuesOf(cell: Cell, column: string): readonly number[] | undefined {
    const contrast = this.#plan.contrasts?.find(({ as }) => as === column);
    const series = contrast === undefined ? [this.#measured(cell, column)] : this.#seriesOf(cell, contrast);
    return series.every((one): one is readonly number[] => !one.includes(null)) ? crossFitted(series) : undefined;
  }
}
