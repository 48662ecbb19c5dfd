/** The link between two neighbours, with datagrams that the test delivers, loses and repeats. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { datagramKinds, RadioLink, readBeacon } from '../../../src/apps/mesh/radio-link.ts';
import { standInPrimitives as primitives } from '../../../src/crypto/stand-in-primitives.ts';
import { seededBytes } from '../../../src/host/vault-ports.ts';
import { numberedKey, seedKey } from '../../../src/kernel/draws.ts';

const secretOf = (side: number): Uint8Array => new Uint8Array(32).fill(side + 1);

class Pair {
  readonly ends: RadioLink[] = [];
  readonly happened: string[] = [];
  /** All datagrams that were ever sent, and those that are under way. */
  readonly recorded: (readonly [to: number, datagram: Uint8Array])[] = [];
  readonly flying: (readonly [to: number, datagram: Uint8Array])[] = [];
  #draws = 0;

  constructor() {
    this.start(0).start(1);
  }

  start(side: number): this {
    this.ends[side] = new RadioLink(`phone-0${side}`, `phone-0${1 - side}`, {
      primitives,
      random: (bytes) => seededBytes(numberedKey(seedKey(1, 0), (this.#draws += 1)), bytes),
      sign: (bytes) => primitives.sign(secretOf(side), bytes),
      verify: (bytes, signature) => primitives.verify(primitives.verifyingKey(secretOf(1 - side)), bytes, signature),
      emit: (datagram) => {
        for (const list of [this.recorded, this.flying]) list.push([1 - side, datagram]);
      },
      opened: () => void this.happened.push(`${side} up`),
      ended: (reason) => void this.happened.push(`${side} ${reason}`),
    });
    return this;
  }

  deliver([to, datagram]: (typeof this.flying)[number]): void {
    const end = this.ends[to]!;
    const beacon = datagram[0] === datagramKinds.beacon ? readBeacon(datagram) : undefined;
    if (beacon !== undefined) end.hear(beacon);
    else if (end.isNamedBy(datagram)) {
      const frame = end.open(datagram);
      if (typeof frame !== 'string') this.happened.push(`${to} got ${frame.join()}`);
    }
  }

  settle(): this {
    for (let count = 0; this.flying.length > 0; count += 1) {
      if (count > 1_000) throw new Error('beacons answer each other without end');
      this.deliver(this.flying.shift()!);
    }
    return this;
  }

  tick(count = 1): this {
    for (let done = 0; done < count; done += 1) {
      for (const end of this.ends) end.tick();
      this.settle();
    }
    return this;
  }

  /** What has happened since the last call. */
  news(): string[] {
    return this.happened.splice(0).sort();
  }
}

it('comes up once, is replaced after a restart, and ends by a last beacon or by silence', () => {
  const pair = new Pair();
  expect(pair.ends[0]!.send(Uint8Array.of(1))).toBe(false);
  expect(pair.tick(10).news()).toEqual(['0 up', '1 up']);
  expect(pair.start(1).tick().news()).toEqual(['0 replaced', '0 up', '1 up']);
  pair.ends[0]!.close('broken');
  expect(pair.settle().news()).toEqual(['0 broken', '1 closed']);
  pair.tick().news();
  for (let count = 0; count < 5; count += 1) pair.ends[0]!.tick();
  expect(pair.news()).toEqual([]);
  pair.ends[0]!.tick();
  expect(pair.news()).toEqual(['0 keepAlive']);
});

it('takes frames in any order, once, and only as they were sent', () => {
  const pair = new Pair().tick();
  pair.news();
  for (const byte of [1, 2]) pair.ends[0]!.send(Uint8Array.of(byte));
  const [first, second] = pair.flying.splice(0);
  for (const [at, byte] of first![1].entries()) pair.deliver([1, first![1].with(at, byte ^ 1)]);
  for (const one of [second, first, first, second]) pair.deliver(one!);
  pair.deliver([0, first![1]]);
  expect(pair.happened).toEqual(['1 got 2', '1 got 1']);
});

it('a changed beacon opens nothing', () => {
  const pair = new Pair();
  pair.ends[0]!.tick();
  pair.deliver(pair.flying.shift()!);
  const [, answer] = pair.flying.shift()!;
  for (const [at, byte] of answer.entries()) pair.deliver([0, answer.with(at, byte ^ 1)]);
  expect(pair.news()).toEqual([]);
  pair.deliver([0, answer]);
  expect(pair.news()).toEqual(['0 up']);
});

/** Removes one item, if there is any. */
const drawnFrom = <Item>(list: Item[], pick: number): Item[] => list.splice(pick % (list.length || 1), 1);

it('comes up after any losses, repeats and restarts, and then no recorded datagram disturbs it', async () => {
  const step = fc.tuple(fc.constantFrom('tick', 'deliver', 'deliver', 'lose', 'repeat', 'restart', 'close'), fc.nat());
  await fc.assert(
    fc.property(fc.array(step, { size: 'medium' }), (steps) => {
      const pair = new Pair();
      for (const [what, pick] of steps) {
        if (what === 'tick') pair.ends[pick % 2]!.tick();
        else if (what === 'restart') pair.start(pick % 2);
        else if (what === 'close') pair.ends[pick % 2]!.close('broken');
        else if (what === 'repeat') pair.flying.push(...drawnFrom([...pair.recorded], pick));
        else if (what === 'lose') drawnFrom(pair.flying, pick);
        else for (const one of drawnFrom(pair.flying, pick)) pair.deliver(one);
      }
      pair.tick(8).news();
      pair.flying.push(...pair.recorded);
      pair.settle();
      for (const end of pair.ends) end.send(Uint8Array.of(7));
      expect(pair.settle().tick(8).news()).toEqual(['0 got 7', '1 got 7']);
    }),
  );
});
