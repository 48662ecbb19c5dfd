import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import {
  AdmissionGate,
  addressPrefixOf,
  nextPressure,
  publishedLimits,
  refusalStatuses,
  type GateRequest,
  type Pressure,
} from '../../../src/kernel/network/admission.ts';

const stranger = { address: '192.0.2.1' };
const owner = { ...stranger, identity: 'owner', isTrusted: true };

function admittedOf(gate: AdmissionGate, request: GateRequest, count: number, nowMs: number): number {
  return Array.from({ length: count }, () => gate.admit(request, nowMs)).filter(({ kind }) => kind === 'admitted')
    .length;
}

it('holds the published rates: a burst of 10, then 5 a second for an address and 2 for an identity', () => {
  const gate = new AdmissionGate(publishedLimits);
  expect([0, 1_000].map((nowMs) => [stranger, owner].map((who) => admittedOf(gate, who, 12, nowMs)))).toEqual([
    [10, 10],
    [5, 2],
  ]);
  expect(gate.admit(stranger, 1_000)).toEqual({
    kind: 'refused',
    reason: 'addressRate',
    code: 'RATE_LIMITED',
    retryAfterMs: 200,
  });
  expect(gate.admit(owner, 1_000)).toEqual({
    kind: 'refused',
    reason: 'identityRate',
    code: 'RATE_LIMITED',
    retryAfterMs: 500,
  });
  expect(refusalStatuses).toEqual({ RATE_LIMITED: 429, QUOTA_EXCEEDED: 409, BACKPRESSURE: 503 });
});

it('gives no more to an address that makes up identities', () => {
  const gate = new AdmissionGate(publishedLimits);
  const admitted = Array.from({ length: 100 }, (_, index) =>
    admittedOf(gate, { ...stranger, identity: String(index) }, 1, 0),
  );
  expect(admitted.filter(Boolean)).toHaveLength(10);
});

it('allows two jobs at once, and a job makes room only once', () => {
  const [gate, job] = [new AdmissionGate(publishedLimits), { ...owner, isJob: true }];
  const [first] = [gate.admit(job, 0), gate.admit(job, 0)];
  expect(gate.admit(job, 0)).toMatchObject({ code: 'QUOTA_EXCEEDED' });
  expect(gate.admit(owner, 0).kind).toBe('admitted');
  if (first.kind === 'admitted') for (const release of [first.release, first.release]) release();
  expect(admittedOf(gate, job, 2, 0)).toBe(1);
});

it('greylists for 600 s, bans a caller that goes on for 1800 s, and then forgets', () => {
  const [gate, other] = [new AdmissionGate(publishedLimits), { address: '192.0.2.2' }];
  for (const who of [stranger, other]) {
    for (let count = 0; count < 50; count += 1) expect(gate.offend(who, 0)).toBeUndefined();
  }
  for (const who of [stranger, other]) {
    expect(gate.offend(who, 0)).toMatchObject({ reason: 'greylisted', retryAfterMs: 600_000 });
  }
  expect(admittedOf(gate, stranger, 60, 0)).toBe(0);
  expect(gate.admit(other, 599_999)).toMatchObject({ reason: 'greylisted', retryAfterMs: 1 });
  expect(gate.admit(other, 600_000).kind).toBe('admitted');
  expect(admittedOf(gate, stranger, 200, 600_000)).toBe(0);
  expect(gate.admit(stranger, 600_000)).toMatchObject({ reason: 'banned', retryAfterMs: 1_200_000 });
  expect(gate.admit(owner, 600_000).kind).toBe('admitted');
  expect(gate.admit(stranger, 1_800_000).kind).toBe('admitted');
});

it('under pressure refuses strangers and jobs for 30 s, and still lists a flooder', () => {
  const [gate, pressure] = [new AdmissionGate(publishedLimits), 'memory' as const];
  const refusal = { kind: 'refused', reason: 'memory', code: 'BACKPRESSURE', retryAfterMs: 30_000 };
  expect([stranger, { ...owner, isJob: true }].map((who) => gate.admit({ ...who, pressure }, 0))).toEqual([
    refusal,
    refusal,
  ]);
  expect(gate.admit({ ...owner, pressure }, 0).kind).toBe('admitted');
  admittedOf(gate, { ...stranger, pressure }, 70, 0);
  expect(gate.admit(stranger, 0)).toMatchObject({ reason: 'greylisted' });
});

it('never serves more than burst and rate allow, nor lets a request wait longer than the limit', async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(100), { minLength: 30, maxLength: 120 }), fc.nat(1_000), (gaps, waitMs) => {
      const [gate, servedAt] = [new AdmissionGate({ ...publishedLimits, waitMs, offences: null }), new Array<number>()];
      let nowMs = 0;
      for (const gap of gaps) {
        nowMs += gap;
        const decision = gate.admit(stranger, nowMs);
        if (decision.kind === 'admitted') servedAt.push(nowMs + decision.waitMs);
        expect(decision.kind === 'admitted' ? decision.waitMs : 0).toBeLessThanOrEqual(waitMs + 1e-6);
      }
      expect(servedAt.length).toBeGreaterThanOrEqual(10);
      expect(
        servedAt.every((from, i) => servedAt.slice(i).every((to, more) => more + 1 <= 10 + (to - from) / 200 + 1e-6)),
      ).toBe(true);
    }),
    { numRuns: 40 },
  );
});

it('stays bounded under any number of addresses, and keeps regular callers and bans', async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 120 }), fc.nat(30), (requestsEach, gapMs) => {
      const [gate, regular] = [new AdmissionGate({ ...publishedLimits, callersMax: 16 }), { address: 'regular' }];
      admittedOf(gate, regular, 2, 0);
      admittedOf(gate, stranger, 200, 0);
      for (let index = 0; index < 200; index += 1) {
        admittedOf(gate, { address: String(index) }, requestsEach, 1_000 + index * gapMs);
      }
      expect(gate.size).toBeLessThanOrEqual(16);
      const nowMs = 1_000 + 199 * gapMs;
      expect([regular, owner].map((who) => admittedOf(gate, who, 10, nowMs))).toEqual([10, 10]);
      expect(gate.admit(stranger, nowMs)).toMatchObject({ reason: 'banned' });
      expect(admittedOf(gate, { address: 'new' }, 1, nowMs + 1_000)).toBe(1);
    }),
    { numRuns: 20 },
  );
});

it('ends pressure only well below where it began', () => {
  let pressure: Pressure | undefined;
  const begins = { processor: 0.9, memory: 0.9 };
  const seen = [0.85, 0.95, 0.85, 0.75, 0.85].map(
    (processor) => (pressure = nextPressure(pressure, { processor, memory: 0 }, begins)),
  );
  expect(seen).toEqual([undefined, 'processor', 'processor', undefined, undefined]);
  expect(nextPressure('processor', { processor: 1, memory: 0.95 }, begins)).toBe('memory');
});

it('counts an IPv6 subscriber as one address', () => {
  expect(
    ['::ffff:192.0.2.1', '2001:db8:1:2ff::1', '2001:db8:1:200:a:b:c:d', '2001:db8:1:300::', '::1'].map(addressPrefixOf),
  ).toEqual(['192.0.2.1', '2001:db8:1:200::', '2001:db8:1:200::', '2001:db8:1:300::', '::1']);
});
