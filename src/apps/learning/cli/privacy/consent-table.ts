/** Reads who has consented, and for which time, from a table or a list of names. */
import { DatasetRefused } from '../../../../ml/data/dataset.ts';
import { columnNamed, layoutOf } from '../../../../ml/data/table/layout.ts';
import { isBlank, rowsOf } from '../../../../ml/data/table/rows.ts';
import { openText } from '../../../../ml/data/table/text.ts';
import { quoted, visibleText } from '../../../../ml/data/table/values.ts';
import { gunzipData } from '../../../../platform/gunzip.ts';
import { readBytes } from './document-files.ts';
import { nameOf, timeOf } from './flag-values.ts';

/** The flags that name the table's columns. */
export type ConsentColumns = { readonly [Name in `${'subject' | 'consent' | 'from' | 'until'}Column`]?: string };

/** What a table says of one person. An empty cell says nothing, since another row of the person may have the value. */
export type Answer = { agrees?: boolean; from?: string; until?: string };

/** The cells of some columns; undefined for a column that is not wanted. */
type Cells = { readonly where: string; readonly cells: readonly (string | undefined)[] };

function readCells(name: string, wanted: readonly [string, ...(string | undefined)[]]): Cells[] {
  const { pieces } = openText({ name, bytes: readBytes(name, 512) }, gunzipData);
  const head = pieces()[Symbol.iterator]().next().value ?? '';
  if (!/[,;\t|][ "]*[^\s,;|"]/u.test(head) && wanted.slice(1).every((column) => column === undefined)) {
    const names = Array.from(rowsOf(name, pieces(), head.includes(';') ? 'semicolon' : 'comma'));
    const header = names.findIndex(({ fields }) => columnNamed(name, fields, wanted[0]) === 0);
    if (header < 0 && wanted[0] !== 'subject') {
      throw new DatasetRefused(name, `there is no column ${quoted(wanted[0])}`);
    }
    const listed = names.slice(header + 1).filter(({ fields }) => !isBlank(fields));
    return listed.map(({ line, fields }) => ({ where: `${name}:${line}`, cells: [visibleText(fields[0]!)] }));
  }

  const { columns, separator, firstLine } = layoutOf(name, pieces, wanted[0]);
  const places = wanted.map((column) => (column === undefined ? undefined : columnNamed(name, columns, column)));
  if (places.includes(-1)) throw new DatasetRefused(name, `there is no column ${quoted(wanted[places.indexOf(-1)]!)}`);
  const found: Cells[] = [];
  for (const { line, fields } of rowsOf(name, pieces(), separator)) {
    if (line < firstLine || isBlank(fields)) continue;
    const where = `${name}:${line}`;
    if (!isBlank(fields.slice(columns.length))) throw new DatasetRefused(where, 'this line has too many cells');
    found.push({ where, cells: places.map((at) => (at === undefined ? undefined : visibleText(fields[at] ?? ''))) });
  }
  return found;
}

function readYesOrNo(where: string, cell: string): boolean {
  if (/^(?:y|yes|true|1(?:[.,]0+)?|ja|wahr|oui|vrai)$/iu.test(cell)) return true;
  if (/^(?:n|no|false|0(?:[.,]0+)?|nein|falsch|non|faux)$/iu.test(cell)) return false;
  throw new DatasetRefused(where, `${quoted(cell)} is neither yes nor no: correct it`);
}

/** Takes the spellings in which day and month cannot be confused. */
function readTime(where: string, cell: string): string {
  const text = cell
    .replace(/^(\d\d?)\.(\d\d?)\.(\d{4})/u, '$3-$2-$1')
    .replace(/^(\d{4})[/.](\d\d?)[/.]/u, '$1-$2-')
    .replaceAll(/\b\d\b/gu, '0$&')
    .replace(
      /[ T](\d\d:\d\d)(:\d\d)?(?:\.\d+)?(?:Z|\+00:00)?$/u,
      (_, minute, second = ':00') => `T${minute}${second}Z`,
    );
  return timeOf(`${where}: the time`, /^\d{4}-/u.test(text) ? text : cell);
}

/** By subject. A row without a person is named, and left out. Throws `DatasetRefused` or `CommandRefused`. */
export function readAnswers(name: string, flags: ConsentColumns, warn: (line: string) => void): Map<string, Answer> {
  const { subjectColumn = 'subject', consentColumn, fromColumn, untilColumn } = flags;
  const answers = new Map<string, Answer>();
  for (const { where, cells } of readCells(name, [subjectColumn, consentColumn, fromColumn, untilColumn])) {
    const [subject, agrees = 'yes', from, until] = cells;
    if (!subject) {
      warn(`warning: ${where} names no person, and is left out.`);
      continue;
    }
    const answer: Answer = {
      ...(agrees ? { agrees: readYesOrNo(where, agrees) } : {}),
      ...(from ? { from: readTime(where, from) } : {}),
      ...(until ? { until: readTime(where, until) } : {}),
    };
    const merged = { ...answer, ...answers.get(nameOf(`${where}: the subject`, subject)) };
    if (Object.entries(answer).some(([key, value]) => merged[key as keyof Answer] !== value)) {
      throw new DatasetRefused(where, `an earlier row of ${subject} states another consent: make them agree`);
    }
    answers.set(subject, merged);
  }
  return answers;
}
