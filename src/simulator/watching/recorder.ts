/**
 * Writes the trace of a run, passes observations to the judge, and counts inputs, bytes, refusals and hits of faults.
 *
 * Inputs, commands, the fates of frames and the hits of faults become canonical bytes for the run's `Watcher`. A
 * message is encoded once, when it is sent, and its bytes are copied into the records of its sending and its arrival.
 */
import type { SignedFrame } from '../../authoring/protocols/signed-frames.ts';
import type { MadeCall } from '../../faults/calls/plan.ts';
import type { Strike } from '../../faults/faults.ts';
import { frameIdentityText, messageEvent, type Frame } from '../../host/frames.ts';
import type { ChartSnapshot, HostedCommand } from '../../host/stepper/stepper.ts';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { NameTable } from '../../kernel/collections/name-table.ts';
import type { Input, InputEvent, Stamp } from '../../kernel/contract.ts';
import { encodedText, major, putHead, putNumber, type EncodedText } from '../../kernel/encoding/canonical-items.ts';
import type { CanonicalWriter } from '../../kernel/encoding/canonical-writer.ts';
import type { ShortHash } from '../../kernel/hashing/short-hash.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import { holdsOnlyConstants, interruptedKind } from '../../kernel/storage/saves.ts';
import type { Micros } from '../../kernel/time.ts';
import { stateKindOf, type StateData } from '../../kernel/verdicts/node-states.ts';
import { withoutNotes } from '../../kernel/verdicts/notes.ts';
import type { WorldData } from '../../kernel/verdicts/world-kinds.ts';

type DataOf<Kind> = Kind extends keyof WorldData ? WorldData[Kind] : ValueMap;

/** Kinds of trace records, as the trace format numbers them. */
export interface TraceKinds {
  readonly input: number;
  readonly commands: number;
  readonly frameFate: number;
  readonly faultHit: number;
  readonly observation: number;
}

/** Takes the records of a trace: the judge's TraceWriter. */
export interface TraceSink {
  readonly kinds: TraceKinds;
  /** The number that the next trace record gets. */
  readonly sequence: number;
  /**
   * Begins a record, whose canonical value is written into what is returned until `close`. `frame` is the number of its
   * frame.
   */
  open(kind: number, at: Micros, node: number, frame?: number): CanonicalWriter;
  /** Ends the record. */
  close(): void;
  /** Set if the sink only counts records. The recorder then encodes only the values that may turn out to be invalid. */
  readonly discards?: boolean;
}

/** Watches a world: a judge, a writer of run folders, a test. A watcher never affects the world. */
export interface Watcher {
  readonly trace: TraceSink;
  observe(observation: Observation): void;
  /** Whether the watcher reads observations of this kind. */
  watches(kind: string): boolean;
  journal?(sequence: number, node: NodeId, input: Input): void;
  /** Notes which step caused an input, for failure reports; null when none did. */
  readonly causes?: { note(sequence: number, at: Micros, node: NodeId, event: string, cause: number | null): void };
  /** Receives all events as objects, whereas the trace holds bytes. */
  readonly witness?: Witness;
}

/** Receives everything that happens, and keeps what it needs to explain a run. `step` numbers an input. */
export interface Witness {
  input(step: number, at: Micros, node: NodeId, input: Input, cause: number | null): void;
  /** A command other than `record`, by the step that issued it. */
  command(step: number, node: NodeId, command: HostedCommand, frame: Frame | undefined): void;
  /** What a node or, for kinds that begin with `world-`, the world observed. */
  observed(observation: Observation): void;
  /** Is told what happened to a frame that was not delivered normally. */
  fate(at: Micros, frame: Frame, fate: string): void;
  /** A fault hit a node or, where there is one, a frame. */
  hit(at: Micros, node: NodeId, fault: string, what: string, frame: Frame | undefined): void;
  /** A random event affected a frame. */
  struck?(at: Micros, frame: Frame, strike: Strike): void;
  /** An operation was called. Unlike its observation, this has private and refused inputs too. */
  called?(call: MadeCall): void;
  /** A node is about to start or to stop. The witness may keep `memory`, and read it at any time. */
  lifeChanging?(memory: NodeMemory): void;
}

