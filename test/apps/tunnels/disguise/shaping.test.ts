import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, onTestFinished, test } from 'vitest';
import type { Emission } from '../../../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../../../src/apps/tunnels/carriers/certificate.ts';
import { shaperOf } from '../../../../src/apps/tunnels/disguise/shaping.ts';
import { carrierNames, type CarrierName } from '../../../../src/protocols/tunnels/tunnel/addresses.ts';
import { dialCarrier, exchange, serveCarrier } from '../../../support/traffic/tunnel-use.ts';

const ticketOf = (seed: number): Buffer => createHash('sha256').update(String(seed)).digest();

test('cover sends a dummy of up to 3 KiB after 200 to 1,200 ms of idleness, and pads and delays data', () => {
  const shaper = shaperOf('cover', 'h2', 'client', ticketOf(0))!;
  const expectSpread = (waitingBytes: number, key: 'bytes' | 'delayMs', least: number, most: number): void => {
    const values = Array.from({ length: 1_000 }, () => shaper.next(waitingBytes, 0)![key]);
    expect(values.filter((value) => value < least || value > most)).toEqual([]);
    expect(Math.max(...values) - Math.min(...values)).toBeGreaterThan(0.9 * (most - least));
  };
  expectSpread(0, 'delayMs', 200, 1_200);
  expectSpread(0, 'bytes', 0, 3_072);
  expectSpread(100, 'delayMs', 0, 5);
  expectSpread(100, 'bytes', 100, 355);
  expect([0, 100].map((waitingBytes) => shaper.next(waitingBytes, 0)!.yieldsToData)).toEqual([true, undefined]);
});

/** What the two ends of `mimic` plan in virtual time. `order` says which end is asked first in each round. */
function converse(carrier: CarrierName, seed: number, waitingBytes: number, order: readonly boolean[]): Emission[][] {
  const ends = (['client', 'server'] as const).map((side) => shaperOf('mimic', carrier, side, ticketOf(seed))!);
  const plans: Emission[][] = [[], []];
  const clocksMs = [0, 0];
  const emit = (end: number): boolean => {
    const emission = ends[end]!.next(waitingBytes, clocksMs[end]!);
    if (emission === undefined) return false;
    plans[end]!.push(emission);
    clocksMs[end]! += emission.delayMs;
    ends[1 - end]!.received!(emission.bytes, clocksMs[1 - end]!);
    return true;
  };
  for (const isClientFirst of order) {
    expect(emit(isClientFirst ? 0 : 1) || emit(isClientFirst ? 1 : 0), 'both ends wait').toBe(true);
  }
  return plans;
}

test('the ends of mimic never both wait, and their plans do not depend on the data', async () => {
  const orders = fc.array(fc.boolean(), { minLength: 100, maxLength: 100 });
  await fc.assert(
    fc.property(fc.constantFrom(...carrierNames), fc.nat(), orders, (carrier, seed, order) => {
      const plans = converse(carrier, seed, 0, order);
      expect(converse(carrier, seed, 100_000, order)).toEqual(plans);
      expect(converse(carrier, seed + 1, 0, order)).not.toEqual(plans);
      expect(
        plans.flat().every(({ bytes, delayMs }) => bytes >= 0 && delayMs >= 0 && Number.isInteger(bytes + delayMs)),
      ).toBe(true);
    }),
    { numRuns: 40 },
  );
});

test('the server of mimic does not answer before the request has come', () => {
  const server = shaperOf('mimic', 'dns', 'server', ticketOf(1))!;
  expect(server.next(500, 0)).toBeUndefined();
  server.received!(20, 1_000);
  expect(server.next(500, 1_000)).toBeDefined();
});

test.each(['cover', 'mimic'] as const)(
  'a real carrier shaped by %s carries a request and its answer',
  async (shaping) => {
    const certificate = await makeCertificate(['127.0.0.1']);
    const server = await serveCarrier({ carrier: 'websocket', shaping }, certificate);
    onTestFinished(() => server.close());
    const pipe = await dialCarrier({ carrier: 'websocket', shaping }, certificate, server.port);
    onTestFinished(() => void pipe.destroy());
    expect(await exchange(pipe, 16, 60, new AbortController().signal)).toBe(60);
  },
);
