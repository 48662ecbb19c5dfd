/** A trace for Perfetto, read by the schema that Perfetto publishes. */
import protobuf from 'protobufjs';
import { beforeAll, describe, expect, it } from 'vitest';
import { perfettoFields } from '../../../src/report/export/perfetto-tracks.ts';
import { exported, recordStorm } from './exported.ts';
import { publishedSchema } from './published-schema.ts';

const Trace = publishedSchema('perfetto-trace').lookupType('perfetto.protos.Trace');

interface Track {
  readonly uuid: string;
  readonly name: string;
  readonly parentUuid?: string;
  readonly counter?: object;
}

interface Event {
  readonly type: 'TYPE_SLICE_BEGIN' | 'TYPE_SLICE_END' | 'TYPE_INSTANT' | 'TYPE_COUNTER';
  readonly trackUuid: string;
  readonly name?: string;
  readonly categories?: readonly string[];
  readonly doubleCounterValue?: number;
  readonly flowIds?: readonly string[];
  readonly terminatingFlowIds?: readonly string[];
}

interface Packet {
  readonly timestamp?: string;
  readonly trackDescriptor?: Track;
  readonly trackEvent?: Event;
}

const recorded = await recordStorm();
let bytes: Buffer;
let tracks: ReadonlyMap<string, Track>;
/** In the order of time and, at one moment, of the file, as Perfetto sorts them. */
let events: readonly (Event & { readonly at: number })[];

beforeAll(async () => {
  bytes = await exported(recorded.folder, 'perfetto');
  const { packet } = Trace.toJson(Trace.decode(bytes)) as { readonly packet: readonly Packet[] };
  tracks = new Map(packet.flatMap(({ trackDescriptor: track }) => (track === undefined ? [] : [[track.uuid, track]])));
  events = packet
    .flatMap(({ timestamp, trackEvent }) =>
      trackEvent === undefined ? [] : [{ ...trackEvent, at: Number(timestamp) }],
    )
    .sort((a, b) => a.at - b.at);
});

const pathOf = (uuid: string | undefined): string => {
  const track = tracks.get(uuid ?? '');
  return track === undefined ? '' : `${pathOf(track.parentUuid)}/${track.name}`;
};

describe('a trace for Perfetto', () => {
  it('holds nothing that the published schema does not know, written as that schema writes it', () => {
    expect(Buffer.compare(Buffer.from(Trace.encode(Trace.decode(bytes)).finish()), bytes)).toBe(0);
    for (const [name, fields] of Object.entries(perfettoFields)) {
      const published = Trace.root.lookupType(`perfetto.protos.${name}`).fieldsById;
      for (const [field, id] of Object.entries(fields)) {
        expect(protobuf.util.camelCase(published[id]!.name)).toBe(field);
      }
    }
  });

  it('has a track for each node, with its steps, and arrows from who sent to who was given', () => {
    const steps = events.filter(({ categories }) => categories?.[0] === 'step');
    expect(steps.length).toBe(recorded.result.verdict.events);
    expect(new Set(steps.map(({ trackUuid }) => pathOf(trackUuid)))).toContain('/worker/worker-07');
    const begins = new Map(steps.flatMap((step) => (step.flowIds ?? []).map((flow) => [flow, step] as const)));
    const arrivals = steps.filter(({ terminatingFlowIds }) => terminatingFlowIds !== undefined);
    expect(arrivals.length).toBe(recorded.result.verdict.messages);
    for (const { at, terminatingFlowIds } of arrivals) {
      expect(begins.get(terminatingFlowIds![0]!)!.at).toBeLessThanOrEqual(at);
    }
  });

  it('has slices that never overlap on their track, for what computed and for each fault', () => {
    const open = new Map<string, number>();
    const lengths = new Map<string, number>();
    const overlapping: string[] = [];
    for (const { type, trackUuid, at } of events) {
      const begun = open.get(trackUuid);
      if (type === 'TYPE_SLICE_BEGIN') {
        if (begun !== undefined) overlapping.push(pathOf(trackUuid));
        open.set(trackUuid, at);
      } else if (type === 'TYPE_SLICE_END') {
        lengths.set(pathOf(trackUuid), (lengths.get(pathOf(trackUuid)) ?? 0) + at - begun!);
        open.delete(trackUuid);
      }
    }
    expect({ overlapping, open: [...open] }).toEqual({ overlapping: [], open: [] });
    expect(lengths.get('/worker/worker-00/computing')).toBeGreaterThan(0);
    expect(lengths.get('/faults/cut')).toBe(1_000_000_000);
    expect([...lengths.keys()].filter((path) => path.startsWith('/faults/')).sort()).toEqual([
      '/faults/bounce',
      '/faults/cut',
      '/faults/death',
      '/faults/nap',
    ]);
  });

  it('counts measures as the verdict has them', () => {
    const accuracies = events.filter(
      ({ type, trackUuid }) => type === 'TYPE_COUNTER' && pathOf(trackUuid) === '/measures/accuracy',
    );
    expect(accuracies.at(-1)!.doubleCounterValue).toBe(recorded.result.verdict.accuracy);
  });
});
