/** The two examples at the end of every `--help`. A test parses each of them with the program. */
import { isWindows } from '../platform/user-shell.ts';
import { helpColumns } from './help-layout.ts';

/** What a command does, and the command as a shell takes it. */
export type Example = readonly [purpose: string, command: `orrery ${string}`];

/** A word of a shell, or a flag with its value. */
const shellPart = /(?:--\S+ (?!-))?(?:"[^"]*"|'[^']*'|\S)+/gu;

/** The text for `command.addHelpText('after', …)`. */
export function examples(first: Example, second: Example): string {
  return ['', 'Examples:', ...linesOf(first), ...linesOf(second)].join('\n');
}

function linesOf([purpose, command]: Example): string[] {
  const comment = fillLines(purpose.split(' '), helpColumns - '  # '.length);
  // The shells of Windows share no sign that continues a line.
  const parts = isWindows() ? [command] : fillLines(command.match(shellPart) ?? [], helpColumns - '     \\'.length);
  return [...comment.map((line) => `  # ${line}`), `  ${parts.join(' \\\n    ')}`];
}

/** Joins words into lines of at most `columns`. */
function fillLines(words: readonly string[], columns: number): string[] {
  const lines: string[] = [];
  for (const word of words) {
    const fits = lines.length > 0 && `${lines.at(-1)} ${word}`.length <= columns;
    lines.push(fits ? `${lines.pop()} ${word}` : word);
  }
  return lines;
}
