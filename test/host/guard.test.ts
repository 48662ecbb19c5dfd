import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  AbuseGuard,
  addressesMax,
  guardLimits,
  type AdmittedHandshake,
  type GuardLimits,
} from '../../src/host/guard.ts';
import { decode, encode } from '../../src/kernel/codec.ts';
import { mostCrowded, subnetOf } from '../../src/kernel/network/crowding.ts';

function guarded(changes: Partial<GuardLimits> = {}) {
  const clock = { ms: 0 };
  const make = (): AbuseGuard => new AbuseGuard({ ...guardLimits, ...changes }, 8, () => clock.ms);
  return { clock, make, guard: make() };
}

function connect(guard: AbuseGuard, peer: string, address: string): string {
  const begun = guard.begin(address);
  return typeof begun === 'string' ? begun : (guard.prove(peer, begun.ticket) ?? 'in');
}

/** Returns whether the handshake was allowed to begin. */
function failFrom(guard: AbuseGuard, address: string): boolean {
  const begun = guard.begin(address);
  return typeof begun !== 'string' && guard.fail(begun.ticket);
}

const stranger = (number: number): string => `10.${number >> 8}.${number & 255}.1`;
const calls = fc.array(fc.record({ from: fc.nat(40), fails: fc.boolean(), afterMs: fc.nat(30) }), {
  maxLength: 200,
  size: 'max',
});
const narrow = { handshakesMax: 8, handshakesOfAddressMax: 4 };

describe('the guard of a node', () => {
  it('lets a peer in from its known address, and never evicts it, for any calls of strangers', async () => {
    await fc.assert(
      fc.property(calls, (all) => {
        const { guard, clock } = guarded(narrow);
        guard.locate('peer-00', '192.0.2.1');
        const { ticket } = guard.begin('192.0.2.1') as AdmittedHandshake;
        for (const { from, fails, afterMs } of all) {
          clock.ms += afterMs;
          if (fails) failFrom(guard, stranger(from));
          else guard.begin(stranger(from));
          expect(guard.save().handshakes.length).toBeLessThanOrEqual(narrow.handshakesMax);
        }
        expect(guard.save().handshakes.map((one) => one.ticket)).toContain(ticket);
        expect(connect(guard, 'peer-01', '192.0.2.1')).toBe('in');
      }),
      { numRuns: 20 },
    );
  });

  it('lets a newcomer in while fifty networks flood it', () => {
    const { guard } = guarded();
    for (let call = 0; call < 2_000; call += 1) guard.begin(`10.0.${call % 50}.${call % 199}`);
    expect([guard.begin('10.0.7.200'), connect(guard, 'peer-00', '192.0.2.1')]).toEqual(['greylisted', 'in']);
  });

  it('bounds the handshakes and the memory that any number of addresses can take', () => {
    const { guard, clock } = guarded();
    let begun = 0;
    for (; clock.ms < 10_000; clock.ms += 1) if (failFrom(guard, stranger(clock.ms))) begun += 1;
    const { unknown, greylisted } = guardLimits.handshakeBudgets;
    expect(begun).toBeLessThanOrEqual(
      unknown.burst + greylisted.burst + 10 * (unknown.perSecond + greylisted.perSecond),
    );
    expect(
      Math.max(
        ...guard
          .save()
          .gates.flat()
          .map(({ known }) => known.length),
      ),
    ).toBe(addressesMax);
  });

  it('charges no budget for handshakes that prove a key', () => {
    const one = { perSecond: 0.001, burst: 1 };
    const { guard } = guarded({ handshakeBudgets: { suspect: one, unknown: one, greylisted: one } });
    expect([0, 1, 2, 3].map((index) => connect(guard, `peer-0${index}`, stranger(index)))).toEqual([
      'in',
      'in',
      'in',
      'in',
    ]);
  });

  it('does not greylist a peer for the failures or the keys of others at its address', () => {
    const { guard, clock } = guarded();
    expect([connect(guard, 'peer-00', '192.0.2.1'), connect(guard, 'peer-01', '192.0.2.1')]).toEqual(['in', 'in']);
    while (!guard.offend('peer-01'));
    for (; clock.ms < 60_000; clock.ms += 100) failFrom(guard, '192.0.2.1');
    expect([guard.isGreylisted('peer-00'), connect(guard, 'peer-00', '192.0.2.1')]).toEqual([false, 'in']);
  });

  it('lets fifty peers of one address in at once, after the dials that they gave up while it was paused', async () => {
    await fc.assert(
      fc.property(fc.nat(450), (givenUp) => {
        const guard = new AbuseGuard(guardLimits, 50, () => 0);
        guard.locate('peer-0', '192.0.2.1');
        for (let dial = 0; dial < givenUp; dial += 1) failFrom(guard, '192.0.2.1');
        const all = Array.from({ length: 50 }, () => guard.begin('192.0.2.1'));
        expect(all.filter((begun) => typeof begun === 'string' || begun.evicted !== undefined)).toEqual([]);
        expect(
          all.flatMap((begun, index) => guard.prove(`peer-${index}`, (begun as AdmittedHandshake).ticket) ?? []),
        ).toEqual([]);
      }),
      { numRuns: 10, examples: [[450]] },
    );
  });

  it('greylists a peer that keeps offending, at every address, for a minute', () => {
    const { guard, clock } = guarded();
    expect(Array.from({ length: 12 }, () => guard.offend('peer-00')).indexOf(true)).toBe(
      guardLimits.offencesOfPeer.burst,
    );
    clock.ms = 59_999;
    expect(connect(guard, 'peer-00', '192.0.2.1')).toBe('greylisted');
    clock.ms = 60_000;
    expect(connect(guard, 'peer-00', '192.0.2.1')).toBe('in');
  });

  it('decides alike after it was saved and loaded', async () => {
    await fc.assert(
      fc.property(calls, (all) => {
        const { guard, make, clock } = guarded({ ...narrow, offencesOfAddress: { perSecond: 0.1, burst: 1 } });
        let copy = make();
        for (const [index, { from, fails, afterMs }] of all.entries()) {
          clock.ms += afterMs;
          const act = (one: AbuseGuard): unknown =>
            from < 4
              ? [
                  connect(one, `peer-0${from}`, stranger(from)),
                  one.offend('peer-00'),
                  one.allowanceOf('peer-00').requested('a', 3e6),
                ]
              : fails
                ? failFrom(one, stranger(from % 8))
                : one.begin(stranger(from));
          expect(act(copy)).toEqual(act(guard));
          if (index % 20 > 0) continue;
          const state = copy.save();
          expect(decode(encode(state))).toEqual(state);
          (copy = make()).load(state);
        }
      }),
      { numRuns: 10 },
    );
  });
});

