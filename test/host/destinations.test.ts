import { fc } from '@fast-check/vitest';
import * as Schema from 'effect/Schema';
import { describe, expect, it } from 'vitest';
import { declaredKey } from '../../src/authoring/protocols/define.ts';
import { defineMessage } from '../../src/authoring/protocols/message-definitions.ts';
import { Destinations, linksMax } from '../../src/host/destinations.ts';
import { MessageType } from '../../src/host/frames.ts';
import { KeyCounts } from '../../src/host/occurrences.ts';
import { drawUniform, purposes, seedKey } from '../../src/kernel/draws.ts';

const wordOf = (...key: string[]) =>
  new MessageType(defineMessage('Hello', { round: Schema.Unknown, by: Schema.Unknown }, key), null as never);
const [byRound, byBoth] = [wordOf('round'), wordOf('round', 'by')];
const identity = {
  seed: 1,
  from: 'worker-00',
  incarnation: 2,
  to: 'worker-01',
  kind: 'Hello',
  round: 1,
  by: 'a',
  occurrence: 0,
};

function drawKeyOf(changes: Partial<typeof identity> = {}, word = byBoth) {
  const { seed, from, incarnation, to, kind, round, by, occurrence } = { ...identity, ...changes };
  const destinations = new Destinations(from, seedKey(seed, 0));
  destinations.begin(incarnation);
  return destinations.drawKeyOf(destinations.of(to, kind), word.keyOf({ kind, round, by }), occurrence);
}

it('the keys of frames are the same on every machine', () => {
  const keys = [wordOf(), byRound, byBoth].map((word) => Object.values(drawKeyOf({}, word)));
  expect(keys).toEqual([
    [-813_145_973, 1_913_458_015],
    [-1_019_821_212, -1_041_544_296],
    [-512_237_476, 1_535_391],
  ]);
});

describe('the draws about frames', () => {
  it('differ in every part of an identity', () => {
    const changes = [
      {},
      { seed: 2 },
      { from: 'worker-02' },
      { incarnation: 3 },
      { to: 'worker-02' },
      { kind: 'Bye' },
      { round: 2 },
      { by: 'b' },
      { occurrence: 1 },
      { from: 'worker-01', to: 'worker-00' },
      { round: 0, occurrence: 1 },
    ];
    expect(new Set(changes.map((change) => JSON.stringify(drawKeyOf(change)))).size).toBe(changes.length);
  });

  it('are uniform over neighbouring identities', () => {
    const drawn = Array.from({ length: 10_000 }, (_, index) =>
      drawUniform(drawKeyOf({ round: index % 100, to: `worker-${Math.floor(index / 100)}` }), purposes.loss),
    );
    expect(new Set(drawn).size).toBe(drawn.length);
    const tenths = Object.values(Object.groupBy(drawn, (u) => Math.floor(u * 10)));
    for (const tenth of tenths) expect(Math.abs(tenth!.length - 1_000)).toBeLessThan(120);
  });

  it('come from another root after a reseed; counts go on, also from a save, and end with a life', () => {
    const [first, second] = [1, 2].map(() => new Destinations('worker-00', seedKey(1, 0))) as [
      Destinations,
      Destinations,
    ];
    const use = (destinations: Destinations) => {
      const [destination, key] = [destinations.of('worker-01', 'Hello'), byBoth.keyOf(identity)];
      return destinations.drawKeyOf(destination, key, destination.nextOfNumber(key.number));
    };
    first.begin(2);
    expect(use(first)).toEqual(drawKeyOf());
    first.reseed(seedKey(5, 0));
    expect(use(first)).toEqual(drawKeyOf({ seed: 5, occurrence: 1 }));
    second.load(2, first.save());
    expect(use(second)).toEqual(drawKeyOf({ occurrence: 2 }));
    second.begin(3);
    expect(use(second)).toEqual(drawKeyOf({ incarnation: 3 }));
  });
});

it('counts keys by their numbers as by their texts', async () => {
  const field = fc.oneof(fc.nat(6), fc.constantFrom('1', '01', '-1', -1, -0, 0.5, '0.5', 256, 1e15, '', 'a', 'b'));
  const uses = fc.array(fc.record({ kind: fc.constant('Hello'), round: field, by: field }), {
    maxLength: 200,
    size: 'max',
  });
  await fc.assert(
    fc.property(fc.constantFrom(byRound, byBoth), uses, (word, messages) => {
      const counts = new KeyCounts();
      const texts = messages.map((message) => declaredKey(word.definition, message));
      const keys = messages.map((message) => word.keyOf(message));
      expect(keys.map(({ text }) => text)).toEqual(texts);
      const before = texts.map((text, index) => texts.slice(0, index).filter((other) => other === text).length);
      expect(keys.map(({ number }) => counts.nextOfNumber(number))).toEqual(before);
    }),
  );
});

it('forgets the connections of strangers, and never a node', () => {
  const destinations = new Destinations('peer-00', seedKey(1, 0));
  const node = destinations.of('peer-01', 'Hello');
  for (let number = 0; number < 3 * linksMax; number += 1) destinations.of(`192.0.2.1#${number}`, 'Hello');
  expect((destinations.save() as unknown[]).length).toBeLessThanOrEqual(linksMax);
  expect(destinations.of('peer-01', 'Hello')).toBe(node);
});
