/**
 * Shows statements and rows of any SQL database. There is no parser. So once a statement names something secret, it
 * shows only the values that plainly belong to another column.
 */
import { abridged } from '../../kernel/plain-words.ts';
import { isSecretName } from './credentials.ts';
import { mask, type Masker } from './masker.ts';
import { previewBytes } from './preview.ts';
import { contentBytesMax } from './reading.ts';

/** The parameters of a statement, by position or by name. */
export type SqlParameters = readonly unknown[] | Readonly<Record<string, unknown>>;
/** The columns of a row with their values. */
export type Row = readonly (readonly [column: string, value: unknown])[];

/** So many values of a statement or row, and so many rows of an answer, are shown. */
export const [valuesMax, rowsMax] = [32, 3];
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

/** Whether a statement changes rows. */
export const isChange = (sql: string): boolean => /(?:^|[;()])\s*(?:insert|update|delete|merge|replace)\s/iu.test(sql);

/** For each token, the column that it is compared with, assigned to or inserted into, where that is plain. */
function findColumns(tokens: readonly string[]): (string | undefined)[] {
  let listed: string[] = [];
  let isInValues = false;
  let [depth, position] = [0, 0];

  return tokens.map((token, index) => {
    if (token === '(') depth += 1;
    if (token === ')') depth -= 1;
    if (token === '[') depth += 1;
    if (token === ']') depth -= 1;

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
  const [shown, hidden] = [new Set<string>(), new Set<string>()];
  let [text, copied, anonymous] = ['', 0, 0];

  for (const [place, { 0: token, index }] of matches.entries()) {
    const column = columns[place];
    // In a table of settings, another column says what `value` is.
    const isPublic = column !== undefined && !isSecret(column) && !/^\W?value\W?$/iu.test(column);
    if (isParameter(token)) (isPublic ? shown : hidden).add(token.slice(1) || String((anonymous += 1)));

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
  const matches = [...sql.matchAll(tokenPattern)].filter(([token]) => !/^(?:--|\/\*)/u.test(token));
  const hasSecrets = sql.endsWith('…') || matches.some(([token]) => isSecret(token));
  const { text, shown } = hasSecrets ? maskLiterals(sql, matches) : { text: sql, shown: undefined };

  const entries = Object.entries(parameters);
  const values = entries.slice(0, valuesMax).map(([key, value]) => {
    const isNamed = !Array.isArray(parameters);
    const name = isNamed ? key.replace(/^[$:@]/u, '') : String(Number(key) + 1);
    const isHidden = shown?.has(name) === false || isSecretName(name);
    return (isNamed ? `${name}=` : '') + (isHidden ? mask : describeValue(value, masker));
  });
  if (entries.length > valuesMax) values.push('…');

  return masker.maskText(text.trim()) + (values.length === 0 ? '' : ` [${values.join(', ')}]`);
}

/** The first rows of an answer, such as `(id=1, name='ada') (id=2, name='bo')`. */
export function describeRows(rows: readonly Row[], masker: Masker): string {
  const describeColumn = ([column, value]: Row[number]): string =>
    `${column}=${isSecretName(column) ? mask : describeValue(value, masker)}`;
  const shown = rows.slice(0, rowsMax).map((row) => `(${row.slice(0, valuesMax).map(describeColumn).join(', ')})`);
  return shown.join(' ') + (rows.length > rowsMax ? ' …' : '');
}
