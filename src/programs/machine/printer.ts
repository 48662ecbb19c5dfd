/** Standard output and error. A line of JSON with a `kind` is an observation, and any other line is logged. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { RecordCommand } from '../../kernel/contract.ts';
import { programLimits } from '../limits.ts';
import { logKind } from '../protocol.ts';

export type StreamName = 'stdout' | 'stderr';

function observationIn(line: string): RecordCommand | undefined {
  if (!line.startsWith('{') || line.length > programLimits.observationBytesMax) return undefined;
  try {
    const { kind, ...data } = JSON.parse(line) as ValueMap;
    return typeof kind === 'string' ? { type: 'record', kind, data } : undefined;
  } catch {
    return undefined; // Text that only begins like JSON is logged.
  }
}

export class Printer {
  readonly #stream: StreamName;
  readonly #issue: (command: RecordCommand) => void;
  readonly #decoder = new TextDecoder();
  /** What has been written since the last line feed. */
  #open = '';

  constructor(stream: StreamName, issue: (command: RecordCommand) => void) {
    this.#stream = stream;
    this.#issue = issue;
  }

  write(chunk: string | Uint8Array): void {
    const text = typeof chunk === 'string' ? chunk : this.#decoder.decode(chunk, { stream: true });
    const lines = (this.#open + text).split('\n');
    this.#open = lines.pop()!;
    for (const line of lines) this.#print(line);
    if (this.#open.length > programLimits.observationBytesMax) this.flush();
  }

  /** Prints a line that has no end. */
  flush(): void {
    if (this.#open !== '') this.#print(this.#open);
    this.#open = '';
  }

  #print(whole: string): void {
    const line = whole.slice(0, programLimits.logLineLengthMax).toWellFormed();
    this.#issue(observationIn(whole) ?? { type: 'record', kind: logKind, data: { stream: this.#stream, line } });
  }
}
