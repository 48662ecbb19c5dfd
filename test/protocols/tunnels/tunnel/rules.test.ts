import { fc } from '@fast-check/vitest';
import { describe, expect, test } from 'vitest';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import { linksWanted, rank, type Candidate, type Situation } from '../../../../src/protocols/tunnels/tunnel/choice.ts';
import { bytesOf, chunksOf } from '../../../../src/protocols/tunnels/tunnel/messages.ts';
import { defaultRoute, policies, type Policy, type Route } from '../../../../src/protocols/tunnels/tunnel/options.ts';
import {
  backOffUs,
  silenceAfterUs,
  unmeasured,
  withFailure,
  withRoundTrip,
} from '../../../../src/protocols/tunnels/tunnel/quality.ts';
import { readRecords, writeRecords, type WireRecord } from '../../../../src/protocols/tunnels/tunnel/records.ts';

const candidate = (
  name: string,
  rttMs: number,
  route: Partial<Route> = {},
  standing: Candidate['standing'] = 'cold',
): Candidate => ({
  route: { ...defaultRoute, name, ...route },
  quality: withRoundTrip(unmeasured, rttMs * 1_000, true),
  standing,
});
const situation = (policy: Policy, battery = 1): Situation => ({ policy, battery, lowBattery: 0.3, privacyFloor: 2 });
const order = (candidates: readonly Candidate[], policy: Policy, battery = 1): string[] =>
  rank(candidates, situation(policy, battery)).map(({ route }) => route.name);

describe('the choice of routes', () => {
  const routes = [
    candidate('cellular', 20, { costPerMb: 10, watts: 2 }),
    candidate('wifi', 40, { costPerMb: 0.1, watts: 1, privacy: 2 }),
    candidate('mixnet', 900, { costPerMb: 0, watts: 1, privacy: 3 }),
    candidate('radio', 400, { costPerMb: 1, watts: 0.5, needsInternet: false }),
    candidate('beacon', 800, { costPerMb: 1, watts: 0.01 }),
  ];

  test.each<[Policy, number, string, number]>([
    ['offline-first', 1, 'radio', 2],
    ['privacy-first', 1, 'mixnet', 2],
    ['performance-first', 0.1, 'cellular', 2],
    ['cost-aware', 1, 'mixnet', 2],
    ['battery-aware', 1, 'cellular', 2],
    ['battery-aware', 0.1, 'beacon', 1],
    ['adaptive', 1, 'wifi', 2],
    ['adaptive', 0.1, 'beacon', 1],
  ])('%s at a charge of %d takes %s, and wants %d links', (policy, battery, best, links) => {
    expect([order(routes, policy, battery)[0], linksWanted(situation(policy, battery))]).toEqual([best, links]);
  });

  test('stays on a route that is a little worse, and leaves one that is much worse or lossy', () => {
    const other = candidate('other', 80, {}, 'warm');
    const active = candidate('active', 100, {}, 'active');
    expect(order([other, active], 'performance-first')[0]).toBe('active');
    expect(order([other, candidate('active', 150, {}, 'active')], 'performance-first')[0]).toBe('other');
    expect(order([other, { ...active, quality: withFailure(active.quality) }], 'performance-first')[0]).toBe('other');
  });

  const drawn = fc
    .array(
      fc.tuple(
        fc.nat(2_000),
        fc.record({
          costPerMb: fc.nat(3),
          watts: fc.nat(3),
          privacy: fc.nat(3),
          needsInternet: fc.boolean(),
        }),
      ),
      { minLength: 1, maxLength: 6 },
    )
    .map((all) => all.map(([rttMs, route], index) => candidate(`r${index}`, rttMs, route, 'warm')));

  test('leaves out only what is below the floor of privacy-first, and never regrets a move', async () => {
    await fc.assert(
      fc.property(drawn, fc.constantFrom(...policies), fc.constantFrom(0.1, 0.5, 1), (all, policy, battery) => {
        const ranked = order(all, policy, battery);
        const allowed = all.filter(({ route }) => policy !== 'privacy-first' || route.privacy >= 2);
        expect(ranked.toSorted()).toEqual(allowed.map(({ route }) => route.name));
        const moved = all.map((one): Candidate =>
          one.route.name === ranked[0] ? { ...one, standing: 'active' } : one,
        );
        expect(order(moved, policy, battery)[0]).toBe(ranked[0]);
      }),
    );
  });
});

describe('time-outs', () => {
  test('follow the round trip, but not below the floor', () => {
    let quality = withRoundTrip(unmeasured, 100_000, true);
    expect(silenceAfterUs(quality, 1_000)).toBe(300_000);
    for (let probe = 0; probe < 50; probe += 1) quality = withRoundTrip(quality, 100_000, true);
    expect([silenceAfterUs(quality, 1_000), silenceAfterUs(quality, 400_000)]).toEqual([150_000, 400_000]);
    expect(withRoundTrip(quality, 900_000, false)).toMatchObject({ rttUs: 200_000, quietRttUs: 100_000 });
  });

  test('of retries double up to a bound', () => {
    expect([1, 2, 3, 6, 1_000].map((failures) => backOffUs(10, failures, 0))).toEqual([10, 20, 40, 320, 320]);
  });
});

describe('records', () => {
  const record = fc
    .oneof(
      fc.record({
        type: fc.constant('data' as const),
        seq: fc.nat(),
        flow: fc.nat(),
        content: fc.uint8Array({ minLength: 1 }),
      }),
      fc.record({ type: fc.constant('ack' as const), next: fc.maxSafeNat() }),
    )
    .map((one): WireRecord => ({ ...one }));

  test('are read back wherever their bytes are cut', async () => {
    await fc.assert(
      fc.property(fc.array(record), fc.nat(), (records, cut) => {
        const bytes = writeRecords(records);
        const first = readRecords(bytes.subarray(0, cut % (bytes.length + 1)))!;
        const second = readRecords(concatBytes(first.rest, bytes.subarray(cut % (bytes.length + 1))))!;
        expect([[...first.records, ...second.records], second.rest.length]).toEqual([records, 0]);
      }),
    );
  });

  test('keep no more memory than their own bytes', async () => {
    await fc.assert(
      fc.property(fc.array(record), (records) => {
        const read = readRecords(concatBytes(writeRecords(records), Uint8Array.of(0)))!;
        const kept = [read.rest, ...read.records.flatMap((one) => (one.type === 'data' ? [one.content] : []))];
        return kept.every(({ buffer, length }) => buffer.byteLength === length);
      }),
    );
  });

  test('are refused if they are too long, or have a wrong field', () => {
    const wrong = [
      Uint8Array.of(0xff, 0xff),
      writeRecords([{ type: 'ack', next: -1 }]),
      writeRecords([{ type: 'hello', session: '' }]),
      writeRecords([{ type: 'data', seq: 0, flow: 1, content: new Uint8Array(16_385) }]),
      writeRecords([{ type: 'data', seq: 0, flow: 0, to: 'tunnel-server-00', content: new Uint8Array(33_025) }]),
    ];
    expect(wrong.map(readRecords)).toEqual(wrong.map(() => undefined));
  });

  test('travel in chunks that fit a message', () => {
    const bytes = Uint8Array.from({ length: 50_000 }, (_, index) => index % 251);
    expect(chunksOf(bytes).map(({ length }) => length)).toEqual([48, 1]);
    expect(Buffer.compare(bytesOf(chunksOf(bytes).flat()), bytes)).toBe(0);
  });
});
