/**
 * The tracks of a run in Perfetto: a group for each role with a track for each node, the faults, and the
 * measures.
 *
 * A node can wait for several things at once, but the slices of one track must nest. So overlapping slices go
 * to several tracks with the same name, which Perfetto shows as one.
 *
 * An event is written in the order of its fields: `beginEvent`, its annotations, `describe`, its flows, `endEvent`.
 */
import type { Value } from '../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { limits } from '../../kernel/limits.ts';
import { abridged, printable } from '../../kernel/text/plain-words.ts';
import type { Micros } from '../../kernel/time.ts';
import { literalCache, Output } from '../../platform/output.ts';
import { ProtobufWriter } from './protobuf.ts';

/**
 * The numbers of the fields that exports use, from protos/perfetto/trace/track_event and trace_packet.proto
 * (https://perfetto.dev/docs/reference/trace-packet-proto); a test compares them with the published schema.
 * It is proto2: a time of 0 is written, and repeated numbers are not packed.
 */
export const perfettoFields = {
  Trace: { packet: 1 },
  TracePacket: { timestamp: 8, trustedPacketSequenceId: 10, trackEvent: 11, trackDescriptor: 60 },
  TrackDescriptor: { uuid: 1, name: 2, parentUuid: 5, counter: 8, childOrdering: 11 },
  TrackEvent: {
    debugAnnotations: 4,
    type: 9,
    trackUuid: 11,
    categories: 22,
    name: 23,
    doubleCounterValue: 44,
    flowIds: 47,
    terminatingFlowIds: 48,
  },
  DebugAnnotation: { intValue: 4, stringValue: 6, name: 10 },
} as const;

const { Trace, TracePacket, TrackDescriptor, TrackEvent, DebugAnnotation } = perfettoFields;

/** Kinds of track events (track_event.proto, TrackEvent.Type). */
export const eventTypes = Object.freeze({ sliceBegin: 1, sliceEnd: 2, instant: 3, counter: 4 } as const);
type EventType = (typeof eventTypes)[keyof typeof eventTypes];

/** Children of a track in the order of their names (track_descriptor.proto, ChildTracksOrdering). */
const byName = 1;

/** The format needs a number for the writer; there is only one. */
const sequenceId = 1;

/** Maximum number of characters of an annotation; the run itself has the rest. */
const textMax = 2_000;

const nanosecondsPerMicro = 1_000;

interface Lane {
  readonly track: number;
  freeFromUs: Micros;
}

export class PerfettoTracks {
  readonly output = new Output((text) => printable(JSON.stringify(text)));
  readonly #fields = new ProtobufWriter(this.output);
  readonly #nameOf = literalCache(printable);
  #count = 0;
  readonly #groups = new Map<string, number>();
  readonly #nodes = new Map<NodeId, number>();
  readonly #lanes = new Map<string, Lane[]>();
  /** Where the packet and the event that are being written begin. */
  #packet = 0;
  #event = 0;