describe('the allowance of a peer', () => {
  it('slows every run of refused frames down, and counts only forgeries as offences', () => {
    const last = (reason: string): unknown => {
      const allowance = guarded().guard.allowanceOf('peer-00');
      return Array.from({ length: guardLimits.refusalsOfPeer.burst + 1 }, () => allowance.refused(reason)).at(-1);
    };
    expect(['badSignature', 'unknownKind', 'missingBlob', 'mailboxFull'].map(last)).toEqual([
      { waitMs: 20, isOffence: true },
      { waitMs: 20, isOffence: false },
      { waitMs: 20, isOffence: false },
      { waitMs: 0, isOffence: false },
    ]);
  });

  it('delays and then declines requests for the same blob, but none for another one', () => {
    const allowance = guarded().guard.allowanceOf('peer-00');
    const waits = Array.from({ length: 6 }, () => allowance.requested('a', 24_000_000));
    expect(waits.map((ms) => ms && Math.round(ms))).toEqual([0, 0, 0, 0, 20_000, undefined]);
    expect(allowance.requested('b', 24_000_000)).toBe(0);
  });

  it('gives a peer the same large blob at once after each of its restarts, however many', () => {
    const { guard, clock } = guarded();
    const waits = Array.from({ length: 20 }, () => {
      clock.ms += 30_000;
      return guard.allowanceOf('peer-00').requested('weights', 64_000_000);
    });
    expect(new Set(waits)).toEqual(new Set([0]));
  });
});

it('a full listener evicts the oldest connection of the most crowded network, and spared ones last', () => {
  const waiting = ['192.0.2.1', '2001:db8:1:100::', '198.51.100.1', '2001:db8:1:200::'];
  expect(mostCrowded(waiting, subnetOf)).toBe('2001:db8:1:100::');
  expect(mostCrowded(waiting, subnetOf, (one) => one.includes(':'))).toBe('192.0.2.1');
  expect(mostCrowded(waiting, subnetOf, () => true)).toBe('2001:db8:1:100::');
});
