/** Finds the columns of a table's files that may say who consents, so that only those need to be read as texts. */
import { columnNamed, type Layout } from '../table/layout.ts';
import { isText, type TableFile } from '../table/table-file.ts';
import type { TableText } from '../table/text.ts';
import { textOfCell } from '../table/typed-table.ts';
import type { TextColumn } from './column-answers.ts';
import { meaningOf } from './consent-columns.ts';
import { datesOf } from './consent-dates.ts';
import { placeDeclarations, type ConsentDeclarations } from './declarations.ts';
import { readRefusal, refusalClue, statesConsent } from './refusals.ts';

/** A column without its cells. */
export type ColumnHead = Omit<TextColumn, 'cells'>;

/** One file of a table. */
export interface SearchedFile {
  readonly name: string;
  readonly layout: Layout;
  readonly rows: Iterable<readonly string[]>;
}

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

/** A clue may begin in one piece of a text and end in the next. None is longer than this. */
const clueCharactersMax = 20;

/** Searching the whole text is many times faster than splitting it into cells, and most texts have no clue. */
function hasClue({ pieces }: TableText): boolean {
  let end = '';
  for (const piece of pieces()) {
    if (refusalClue.test(end + piece)) return true;
    end = piece.slice(-clueCharactersMax);
  }
  return false;
}

/** An open file, for `findConsentColumns`. Cells that cannot hold a refusal are not read. */
export function toSearchedFile(file: TableFile): SearchedFile {
  if (isText(file)) return { ...file, rows: hasClue(file.text) ? textRowsOf(file) : [] };
  const places = file.columns.map(({ type }, place) => (type === 'category' ? place : -1));
  return { ...file, rows: places.some((place) => place >= 0) ? textRowsOf(file, places) : [] };
}

function searchFile(
  { layout: { columns, questions }, rows }: SearchedFile,
  isDeclared: (name: string) => boolean,
): ColumnHead[] {
  const stating = new Set<number>();
  for (const cells of rows) {
    for (let place = 0; place < cells.length; place += 1) {
      const cell = cells[place]!;
      if (stating.has(place) || !refusalClue.test(cell)) continue;
      if (readRefusal(cell) !== undefined || statesConsent(cell)) stating.add(place);
    }
  }
  const heads = columns.map((name, place) => ({ name, question: questions?.[place] }));
  const isNamed = (head: ColumnHead): boolean => meaningOf(head) !== undefined || datesOf(head, true).length > 0;
  return heads.filter((head, place) => stating.has(place) || isNamed(head) || isDeclared(head.name));
}

/**
 * The columns that their names, any of their cells or their owner connect with consent, each in its first spelling.
 * Those that the owner ignores are not among them. Throws `DatasetRefused`.
 */
export function findConsentColumns(files: readonly SearchedFile[], declarations?: ConsentDeclarations): ColumnHead[] {
  const isDeclared = (name: string): boolean =>
    Object.keys(declarations ?? {}).some((declared) => columnNamed(name, [name], declared) === 0);
  const heads: ColumnHead[] = [];
  for (const file of files) {
    // Two columns of one file are two columns, however alike their names are.
    const earlier = heads.map(({ name }) => name);
    heads.push(...searchFile(file, isDeclared).filter(({ name }) => columnNamed(name, earlier, name) < 0));
  }

  const names = heads.map(({ name }) => name);
  const placed = placeDeclarations(files[0]!.name, names, declarations);
  return heads.flatMap((head, place) => {
    const declared = placed.get(place);
    return declared === 'ignore' ? [] : { ...head, declared };
  });
}
