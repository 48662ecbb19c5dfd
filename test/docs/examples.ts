/** Reads the worked examples of a page: the files to save, the commands, and the output that it shows. */

/** A command of the shell, and lines of its output, in which `…` stands for any text. */
export interface ShownCommand {
  readonly line: string;
  readonly shown: string[];
}

interface Block {
  readonly language: string;
  readonly text: string;
  /** The prose since the block before. */
  readonly before: string;
}

function readBlocks(page: string): Block[] {
  const matches = page.matchAll(/(?<before>.*?)^```(?<language>\w*)\n(?<text>.*?)^```/gmsuy);
  return Array.from(matches, ({ groups }) => groups as unknown as Block);
}

/** A file is named by its first line, by the `name` of its scenario, or by the prose before it. */
function findFileName({ language, text, before }: Block): string | undefined {
  const inFirstLine = /^(?:\/\/|#) (\S+\.\w+)\n/u.exec(text)?.[1];
  if (inFirstLine !== undefined) return inFirstLine;
  if (language === 'yaml') return /^name: (\S+)/u.exec(text)?.[1]?.concat('.yaml');
  return new RegExp(`\`([\\w-]+\\.${language})\``, 'u').exec(before)?.[1];
}

/** The files of a page, as pairs of name and text. */
export function readFiles(page: string): [name: string, text: string][] {
  return readBlocks(page).flatMap((block): [string, string][] => {
    const name = findFileName(block);
    return name === undefined ? [] : [[name, block.text]];
  });
}

/** In `sh`, a comment has a part of the output. Elsewhere, the output follows each `$` line. */
function readBlockCommands({ language, text }: Block): ShownCommand[] {
  if (language !== 'sh' && !text.startsWith('$ ')) return [];
  const parts =
    language === 'sh'
      ? text
          .trimEnd()
          .split('\n')
          .map((line) => line.split(/ {2,}# /u))
      : text
          .split(/^\$ /mu)
          .slice(1)
          .map((part) => part.trimEnd().split('\n'));
  return parts.map(([line, ...shown]) => ({ line: line!, shown }));
}

/** All commands of a page: those of its blocks, and then those of its tables. */
export function readCommands(page: string): ShownCommand[] {
  const inTables = page.match(/(?<=\| `)npx [^`]+/gu) ?? [];
  return [...readBlocks(page).flatMap(readBlockCommands), ...inTables.map((line) => ({ line, shown: [] }))];
}

/** The first commands of a page, and the lines of a block of output that follows them in the same section. */
export function readHead(page: string): { commands: ShownCommand[]; shown: string[] } {
  const blocks = readBlocks(page);
  const index = blocks.findIndex((block) => readBlockCommands(block).length > 0);
  if (index < 0) return { commands: [], shown: [] };
  const [first, next] = [blocks[index]!, blocks[index + 1]];
  const isOutput = first.language === 'sh' && next && ['', 'text'].includes(next.language) && !/^#/mu.test(next.before);
  return { commands: readBlockCommands(first), shown: isOutput ? next.text.trimEnd().split('\n') : [] };
}

/** The shown lines that were not printed. Spaces and line breaks do not count, because pages wrap long lines. */
export function findMissingLines(shown: readonly string[], printed: string): string[] {
  const output = squeeze(printed);
  return shown.filter((line) => !hasLine(output, squeeze(line)));
}

const squeeze = (text: string): string => text.replaceAll(/\s+/gu, ' ').trim();

/** Whether the output has the parts of a line in their order. A number must be whole, unless `…` touches it. */
function hasLine(output: string, line: string): boolean {
  let from = 0;
  return ` ${line} `.split('…').every((part) => {
    const before = /^ \d/u.test(part) ? String.raw`(?<![\d.])` : '';
    const after = /[ =][\d.]*\d $/u.test(part) ? String.raw`(?!\.?\d)` : '';
    const pattern = new RegExp(before + part.trim().replaceAll(/[$()*+.?[\\\]^{|}]/gu, String.raw`\$&`) + after, 'gu');
    pattern.lastIndex = from;
    const isFound = pattern.test(output);
    from = pattern.lastIndex;
    return isFound;
  });
}

/** Whether a command must end with 0. Output that is left out, or that a failed run prints too, does not show that. */
export const mustSucceed = (shown: readonly string[]): boolean =>
  !shown.some((line) => line.startsWith('verdict=fail')) &&
  (shown.every((line) => line.trim() === '…') || shown.some((line) => /✓| rounds · /u.test(line)));

/** The arguments of a line that only starts Orrery; undefined if it needs a shell for more than its quotes. */
export function readPlainWords(line: string): string[] | undefined {
  const rest = /^(?:npx )?orrery ((?:[\w ./:=,%-]|'[^']*'|"[^"$`\\]*")+)$/u.exec(line)?.[1];
  return rest?.match(/(?:[^ '"]|'[^']*'|"[^"]*")+/gu)!.map((word) => word.replaceAll(/(['"])(.*?)\1/gu, '$2'));
}
