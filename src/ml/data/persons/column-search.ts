/** Finds the columns of a table's files that may say who consents, so that only those need to be read as texts. */
import { columnNamed, type Layout } from '../table/layout.ts';
import { isText, type TableFile, type TextFile } from '../table/table-file.ts';
import { textOfCell, type TypedColumn } from '../table/typed-table.ts';
import { visibleText } from '../table/values.ts';
import type { TextColumn } from './column-answers.ts';
import { meaningOf } from './consent-columns.ts';
import { datesOf } from './consent-dates.ts';
import { placeDeclarations, type ConsentDeclarations } from './declarations.ts';
import { isNamedForPersons } from './person-column.ts';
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

/**
 * Searching the whole text is many times faster than splitting it into cells, and most texts have no clue below their
 * header.
 */
function hasClue({ text, layout, ownColumns, records }: TextFile): boolean {
  // The keys of a partition are in every row, and not in the text.
  const [first] = ownColumns < layout.columns.length ? records() : [];
  if (first?.fields.slice(ownColumns).some((key) => refusalClue.test(key)) === true) return true;

  let linesAbove = layout.firstLine - 1;
  let end = '';
  for (const piece of text.pieces()) {
    let start = 0;
    while (linesAbove > 0 && piece.includes('\n', start)) {
      start = piece.indexOf('\n', start) + 1;
      linesAbove -= 1;
    }
    const below = piece.slice(start);
    if (refusalClue.test(below) || refusalClue.test(end + below.slice(0, clueCharactersMax))) return true;
    end = below.slice(-clueCharactersMax);
  }
  return false;
}

/** An open file, for `findConsentColumns`. Cells that cannot hold a refusal are not read. */
export function toSearchedFile(file: TableFile): SearchedFile {
  if (isText(file)) return { ...file, rows: hasClue(file) ? textRowsOf(file) : [] };
  const places = file.columns.map(({ type }, place) => (type === 'category' ? place : -1));
  return { ...file, rows: places.some((place) => place >= 0) ? textRowsOf(file, places) : [] };
}

const speaksOfConsent = (cell: string): boolean =>
  refusalClue.test(cell) && (readRefusal(cell) !== undefined || statesConsent(cell));
/** Whether a column's header connects it with a consent or with its dates. */
export const isNamedForConsent = (head: ColumnHead): boolean =>
  meaningOf(head) !== undefined || datesOf(head, { hasConsents: true }).length > 0;

/** Whether the search for persons or for consent will read the column of this name, whatever its cells are. */
export const isNamedForScreening = (name: string): boolean => isNamedForPersons(name) || isNamedForConsent({ name });

/** Whether the search for persons or for consent may need a typed column, even if the training does not use it. */
export function mayConcernPersons({ name, type, cellAt, filledRows }: TypedColumn, rows: number): boolean {
  if (isNamedForScreening(visibleText(name))) return true;
  if (type !== 'category') return false;
  for (let at = 0; at < (filledRows?.length ?? rows); at += 1) {
    if (speaksOfConsent(String(cellAt(filledRows?.[at] ?? at) ?? ''))) return true;
  }
  return false;
}

function searchFile(
  { layout: { columns, questions }, rows }: SearchedFile,
  isDeclared: (name: string) => boolean,
): ColumnHead[] {
  const heads = columns.map((name, place) => ({ name, question: questions?.[place] }));
  const isFound = heads.map((head) => isNamedForConsent(head) || isDeclared(head.name));
  for (const cells of rows) {
    for (let place = 0; place < heads.length; place += 1) isFound[place] ||= speaksOfConsent(cells[place] ?? '');
  }
  return heads.filter((_, place) => isFound[place]);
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
