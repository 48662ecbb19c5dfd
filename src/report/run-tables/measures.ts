/** Tables of measures: the recorded values of every number for which scenarios can set bounds. */
import type { SeenObservation } from '../../authoring/actors/system.ts';
import type { Measure } from '../../authoring/protocols/define.ts';
import { namedMeasuresMax, namedValuesIn } from '../../authoring/protocols/named-measures.ts';
import { limits } from '../../kernel/limits.ts';
import type { Scorer } from '../../kernel/properties.ts';
import { tableOf, type TableCell, type Table } from '../../kernel/text/table.ts';
import { numberIn, seconds, type RunReader } from './reading.ts';

/** A measure with its recorded values. */
export interface MeasuredTable {
  readonly measure: Measure;
  /** Columns: round (null where the measure has none), time_s, node, value. */
  readonly table: Table;
}

/** Whether any value of a measure has a round. */
export function countsRounds({ table }: MeasuredTable): boolean {
  const column = table.columns.indexOf('round');
  return table.rows.some((row) => row[column] !== null);
}

export class Measures implements RunReader {
  readonly #byzantine: ReadonlySet<string>;
  readonly #rows = new Map<Measure, Record<string, TableCell>[]>();
  readonly #byKind = new Map<string, Measure[]>();
  readonly #named = new Map<string, Record<string, TableCell>[]>();
  readonly #kept = new Map<Scorer, SeenObservation[]>();

  /** Observations of Byzantine nodes go only to scorers. */
  constructor(measures: Iterable<Measure>, byzantine: ReadonlySet<string>) {
    this.#byzantine = byzantine;
    for (const measure of measures) {
      this.#rows.set(measure, []);
      if (measure.scorer !== undefined && measure.isFinal !== true) this.#kept.set(measure.scorer, []);
      this.#byKind.set(measure.kind, [...(this.#byKind.get(measure.kind) ?? []), measure]);
    }
  }

  observation(observation: SeenObservation): void {
    const { at, node, kind, data } = observation;
    for (const [{ watches }, kept] of this.#kept) {
      if (watches.includes(kind) && kept.length < limits.scoredObservationsMax) kept.push(observation);
    }
    if (this.#byzantine.has(node)) return;
    for (const measure of this.#byKind.get(kind) ?? []) {
      const round = measure.roundField === undefined ? undefined : numberIn(data, measure.roundField);
      for (const [named, value] of namedValuesIn(measure, data)) {
        this.#rowsOfNamed(named).push({ round: round ?? null, time_s: seconds(at), node, value });
      }
      const value = numberIn(data, measure.field);
      if (value === undefined || !Number.isFinite(value)) continue;
      this.#rows.get(measure)!.push({ round: round ?? null, time_s: seconds(at), node, value });
    }
  }

  #rowsOfNamed(measure: Measure): Record<string, TableCell>[] {
    const rows = this.#named.get(measure.name) ?? [];
    if (rows.length === 0 && this.#named.size < namedMeasuresMax) {
      this.#named.set(measure.name, rows);
      this.#rows.set(measure, rows);
    }
    return rows;
  }

  /** Columns: measure, value, unit, meaning. Final measures are left to the tables of their systems. */
  scores(): Table {
    const rows = [...this.#kept].flatMap(([scorer, kept]) => {
      const figures = scorer.score(kept);
      return [...this.#rows.keys()]
        .filter((measure) => measure.scorer === scorer && measure.field in figures)
        .map(({ name, field, unit = '', about }) => ({
          measure: name,
          value: Number(figures[field]!.toFixed(3)),
          unit,
          meaning: about,
        }));
    });
    return tableOf(['measure', 'value', 'unit', 'meaning'], rows);
  }

  /** Measures with at least one value, by name. */
  tables(): MeasuredTable[] {
    return [...this.#rows]
      .filter(([, rows]) => rows.length > 0)
      .map(([measure, rows]) => ({ measure, table: tableOf(['round', 'time_s', 'node', 'value'], rows) }));
  }
}
