/** Splits a script of the shell into commands and words. */
import { markVariable } from '../../placeholders.ts';
import { refuse } from './plan.ts';

/** The words of a command as they are written, and the operator after it. That is `;` at the end of a line. */
export interface WrittenCommand {
  readonly words: string[];
  operator: string;
}

const tokenPattern = /#.*|\d?>&\d|&&|\|\||[;&|\n]|(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s"';&|])+|["']/gu;

/** Comments, and redirections such as `2>&1`, are left out. */
export function splitCommands(script: string): WrittenCommand[] {
  const commands: WrittenCommand[] = [{ words: [], operator: '' }];
  for (const token of script.replaceAll(/\\\r?\n/gu, '').match(tokenPattern) ?? []) {
    const last = commands.at(-1)!;
    if (/^(?:#|\d?>&)/u.test(token)) continue;
    if (!/^[;&|\n]/u.test(token)) last.words.push(token);
    else if (last.words.length > 0) {
      last.operator = token.trim() || ';';
      commands.push({ words: [], operator: '' });
    }
  }
  return commands.filter(({ words }) => words.length > 0);
}

const variable = String.raw`\$(?<bare>[A-Za-z_]\w*)|\$\{(?<braced>\w+)(?::?[-=](?<fallback>[^}$"']*))?\}`;
const inQuotesPattern = new RegExp(String.raw`\\(?<text>["$\x60\\])|${variable}|[$\x60]`, 'gu');
const partPattern = new RegExp(
  String.raw`'(?<text>[^']*)'|\\(?<escaped>.)|"(?<quoted>(?:\\.|[^"\\])*)"|${variable}|[$\x60<>()"']`,
  'gu',
);

/** A word without its quotes. A variable that `env` lacks is marked, since the role may set it. */
export function expandWord(word: string, env: Readonly<Record<string, string>>, place: string): string {
  const expand = (sign: string, ...rest: unknown[]): string => {
    const { text, escaped, quoted, bare, braced, fallback = '' } = rest.at(-1) as Partial<Record<string, string>>;
    const name = bare ?? braced;
    if (name !== undefined) return Object.hasOwn(env, name) ? env[name] || fallback : markVariable(name, fallback);
    return text ?? escaped ?? quoted?.replaceAll(inQuotesPattern, expand) ?? refuse(`${sign} in ${place}`);
  };
  return word.replaceAll(partPattern, expand);
}

/** The words as the end of a script. */
export const quoteWords = (words: readonly string[]): string =>
  words.map((word) => ` '${word.replaceAll("'", String.raw`'\''`)}'`).join('');
