/**
 * Shows statements and rows of any SQL database. There is no parser. So once a statement names something secret, it
 * shows only the values that plainly belong to another column.
 */
import { abridged } from '../../kernel/text/plain-words.ts';
import { isSecretName } from './credentials.ts';
import { mask, type Masker } from './masker.ts';
import { previewBytes } from './preview.ts';
import { contentBytesMax, textOf } from './reading.ts';

/** The parameters of a statement, by position or by name. */
export type SqlParameters = readonly unknown[] | Readonly<Record<string, unknown>>;
/** The columns of a row with their values. */
export type Row = readonly (readonly [column: string, value: unknown])[];

/** At most `valuesMax` values of a statement or row are shown, and at most `rowsMax` rows of an answer. */
export const valuesMax = 32;
export const rowsMax = 3;
const valueLettersMax = 80;

const tokenPattern = new RegExp(
  [
    /--[^\n]*|\/\*[^]*?(?:\*\/|$)/u,
    /[eE]'(?:[^'\\]|\\[^]|'')*'?|[xX]?'(?:[^']|'')*'?/u,
    /(\$(?:[a-zA-Z_]\w*)?\$)[^]*?(?:\1|$)/u,
    /"[^"]*"?|`[^`]*`?|::|[$:@]\w+|\?\d*|\w+|[<>=!]+|\S/u,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gu',
);

