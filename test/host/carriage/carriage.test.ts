import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { writeParcelHead } from '../../../src/host/carriage/parcels.ts';
import { readCarriedPiece, writeCarriedPiece, type CarriedPiece } from '../../../src/host/carriage/pieces.ts';
import { encode } from '../../../src/kernel/codec.ts';
import { concatBytes } from '../../../src/kernel/encoding/bytes.ts';
import { limits } from '../../../src/kernel/limits.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { seededRandom } from '../../support/seeded-random.ts';
import { calm, ends, figures, otherOf, Rig, signer, type Weather } from './rig.ts';

const filled = (length: number, seed: number) => Uint8Array.from({ length }, (_, index) => index * 31 + seed);
const serialsAt = (rig: Rig, node: 'a-00' | 'b-00') => rig.arrivedAt(node).map(({ label }) => label.serial);

/** Loses, repeats, reorders and corrupts. */
function storm(seed: number): Weather {
  const { randomFraction, randomInt } = seededRandom(`storm ${seed}`);
  return (content) =>
    Array.from({ length: [0, 1, 1, 1, 2][randomInt(5)]! }, () => {
      const copy = content.slice();
      if (randomFraction() < 0.05) copy[randomInt(copy.length)]! ^= 1 << randomInt(8);
      return { content: copy, delayUs: 1 + randomInt(randomFraction() < 0.05 ? 2_000_000 : 30_000) };
    });
}

const sending = fc.record({
  from: fc.constantFrom(...ends),
  protocol: fc.constantFrom('p', 'q'),
  text: fc.string({ maxLength: 600, size: 'max' }),
  blobs: fc.array(fc.nat(11), { maxLength: 3 }).map((seeds) => seeds.map((seed) => filled(seed * 300, seed))),
  pauseUs: fc.constantFrom(0, 0, 5_000, 300_000),
  reloads: fc.boolean(),
});

test('in any weather, parcels arrive once, whole and in order, also across checkpoints', async () => {
  await fc.assert(
    fc.property(fc.array(sending, { maxLength: 20, size: 'max' }), fc.nat(), (parcels, seed) => {
      const rig = new Rig();
      rig.weather = storm(seed);
      const sent = parcels.map((parcel) => {
        const serial = rig.send(parcel.from, parcel);
        rig.run(parcel.pauseUs);
        if (parcel.reloads) rig.reload();
        return { ...parcel, serial };
      });
      rig.run();
      for (const end of ends) {
        for (const protocol of ['p', 'q']) {
          const wanted = sent.filter((one) => one.from === otherOf(end) && one.protocol === protocol);
          const got = rig.arrivedAt(end).filter(({ label }) => label.protocol === protocol);
          expect(got.map(({ label, blobs }) => [label.serial, blobs.map(({ content }) => content.join())])).toEqual(
            wanted.map(({ serial, blobs }) => [serial, [...new Set(blobs.map((bytes) => bytes.join()))]]),
          );
        }
        expect(rig.linkEventsOf(end)).toEqual(sent.length === 0 ? [] : ['up']);
      }
      expect(rig.pieces.filter(({ content }) => content.length > figures.pieceBytesMax)).toEqual([]);
    }),
    { numRuns: 30 },
  );
});

test('each blob arrives under its own name, in any order of fields, and although the sender lacks others', async () => {
  const field = fc.tuple(fc.constantFrom('weights', 'bias', 'state', 'a', 'z'), fc.nat(11));
  const message = fc.record({ fields: fc.array(field, { maxLength: 4 }), holds: fc.boolean() });
  await fc.assert(
    fc.property(fc.array(message, { minLength: 40, maxLength: 40 }), (messages) => {
      const rig = new Rig();
      const wanted = messages.map(({ fields, holds }) => {
        const refs = Object.fromEntries(fields.map(([key, seed]) => [key, rig.store.put(filled(10 + seed, seed))]));
        rig.sendMessage('a-00', refs, 'p', false, holds ? rig.store : new BlobStore(sha256Node));
        return holds ? Object.values(refs).map((ref) => ({ ref, content: rig.store.get(ref) })) : [];
      });
      rig.run();
      expect(rig.arrivedAt('b-00').map(({ blobs }) => blobs)).toEqual(wanted.map((one) => expect.arrayContaining(one)));
    }),
    { numRuns: 20 },
  );
});

