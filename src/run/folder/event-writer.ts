/** Writes the file of events (event-format.ts) while a run goes on, one unfinished block in memory. */
import type { Frame } from '../../host/frames.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { valueText } from '../../judge/first-difference.ts';
import type { Value } from '../../kernel/codec.ts';
import type { Input } from '../../kernel/contract.ts';
import { concatBytes } from '../../kernel/encoding/bytes.ts';
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import { observing, type Observation } from '../../kernel/properties.ts';
import { abridged } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import { DirectCauses, type CauseKind } from '../direct-causes.ts';
import {
  eventBlockOf,
  eventFormat,
  eventMagic,
  eventOrigins,
  eventRowBytes,
  eventsPerBlock,
  kindsMax,
  listedCallsMax,
  livesMax,
  noCause,
  passingFates,
  type EventOrigin,
  type EventTail,
} from './event-format.ts';

const text = new TextEncoder();
const { isKind } = observing<WorldData>();
/** A copy, because a part of a long text would keep all of it in memory. */
const briefly = (value: Value): string => structuredClone(abridged(valueText(value), 20));

const originOf: Readonly<Record<CauseKind, EventOrigin>> = {
  none: 'world',
  message: 'message',
  timer: 'timer',
  save: 'save',
  task: 'task',
  life: 'start',
};

interface Hits {
  count: number;
  readonly firstUs: Micros;
  lastUs: Micros;
  readonly nodes: Set<NodeId>;
}

/** Names in the order in which they came, each kept once. */
class Names {
  readonly all: string[] = [];
  readonly #numbers = new Map<string, number>();

  numberOf(name: string): number {
    let number = this.#numbers.get(name);
    if (number === undefined) this.#numbers.set(name, (number = this.all.push(name) - 1));
    return number;
  }
}

/** Takes the bytes of a list of events: a file, or the memory of a page. */
export interface EventSink {
  /** The bytes may change after the call. */
  append(bytes: Uint8Array): void;
  close(): void;
  abandon(): void;
}

export class EventWriter implements Witness {
  readonly #sink: EventSink;
  readonly #lastSequence: () => number;
  readonly #causes = new DirectCauses();
  readonly #nodes = new Names();
  readonly #kinds = new Names();
  readonly #block = eventBlockOf(new ArrayBuffer(eventsPerBlock * eventRowBytes), eventsPerBlock);
  #used = 0;
  #total = 0;
  readonly #hits = new Map<string, Hits>();
  readonly #starts: { node: NodeId; at: Micros }[] = [];
  readonly #ends: { node: NodeId; at: Micros; how: string }[] = [];
  readonly #labels: { node: NodeId; at: Micros; label: string; isGained: boolean }[] = [];
  readonly #calls = new Map<string, NonNullable<EventTail['calls']>[number]>();

  /** `lastSequence` gives the number of the trace's latest record. */
  constructor(sink: EventSink, lastSequence: () => number) {
    this.#sink = sink;
    this.#lastSequence = lastSequence;
    sink.append(concatBytes(text.encode(eventMagic), numberBytes(eventFormat), new Uint8Array(4)));
  }

  input(step: number, at: Micros, node: NodeId, input: Input, cause: number | null): void {
    const [kind, by] = this.#causes.input(step, node, input, cause);
    const isStart = input.event.type === 'start';
    if (isStart && this.#starts.length < livesMax) this.#starts.push({ node, at });
    const origin = isStart ? 'start' : originOf[kind];
    this.#append(step, at, node, input.event.type, origin, by ?? noCause);
  }

  command(step: number, node: NodeId, command: HostedCommand): void {
    this.#causes.command(step, node, command);
  }

  fate(at: Micros, { to, kind, cause }: Frame, fate: string): void {
    if (!passingFates.has(fate)) this.#append(this.#lastSequence(), at, to, kind, 'lost', cause);
  }

  #noteCall(observation: Observation): void {
    const { at, node } = observation;
    if (isKind(observation, 'world-operation-called') && this.#calls.size < listedCallsMax) {
      const { call, name, input } = observation.data;
      const words = `${name}(${Object.values(input).map(briefly).join(', ')})`;
      this.#calls.set(call, { node, at, endAt: null, words, outcome: 'unknown' });
    } else if (isKind(observation, 'world-operation-ended')) {
      const { call, outcome, result = null, reason = '' } = observation.data;
      const begun = this.#calls.get(call);
      if (begun === undefined) return;
      const end = outcome === 'answered' ? `→ ${briefly(result)}` : `${outcome}: ${briefly(reason)}`;
      this.#calls.set(call, { ...begun, endAt: at, outcome, words: `${begun.words} ${end}` });
    }
  }