/** The state of a node, which has no charts while it is down. */
export type NodeMemory = { readonly id: NodeId; readonly hosted: { readonly charts: readonly ChartSnapshot[] } };

export interface Counters {
  /** Inputs given to actors. */
  inputs: number;
  /** Messages among them. */
  messages: number;
  /** Bytes that links were charged, by message kind. */
  readonly bytesByKind: ReadonlyMap<string, number>;
  /** When the first message was sent. Only studies read it, and they restore no checkpoint, so none holds it. */
  readonly firstSentUs?: Micros | undefined;
  readonly rejected: Map<string, number>;
  readonly faultHits: Map<string, number>;
  /** The time at which each fault first corrupted a datagram. */
  readonly corruptions?: ReadonlyMap<string, Micros>;
  /** Sentences that say where programs were stopped inside file calls, each with its latest time. */
  readonly interruptions?: ReadonlyMap<string, Micros>;
}

/**
 * What happens to signatures in records: those of simulated nodes follow from the seed (crypto/simulated-identities).
 */
export type SignaturesInTrace = 'kept' | 'follow from the seed';

/** A node as records name it. */
export interface RecordedNode {
  readonly id: NodeId;
  readonly index: number;
  readonly role: string;
}

/** The placeholder for records without a node: all 32 bits are set. */
const worldIndex = -1;

const sendVerb = encodedText('send')!;
const armVerb = encodedText('arm')!;
const cancelVerb = encodedText('cancel')!;
const arrayOf = major.array;

class RunningCounters implements Counters {
  inputs = 0;
  messages = 0;
  firstSentUs: Micros | undefined;
  charged = new NameTable<{ bytes: number }>();
  readonly rejected = new Map<string, number>();
  readonly faultHits = new Map<string, number>();
  readonly corruptions = new Map<string, Micros>();
  readonly interruptions = new Map<string, Micros>();

  get bytesByKind(): ReadonlyMap<string, number> {
    return new Map(this.charged.entries().map(([kind, { bytes }]) => [kind, bytes]));
  }

  charge(kind: string, bytes: number): void {
    (this.charged.get(kind) ?? this.charged.add(kind, { bytes: 0 })).bytes += bytes;
  }
}

export class Recorder {
  readonly #watcher: Watcher;
  readonly #trace: TraceSink;
  readonly #witness: Witness | undefined;
  readonly #nodes = new Map<NodeId, RecordedNode>();
  /** Whether the watcher wants inputs as objects too. */
  readonly #showsInputs: boolean;
  readonly #keepsSignatures: boolean;
  readonly #discards: boolean;
  readonly #clock: { readonly now: Micros };
  readonly counters = new RunningCounters();
  /** The trace number of the latest input: what its step does is caused by it. */
  #lastInput = 0;

  constructor(
    watcher: Watcher,
    nodes: readonly { id: NodeId; role: string }[],
    signatures: SignaturesInTrace,
    clock: { now: Micros },
  ) {
    this.#watcher = watcher;
    this.#trace = watcher.trace;
    this.#discards = watcher.trace.discards === true;
    this.#witness = watcher.witness;
    this.#showsInputs = watcher.journal !== undefined || watcher.witness !== undefined;
    this.#keepsSignatures = signatures === 'kept';
    for (const { id, role } of nodes) this.#nodes.set(id, { id, index: this.#nodes.size, role });
    this.#clock = clock;
  }

  nodeOf(id: NodeId): RecordedNode {
    return this.#nodes.get(id) ?? { id, index: worldIndex, role: '' };
  }

  get lastInput(): number {
    return this.#lastInput;
  }

  /** Goes on with the step of an earlier input: those of a live run's nodes interleave. */
  resume(input: number): void {
    this.#lastInput = input;
  }

  /** Whether a watcher reads observations of a kind. */
  watches(kind: string): boolean {
    return this.#watcher.watches(kind);
  }