test('across crashes, aborts and replays of all earlier pieces, nothing arrives twice or out of order', async () => {
  const step = fc.tuple(fc.constantFrom('send', 'send', 'send', 'drop', 'abort', 'replay'), fc.constantFrom(...ends));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40, size: 'max' }), fc.nat(), (steps, seed) => {
      const rig = new Rig();
      rig.weather = storm(seed);
      for (const [index, [what, end]] of steps.entries()) {
        const carriage = rig.carriages[end];
        if (what === 'send') rig.send(end, { text: 'x'.repeat(index * 20) });
        else if (what === 'drop') carriage.drop(end);
        else if (what === 'abort') carriage.disconnect(end, otherOf(end), rig.now);
        else {
          for (const { content } of rig.pieces.filter(({ from }) => from !== end)) carriage.receive(content, rig.now);
        }
        rig.run(index % 3 === 0 ? 100_000 : 0);
      }
      rig.weather = calm;
      rig.run();
      for (const end of ends) {
        // The first parcel may only find out that the link is gone.
        const [, last] = [1, 2].map(() => {
          const serial = rig.send(otherOf(end));
          rig.run();
          return serial;
        });
        const serials = serialsAt(rig, end);
        expect(serials).toEqual([...new Set(serials)].sort((a, b) => a - b));
        expect(serials.at(-1)).toBe(last);
      }
    }),
    { numRuns: 60 },
  );
});

describe('on a calm carrier', () => {
  test('a large blob needs few more pieces than its bytes, and is not sent a second time', () => {
    const rig = new Rig();
    const blobs = [filled(100_000, 1)];
    rig.send('a-00', { blobs });
    rig.run();
    const forth = rig.pieces.filter(({ from }) => from === 'a-00').length;
    expect(forth).toBeLessThan(100_000 / (figures.pieceBytesMax - 130));
    expect(rig.pieces.length - forth).toBeLessThan(forth / 6);
    const before = rig.pieces.length;
    rig.send('a-00', { blobs });
    rig.run();
    expect(rig.pieces.length - before).toBe(2);
    expect(rig.arrivedAt('b-00').map((parcel) => parcel.blobs[0]!.content.length)).toEqual([100_000, 100_000]);
    expect(rig.count('pieceLost') + rig.count('pieceRepeated')).toBe(0);
  });

  test('urgent frames and other protocols pass a blob, and ordinary frames wait', () => {
    const rig = new Rig();
    const large = rig.send('a-00', { blobs: [filled(50_000, 1)] });
    const [ordinary, urgent, other] = [{}, { urgent: true }, { protocol: 'q' }].map((one) => rig.send('a-00', one));
    rig.run();
    expect(serialsAt(rig, 'b-00').slice(2)).toEqual([large, ordinary]);
    expect(new Set(serialsAt(rig, 'b-00').slice(0, 2))).toEqual(new Set([urgent, other]));
  });

  test('a node that leaves gets its last parcels across, and then closes', () => {
    const rig = new Rig();
    const serial = rig.send('a-00', { blobs: [filled(5_000, 1)] });
    rig.carriages['a-00'].leave('a-00', 0);
    expect(rig.carriages['a-00'].isDrained('a-00')).toBe(false);
    rig.run();
    expect([serialsAt(rig, 'b-00'), rig.linkEventsOf('b-00')]).toEqual([[serial], ['up', 'closed']]);
    expect([rig.carriages['a-00'].isDrained('a-00'), rig.linkEventsOf('a-00')]).toEqual([true, []]);
  });

  test('a restarted peer resets the link, or replaces it', () => {
    const rig = new Rig();
    for (const next of ['a-00', 'a-00', 'a-00', 'b-00'] as const) {
      rig.send(next);
      rig.run();
      rig.carriages['b-00'].drop('b-00');
    }
    expect(rig.linkEventsOf('a-00')).toEqual(['up', 'reset', 'up', 'replaced', 'up']);
  });
});

test.each([
  ['timeout', 0],
  ['stalled', 1],
])('a silent peer ends the link with %s after the patience, and few pieces', (reason, before) => {
  const rig = new Rig();
  if (before > 0) rig.send('a-00');
  rig.run();
  rig.weather = () => [];
  const since = rig.now;
  rig.send('a-00', { blobs: [filled(100_000, 1)] });
  rig.run();
  expect(rig.events.at(-1)).toMatchObject({ kind: 'linkDown', reason, time: since + figures.patienceUs });
  expect(rig.pieces.length).toBeLessThan(50);
});

