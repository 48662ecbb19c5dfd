/** The last lines that each program has logged. */
import type { SeenObservation } from '../../authoring/actors/system.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { logKind, withoutColours } from '../../kernel/user-code/program-lines.ts';
import type { RunReader } from './reading.ts';

export interface NodeLog {
  readonly node: NodeId;
  /** Also of the lines that are left out. */
  readonly count: number;
  readonly lines: readonly { readonly at: Micros; readonly line: string }[];
}

/** All nodes share these lines, but each keeps a few. */
const linesMax = 4_000;
const linesOfNodeMin = 10;
const lineLengthMax = 500;

export class ProgramLogs implements RunReader {
  readonly #linesOfNodeMax: number;
  readonly #logs = new Map<NodeId, { count: number; lines: NodeLog['lines'][number][] }>();

  constructor(nodes: number) {
    this.#linesOfNodeMax = Math.max(linesOfNodeMin, Math.floor(linesMax / nodes));
  }

  observation({ at, node, kind, data }: SeenObservation): void {
    if (kind !== logKind) return;
    const log = this.#logs.get(node) ?? { count: 0, lines: [] };
    this.#logs.set(node, log);
    log.count += 1;
    log.lines.push({ at, line: abridged(withoutColours(String(data['line'])), lineLengthMax) });
    if (log.lines.length > 2 * this.#linesOfNodeMax) log.lines = log.lines.slice(-this.#linesOfNodeMax);
  }

  logs(): NodeLog[] {
    return inIdOrder(this.#logs.keys()).map((node) => {
      const { count, lines } = this.#logs.get(node)!;
      return { node, count, lines: lines.slice(-this.#linesOfNodeMax) };
    });
  }
}
