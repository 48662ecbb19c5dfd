/** Finds the columns of a table's files that may say who consents, so that only those need to be read as texts. */
import { columnNamed, type Layout } from '../table/layout.ts';
import { isText, type TableFile } from '../table/table-file.ts';
import { textOfCell } from '../table/typed-table.ts';
import type { TextColumn } from './column-answers.ts';
import { meaningOf, statesAgreement } from './consent-columns.ts';
import { placeDeclarations, type ConsentDeclarations } from './declarations.ts';

/** A column without its cells. */
export type ColumnHead = Omit<TextColumn, 'cells'>;

/** One file of a table. `rows` are read only as far as the search needs them. */
export interface SearchedFile {
  readonly name: string;
  readonly layout: Layout;
  readonly rows: Iterable<readonly string[]>;
}

/** In this many rows of each file, a cell such as "I consent" or "I agree" is noticed under any name. */
const searchedRowsMax = 100;

/** The cells of each row as texts; only those at `places` if they are given. Throws `DatasetRefused`. */
export function* textRowsOf(file: TableFile, places?: readonly number[]): Generator<readonly string[]> {
  if (isText(file)) {
    for (const { fields } of file.records()) yield places?.map((place) => fields[place] ?? '') ?? fields;
    return;
  }
  const columns = places?.map((place) => file.columns[place]) ?? file.columns;
  for (let row = 0; row < file.rows; row += 1) {
    yield columns.map((column) => {
      const cell = column?.cellAt(row) ?? null;
      return cell === null ? '' : textOfCell(cell, column!);
    });
  }
}

/** An open file, for `findConsentColumns`. */
export const toSearchedFile = (file: TableFile): SearchedFile => ({ ...file, rows: textRowsOf(file) });

function searchFile({ layout: { columns, questions }, rows }: SearchedFile): ColumnHead[] {
  const stating = new Set<number>();
  let searched = 0;
  for (const cells of rows) {
    for (const [place, cell] of cells.entries()) if (statesAgreement(cell)) stating.add(place);
    searched += 1;
    if (searched === searchedRowsMax) break;
  }
  const heads = columns.map((name, place) => ({ name, question: questions?.[place] }));
  return heads.filter((head, place) => stating.has(place) || meaningOf(head) !== undefined);
}

/**
 * The columns that their names, their first cells or their owner connect with consent, each in its first spelling.
 * Those that the owner ignores are not among them. Throws `DatasetRefused`.
 */
export function findConsentColumns(files: readonly SearchedFile[], declarations?: ConsentDeclarations): ColumnHead[] {
  const found = files.flatMap(searchFile);
  const isDeclared = (name: string): boolean =>
    Object.keys(declarations ?? {}).some((declared) => columnNamed(name, [name], declared) === 0);
  const declaredNames = files.flatMap(({ layout }) => layout.columns.filter(isDeclared));

  const heads: ColumnHead[] = [];
  const names: string[] = [];
  for (const head of [...found, ...declaredNames.map((name) => ({ name }))]) {
    if (columnNamed(head.name, names, head.name) >= 0) continue;
    heads.push(head);
    names.push(head.name);
  }

  const placed = placeDeclarations(files[0]!.name, names, declarations);
  return heads.flatMap((head, place) => {
    const declared = placed.get(place);
    return declared === 'ignore' ? [] : { ...head, declared };
  });
}