test.each([
  ['is there', [], () => {}],
  ['has restarted', ['reset'], (rig: Rig) => rig.carriages['b-00'].drop('b-00')],
  ['is gone', ['stalled'], (rig: Rig) => void (rig.weather = () => [])],
])('an idle link finds out, with few pieces, that its peer %s', (_, reasons, happen) => {
  const rig = new Rig();
  rig.hearsOfLinks = true;
  rig.send('a-00');
  rig.run(1_000_000);
  happen(rig);
  rig.run(1.25 * figures.patienceUs);
  expect(rig.linkEventsOf('a-00')).toEqual(['up', ...reasons]);
  expect(rig.arrivedAt('b-00')).toHaveLength(1);
  expect(rig.pieces.length).toBeLessThan(50);
});

test('lost, repeated and forged pieces are counted exactly', () => {
  const rig = new Rig();
  rig.send('a-00');
  rig.run();
  let seen = 0;
  rig.weather = (content, from) => {
    if (from === 'b-00') return calm(content, from);
    const forged = content.with(content.length - 1, content.at(-1)! ^ 1);
    return ([[], [content, content], [forged]][seen++] ?? [content]).flatMap((copy) => calm(copy, from));
  };
  rig.send('a-00', { blobs: [filled(2_000, 1)] });
  rig.run();
  expect(['pieceLost', 'pieceRepeated', 'pieceForged'].map((mishap) => rig.count(mishap))).toEqual([2, 1, 1]);
  expect(rig.arrivedAt('b-00')).toHaveLength(2);
});

describe('a hostile peer', () => {
  /** A rig with an open link, and a way to send signed pieces on it. */
  function opened() {
    const rig = new Rig();
    rig.send('a-00');
    rig.run();
    rig.weather = () => [];
    const last = readCarriedPiece(rig.pieces.findLast(({ from }) => from === 'a-00')!.content)!;
    const inject = (changes: Partial<CarriedPiece>) =>
      rig.carriages['b-00'].receive(writeCarriedPiece({ ...last, number: 1, ...changes }, signer), rig.now);
    return { rig, inject, heldBytes: () => (rig.run(0), encode(rig.carriages['b-00'].save()).length) };
  }

  test('fills no more than one window with early pieces, dials, strangers and garbage', () => {
    const { rig, inject, heldBytes } = opened();
    const { randomBytes } = seededRandom('garbage');
    for (let number = 2; number < 1_000; number += 1) {
      inject({ number, segments: [[0, filled(250, 0)]] });
      inject({ mine: number, yours: 0 });
      inject({ from: `stranger-${number}` });
      rig.carriages['b-00'].receive(randomBytes(number % 500), rig.now);
    }
    expect(heldBytes()).toBeLessThan(64 * figures.pieceBytesMax);
    expect([rig.count('pieceStray'), rig.count('pieceMalformed')]).toEqual([998, 998 + 998 - 63]);
    expect(rig.linkEventsOf('b-00')).toEqual(['up']);
  });

  const headed = (head: Uint8Array) => concatBytes(Uint8Array.of(0, 0, 0, head.length), head);
  const ref = { blob: 'ab'.repeat(32), bytes: 1_001 };
  const label = { incarnation: 0, protocol: 'p', key: '', occurrence: 0, cause: 0, serial: 9, signature: null };
  const large = writeParcelHead({ ...label, isData: false, bytes: encode({ kind: 'Note', ref }) }, [
    { ref, content: new Uint8Array(0) },
  ]);

  test.each([
    ['an endless head', 0, Uint8Array.of(255, 255, 255, 255), 'tooLarge'],
    ['a blob above the limit of its kind', 0, headed(large), 'tooLarge'],
    ['a head of another form', 0, headed(encode([1, 2, 3])), 'malformed'],
    ['a blob on a lane for urgent frames', 1, headed(large), 'malformed'],
    ['a lane that does not exist', 32, Uint8Array.of(0), 'malformed'],
  ])('loses its link for %s', (_, lane, bytes, reason) => {
    const { rig, inject, heldBytes } = opened();
    rig.blobBytesMax = 1_000;
    inject({ segments: [[lane, bytes]] });
    expect(heldBytes()).toBeLessThan(200);
    expect(rig.linkEventsOf('b-00')).toEqual(['up', reason]);
  });
});

test('the queue to a peer is bounded', () => {
  const rig = new Rig();
  const answers = Array.from({ length: limits.sendQueueFramesMax + 1 }, () => rig.send('a-00'));
  expect(answers.slice(-2)).toEqual([limits.sendQueueFramesMax, 'queueFull']);
});
