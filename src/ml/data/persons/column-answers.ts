/**
 * Reads the consent answers in one column. It uses the owner's declaration, the legend in the column's name, and the
 * known words for yes and no.
 */
import { abridged, counted } from '../../../kernel/text/plain-words.ts';
import { visibleText } from '../table/values.ts';
import { foldCell, readYesOrNo, splitLegend, type Answer } from './answers.ts';
import type { DeclaredAnswers, DeclaredColumn } from './declarations.ts';

/** The cells of a column, one for each row. A cell is undefined if the file of its row lacks the column. */
export interface TextColumn {
  readonly name: string;
  readonly cells: readonly (string | undefined)[];
  /** The text of the question, where an export has it in a second header row. */
  readonly question?: string | undefined;
  readonly declared?: DeclaredColumn | undefined;
}

/**
 * Reads from one cell whether a person consents. It returns undefined for a cell that says nothing and requires no
 * consent.
 */
export type AnswerReader = (cell: string) => Answer | undefined;

/** Whether the person of each row consents. */
export type RowAnswers = readonly (Answer | undefined)[];

/** The different cells of a column in their order, how many rows have each, and for each row the index of its cell. */
interface CellIndex {
  readonly distinct: readonly (string | undefined)[];
  readonly counts: readonly number[];
  readonly codes: Uint32Array;
}

/** A column is judged in several passes. An index lasts as long as its cells. */
const indices = new WeakMap<TextColumn['cells'], CellIndex>();

function indexCells(cells: TextColumn['cells']): CellIndex {
  const known = indices.get(cells);
  if (known !== undefined) return known;

  const codeOf = new Map<string | undefined, number>();
  const counts: number[] = [];
  const codes = new Uint32Array(cells.length);
  for (let row = 0; row < cells.length; row += 1) {
    let code = codeOf.get(cells[row]);
    if (code === undefined) codeOf.set(cells[row], (code = counts.push(0) - 1));
    codes[row] = code;
    counts[code]! += 1;
  }
  const index = { distinct: [...codeOf.keys()], counts, codes };
  indices.set(cells, index);
  return index;
}

/** The different texts of a column that are not blank. */
export function distinctCellsOf({ cells }: TextColumn): string[] {
  return indexCells(cells).distinct.flatMap((cell) =>
    cell === undefined || readYesOrNo(cell) === 'blank' ? [] : visibleText(cell),
  );
}

/** How many rows have a cell that passes a test. The test runs once for each different cell. */
export function countCells({ cells }: TextColumn, isCounted: (cell: string) => boolean): number {
  const { distinct, counts } = indexCells(cells);
  return distinct.reduce(
    (count, cell, code) => (cell !== undefined && isCounted(visibleText(cell)) ? count + counts[code]! : count),
    0,
  );
}

/** The form in which answers are compared. It drops trailing zeros, because programs write the code 2 also as 2.0. */
const keyOf = (answer: unknown): string => foldCell(String(answer)).replace(/^(\d+)[.,]0+$/u, '$1');

/** The answer that the owner has declared for a cell's text. If it is declared as both, the no wins. */
export function readDeclared({ declared }: TextColumn, cell: string): 'yes' | 'no' | undefined {
  const key = keyOf(cell);
  return (['no', 'yes'] as const).find((answer) =>
    declared?.[answer]?.some((declaredText) => keyOf(declaredText) === key),
  );
}

/**
 * Whether the declaration contradicts the usual reading. If the owner declares "no" or 2 as a consent, then "yes" or 1
 * may not be a consent.
 */
function contradicts({ yes = [], no = [] }: DeclaredAnswers, read: AnswerReader): boolean {
  const isUnusualYes = (key: string): boolean => read(key) === 'no' || (/^\d+$/u.test(key) && read(key) !== 'yes');
  return yes.map(keyOf).some(isUnusualYes) || no.map(keyOf).some((key) => read(key) === 'yes');
}

/** Reads each cell by itself, so that one person's answer never changes how another person's answer is read. */
export function readRows(column: TextColumn, read: AnswerReader): RowAnswers {
  const { words } = splitLegend(column.question ?? column.name);
  const readCoded: AnswerReader = (cell) => read(words.get(keyOf(cell)) ?? cell);
  const isContradicted = contradicts(column.declared ?? {}, readCoded);
  const readCell: AnswerReader = (cell) => {
    const usualAnswer = readCoded(cell);
    return readDeclared(column, cell) ?? (usualAnswer === 'yes' && isContradicted ? 'unknown' : usualAnswer);
  };
  const { distinct, codes } = indexCells(column.cells);
  const answers = distinct.map((cell) => (cell === undefined ? cell : readCell(cell)));
  return column.cells.map((_, row) => answers[codes[row]!]);
}

/** Cells that Orrery cannot read, each with the number of persons who have it. The most frequent comes first. */
export type UnknownAnswers = readonly (readonly [answer: string, persons: number])[];

/** Counts the persons with each unreadable answer. `persons` has the person's id for each row. */
export function countUnknown({ cells }: TextColumn, answers: RowAnswers, persons: readonly string[]): UnknownAnswers {
  if (!answers.includes('unknown')) return [];
  const rows = [...answers.keys()].filter((row) => answers[row] === 'unknown');
  const byAnswer = Map.groupBy(rows, (row) => visibleText(cells[row]!));
  const countPersons = (answerRows: readonly number[]): number => new Set(answerRows.map((row) => persons[row])).size;
  const counts = Array.from(byAnswer, ([answer, answerRows]) => [answer, countPersons(answerRows)] as const);
  return counts.sort(([, a], [, b]) => b - a);
}

const listedAnswersMax = 20;
/** The options of a form may differ only near their end, so a listed answer may be longer than other quoted cells. */
const answerCharactersMax = 200;

/**
 * Lists unknown answers as in `"Sure" (40 persons), "Nope" (20 persons)`. It quotes cells, so only the table's owner
 * may see it.
 */
export function listUnknown(unknown: UnknownAnswers, unit: 'person' | 'row' = 'person'): string {
  const listed = unknown
    .slice(0, listedAnswersMax)
    .map(([answer, persons]) => `${JSON.stringify(abridged(answer, answerCharactersMax))} (${counted(persons, unit)})`);
  const unlistedCount = unknown.length - listed.length;
  return listed.join(', ') + (unlistedCount > 0 ? ` and ${unlistedCount} more` : '');
}

/** Whether a column has the codes 1 and 2 without an explanation. Forms use either code for a yes. */
export function hasUnclearCodes(column: TextColumn, unknown: UnknownAnswers): boolean {
  const keys = new Set(distinctCellsOf(column).map(keyOf));
  const isOneExplained = readDeclared(column, '1') !== undefined || keys.has('0');
  return keys.has('1') && !isOneExplained && unknown.some(([answer]) => keyOf(answer) === '2');
}
