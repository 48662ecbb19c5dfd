/** As much of SQL's lexical structure as is needed to divide a text into statements. */

/** A statement without the comments before it, and without its semicolon. */
export interface Statement {
  readonly text: string;
  /** Where it begins in the whole text. */
  readonly offset: number;
  /** The lines after `COPY … FROM stdin`, as pg_dump writes them. */
  readonly rows?: string;
}

const tokenPattern = [
  /--.*|\/\*/u,
  /\\(?:un)?restrict .*/u,
  /[Ee]'(?:[^'\\]|\\[^]|'')*'|'[^']*'|"[^"]*"/u,
  /(?<tag>\$(?:[A-Za-z_]\w*)?\$)[^]*?\k<tag>/u,
  /\d+\.|[\w$]+|\S/u,
]
  .map(({ source }) => source)
  .join('|');
/** Line comments, and two commands for psql that pg_dump writes. */
const ignoredPattern = /^(?:--|\\.)/u;

export const isCopyIn = (statement: string): boolean => /^copy\b[^]*\bfrom\s+stdin\b/iu.test(statement);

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
  for (const mark of sql.slice(start).matchAll(/\/\*|\*\//gu)) {
    depth += mark[0] === '/*' ? 1 : -1;
    if (depth === 0) return start + mark.index + mark[0].length;
  }
  return undefined;
}

/** The statements of a query or a script. */
export function splitStatements(sql: string): Statement[] {
  const statements: Statement[] = [];
  const tokens = new RegExp(tokenPattern, 'gu');
  let offset: number | undefined;
  let [depth, previous] = [0, ''];

  for (let match = tokens.exec(sql); match !== null; match = tokens.exec(sql)) {
    const token = match[0].toLowerCase();
    const commentEnd = token === '/*' ? findCommentEnd(sql, match.index) : undefined;
    if (commentEnd !== undefined) tokens.lastIndex = commentEnd;
    if (commentEnd !== undefined || ignoredPattern.test(token)) continue;

    depth = depthAfter(depth, token, previous);
    previous = token;
    if (token !== ';') offset ??= match.index;
    if (token !== ';' || depth > 0 || offset === undefined) continue;

    const text = sql.slice(offset, match.index);
    const copied = isCopyIn(text) ? /\r?\n([^]*?)^\\\.$/mu.exec(sql.slice(tokens.lastIndex)) : null;
    statements.push({ text, offset, ...(copied && { rows: copied[1]! }) });
    if (copied !== null) tokens.lastIndex += copied.index + copied[0].length;
    offset = undefined;
  }
  return offset === undefined ? statements : [...statements, { text: sql.slice(offset), offset }];
}

/** The name after the keyword of LISTEN, UNLISTEN, PREPARE or DEALLOCATE. It is empty for `*`. */
export function readName(statement: string): string {
  const [, quoted, plain = ''] = /^\w+\b\s*(?:prepare\s+)?(?:"((?:[^"]|"")+)"|([\p{L}\w$]+))/iu.exec(statement) ?? [];
  return quoted?.replaceAll('""', '"') ?? plain.toLowerCase();
}

export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;
export const quoteText = (text: string): string => `E'${text.replaceAll(/['\\]/gu, '$&$&')}'`;
