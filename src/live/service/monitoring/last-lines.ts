/**
 * The last log lines of a node that failed.
 *
 * The nodes of a run write no log. Their journals contain the same information, also where a process was
 * killed, so the lines are made from them only when they are needed.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import { toSecondsText } from '../../../kernel/time.ts';
import { countLives } from '../../node/storage/journals.ts';
import { entriesOf } from '../../node/storage/merged-journals.ts';
import { LogWatcher } from './log-watcher.ts';
import { textLine, type LogFields, type LogLevel } from './node-log.ts';

export const lastLinesMax = 20;

/** Inserts log lines after the first line of the message with which a node ended. */
export function withLastLines(words: string, lines: readonly string[]): string {
  if (lines.length === 0) return words;
  const [said, ...later] = words.split('\n');
  const heading = later.length === 0 ? `${said}; its last lines:` : said;
  return [heading, ...lines.map((line) => `  ${line}`), ...later].join('\n');
}

interface Line {
  readonly level: LogLevel;
  readonly beginning: string;
  readonly fields: LogFields;
}

/**
 * The last lines that the log of a node would have, from the journal of its last life: the entries of level
 * `info`, and at the end the last steps. `folder` is the node's own.
 */
export function lastLogLines(folder: string, node: NodeId): string[] {
  const life = countLives(folder) - 1;
  if (life < 0) return []; // The node never began a life.
  const lines: Line[] = [];
  let seconds = '';
  const say = (level: LogLevel, message: string, fields: LogFields = {}): void => {
    if (lines.at(-1)?.level === 'debug') lines.pop();
    else if (lines.length === lastLinesMax) lines.shift();
    lines.push({ level, beginning: `${seconds} s ${message}`, fields });
  };
  const watcher = new LogWatcher({ takes: () => true, say }, node);
  for (const { entry } of entriesOf(folder, node, life)) {
    seconds = toSecondsText(entry.at);
    watcher.wrote(entry);
  }
  return lines.map(({ beginning, fields }) => textLine(beginning, fields));
}