  observed(observation: Observation): void {
    const { at, node, kind, data } = observation;
    this.#noteCall(observation);
    const label = kind === 'label-gained' || kind === 'label-lost' ? data['label'] : undefined;
    if (typeof label === 'string' && this.#labels.length < livesMax) {
      this.#labels.push({ node, at, label, isGained: kind === 'label-gained' });
    }
    if (kind !== 'world-killed' && kind !== 'world-left') return;
    if (this.#ends.length < livesMax) this.#ends.push({ node, at, how: String(data['how']) });
  }

  hit(at: Micros, node: NodeId, fault: string): void {
    let hits = this.#hits.get(fault);
    if (hits === undefined) this.#hits.set(fault, (hits = { count: 0, firstUs: at, lastUs: at, nodes: new Set() }));
    hits.count += 1;
    hits.lastUs = at;
    if (node !== '') hits.nodes.add(node);
  }

  #append(sequence: number, at: Micros, node: NodeId, kind: string, origin: EventOrigin, cause: number): void {
    const block = this.#block;
    const place = this.#used;
    block.sequence[place] = sequence;
    block.at[place] = at;
    block.cause[place] = cause;
    block.node[place] = this.#nodes.numberOf(node);
    block.kind[place] = Math.min(this.#kinds.numberOf(kind), kindsMax);
    block.origin[place] = eventOrigins.indexOf(origin);
    this.#used += 1;
    this.#total += 1;
    if (this.#used === eventsPerBlock) this.#closeBlock();
  }

  #closeBlock(): void {
    for (const column of this.#columns()) this.#sink.append(column);
    this.#used = 0;
  }

  /** The unfinished block, column by column, as views. */
  #columns(): Uint8Array[] {
    const { sequence, at, cause, node, kind, origin } = this.#block;
    return [sequence, at, cause, node, kind, origin].map(
      (column) => new Uint8Array(column.buffer, column.byteOffset, this.#used * column.BYTES_PER_ELEMENT),
    );
  }

  /**
   * The bytes that would follow the last full block if the list ended now. They make the data written so far readable.
   */
  ending(): Uint8Array {
    const whole: EventTail = {
      events: this.#total,
      nodes: this.#nodes.all,
      kinds: this.#kinds.all.slice(0, kindsMax + 1),
      hits: [...this.#hits].map(([fault, hits]) => ({ fault, ...hits, nodes: inIdOrder(hits.nodes) })),
      starts: this.#starts,
      ends: this.#ends,
      ...(this.#labels.length > 0 && { labels: this.#labels }),
      ...(this.#calls.size > 0 && { calls: [...this.#calls.values()] }),
    };
    const tail = text.encode(JSON.stringify(whole));
    return concatBytes(...this.#columns(), tail, numberBytes(tail.length), text.encode(eventMagic));
  }

  /** Ends the list, so that it can be read. */
  close(): void {
    this.#sink.append(this.ending());
    this.#sink.close();
  }

  abandon(): void {
    this.#sink.abandon();
  }
}

/** A number as u32. */
function numberBytes(number: number): Uint8Array {
  const bytes = new Uint8Array(4);
  new DataView(bytes.buffer).setUint32(0, number, true);
  return bytes;
}
