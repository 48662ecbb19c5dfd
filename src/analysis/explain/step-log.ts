/**
 * Every step of a run with what caused it: the skeleton of the happened-before relation.
 *
 * A step is one input given to one node. Its direct cause is the step that sent the message, armed the timer, asked for
 * the save or task, or ended the previous incarnation. The previous step on the same node is stored too. Contents are
 * not kept (see step-details.ts). Memory is bounded: in a run with more than `stepsMax` steps the oldest are dropped,
 * 65,536 at a time, and `forgotten` counts them.
 */
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { assertInteger } from '../../kernel/assert.ts';
import type { Input } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { DirectCauses, type CauseKind } from '../../run/direct-causes.ts';

const causeKinds: readonly CauseKind[] = ['none', 'message', 'timer', 'save', 'task', 'life'];

/** One step, as far as it is known here. */
export interface LoggedStep {
  /** Sequence number of its input in the trace. */
  readonly sequence: number;
  readonly at: Micros;
  readonly node: NodeId;
  /** Type of its event: a message kind, a timer, `restored`… */
  readonly event: string;
  readonly causedBy: CauseKind;
  /** Sequence number of the direct cause; null where there is none. */
  readonly cause: number | null;
  /** Sequence number of the step before it in the same incarnation of the same node; null for the first. */
  readonly previous: number | null;
}

const chunkSteps = 65_536;

/** Default maximum number of steps kept: about 172 MB at 41 bytes per step. */
export const stepsMaxDefault = 64 * chunkSteps;

const noStep = -1;

class Chunk {
  readonly sequences = new Float64Array(chunkSteps);
  readonly times = new Float64Array(chunkSteps);
  readonly causes = new Float64Array(chunkSteps);
  readonly previous = new Float64Array(chunkSteps);
  readonly nodes = new Uint32Array(chunkSteps);
  readonly events = new Uint32Array(chunkSteps);
  readonly kinds = new Uint8Array(chunkSteps);
}

/** Interns strings: each is stored once and identified by a number. */
class Names {
  readonly #names: string[] = [];
  readonly #numbers = new Map<string, number>();

  numberOf(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) {
      number = this.#names.push(name) - 1;
      this.#numbers.set(name, number);
    }
    return number;
  }

  at(number: number): string {
    return this.#names[number]!;
  }
}

export class StepLog {
  readonly #chunksMax: number;
  readonly #chunks: Chunk[] = [];
  readonly #nodes = new Names();
  readonly #events = new Names();
  /** The number of steps added, and how many of them were dropped. */
  #noted = 0;
  #forgotten = 0;
  readonly #causes = new DirectCauses();
  /** The latest step of each node, by the node's number. */
  readonly #latest: number[] = [];

  /** `stepsMax` is rounded up to whole chunks of 65,536. */
  constructor(stepsMax = stepsMaxDefault) {
    this.#chunksMax = Math.ceil(assertInteger(stepsMax, 'stepsMax', 1, 1 << 28) / chunkSteps);
  }

  get forgotten(): number {
    return this.#forgotten;
  }

  get size(): number {
    return this.#noted - this.#forgotten;
  }

  /** Nodes that took a step. */
  get nodeCount(): number {
    return this.#latest.length;
  }

  /** A node asked its host for something. */
  command(step: number, node: NodeId, command: HostedCommand): void {
    this.#causes.command(step, node, command);
  }

  /** Takes the next input of the run; `cause` is its cause as far as the world knows it. */
  note(sequence: number, at: Micros, node: NodeId, input: Input, cause: number | null): void {
    const [kind, by] = this.#causes.input(sequence, node, input, cause);
    this.add(sequence, at, node, input.event.type, kind, by ?? null);
  }

  /** Takes the next step, whose direct cause is known. */
  add(sequence: number, at: Micros, node: NodeId, event: string, kind: CauseKind, cause: number | null): void {
    const number = this.#nodes.numberOf(node);
    const latest = this.#latest[number];
    this.#latest[number] = sequence;
    if (this.#noted % chunkSteps === 0) this.#openChunk();
    const chunk = this.#chunks.at(-1)!;
    const place = this.#noted % chunkSteps;
    chunk.sequences[place] = sequence;
    chunk.times[place] = at;
    chunk.causes[place] = cause ?? noStep;
    chunk.previous[place] = event === 'start' ? noStep : (latest ?? noStep);
    chunk.nodes[place] = number;
    chunk.events[place] = this.#events.numberOf(event);
    chunk.kinds[place] = causeKinds.indexOf(kind);
    this.#noted += 1;
  }

  #openChunk(): void {
    this.#chunks.push(new Chunk());
    if (this.#chunks.length <= this.#chunksMax) return;
    this.#chunks.shift();
    this.#forgotten += chunkSteps;
  }

  /** The step of a sequence number; undefined when it was dropped or is not an input. */
  step(sequence: number): LoggedStep | undefined {
    const index = this.#indexUpTo(sequence);
    const found = index === undefined ? undefined : this.#at(index);
    return found?.sequence === sequence ? found : undefined;
  }

  /** The step at an index among the retained steps, from 0 to `size` − 1. */
  at(place: number): LoggedStep {
    return this.#at(this.#forgotten + place);
  }

  /** The last step up to a sequence number, of one node or of any. */
  lastUpTo(sequence: number, node?: NodeId): LoggedStep | undefined {
    for (let index = this.#indexUpTo(sequence); index !== undefined && index >= this.#forgotten; index -= 1) {
      const step = this.#at(index);
      if (node === undefined || step.node === node) return step;
    }
    return undefined;
  }

  /** Number of the last step that is not after a sequence number. */
  #indexUpTo(sequence: number): number | undefined {
    const number = this.#chunks.findLastIndex(({ sequences }) => sequences[0]! <= sequence);
    if (number < 0) return undefined;
    const { sequences } = this.#chunks[number]!;
    const first = this.#forgotten + number * chunkSteps;
    let low = 0;
    let high = Math.min(chunkSteps, this.#noted - first) - 1;
    while (low <= high) {
      const middle = (low + high) >> 1;
      if (sequences[middle]! <= sequence) low = middle + 1;
      else high = middle - 1;
    }
    return first + high;
  }

  #at(index: number): LoggedStep {
    const chunk = this.#chunks[Math.floor((index - this.#forgotten) / chunkSteps)]!;
    const place = index % chunkSteps;
    const cause = chunk.causes[place]!;
    const previous = chunk.previous[place]!;
    return {
      sequence: chunk.sequences[place]!,
      at: chunk.times[place]!,
      node: this.#nodes.at(chunk.nodes[place]!),
      event: this.#events.at(chunk.events[place]!),
      causedBy: causeKinds[chunk.kinds[place]!]!,
      cause: cause === noStep ? null : cause,
      previous: previous === noStep ? null : previous,
    };
  }
}