  /**
   * Records an input, with the bytes of its message and its frame if they are known. Returns its number in the trace.
   */
  input(node: RecordedNode, given: Input, cause: number | null, bytes?: Uint8Array, frame?: Frame): number {
    const { type } = given.event;
    const input = bytes === undefined && type === 'computed' ? tracedResult(given) : given;
    const record = this.#trace.open(this.#trace.kinds.input, this.#clock.now, node.index, frame?.number);
    if (bytes === undefined) {
      // The other events hold only what the world has made, or what was encoded in a command.
      const isEncoded = !this.#discards || type === 'computed' || type === 'operation';
      if (isEncoded) record.end = record.putValue(putStamp(record, 4, input), input.event, 0);
    } else {
      this.counters.messages += 1;
      this.#writeMessageHead(record, input, frame?.sender).written(bytes);
    }
    const sequence = this.#closeInput(node, type, cause);
    if (this.#showsInputs) this.#show(node, input, cause);
    return sequence;
  }

  /**
   * The fast path of `input`, for a simulated frame that is not sealed. It makes an `Input` only if the watcher wants
   * one.
   */
  arrival(node: RecordedNode, frame: Frame, stamp: Stamp, signed: SignedFrame | undefined): number {
    const record = this.#trace.open(this.#trace.kinds.input, this.#clock.now, node.index, frame.number);
    if (!this.#discards) {
      const end = this.#putPeer(
        record,
        putStamp(record, signed === undefined ? 5 : 6, stamp),
        frame.from,
        frame.sender!,
      );
      record.end = record.putBytes(
        signed === undefined ? end : putNumber(record.numbers, end, frame.incarnation),
        frame.bytes,
      );
    }
    this.counters.messages += 1;
    const sequence = this.#closeInput(node, frame.kind, frame.cause);
    const { at, mono, dice } = stamp;
    if (this.#showsInputs) this.#show(node, { at, mono, dice, event: messageEvent(frame, signed) }, frame.cause);
    return sequence;
  }

  #closeInput({ id }: RecordedNode, type: string, cause: number | null): number {
    const { sequence } = this.#trace;
    this.#trace.close();
    this.counters.inputs += 1;
    this.#lastInput = sequence;
    this.#watcher.causes?.note(sequence, this.#clock.now, id, type, cause);
    return sequence;
  }