  /** Makes a track and returns its number. A track without a parent is a group. */
  add(name: string, parent?: number, holds: 'events' | 'numbers' = 'events'): number {
    const fields = this.#fields;
    this.#count += 1;
    const packet = fields.open(Trace.packet);
    fields.natural(TracePacket.trustedPacketSequenceId, sequenceId);
    const descriptor = fields.open(TracePacket.trackDescriptor);
    fields.natural(TrackDescriptor.uuid, this.#count);
    fields.literal(TrackDescriptor.name, this.#nameOf(name));
    if (parent === undefined) fields.natural(TrackDescriptor.childOrdering, byName);
    else fields.natural(TrackDescriptor.parentUuid, parent);
    if (holds === 'numbers') fields.close(fields.open(TrackDescriptor.counter));
    fields.close(descriptor);
    fields.close(packet);
    return this.#count;
  }

  /** A track that contains others in the order of their names. */
  group(name: string): number {
    let track = this.#groups.get(name);
    if (track === undefined) this.#groups.set(name, (track = this.add(name)));
    return track;
  }

  node(node: NodeId): number {
    let track = this.#nodes.get(node);
    if (track === undefined) {
      const parent = this.group(parseNodeId(node)?.role ?? 'world');
      this.#nodes.set(node, (track = this.add(node === '' ? 'world' : node, parent)));
    }
    return track;
  }

  /** No track may be made until `endEvent`. */
  beginEvent(at: Micros): this {
    this.#packet = this.#fields.open(Trace.packet);
    this.#fields.natural(TracePacket.timestamp, at * nanosecondsPerMicro);
    this.#fields.natural(TracePacket.trustedPacketSequenceId, sequenceId);
    this.#event = this.#fields.open(TracePacket.trackEvent);
    return this;
  }

  annotateCount(name: string, count: number): this {
    const annotation = this.#fields.open(TrackEvent.debugAnnotations);
    this.#fields.natural(DebugAnnotation.intValue, count);
    return this.#endAnnotation(annotation, name);
  }

  annotateText(name: string, text: string): this {
    const annotation = this.#fields.open(TrackEvent.debugAnnotations);
    const start = this.#fields.open(DebugAnnotation.stringValue);
    this.output.text(shortenText(printable(text)));
    this.#fields.close(start);
    return this.#endAnnotation(annotation, name);
  }

  annotateJson(name: string, value: Value): this {
    const { output } = this;
    const annotation = this.#fields.open(TrackEvent.debugAnnotations);
    const start = this.#fields.open(DebugAnnotation.stringValue);
    if (output.json(value, limits.frameBytesMax).length - start > textMax) {
      output.text(shortenText(output.takeText(start)));
    }
    this.#fields.close(start);
    return this.#endAnnotation(annotation, name);
  }

  #endAnnotation(start: number, name: string): this {
    this.#fields.literal(DebugAnnotation.name, this.#nameOf(name));
    this.#fields.close(start);
    return this;
  }

  describe(type: EventType, track: number, category?: string, name?: string): this {
    this.#fields.natural(TrackEvent.type, type);
    this.#fields.natural(TrackEvent.trackUuid, track);
    if (category !== undefined) this.#fields.literal(TrackEvent.categories, this.#nameOf(category));
    if (name !== undefined) this.#fields.literal(TrackEvent.name, this.#nameOf(name));
    return this;
  }

  beginFlow(id: number): void {
    this.#fields.fixed64(TrackEvent.flowIds, id);
  }

  endFlow(id: number): void {
    this.#fields.fixed64(TrackEvent.terminatingFlowIds, id);
  }

  endEvent(): void {
    this.#fields.close(this.#event);
    this.#fields.close(this.#packet);
  }

  /** Sets the value of a track of numbers. */
  count(track: number, at: Micros, value: number): void {
    this.beginEvent(at).describe(eventTypes.counter, track);
    this.#fields.double(TrackEvent.doubleCounterValue, value);
    this.endEvent();
  }

  /** Adds a slice under a node, on the first free track with that name. Slices must come in the order of their ends. */
  wait(node: NodeId, name: string, begin: Micros, end: Micros, what: string): void {
    const key = `${node} ${name}`;
    const lanes = this.#lanes.get(key) ?? [];
    this.#lanes.set(key, lanes);
    let lane = lanes.find(({ freeFromUs }) => freeFromUs <= begin);
    if (lane === undefined) lanes.push((lane = { track: this.add(name, this.node(node)), freeFromUs: 0 }));
    lane.freeFromUs = end;
    this.beginEvent(begin).describe(eventTypes.sliceBegin, lane.track, name, what).endEvent();
    this.endSlice(lane.track, end);
  }

  endSlice(track: number, at: Micros): void {
    this.beginEvent(at).describe(eventTypes.sliceEnd, track).endEvent();
  }
}

const shortenText = (text: string): string => abridged(text, textMax);
