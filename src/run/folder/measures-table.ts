/**
 * measures.csv: the numbers of a run by round, as comma-separated values (RFC 4180, LF line ends).
 *
 * The columns are round, at (µs), node, and one for each measure. Values of one round share a line as long as they are
 * consecutive; a cell that is already taken, or another round, begins a new line, so that nothing is averaged or thrown
 * away and only one line is ever held. The columns of named measures come last, and are added when the run ends.
 */
import { readFileSync } from 'node:fs';
import { namedMeasuresMax, namedValuesIn } from '../../authoring/protocols/named-measures.ts';
import type { MeasureSource } from '../../judge/measures.ts';
import type { Observation } from '../../kernel/properties.ts';
import { formatCsvRow } from '../../kernel/text/csv.ts';
import { toNearestNumber } from '../../kernel/values/rich-values.ts';
import { BatchFile } from '../../platform/batch-file.ts';
import { replaceFile } from '../../platform/whole-file.ts';
import type { PartOfFile } from './progress-file.ts';

interface Row {
  readonly round: number | undefined;
  at: number;
  readonly nodes: Set<string>;
  readonly cells: (number | undefined)[];
}

export class MeasuresTable {
  readonly #file: BatchFile;
  readonly #columns: number;
  readonly #columnsByKind = new Map<string, { readonly measure: MeasureSource; readonly column: number }[]>();
  /** The columns of named measures, and their cells by line. */
  readonly #namedColumns = new Map<string, number>();
  readonly #namedCells = new Map<number, Row['cells']>();
  #lines = 1;
  #row: Row | undefined;

  constructor(path: string, measures: readonly MeasureSource[]) {
    this.#file = new BatchFile(path);
    this.#columns = measures.length;
    measures.forEach((measure, column) => {
      const columns = this.#columnsByKind.get(measure.kind) ?? [];
      columns.push({ measure, column });
      this.#columnsByKind.set(measure.kind, columns);
    });
    this.#file.appendText(`${formatCsvRow(['round', 'at', 'node', ...measures.map(({ name }) => name)])}\n`);
  }

  /** Takes an observation; adversaries' numbers and kinds that carry no measure are skipped. */
  observe(observation: Observation): void {
    const columns = this.#columnsByKind.get(observation.kind);
    if (columns === undefined || !observation.honest) return;
    for (const { measure, column } of columns) {
      const value = toNearestNumber(observation.data[measure.field]);
      const counted = measure.roundField === undefined ? undefined : observation.data[measure.roundField];
      const round = typeof counted === 'number' ? counted : undefined;
      if (typeof value === 'number') this.#place(observation, column, value, round);
      for (const [{ name }, named] of namedValuesIn(measure, observation.data)) {
        const added = this.#namedColumn(name);
        if (added !== undefined) this.#place(observation, added, named, round);
      }
    }
  }

  #namedColumn(name: string): number | undefined {
    const known = this.#namedColumns;
    if (!known.has(name) && known.size < namedMeasuresMax) known.set(name, this.#columns + known.size);
    return known.get(name);
  }

  #addNamedColumns(): void {
    const names = [...this.#namedColumns.keys()];
    const lines = readFileSync(this.#file.path, 'utf8').split('\n').slice(0, -1);
    const widened = lines.map((line, at) => {
      const cells = names.map((name, column) => (at === 0 ? name : this.#namedCells.get(at)?.[column]));
      return `${line},${formatCsvRow(cells)}\n`;
    });
    replaceFile(this.#file.path, widened.join(''));
    this.#namedColumns.clear();
  }

  #place(observation: Observation, column: number, value: number, round: number | undefined): void {
    const row = this.#row;
    const fits = row !== undefined && row.round === round && row.cells[column] === undefined;
    const sameMoment = row !== undefined && row.at === observation.at && row.nodes.has(observation.node);
    // Without a round, only values from the same node and the same time share a row.
    if (!fits || (round === undefined && !sameMoment)) {
      this.#writeRow();
      this.#row = { round, at: observation.at, nodes: new Set(), cells: Array.from({ length: this.#columns }) };
    }
    this.#row!.at = observation.at;
    this.#row!.nodes.add(observation.node);
    this.#row!.cells[column] = value;
  }

  #writeRow(): void {
    if (this.#row === undefined) return;
    const named = this.#row.cells.slice(this.#columns);
    if (named.length > 0) this.#namedCells.set(this.#lines, named);
    this.#lines += 1;
    this.#file.appendText(lineOf(this.#row, this.#columns));
    this.#row = undefined;
  }

  /** The part of the file that is readable so far, with the unfinished row. */
  soFar(): PartOfFile {
    return { bytes: this.#file.flush(), ending: Buffer.from(lineOf(this.#row, this.#columns)) };
  }

  close(): void {
    this.#writeRow();
    this.#file.close();
    if (this.#namedColumns.size > 0) this.#addNamedColumns();
  }

  abandon(): void {
    this.#file.abandon();
  }
}

function lineOf(row: Row | undefined, columns: number): string {
  if (row === undefined) return '';
  const cells = [row.round, row.at, [...row.nodes].join(' '), ...row.cells.slice(0, columns)];
  return `${formatCsvRow(cells)}\n`;
}