  #show({ id }: RecordedNode, input: Input, cause: number | null): void {
    this.#watcher.journal?.(this.#lastInput, id, input);
    this.#witness?.input(this.#lastInput, this.#clock.now, id, input, cause);
  }

  /** Writes what precedes the message in the record of its arrival. run/traced-input.ts reads it. */
  #writeMessageHead(record: CanonicalWriter, input: Input, sender: number | undefined): CanonicalWriter {
    const { from, session, signed } = input.event as InputEvent & {
      from: NodeId;
      session?: string;
      signed?: SignedFrame;
    };
    // The stamp has three elements, and sender and message one each.
    let elements = 5;
    if (session !== undefined) elements += 1;
    else if (signed !== undefined) elements += this.#keepsSignatures ? 2 : 1;
    record.endAt(this.#putPeer(record, putStamp(record, elements, input), from, sender ?? this.nodeOf(from).index));
    if (session !== undefined) return record.spelledOut(session);
    if (signed === undefined) return record;
    record.number(signed.incarnation);
    return this.#keepsSignatures ? record.spelledOut(signed.signature) : record;
  }

  /** Writes a peer as its index, or as its id if it is no node of the run. */
  #putPeer(record: CanonicalWriter, at: number, id: NodeId, index: number): number {
    return index >= 0 ? putHead(record.numbers, at, 0, index) : record.putText(at, id);
  }

  /** Records any command but an observation. A frame gets its number here. */
  command({ id, index }: RecordedNode, command: HostedCommand, generation: number, frame: Frame | undefined): void {
    const trace = this.#trace;
    this.#witness?.command(this.#lastInput, id, command, frame);
    const record = trace.open(trace.kinds.commands, this.#clock.now, index);
    if (frame === undefined) this.#writeOtherCommand(record, command, generation);
    else this.#writeSend(record, frame);
    trace.close();
  }

  #writeSend(record: CanonicalWriter, frame: Frame): void {
    const { plain, to } = frame;
    frame.number = this.#trace.sequence;
    this.counters.firstSentUs ??= this.#clock.now;
    this.counters.charge(frame.kind, frame.sizeBytes);
    if (this.#discards) return;
    const at = this.#putPeer(
      record,
      putVerb(record, plain === undefined ? 3 : 4, sendVerb),
      to,
      frame.receiver ?? this.nodeOf(to).index,
    );
    record.end = record.putBytes(at, plain === undefined ? frame.bytes : plain.bytes);
    if (plain !== undefined) record.spelledOut(plain.session);
  }

  #writeOtherCommand(record: CanonicalWriter, command: HostedCommand, generation: number): void {
    const { type } = command;
    if (this.#discards && (type === 'arm' || type === 'cancel' || (type === 'save' && holdsOnlyConstants(command)))) {
      return;
    }
    if (type === 'arm') {
      const { id, delayUs, event } = command;
      const hasEvent = event !== id;
      const at = record.putText(putVerb(record, hasEvent ? 5 : 4, armVerb), id);
      record.endAt(putNumber(record.numbers, putNumber(record.numbers, at, generation), delayUs));
      if (hasEvent) record.text(event);
    } else if (type === 'cancel') {
      record.end = record.putText(putVerb(record, 2, cancelVerb), command.id);
    } else {
      record.value(tracedCommand(command));
    }
  }

  /** Takes back bytes that a frame was counted with, and that no link had to carry. */
  discountBytes({ kind }: Frame, bytes: number): void {
    this.counters.charge(kind, -bytes);
  }

  /** Records what happened to a frame that was not delivered normally, such as `lost` or `held`. */
  fate(frame: Frame, fate: string): void {
    const trace = this.#trace;
    const identity = frameIdentityText(frame);
    const record = trace.open(trace.kinds.frameFate, this.#clock.now, this.nodeOf(frame.to).index, frame.number);
    if (!this.#discards) record.array(2).text(fate).spelledOut(identity);
    trace.close();
    this.#witness?.fate(this.#clock.now, frame, fate);
    this.#observeIfWatched(frame.from, 'world-frame-fate', { fate, frame: identity });
  }

  /** A random event affected a frame; the trace already shows the result as its fate or arrival time. */
  struck(frame: Frame, strike: Strike): void {
    this.#witness?.struck?.(this.#clock.now, frame, strike);
  }

  lifeChanging(memory: NodeMemory): void {
    this.#witness?.lifeChanging?.(memory);
  }

  reject(node: NodeId, reason: string): void {
    const { rejected } = this.counters;
    rejected.set(reason, (rejected.get(reason) ?? 0) + 1);
    this.#observeIfWatched(node, 'world-rejected', { reason });
  }

  /** Records that a fault had an effect. Every fault that a scenario writes must hit at least once. */
  hit(fault: string, what: string, node: NodeId, frame?: Frame): void {
    const { faultHits, corruptions } = this.counters;
    if (what === 'corrupt' && !corruptions.has(fault)) corruptions.set(fault, this.#clock.now);
    faultHits.set(fault, (faultHits.get(fault) ?? 0) + 1);
    const record = this.#trace.open(this.#trace.kinds.faultHit, this.#clock.now, this.nodeOf(node).index);
    if (!this.#discards) record.array(2).text(fault).text(what);
    this.#trace.close();
    this.#witness?.hit(this.#clock.now, node, fault, what, frame);
    this.#observeIfWatched(node, 'world-fault-hit', { fault, what });
  }

  #observeIfWatched<Kind extends keyof WorldData>(node: NodeId, kind: Kind, data: DataOf<Kind>): void {
    if (this.#watcher.watches(kind)) this.observe(node, kind, data);
  }

  /** Records what the world observes about a node. It counts as honest, whatever the node is. */
  observe<Kind extends string>(node: NodeId, kind: Kind, data: DataOf<Kind>): void {
    this.observeBy(this.nodeOf(node), kind, data, true, undefined);
  }

  /** Records an observation of a node, which may not be `honest`, and feeds the bytes of kind and data to `hash`. */
  observeBy(
    { id, index, role }: RecordedNode,
    kind: string,
    data: ValueMap,
    honest: boolean,
    hash: ShortHash | undefined,
  ): void {
    const at = this.#clock.now;
    const record = this.#trace.open(this.#trace.kinds.observation, at, index);
    const { length: before } = record;
    // A discarded trace encodes data only to validate it, and that of the world's own observations is valid already.
    if (!this.#discards || hash !== undefined || !kind.startsWith('world-')) record.array(2).text(kind).value(data);
    if (hash !== undefined) record.feed(hash, before);
    if (kind === interruptedKind) this.counters.interruptions.set(`${id} was stopped ${String(data['where'])}`, at);
    this.#trace.close();
    const observation = { sequence: this.#lastInput, at, node: id, role, honest, kind, data };
    this.#witness?.observed(observation);
    this.#watcher.observe(observation);
  }

  /** Shows properties the state of an honest node after the step `sequence`. The trace does not hold it. */
  showState({ id, role }: RecordedNode, data: StateData, sequence = this.#lastInput, at = this.#clock.now): void {
    this.#watcher.observe({ sequence, at, node: id, role, honest: true, kind: stateKindOf(role), data });
  }

  save(): Value {
    const table = (map: ReadonlyMap<string, number>): Value => [...map].map(([name, count]) => ({ name, count }));
    const { inputs, messages, bytesByKind, rejected, faultHits } = this.counters;
    return {
      inputs,
      messages,
      bytesByKind: table(bytesByKind),
      rejected: table(rejected),
      faultHits: table(faultHits),
      lastInput: this.#lastInput,
      corruptions: table(this.counters.corruptions),
      interruptions: table(this.counters.interruptions),
    };
  }

  load(saved: Value): void {
    type Table = { name: string; count: number }[];
    const state = saved as unknown as Record<'inputs' | 'messages' | 'lastInput', number> &
      Record<'bytesByKind' | 'rejected' | 'faultHits' | 'corruptions' | 'interruptions', Table>;
    this.counters.inputs = state.inputs;
    this.counters.messages = state.messages;
    this.counters.charged = new NameTable();
    for (const { name, count } of state.bytesByKind) this.counters.charge(name, count);
    for (const table of ['rejected', 'faultHits', 'corruptions', 'interruptions'] as const) {
      this.counters[table].clear();
      for (const { name, count } of state[table]) this.counters[table].set(name, count);
    }
    this.#lastInput = state.lastInput;
  }
}

/**
 * A command other than `arm` as readers of a trace get it. The inputs of acts are left out: a fold gives them again.
 */
export function tracedCommand(command: HostedCommand): Value {
  if (command.type === 'vault') return { type: 'vault', acts: command.calls.map(({ act }) => act) };
  if (command.type !== 'send') return command as unknown as Value;
  const { to, message, session } = command;
  return session === undefined ? ['send', to, message] : ['send', to, message, session];
}

const tracedResult = ({ at, mono, dice, event }: Input): Input => ({ at, mono, dice, event: withoutNotes(event) });

/** The start of an input's record; its other elements follow. */
function putStamp(record: CanonicalWriter, elements: number, { at, mono, dice }: Stamp): number {
  const { numbers, end } = record;
  numbers.setUint8(end, arrayOf + elements);
  // Nearly all stamps have two times of four bytes and dice of eight.
  if (
    at > 0xffff &&
    mono > 0xffff &&
    (at | 0) === at &&
    (mono | 0) === mono &&
    typeof dice === 'number' &&
    dice > 0xffff_ffff
  ) {
    numbers.setUint8(end + 1, 0x1a);
    numbers.setInt32(end + 2, at);
    numbers.setUint8(end + 6, 0x1a);
    numbers.setInt32(end + 7, mono);
    numbers.setUint8(end + 11, 0xfb);
    numbers.setFloat64(end + 12, dice);
    return end + 20;
  }
  return record.putValue(record.putValue(record.putValue(end + 1, at, 0), mono, 0), dice, 0);
}

/** The start of a command's record. A verb has at most eight bytes. */
function putVerb({ numbers, end }: CanonicalWriter, elements: number, verb: EncodedText): number {
  numbers.setUint8(end, arrayOf + elements);
  numbers.setFloat64(end + 1, verb[1]!, true);
  return end + 1 + (verb[0]! | 0);
}
