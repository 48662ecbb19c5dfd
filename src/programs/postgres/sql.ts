/**
 * As much of SQL's lexical structure as is needed to divide a text into statements.
 *
 * A token may have many megabytes. V8 needs stack for each repetition of a group, and with the flag `u` also for each
 * repetition of a character. So patterns for SQL have neither.
 */

/** A statement without the comments before it, and without its semicolon. */
export interface Statement {
  readonly text: string;
  /** Where it begins in the whole text. */
  readonly offset: number;
  /** The lines after `COPY … FROM stdin`, as pg_dump writes them. */
  readonly rows?: string;
}

/** A token, or only the opening of a block comment, or of something in quotes. */
const tokenPattern = [
  /--.*|\/\*/,
  /\\(?:(?:un)?restrict|c|connect|encoding) .*/,
  /[Ee]?'|"/,
  /\$(?:[A-Za-z_\x80-\uffff][\w\x80-\uffff]*)?\$/,
  /\d+\.|[\w$\xa1-\ufefe]+|\S/,
]
  .map(({ source }) => source)
  .join('|');
/** Line comments, and two commands for psql that pg_dump writes. */
const ignoredPattern = /^(?:--|\\(?:un)?restrict)/u;

export const isCopyIn = (statement: string): boolean => /^copy\b[^]*\bfrom\s+stdin\b/i.test(statement);

/** A semicolon ends no statement inside parentheses, or inside BEGIN ATOMIC … END. */
function depthAfter(depth: number, token: string, previous: string): number {
  const isColumnName = (previous === '.' || previous === 'as') && (token === 'case' || token === 'end');
  if (isColumnName) return depth;
  if (token === '(' || token === 'case' || (token === 'atomic' && previous === 'begin')) return depth + 1;
  return token === ')' || token === 'end' ? Math.max(0, depth - 1) : depth;
}

/** The offset after the block comment that begins at `start`, if it ends. Such comments nest. */
function findCommentEnd(sql: string, start: number): number | undefined {
  let depth = 0;
  for (let offset = start; offset < sql.length; offset += 1) {
    const opens = sql[offset] === '/' && sql[offset + 1] === '*';
    const closes = sql[offset] === '*' && sql[offset + 1] === '/';
    if (!opens && !closes) continue;
    offset += 1;
    depth += opens ? 1 : -1;
    if (depth === 0) return offset + 1;
  }
  return undefined;
}

/** The offset after a string or quoted name whose contents begin at `start`, if it ends. */
function findQuoteEnd(sql: string, start: number, quote: string, hasEscapes = false): number | undefined {
  for (let offset = start; offset < sql.length; offset += 1) {
    const isQuote = sql[offset] === quote;
    if (isQuote && sql[offset + 1] !== quote) return offset + 1;
    if (isQuote || (hasEscapes && sql[offset] === '\\')) offset += 1;
  }
  return undefined;
}

/** The offset after the token that `match` is or opens, if it ends. */
function findTokenEnd(sql: string, { 0: opening, index }: RegExpExecArray): number | undefined {
  const start = index + opening.length;
  if (opening === '/*') return findCommentEnd(sql, index);
  if (opening === "'" || opening === '"') return findQuoteEnd(sql, start, opening);
  if (opening === "E'" || opening === "e'") return findQuoteEnd(sql, start, "'", true);
  if (opening[0] !== '$' || !/^\$(?!\d).*\$$/.test(opening)) return start;
  const closing = sql.indexOf(opening, start);
  return closing < 0 ? undefined : closing + opening.length;
}

/** The lines after that of a COPY, up to the line `\.`, and the offset after it. */
function readRows(sql: string, start: number): { rows: string; end: number } | undefined {
  const first = sql.indexOf('\n', start) + 1;
  const length = first === 0 ? -1 : sql.slice(first).search(/^\\\.$/m);
  return length < 0 ? undefined : { rows: sql.slice(first, first + length), end: first + length + 2 };
}

/** The statements of a query or a script. */
export function splitStatements(sql: string): Statement[] {
  const statements: Statement[] = [];
  const tokens = new RegExp(tokenPattern, 'g');
  let offset: number | undefined;
  let depth = 0;
  let previous = '';
  let mayHaveRows: boolean = true;

  for (let match = tokens.exec(sql); match !== null; match = tokens.exec(sql)) {
    const token = match[0].toLowerCase();
    const end = findTokenEnd(sql, match);
    // A token without an end takes the rest, for PostgreSQL to refuse.
    tokens.lastIndex = end ?? sql.length;
    if ((token === '/*' && end !== undefined) || ignoredPattern.test(token)) continue;
    if (offset === undefined && /^\\./.test(token)) {
      // A command for psql ends with its line.
      statements.push({ text: match[0], offset: match.index });
      continue;
    }

    depth = depthAfter(depth, token, previous);
    previous = token;
    if (token !== ';') offset ??= match.index;
    if (token !== ';' || depth > 0 || offset === undefined) continue;

    const text = sql.slice(offset, match.index);
    const isCopy = mayHaveRows && isCopyIn(text);
    const copied = isCopy ? readRows(sql, tokens.lastIndex) : undefined;
    statements.push({ text, offset, ...(copied && { rows: copied.rows }) });
    if (copied !== undefined) tokens.lastIndex = copied.end;
    else if (isCopy) mayHaveRows = false;
    offset = undefined;
  }
  return offset === undefined ? statements : [...statements, { text: sql.slice(offset), offset }];
}

/** The name after the keyword of LISTEN, UNLISTEN, PREPARE or DEALLOCATE. It is empty for `*`. */
export function readName(statement: string): string {
  const rest = statement.replace(/^\w+\s*(?:prepare\s+)?/i, '');
  if (!rest.startsWith('"')) return /^[\w$\x80-\uffff]*/.exec(rest)![0].toLowerCase();
  return rest
    .slice(1, (findQuoteEnd(rest, 1, '"') ?? 1) - 1)
    .split('""')
    .join('"');
}

/** Whether a name is not that of a database which every cluster has. */
export const isOwnDatabase = (name: string): boolean => !['', 'postgres', 'template0', 'template1'].includes(name);

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const quoteText = (text: string): string => `E'${text.replaceAll(/['\\]/gu, '$&$&')}'`;
