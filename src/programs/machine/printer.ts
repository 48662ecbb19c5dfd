/** Standard output and error. A line of JSON with a `kind` is an observation, and any other line is logged. */
import { InvariantViolation } from '../../kernel/assert.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import type { RecordCommand } from '../../kernel/contract.ts';
import { groupDigits } from '../../kernel/text/plain-words.ts';
import { parseJson } from '../../kernel/values/plain-values.ts';
import { programLimits } from '../limits.ts';
import { isReservedKind, logKind } from '../protocol.ts';

export type StreamName = 'stdout' | 'stderr';

const { observationBytesMax, observationDepthMax, logLineLengthMax } = programLimits;
const tooLong = `it is longer than ${groupDigits(observationBytesMax)} characters`;

/** Why a trace cannot hold a value of JSON; undefined if it can. */
export function unfitIn(value: Value, depth: number): string | undefined {
  if (typeof value === 'string') return value.isWellFormed() ? undefined : 'it has half a surrogate pair';
  if (typeof value !== 'object' || value === null) return undefined;
  if (depth >= observationDepthMax) return `it nests deeper than ${observationDepthMax} levels`;
  for (const [key, part] of Object.entries(value as ValueMap)) {
    const unfit = key === '__proto__' ? 'it has the key __proto__' : (unfitIn(key, 0) ?? unfitIn(part, depth + 1));
    if (unfit !== undefined) return unfit;
  }
  return undefined;
}

/** The observation of a line, or why a line that looks like one is none. */
function observationIn(line: string): RecordCommand | string | undefined {
  if (!line.startsWith('{') || !line.includes('"kind"')) return undefined;
  if (line.length > observationBytesMax) return tooLong;
  const object = parseJson(line) as ValueMap | undefined; // Text that only begins like JSON is logged.
  if (typeof object?.['kind'] !== 'string' || object['kind'] === '') return undefined;
  if (isReservedKind(object['kind'])) return "kinds that begin with world- or program- are Orrery's own";
  if (object['kind'] === '__proto__') return 'it has the kind __proto__';
  const { kind, ...data } = object;
  return unfitIn(object, 0) ?? { type: 'record', kind: kind as string, data };
}

export class Printer {
  readonly #stream: StreamName;
  readonly #issue: (command: RecordCommand) => void;
  readonly #decoder = new TextDecoder();
  /** What has been written since the last line feed. */
  #open = '';
  /** Whether the beginning of the open line has been printed, and its rest is dropped. */
  #isCut = false;
  #loggedLines = 0;
  #loggedLetters = 0;
  #observationsOfStep = 0;

  constructor(stream: StreamName, issue: (command: RecordCommand) => void) {
    this.#stream = stream;
    this.#issue = issue;
  }

  write(chunk: string | Uint8Array): void {
    const text = typeof chunk === 'string' ? chunk : this.#decoder.decode(chunk, { stream: true });
    const lines = text.split('\n');
    const rest = lines.pop()!;
    for (const line of lines) {
      if (!this.#isCut) this.#print(this.#open + line);
      this.#open = '';
      this.#isCut = false;
    }
    if (!this.#isCut) this.#open += rest;
    if (this.#open.length <= observationBytesMax) return;
    this.flush();
    this.#isCut = true;
  }

  /** Prints a line that has no end. */
  flush(): void {
    if (this.#open !== '') this.#print(this.#open);
    this.#open = '';
  }

  /** Throws after a flood of observations: dropping some could hide a violation. */
  endStep(): void {
    const count = this.#observationsOfStep;
    this.#observationsOfStep = 0;
    if (count <= programLimits.observationsPerStepMax) return;
    const most = groupDigits(programLimits.observationsPerStepMax);
    throw new InvariantViolation(`the program printed over ${most} observations at one moment: print fewer`);
  }

  #print(line: string): void {
    const observation = observationIn(line);
    if (typeof observation !== 'object') {
      const note = observation === undefined ? '' : `(no observation, because ${observation}) `;
      return this.#log(note + line.slice(0, logLineLengthMax));
    }
    this.#observationsOfStep += 1;
    if (this.#observationsOfStep <= programLimits.observationsPerStepMax) this.#issue(observation);
  }

  get #isLogFull(): boolean {
    return this.#loggedLines >= programLimits.logLinesMax || this.#loggedLetters >= programLimits.logLengthMax;
  }

  #log(text: string): void {
    if (this.#isLogFull) return;
    this.#loggedLines += 1;
    this.#loggedLetters += text.length;
    const line = this.#isLogFull ? '(this log is full: until the next start, only observations are kept)' : text;
    this.#issue({ type: 'record', kind: logKind, data: { stream: this.#stream, line: line.toWellFormed() } });
  }
}