const isString = (token: string): boolean => /^(?:[ex]?'|\$\w*\$)/iu.test(token);
const isParameter = (token: string): boolean => /^(?:[$:@]\w+|\?\d*)$/u.test(token);
const isName = (token: string): boolean => /^["`a-z_]/iu.test(token) && !isString(token);
const isSecret = (token: string): boolean =>
  isSecretName(token.replaceAll(/["'`]/gu, '')) || /^(?:crypt|pgp_\w+|identified|rekey)$/iu.test(token);

/** In a table of settings, one column names a setting, and the column `value` holds it. */
const isValueColumn = (column: string): boolean => /^\W?value\W?$/iu.test(column);

/** Whether a value is the name of a secret setting, such as `api_token`. */
function namesSecret(value: unknown): boolean {
  const text = value instanceof Uint8Array ? textOf(value) : value;
  return typeof text === 'string' && /^[\w.-]{1,80}$/u.test(text) && isSecretName(text);
}

/** An INSERT that lists no columns, into a table that usually has credentials. */
const unlistedLogins = /(?:user|session|login|admin)s?["`\]]?\s+values\b/iu;

/** The tokens of a statement, without its comments. */
const tokenize = (sql: string): RegExpExecArray[] =>
  [...sql.matchAll(tokenPattern)].filter(([token]) => !/^(?:--|\/\*)/u.test(token));

/** Whether a statement changes rows. */
export function isChange(sql: string): boolean {
  const tokens = tokenize(abridged(sql, contentBytesMax)).map(([token]) => (isString(token) ? "''" : token));
  return /(?:^|[;()] )(?:insert|update|delete|merge|replace into) /iu.test(tokens.join(' '));
}

/** For each token, the column that it is compared with, assigned to or inserted into, where that is plain. */
function findColumns(tokens: readonly string[]): (string | undefined)[] {
  let listed: string[] = [];
  let isInValues = false;
  let depth = 0;
  let position = 0;

  return tokens.map((token, index) => {
    if (token === '(' || token === '[') depth += 1;
    if (token === ')' || token === ']') depth -= 1;

    if (depth === 0 && token !== ',' && token !== ')') {
      isInValues = /^values$/iu.test(token);
      if (!isInValues) listed = [];
    }
    if (depth === 1 && token === '(') position = 0;
    if (depth === 1 && token === ',') position += 1;
    if (isInValues) return listed[position];
    if (depth === 1 && isName(token)) listed[position] = token;

    const [name = '', operator = ''] = [tokens[index - 2], tokens[index - 1]];
    return isName(name) && /^(?:[<>=!]+|i?like)$/iu.test(operator) ? name : undefined;
  });
}

/** The statement with its secret literals masked, and the numbers or names of the parameters that may be shown. */
function maskLiterals(sql: string, matches: readonly RegExpExecArray[]): { text: string; shown: Set<string> } {
  const columns = findColumns(matches.map(([token]) => token));
  const shown = new Set<string>();
  const hidden = new Set<string>();
  let text = '';
  let copied = 0;
  let highestNumber = 0;

  for (const [place, { 0: token, index }] of matches.entries()) {
    const column = columns[place];
    const isPublic = column !== undefined && !isSecret(column) && !isValueColumn(column);
    if (isParameter(token)) {
      // SQLite gives a bare `?` the number after the highest so far.
      const name = token.slice(1) || String(highestNumber + 1);
      highestNumber = Math.max(highestNumber, Number(name) || 0);
      (isPublic ? shown : hidden).add(name);
    }

    const isLiteral = isString(token) || (column !== undefined && /^\d/u.test(token));
    if (isPublic || !isLiteral) continue;
    text += `${sql.slice(copied, index)}'${mask}'`;
    copied = index + token.length;
  }
  return { text: text + sql.slice(copied), shown: new Set([...shown].filter((name) => !hidden.has(name))) };
}

function describeValue(value: unknown, masker: Masker): string {
  if (value === null || value === undefined) return 'NULL';
  if (typeof value === 'object' && !ArrayBuffer.isView(value)) return '(an object)';

  const text = ArrayBuffer.isView(value)
    ? previewBytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength), masker)
    : masker.maskText(abridged(String(value), contentBytesMax));
  return /^(?:-?[\d.]{1,24}|0x[\da-f…]+ \(\d+ bytes?\))$/u.test(text) ? text : `'${abridged(text, valueLettersMax)}'`;
}

/** Such as `INSERT INTO users (name, password) VALUES ($1, $2) ['ada', ***]`. */
export function describeStatement(given: string, parameters: SqlParameters, masker: Masker): string {
  const sql = abridged(given, contentBytesMax);
  const matches = tokenize(sql);
  const entries = Object.entries(parameters);
  const hasSecrets =
    sql.endsWith('…') ||
    unlistedLogins.test(sql) ||
    matches.some(([token]) => isSecret(token)) ||
    entries.some(([, value]) => namesSecret(value));
  const { text, shown } = hasSecrets ? maskLiterals(sql, matches) : { text: sql, shown: undefined };

  const values = entries.slice(0, valuesMax).map(([key, value]) => {
    const isNamed = !Array.isArray(parameters);
    const name = isNamed ? key.replace(/^[$:@]/u, '') : String(Number(key) + 1);
    const isHidden = shown?.has(name) === false || isSecretName(name);
    return (isNamed ? `${name}=` : '') + (isHidden ? mask : describeValue(value, masker));
  });
  if (entries.length > valuesMax) values.push('…');

  return masker.maskText(text.trim()) + (values.length === 0 ? '' : ` [${values.join(', ')}]`);
}

function describeRow(row: Row, masker: Masker): string {
  const isSecretSetting = row.some(([, value]) => namesSecret(value));
  const columns = row.slice(0, valuesMax).map(([column, value]) => {
    const isHidden = isSecretName(column) || (isSecretSetting && isValueColumn(column));
    return `${column}=${isHidden ? mask : describeValue(value, masker)}`;
  });
  return `(${columns.join(', ')})`;
}

/** The first rows of an answer, such as `(id=1, name='ada') (id=2, name='bo')`. */
export function describeRows(rows: readonly Row[], masker: Masker): string {
  const shown = rows.slice(0, rowsMax).map((row) => describeRow(row, masker));
  return shown.join(' ') + (rows.length > rowsMax ? ' …' : '');
}
