/**
 * Proposes corrections (*mendings*) for common typing mistakes in the lines of a YAML file.
 *
 * The caller keeps the first correction with which the parser gets further. That correction is applied if it is the
 * only possible meaning, and is otherwise shown as advice. No correction adds or removes a line, so messages keep the
 * file's line numbers. Nothing here parses YAML or knows what a key means.
 */

/** Where the parser stopped. */
export interface LineFault {
  readonly code: string;
  /** The line and the column both count from 1. */
  readonly line: number;
  readonly column: number;
}

export interface Mending {
  readonly lines: readonly string[];
  /** Whether the correction is the only possible meaning. */
  readonly sure: boolean;
  /** What is wrong, as a clause. */
  readonly why: string;
  /** The index, from 0, of the line that a message shows with the correction. */
  readonly shown: number;
}

/** Characters that look like spaces but are not spaces in YAML. */
const otherSpaces = /[\u00A0\u1680\u2000-\u200A\u202F\u205F\u3000]/gu;
const indentOf = (line: string): number => /^ */u.exec(line)![0].length;
const isBlank = (line: string | undefined): boolean => line === undefined || /^\s*(?:#.*)?$/u.test(line);

/**
 * Matches a line that begins with a key, and splits it into the text before the value, the value, and a trailing
 * comment.
 */
const keyLinePattern =
  /^(?<head>\s*(?:- +)*(?:"[^"]*"|'[^']*'|[\p{L}\p{N}_$][^:#{}[\]"']*?) *: +)(?<value>\S.*?)(?<end>(?: +#.*)?)$/u;
const itemLinePattern = /^(?<head>\s*(?:- +)+)(?<value>\S.*?)(?<end>(?: +#.*)?)$/u;
const beginsWithKey = /^\s*(?:- +)*[\p{L}\p{N}_$][\p{L}\p{N}_$.-]*:(?:\s|$)/u;

/** Nothing is guessed about longer lines, so that hostile input costs little. */
const lineLettersMax = 2_000;

/** Yields the corrections for a parser's error, the likeliest first. */
export function* mendings(lines: readonly string[], fault: LineFault): Generator<Mending, void, undefined> {
  const faultIndex = Math.min(fault.line, lines.length) - 1;
  yield* proposeWholeFileMendings(lines, faultIndex);
  const next = lines.findIndex((line, index) => index > faultIndex && !isBlank(line));
  const before = lines.findLastIndex((line, index) => index < faultIndex && !isBlank(line));
  if ([faultIndex, next, before].some((index) => (lines[index]?.length ?? 0) > lineLettersMax)) return;
  for (const index of [faultIndex, next, before]) if (index >= 0) yield* proposeSignMendings(lines, index);
  for (const index of [next, faultIndex]) if (index >= 0) yield* proposeIndentationMendings(lines, index, fault);
  yield* proposeFlowMendings(lines, faultIndex, fault);
  yield* proposeBracketMendings(lines, faultIndex);
  for (const index of [faultIndex, before]) if (index >= 0) yield* proposeTextMendings(lines, index);
  // The parser reports an unclosed quotation mark only at the end of the file, so search for its line.
  const open = lines.findIndex((line) => /^[^#"']*: +(["'])(?!.*\1)/u.test(line));
  if (fault.code === 'MISSING_CHAR' && open >= 0) yield* proposeTextMendings(lines, open);
}

const replaceLine = (lines: readonly string[], index: number, line: string): readonly string[] =>
  lines.with(index, line);

/** A key that is separated from its value by something other than a colon and a space. */
const closeColon =
  /^(?<key>\s*(?:- +)*[\p{L}_][\p{L}\p{N}_.-]*)(?: *：\s*|:[\u00A0\u2000-\u200A\u202F\u3000]+|:(?=[^\s/:])| *=(?!=) *)/u;
/** A key with its values in brackets, and no colon between them. */
const openColon = /^(?<key>\s*(?:- +)*[\p{L}_][\p{L}\p{N}_.-]*) +(?=[{[].*[}\]]\s*(?:#.*)?$)/u;
const whyColon = 'a key must be followed by a colon and a space';

/** The same lines with each tab of their indentation as two spaces. */
function withSpaces(lines: readonly string[]): readonly string[] {
  if (!lines.some((line) => /^\s*(?:- *)*\t/u.test(line))) return lines;
  return lines.map((line) =>
    line.replace(/^[\s-]*/u, (head) => (/-\S/u.test(head) ? head : head.replaceAll('\t', '  '))),
  );
}

/**
 * Replaces the tabs of a file that is indented by tabs alone. A file that mixes tabs and spaces is returned unchanged,
 * because the width of a tab is unknown.
 */
export function withoutTabs(lines: readonly string[]): readonly string[] {
  return lines.some((line) => line.startsWith('\t')) && lines.some((line) => /^ +\S|^ +\t/u.test(line))
    ? lines
    : withSpaces(lines);
}

/**
 * Corrects whole files that are indented by tabs, lack the space after colons, or are wrapped in a Markdown code fence.
 */
function* proposeWholeFileMendings(lines: readonly string[], shown: number): Generator<Mending> {
  const spaced = withSpaces(lines);
  if (spaced !== lines) yield { lines: spaced, sure: false, why: 'tabs are not allowed as indentation', shown };
  const withColonSpaces = lines.map((line) => line.replace(closeColon, '$<key>: '));
  if (withColonSpaces.some((line, index) => line !== lines[index])) {
    yield { lines: withColonSpaces, sure: true, why: whyColon, shown };
  }
  if (lines.some((line) => line.startsWith('```'))) {
    yield {
      lines: lines.map((line) => (line.startsWith('```') ? '' : line)),
      sure: true,
      why: 'a fence (```) is no YAML',
      shown,
    };
  }
}

/** Matches a mistyped dash of a list item: a similar character, or a dash without a space after it. */
const otherDash = /^(?<indent> *)(?:[\u2010-\u2015\u2212\uFE58\uFE63\uFF0D•] *|-(?=[\p{L}_][\p{L}\p{N}_-]*:(?: |$)))/u;

/** Corrects characters that only look like YAML's punctuation, and missing spaces after punctuation. */
function* proposeSignMendings(lines: readonly string[], index: number): Generator<Mending> {
  const line = lines[index]!;
  const mend = (changed: string, why: string, sure = true): Mending[] =>
    changed === line ? [] : [{ lines: replaceLine(lines, index, changed), sure, why, shown: index }];
  const spaced = line.replaceAll(otherSpaces, ' ');
  yield* mend(spaced, 'a space here is a no-break or other special space');
  yield* mend(spaced.replace(otherDash, '$<indent>- '), 'an item of a list begins with "- "');
  yield* mend(spaced.replace(closeColon, '$<key>: '), whyColon);
  yield* mend(spaced.replace(openColon, '$<key>: '), whyColon);
  yield* mend(spaced.replace(/(?<=^\s*)\/\/+ */u, '# '), 'a comment begins with "#"');
  const plain = spaced
    .normalize('NFKC')
    .replaceAll(/[“”„‟]/gu, '"')
    .replaceAll(/[‘’‚‛]/gu, "'");
  yield* mend(plain, 'typographic punctuation is not YAML syntax');
}

const whyIndentation = 'a line is not indented like the rest of its block';

/** Corrects a line that is indented unlike its neighbours. */
function* proposeIndentationMendings(lines: readonly string[], index: number, { code }: LineFault): Generator<Mending> {
  const line = lines[index]!;
  if (!beginsWithKey.test(line) && !/^\s*- /u.test(line)) return;
  const before = lines.findLastIndex((other, place) => place < index && !isBlank(other));
  if (before < 0) return;
  if (lines.findIndex((other) => !isBlank(other)) === before && indentOf(lines[before]!) > indentOf(line)) {
    const changed = replaceLine(lines, before, `${' '.repeat(indentOf(line))}${lines[before]!.trimStart()}`);
    yield { lines: changed, sure: false, why: whyIndentation, shown: before };
  }
  // The possible indentations. The lines under "- key: value" continue at the column of the key.
  const levels = lines
    .slice(0, index)
    .filter((other) => !isBlank(other))
    .flatMap((other) => {
      const dashes = /^ *(?:- +)*/u.exec(other)![0].length;
      return dashes === indentOf(other) ? [dashes] : [indentOf(other), dashes];
    });
  const currentIndent = indentOf(line);
  // A value continues in deeper lines, unless each of these lines has a key of its own.
  const isText =
    currentIndent <= indentOf(lines[before]!) ||
    keyLinePattern.exec(lines[before]!)?.groups!['value']!.includes(': ') === true;
  if (code !== 'BAD_INDENT' && code !== 'TAB_AS_INDENT' && isText) return;
  const nearest = [...new Set(levels)]
    .filter((level) => level !== currentIndent)
    .sort((a, b) => Math.abs(a - currentIndent) - Math.abs(b - currentIndent) || b - a);
  for (const level of nearest) {
    const moved = `${' '.repeat(level)}${line.trimStart()}`;
    yield { lines: replaceLine(lines, index, moved), sure: false, why: whyIndentation, shown: index };
  }
}

/** The characters with which an unquoted text cannot begin. */
const reserved = /^[>|%@`&*!?]/u;

/** Corrects a value between braces or brackets, starting at the column of the error. */
function* proposeFlowMendings(lines: readonly string[], index: number, { column }: LineFault): Generator<Mending> {
  const line = lines[index]!;
  const before = line.slice(0, column - 1);
  const rest = line.slice(column - 1);
  if (!/[{[]/u.test(before)) return;
  // Between braces or brackets, YAML reads `0,5` as two values.
  const decimal = /^(?<head>.*[ [{:]\d+),(?<tail>\d+)(?=[ %,}\]a-zA-Z])/u.exec(line)?.groups;
  if (decimal !== undefined && rest.startsWith(decimal['tail']!)) {
    const whole = decimal['tail']!.length === 3 && !/[ [{:]0$/u.test(decimal['head']!);
    const after = line.slice(decimal['head']!.length + 1 + decimal['tail']!.length);
    const changed = `${decimal['head']}${whole ? '' : '.'}${decimal['tail']}${after}`;
    yield {
      lines: replaceLine(lines, index, changed),
      sure: !whole,
      why: 'a number cannot contain a comma here',
      shown: index,
    };
  }
  const piece = /^[^,}\]]*/u.exec(rest)![0].trimEnd();
  if (piece === '') return;
  const close = /^(?<key>[\p{L}_][\p{L}\p{N}_-]*):(?<value>\S.*)$/u.exec(piece)?.groups;
  if (close !== undefined) {
    const changed = `${before}${close['key']}: ${close['value']}${rest.slice(piece.length)}`;
    yield { lines: replaceLine(lines, index, changed), sure: true, why: whyColon, shown: index };
  }
  const joined = /^(?<value>\S+) +(?<next>[\p{L}_][\p{L}\p{N}_-]*: .*)$/u.exec(piece)?.groups;
  if (joined !== undefined) {
    const changed = `${before}${joined['value']}, ${joined['next']}${rest.slice(piece.length)}`;
    yield {
      lines: replaceLine(lines, index, changed),
      sure: false,
      why: 'a comma is missing between two keys',
      shown: index,
    };
  }
  const changed = `${before}${quoted(piece)}${rest.slice(piece.length)}`;
  yield { lines: replaceLine(lines, index, changed), sure: reserved.test(piece), why: whyQuoted(piece), shown: index };
}

/**
 * Corrects a text that needs quotes, which is the value after a key together with the deeper lines that continue it.
 */
function* proposeTextMendings(lines: readonly string[], index: number): Generator<Mending> {
  const parts = (keyLinePattern.exec(lines[index]!) ?? itemLinePattern.exec(lines[index]!))?.groups;
  // The value of a flag is a text without a key.
  const [only] = lines as [string];
  if (parts === undefined && lines.length === 1) {
    yield { lines: [quoted(only.trim())], sure: true, why: whyQuoted(only), shown: 0 };
  }
  if (parts === undefined) return;
  const { head, value, end } = parts as { head: string; value: string; end: string };
  const level = /^ *(?:- +)*/u.exec(head)![0].length;
  let last = index;
  while (last + 1 < lines.length && !isBlank(lines[last + 1]) && indentOf(lines[last + 1]!) > level) last += 1;
  const open = /^(["'])(?!.*\1)/u.exec(value)?.[1];
  if (open !== undefined) {
    const isApostrophe = open === "'" && /^'\p{L}/u.test(value) && !/[:#]/u.test(value);
    const closed = isApostrophe ? quoted(value) : `${value}${open}`;
    yield {
      lines: replaceLine(lines, index, `${head}${closed}${end}`),
      sure: false,
      why: 'a quotation mark is not closed',
      shown: index,
    };
  }
  if (open !== undefined) return;
  if (/^".*\\.*"$/u.test(value)) {
    const changed = `${head}'${value.slice(1, -1).replaceAll("'", "''")}'${end}`;
    yield {
      lines: replaceLine(lines, index, changed),
      sure: true,
      why: 'a backslash in double quotes begins an escape',
      shown: index,
    };
  }
  const text = [value, ...lines.slice(index + 1, last + 1).map((line) => line.trim())].join(' ');
  // The whole text goes on its first line. Its further lines are left empty, so that later lines keep their numbers.
  const whole = `${head}${quoted(text)}${end}`;
  const changed = lines.map((line, place) => (place === index ? whole : place > index && place <= last ? '' : line));
  yield { lines: changed, sure: true, why: whyQuoted(value), shown: index };
}

/** Corrects brackets that are not closed, or are closed once too often. */
function* proposeBracketMendings(lines: readonly string[], fault: number): Generator<Mending> {
  for (const index of [fault, fault - 1]) {
    const line = lines[index];
    if (line === undefined) continue;
    const { changed, why } = withBrackets(line);
    if (changed !== line) yield { lines: replaceLine(lines, index, changed), sure: false, why, shown: index };
  }
}

/** Adds the closing brackets that a line lacks, or removes its last bracket if that closes nothing. */
function withBrackets(line: string): { readonly changed: string; readonly why: string } {
  const open: string[] = [];
  let changed = '';
  let unclosed: string | undefined;
  let isClosedTwice = false;
  const close = (): void => {
    const sign = open.pop()!;
    unclosed ??= sign === '}' ? '{' : '[';
    changed = `${changed.trimEnd()}${sign === '}' ? ' ' : ''}${sign}${/\s*$/u.exec(changed)![0]}`;
  };
  for (const sign of line.trimEnd()) {
    if (sign === '}' || sign === ']') {
      // First close the brackets that were opened inside this pair.
      const opened = open.lastIndexOf(sign);
      if (opened < 0) isClosedTwice = true;
      else for (let inside = open.length - 1 - opened; inside > 0; inside -= 1) close();
      if (opened >= 0) open.pop();
    }
    if (sign === '{' || sign === '[') open.push(sign === '{' ? '}' : ']');
    changed += sign;
  }
  while (open.length > 0) close();
  if (unclosed !== undefined) return { changed, why: `"${unclosed}" is not closed` };
  return {
    changed: isClosedTwice ? line.replace(/[}\]](?=\s*$)/u, '') : line,
    why: 'a bracket is closed that was never opened',
  };
}

function whyQuoted(value: string): string {
  const [first] = value;
  if (reserved.test(value)) return `text that begins with "${first}" must be quoted`;
  return value.includes(': ')
    ? 'text that contains a colon must be quoted'
    : 'text with special characters must be quoted';
}

/** Puts a text in quotes, and drops any typographic quotes around it. */
function quoted(text: string): string {
  const bare = /^[“„‟"«](?<inner>[^“”„"]*)[”“"»]$/u.exec(text)?.groups!['inner'] ?? text;
  return /["\\]/u.test(bare) ? `'${bare.replaceAll("'", "''")}'` : `"${bare}"`;
}
