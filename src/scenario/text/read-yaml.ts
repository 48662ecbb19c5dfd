/**
 * Parses YAML, and retries with corrections for common typing mistakes.
 *
 * A valid text is parsed once. Otherwise typed-lines.ts proposes corrections for the lines at the first error, and a
 * correction is kept if the parser gets further with it. Lines keep their numbers. Nothing here knows what a key means.
 */
import { isAlias, isScalar, LineCounter, parseDocument, visit, type Document, type Node } from 'yaml';
import { mendings, withoutTabs, type LineFault, type Mending } from './typed-lines.ts';

interface Fault extends LineFault {
  readonly message: string;
  /** The text of the line. */
  readonly text: string;
}

interface Read {
  readonly document: Document.Parsed;
  /** The text that was parsed, and its lines. */
  readonly source: string;
  readonly lines: LineCounter;
  readonly fault?: Fault;
}

/** A parsed text, or its first error. */
export interface YamlRead extends Omit<Read, 'fault'> {
  readonly problem?: { readonly line: number; readonly column: number; readonly words: string };
}

/** Parses a text. An unambiguous typing mistake is corrected. Any other mistake is reported with a suggestion. */
export function readYaml(text: string): YamlRead {
  let read = readOnce(text);
  if (read.fault === undefined) return read;
  // Accept the line ends of old Macs, and a trailing `---` after the only document.
  if (/\r(?!\n)/u.test(text)) read = readOnce(text.replaceAll(/\r\n?/gu, '\n'));
  if (read.fault?.code === 'MULTIPLE_DOCS') {
    const singleDocument = read.source.replace(/(?<=\n)---[ \t]*(?:#.*)?\r?\n?(?:\s|#.*|---|\.\.\.)*$/u, '');
    if (singleDocument !== read.source) read = readOnce(singleDocument);
  }
  if (read.fault === undefined) return read;
  if (read.fault.code === 'MULTIPLE_DOCS' || text.length > typedCharactersMax) return withProblem(read, read.fault);
  const mended = new Mender(read.source).mend();
  if (mended.fault !== undefined) return withProblem(read, mended.fault, mended.mending);
  const whole = readOnce(mended.lines.join('\n'));
  return whole.fault === undefined ? whole : withProblem(read, read.fault);
}

function withProblem(read: Read, fault: Fault, mending?: Mending): YamlRead {
  const { line, column } = fault;
  return { ...read, problem: { line, column, words: faultWords(fault, mending) } };
}

function readOnce(source: string): Read {
  const lines = new LineCounter();
  const document = parseDocument(source, {
    lineCounter: lines,
    uniqueKeys: false,
    prettyErrors: false,
    version: '1.2',
  });
  const failure = document.errors[0] ?? document.warnings[0];
  const found =
    failure === undefined
      ? misreadNode(document, source)
      : { ...failure, message: failure.message, offset: failure.pos[0] };
  if (found === undefined) return { document, source, lines };
  const { line, col } = lines.linePos(found.offset);
  const place = {
    line: Math.max(line, 1),
    column: Math.max(col, 1),
    text: source.split('\n')[Math.max(line, 1) - 1] ?? '',
  };
  return { document, source, lines, fault: { code: found.code, message: found.message, ...place } };
}

/** A longer text is probably generated, so its errors are reported in the parser's own words. */
const typedCharactersMax = 262_144;
/** The most characters that are parsed while corrections are tried. This is enough for a few hundred typos. */
const triedCharactersMax = 500_000;
/** Lines that are parsed together at first. */
const windowLines = 20;
/** Matches a key at the left margin. The rest of a file can be parsed by itself from such a line. */
const topKey = /^[\p{L}_][\p{L}\p{N}_-]*:(?: |$)/u;

interface Mended {
  readonly lines: readonly string[];
  /** The error that remains, and a suggested correction. */
  readonly fault?: Fault;
  readonly mending?: Mending | undefined;
}

/**
 * Corrects a text error by error. Each try parses the lines around the error alone, since a text full of errors is slow
 * to parse.
 */
class Mender {
  #lines: readonly string[];
  #charactersLeft = triedCharactersMax;

  constructor(text: string) {
    this.#lines = withoutTabs(text.split('\n'));
  }

  mend(): Mended {
    let begin = 0;
    for (;;) {
      const found = this.#nextFault(this.#lines, begin);
      if (found === undefined) return { lines: this.#lines };
      const { fault, end } = found;
      const better = this.#betterFrom(begin, end, fault);
      if (better?.sure !== true || fault.code === 'TAG_RESOLVE_FAILED') {
        return { lines: this.#lines, fault, mending: better };
      }
      this.#lines = better.lines;
      const above = this.#lines.findLastIndex((line, place) => place < fault.line - 1 && topKey.test(line));
      begin = Math.max(begin, above);
    }
  }

  /** The first error from the line `begin` on, and the end of the window of lines in which it was found. */
  #nextFault(lines: readonly string[], begin: number): { readonly fault: Fault; readonly end: number } | undefined {
    for (let size = windowLines; ; size *= 2) {
      const end = Math.min(lines.length, begin + size);
      const fault = this.#faultIn(lines.slice(begin, end));
      // An error near the end of the window may only be due to the cut, so the window is then enlarged.
      const isCut = end < lines.length;
      if (fault !== undefined && (!isCut || begin + fault.line < end - 2)) {
        return { fault: { ...fault, line: begin + fault.line }, end };
      }
      if (!isCut) return undefined;
    }
  }

  #faultIn(lines: readonly string[]): Fault | undefined {
    const text = lines.join('\n');
    this.#charactersLeft -= text.length;
    return readOnce(text).fault;
  }

  /** The first correction with which the parser gets further. */
  #betterFrom(begin: number, end: number, fault: Fault): Mending | undefined {
    const window = this.#lines.slice(begin, end);
    const faultInWindow = { ...fault, line: fault.line - begin };
    for (const mending of mendings(window, faultInWindow)) {
      if (this.#charactersLeft < 0) return undefined;
      const next = this.#faultIn(mending.lines);
      if (next !== undefined && !isLater(next, faultInWindow)) continue;
      const lines = [...this.#lines.slice(0, begin), ...mending.lines, ...this.#lines.slice(end)];
      return { ...mending, lines, shown: begin + mending.shown };
    }
    return undefined;
  }
}

/** Whether the parser got further: to a later line, or nearer to the end of the same line. */
function isLater(next: Fault, before: Fault): boolean {
  if (next.line !== before.line) return next.line > before.line;
  return next.text.length - next.column < before.text.length - before.column;
}

const faultTexts: Readonly<Record<string, string>> = {
  BAD_INDENT: 'this line is not indented like the rest of its block',
  TAB_AS_INDENT: 'tabs are not allowed as indentation: write spaces',
  MULTILINE_IMPLICIT_KEY: 'expected a key, a colon and a space, such as name: my-scenario',
  MULTIPLE_DOCS: 'a second document begins here, but a file may hold only one: put it into a file of its own',
  TAG_RESOLVE_FAILED: 'tags (!name) are not supported: text that begins with "!" must be quoted',
  MISSING_CHAR: 'something that was opened above is not closed, or a colon is missing',
  UNEXPECTED_TOKEN: 'unexpected text: text with special characters must be quoted',
};

function faultWords({ code, message, line, text }: Fault, mending: Mending | undefined): string {
  const isConflict = /^(?:<{7}|={7}|>{7})(?: |$)/u.test(text);
  if (isConflict) return `"${text.slice(0, 7)}" is a git merge conflict marker: keep one of the two sides`;
  const faultText = faultTexts[code] ?? firstLine(message);
  if (mending === undefined) return faultText;
  const { why, lines, shown } = mending;
  const written = lines[shown]!;
  const spaces = written.length - written.trimStart().length;
  const place = shown === line - 1 ? '' : ` in line ${shown + 1}`;
  const indentation = code === 'TAG_RESOLVE_FAILED' || spaces === 0 ? '' : `, behind ${spaces} spaces`;
  return `${code === 'TAG_RESOLVE_FAILED' ? faultText : why}; write${place}${indentation}: ${written.trim()}`;
}

const keyWithoutSpace =
  /^\s*[\p{L}_][\p{L}\p{N}_.-]*(?::[\u00A0\u2000-\u200A\u202F\u3000].*|(?::(?=[^\s/:])|(?<=[a-z]) *： *| = )(?:["'[{].*|\S+)\s*)$/iu;

/** Whether each line is a key and a value with the wrong separator. A sentence may begin alike, but has more words. */
const areKeys = (text: string): boolean => text.split('\n').every((line) => keyWithoutSpace.test(line));

/** Finds text that is valid YAML but clearly does not mean what was intended. */
function misreadNode(
  document: Document.Parsed,
  source: string,
): { code: string; message: string; offset: number } | undefined {
  let found: { code: string; message: string; offset: number } | undefined;
  const misread = (node: Node, message: string): symbol => {
    found = { code: 'MISREAD', message, offset: node.range?.[0] ?? 0 };
    return visit.BREAK;
  };
  const anchors = new Set<string>();
  visit(document, {
    Node(_key, node) {
      if (isAlias(node) && !anchors.has(node.source)) return misread(node, 'text that begins with "*" must be quoted');
      if ('anchor' in node && node.anchor !== undefined) anchors.add(node.anchor);
      return undefined;
    },
    Pair(_key, { key, value }) {
      if (!isScalar(key)) return undefined;
      // Lines below a key that YAML reads as one text, although each was meant to have its own key.
      if (isScalar(value) && value.type === 'PLAIN' && value.range !== null && value.range !== undefined) {
        const [from, to] = value.range;
        const isBelow = source.slice(key.range![1], from).includes('\n');
        if (isBelow && areKeys(source.slice(from, to))) {
          return misread(value, 'a key must be followed by a colon and a space');
        }
      }
      if (key.type !== 'PLAIN') return undefined;
      const name = source.slice(key.range![0], key.range![1]);
      const isMisread =
        /^[\u00A0\u2000-\u200A\u202F\u3000\u2010-\u2015\u2212•]|^-[^\s\d]|[\u00A0\u3000]$/u.test(name) ||
        (value === null && /^\d+\D{0,8}$|^[\p{L}_][\p{L}\p{N}_-]*:\S/u.test(name));
      return isMisread ? misread(key, `"${name}" is not a key`) : undefined;
    },
  });
  return found;
}

function firstLine(text: string): string {
  return text.split('\n')[0]!.replace(/[.:]$/u, '');
}
