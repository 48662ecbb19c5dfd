/**
 * The log of a live node: one line for each event, as text or as JSON.
 *
 * Every line has a time, a level and the node's id. A line about a frame has the identity of that frame,
 * which is the same in the logs of both ends. JSON lines also have the ids of the network and of the node's
 * code.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { printable, truncated } from '../../../kernel/text/plain-words.ts';
import { valueToJson } from '../../../platform/json-value.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error';

const weights: Readonly<Record<LogLevel, number>> = { debug: 0, info: 1, warn: 2, error: 3 };

/** Maximum length of one value, to keep lines readable. */
const valueCharactersMax = 1_000;

export interface LogFields {
  /** The identity of the frame that a line is about, or that caused its step. */
  readonly frame?: string | undefined;
  /** Further fields. */
  readonly data?: ValueMap;
}

export interface NodeLogOptions {
  readonly form: 'json' | 'text';
  readonly level: LogLevel;
  readonly run: string;
  readonly code: string;
  readonly node: string;
  readonly write: (line: string) => void;
}

export class NodeLog {
  readonly #options: NodeLogOptions;

  constructor(options: NodeLogOptions) {
    this.#options = options;
  }

  /** The log of another node of this process, whose lines go to the same place. */
  of(node: string): NodeLog {
    return new NodeLog({ ...this.#options, node });
  }

  /** Whether lines of a level are written. */
  takes(level: LogLevel): boolean {
    return weights[level] >= weights[this.#options.level];
  }

  say(level: LogLevel, message: string, { frame, data = {} }: LogFields = {}): void {
    if (!this.takes(level)) return;
    const { form, run, code, node, write } = this.#options;
    const time = new Date().toISOString();
    if (form === 'text') return write(textLine(`${time} ${level.padEnd(5)} ${node} ${message}`, { frame, data }));
    const fields = valuesOf(data)
      .map(([key, text]) => `${JSON.stringify(key)}:${text}`)
      .join(',');
    const head = JSON.stringify({ time, level, run, code, node, message, ...(frame === undefined ? {} : { frame }) });
    write(fields === '' ? head : `${head.slice(0, -1)},"data":{${fields}}}`);
  }
}

/** Formats a text log line from its prefix and its fields. */
export function textLine(beginning: string, { frame, data = {} }: LogFields): string {
  const words = valuesOf(data)
    .map(([key, text]) => ` ${key}=${text}`)
    .join('');
  return printable(`${beginning}${words}${frame === undefined ? '' : ` [${frame}]`}`);
}

const valuesOf = (data: ValueMap): (readonly [key: string, json: string])[] =>
  Object.entries(data).map(([key, value]) => [key, shortenJson(valueToJson(value))]);

/** The JSON of a value, truncated with a note of how much is left out. */
function shortenJson(json: string): string {
  if (json.length <= valueCharactersMax) return json;
  const kept = truncated(json, valueCharactersMax);
  return JSON.stringify(`${kept}… and ${json.length - kept.length} characters more`);
}

/** Logs each note at the level `info`, or at `warn` if it begins with "warning: ". */
export function logNotes(log: Pick<NodeLog, 'say'>, notes: readonly string[]): void {
  for (const note of notes) {
    const text = note.replace(/^warning: /u, '');
    log.say(text === note ? 'info' : 'warn', text);
  }
}
