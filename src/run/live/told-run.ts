/**
 * Feeds the journals of a live run to the judge, through the simulator's own `Recorder`.
 *
 * The result has the same form as that of a simulated run: one trace, one chain of observations, one journal, and
 * findings of the same properties.
 */
import { envelopeBytes, type Frame } from '../../host/frames.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { HostedCommand } from '../../host/stepper/stepper.ts';
import { encode } from '../../kernel/codec.ts';
import type { Message } from '../../kernel/contract.ts';
import type { NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import type { Micros } from '../../kernel/time.ts';
import type { FrameSent, InputTaken, JournalEntry, StepName } from '../../live/node/host/journal-entry.ts';
import type { PlacedEntry } from '../../live/node/storage/merged-journals.ts';
import { Recorder, type Counters, type Watcher } from '../../simulator/watching/recorder.ts';
import type { InjectorEvent } from './fault-injection/fault-injector.ts';
import { FoldedStates } from './folded-states.ts';

/** What the report needs of a frame's identity; its draws were made while it was sent. */
type Named = Pick<Frame, 'from' | 'incarnation' | 'to' | 'kind' | 'key' | 'occurrence'>;

/** Journals do not say which step sent a frame that got lost. */
const told = {
  drawKey: { low: 0, high: 0 },
  protocol: '',
  transport: 'stream',
  blobBytes: 0,
  urgent: false,
  cause: -1,
} as const;

export class ToldRun {
  readonly #recorder: Recorder;
  readonly #cast: ReadonlyMap<NodeId, NodeSpecification>;
  /** For each incarnation, the trace's number of each of its inputs. */
  readonly #numbers = new Map<string, number[]>();
  /** The trace's number of the latest input of each node. */
  readonly #latest = new Map<NodeId, number>();
  #now: Micros = 0;

  /** `cast` has all nodes in id order. */
  constructor(watcher: Watcher, cast: ReadonlyMap<NodeId, NodeSpecification>) {
    this.#cast = cast;
    const nodes = [...cast.values()].map(({ id, role }) => ({ id, role: role.name }));
    this.#recorder = new Recorder(watcher, nodes, 'kept', this);
  }

  get now(): Micros {
    return this.#now;
  }

  get counters(): Counters {
    return this.#recorder.counters;
  }

  /** The trace's number of the last input of a node; undefined where it had none. */
  lastInputOf(node: NodeId): number | undefined {
    return this.#latest.get(node);
  }

  /** Reports a run that was over at `overAt`, with the states of its nodes if a property reads them. */
  tellWhole(entries: Iterable<PlacedEntry>, events: readonly InjectorEvent[], overAt: Micros): void {
    const isTold = (step: StepName): boolean => this.#numberOf(step) !== null;
    this.tell(entries, events, FoldedStates.of({ recorder: this.#recorder, cast: this.#cast, events, overAt, isTold }));
  }

  /** Reports the nodes' journal entries and the injector's events, in order of time. */
  tell(entries: Iterable<PlacedEntry>, events: readonly InjectorEvent[], states?: FoldedStates): void {
    let next = 0;
    for (const placed of entries) {
      while (next < events.length && events[next]!.at <= placed.entry.at) this.#tellEvent(events[next++]!);
      this.#tellEntry(placed);
      states?.takeEntry(placed, this.#now);
    }
    while (next < events.length) this.#tellEvent(events[next++]!);
    states?.flush();
  }

  #tellEvent(event: InjectorEvent): void {
    this.#now = Math.max(this.#now, event.at);
    if (event.kind === 'hit') this.#recorder.hit(event.fault, event.what, event.node);
    else if (event.kind === 'left') {
      this.#recorder.observe(event.node, 'world-left', { incarnation: event.incarnation, how: 'leave' });
    } else this.#recorder.observe(event.node, 'world-killed', { incarnation: event.incarnation, how: event.how });
  }

  #tellEntry({ node, incarnation, entry }: PlacedEntry): void {
    this.#now = Math.max(this.#now, entry.at);
    const life = `${node}#${incarnation}`;
    const numbers = this.#numbers.get(life) ?? [];
    this.#numbers.set(life, numbers);
    if (entry.entry === 'input') {
      const number = this.#tellInput(node, entry);
      numbers.push(number);
      this.#latest.set(node, number);
      return;
    }
    this.#recorder.resume(numbers.at(-1) ?? 0);
    this.#tellRest(node, incarnation, entry);
  }

  #tellInput(node: NodeId, { input, cause, frame }: InputTaken): number {
    const message = frame === undefined ? undefined : (input.event['message'] as Message);
    const bytes = message === undefined ? undefined : encode(message);
    return this.#recorder.input(this.#recorder.nodeOf(node), input, this.#numberOf(cause), bytes);
  }

  #numberOf(cause: StepName | null): number | null {
    return cause === null ? null : (this.#numbers.get(`${cause.node}#${cause.incarnation}`)?.[cause.number] ?? null);
  }

  #tellRest(node: NodeId, incarnation: number, entry: Exclude<JournalEntry, { entry: 'input' }>): void {
    const recorder = this.#recorder;
    const named = recorder.nodeOf(node);
    switch (entry.entry) {
      case 'life':
        return this.#tellAdversary(node);
      case 'command':
        return recorder.command(named, entry.command as unknown as HostedCommand, entry.generation, undefined);
      case 'sent':
        return recorder.command(
          named,
          { type: 'send', to: entry.to, message: entry.message },
          0,
          sentFrame(node, incarnation, entry),
        );
      case 'observed':
        if (entry.kind.startsWith('world-')) return recorder.observe(node, entry.kind, entry.data);
        return recorder.observeBy(recorder.nodeOf(node), entry.kind, entry.data, this.#isHonest(node), undefined);
      case 'fate':
        return recorder.fate(namedFrame(entry.frame), entry.fate);
      case 'hit':
        return recorder.hit(entry.fault, entry.what, node);
      case 'rejected':
        return recorder.reject(node, entry.reason);
      case 'state':
        return;
      case 'end':
        if (entry.how === 'finished') recorder.observe(node, 'world-left', { incarnation, how: 'leave' });
    }
  }

  #isHonest(node: NodeId): boolean {
    return this.#cast.get(node)?.wrapping === undefined;
  }

  #tellAdversary(node: NodeId): void {
    const wrapping = this.#cast.get(node)?.wrapping;
    if (wrapping !== undefined) {
      this.#recorder.observe(node, 'world-adversary-started', { as: wrapping.definition.name });
    }
  }
}

function sentFrame(
  from: NodeId,
  incarnation: number,
  { to, key, occurrence, message, sizeBytes, session }: FrameSent,
): Frame {
  const bytes = encode(message);
  const frame = {
    ...told,
    from,
    incarnation,
    to,
    kind: message.kind,
    key,
    occurrence,
    message,
    bytes,
    sizeBytes,
    ...(bytes.length > limits.frameBytesMax && { bulkBytes: bytes.length }),
  };
  return session === undefined ? frame : { ...frame, plain: { session, message, bytes: frame.bytes } };
}

function namedFrame(named: Named): Frame {
  return { ...told, ...named, message: { kind: named.kind }, bytes: new Uint8Array(0), sizeBytes: envelopeBytes };
}
