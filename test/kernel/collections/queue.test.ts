import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { EventQueue } from '../../../src/kernel/collections/queue.ts';
import type { DrawKey } from '../../../src/kernel/draws.ts';

interface Entry {
  readonly at: number;
  readonly key: DrawKey;
}

/** Here the draw about an identity is a part of it. */
const tieOf = ({ high }: DrawKey): number => high % 3;
const newQueue = (): EventQueue<number> => new EventQueue<number>(tieOf);

// Few different values, so that most entries tie in something.
const entry: fc.Arbitrary<Entry> = fc.record({ at: fc.nat(3), key: fc.record({ low: fc.nat(2), high: fc.nat(8) }) });
const rankOf = ({ at, key }: Entry, order: number): number[] => [at, tieOf(key), key.high, key.low, order];

/** The order of pushes in which they should come out again. */
function expectedOrder(entries: readonly Entry[]): number[] {
  const ranked = entries.map((each, order) => rankOf(each, order));
  ranked.sort((a, b) => a.map((part, index) => part - b[index]!).find((difference) => difference !== 0) ?? 0);
  return ranked.map((rank) => rank.at(-1)!);
}

function drain(queue: EventQueue<number>): number[] {
  const values: number[] = [];
  for (let next = queue.pop(); next !== undefined; next = queue.pop()) values.push(next);
  return values;
}

function filled(entries: readonly Entry[]): EventQueue<number> {
  const queue = newQueue();
  for (const [value, { at, key }] of entries.entries()) queue.push(at, key, value);
  return queue;
}

describe('the event queue', () => {
  it('gives events by time, draw, identity and order of arrival', async () => {
    await fc.assert(
      fc.property(fc.array(entry, { maxLength: 200 }), (entries) => {
        expect(drain(filled(entries))).toEqual(expectedOrder(entries));
      }),
    );
  });

  it('keeps that order when events are pushed, popped, and taken out before their time', async () => {
    const anyOperation = fc.oneof(entry, fc.constant('pop' as const), fc.nat(20));
    await fc.assert(
      fc.property(fc.array(anyOperation, { maxLength: 200 }), (operations) => {
        const queue = newQueue();
        let waiting: { each: Entry; order: number; slot: number }[] = [];
        for (const [order, operation] of operations.entries()) {
          if (typeof operation === 'object') {
            waiting.push({ each: operation, order, slot: queue.push(operation.at, operation.key, order) });
            continue;
          }
          const first = waiting[expectedOrder(waiting.map(({ each }) => each))[0] ?? 0];
          expect(queue.nextAt).toBe(first?.each.at);
          expect(queue.peek()).toBe(first?.order);
          const out = operation === 'pop' ? first : waiting[operation];
          const taken = operation === 'pop' ? queue.pop() : out === undefined ? undefined : queue.take(out.slot);
          expect(taken).toBe(out?.order);
          waiting = waiting.filter((each) => each !== out);
          expect(queue.size).toBe(waiting.length);
        }
      }),
    );
  });

  it('goes on from a checkpoint as before', async () => {
    await fc.assert(
      fc.property(
        fc.array(entry, { maxLength: 60 }),
        fc.array(entry, { maxLength: 20 }),
        fc.nat(60),
        (before, after, popped) => {
          const queue = filled(before);
          for (let count = 0; count < popped; count += 1) queue.pop();
          const restored = newQueue();
          restored.push(9, { low: 9, high: 9 }, -1);
          const entries = queue.entries();
          expect(entries.map(({ value }) => value)).toEqual(expectedOrder(before).slice(popped));
          restored.restore(entries, queue.sequence);
          for (const each of [queue, restored]) {
            for (const [index, { at, key }] of after.entries()) each.push(at, key, 1_000 + index);
          }
          expect(restored.sequence).toBe(queue.sequence);
          expect(drain(restored)).toEqual(drain(queue));
        },
      ),
    );
  });

  it('is empty at first', () => {
    const queue = newQueue();
    expect([queue.size, queue.nextAt, queue.peek(), queue.pop()]).toEqual([0, undefined, undefined, undefined]);
  });

  it.each([-1, 0.5, NaN, 2 ** 53])('takes no event at %d µs', (at) => {
    expect(() => newQueue().push(at, { low: 0, high: 0 }, 0)).toThrow('whole microseconds');
  });

  it('says so where a slot is empty', () => {
    const queue = newQueue();
    const slot = queue.push(1, { low: 0, high: 0 }, 7);
    expect([...queue.waiting()]).toEqual([[slot, 7]]);
    expect(queue.take(slot)).toBe(7);
    expect(() => queue.take(slot)).toThrow(`no event in slot ${slot}`);
  });
});
