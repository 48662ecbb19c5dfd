/**
 * Describes a thrown value in one line of text: the name and message of an error, and where it came from. A verdict has
 * room for one line, and a stack trace has many.
 */

/** Any thrown value in one line, such as `TypeError: context.peers is undefined`. */
export function describeThrown(thrown: unknown): string {
  return inOneLine(thrown instanceof Error ? `${thrown.name}: ${thrown.message}` : `thrown: ${String(thrown)}`);
}

function inOneLine(text: string): string {
  return text.trim().replaceAll(/\s+/gu, ' ');
}

/** A frame of a V8 stack that lies in a file: `at name (file:///…/echo.ts:12:5)`, the name being optional. */
const framePattern = /^\s*at (?:.*\()?((?:file:\/\/|[a-z]:)?[\\/][^()]*?):(\d+):(\d+)\)?$/iu;

/** Which stack frames are reported. */
export interface StackFilter {
  /** Whether a file may be named. */
  readonly admits: (file: string) => boolean;
  /** The file whose frame, and all below it, are not part of what went wrong. */
  readonly until: string;
}

/**
 * ` at echo.ts:12:5` for the first admitted frame of the stack, else nothing. The file is named
 * without its folder, so that the text is the same wherever a project lies.
 */
export function locateThrown(thrown: unknown, { admits, until }: StackFilter = everyFrame): string {
  const stack = thrown instanceof Error && typeof thrown.stack === 'string' ? thrown.stack : '';
  for (const line of stack.split('\n')) {
    const [, path, row, column] = framePattern.exec(line) ?? [];
    if (path === undefined) continue;
    const file = path.replace(/[?#].*$/u, '').replaceAll('\\', '/');
    if (until !== '' && file.endsWith(until)) return '';
    if (admits(file)) return ` at ${file.slice(file.lastIndexOf('/') + 1)}:${row}:${column}`;
  }
  return '';
}

const everyFrame: StackFilter = { admits: () => true, until: '' };
