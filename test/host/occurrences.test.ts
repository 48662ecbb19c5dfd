import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { OccurrenceCounter } from '../../src/host/occurrences.ts';
import { limits } from '../../src/kernel/limits.ts';

describe('occurrences', () => {
  it('are counted for each group and key apart', () => {
    const counter = new OccurrenceCounter();
    const uses = [
      ['a', 'x'],
      ['a', 'x'],
      ['a', 'y'],
      ['b', 'x'],
      ['a', 'x'],
    ] as const;
    expect(uses.map(([group, key]) => counter.next(group, key))).toEqual([0, 1, 0, 0, 2]);
  });

  it('of a key in use are never forgotten, however many other keys come by', () => {
    const counter = new OccurrenceCounter();
    const occurrences: number[] = [];
    for (let index = 0; index < 3 * limits.occurrenceKeysMax; index += 1) {
      counter.next('group', `round=${index}`);
      if (index % 100 === 0) occurrences.push(counter.next('group', 'steady'));
    }
    expect(occurrences).toEqual(occurrences.map((_, use) => use));
  });

  it('remember at least half as many keys as the limit, and never more than the limit', () => {
    const counter = new OccurrenceCounter();
    const keys = 3 * limits.occurrenceKeysMax;
    for (let index = 0; index < keys; index += 1) {
      counter.next('group', `${index}`);
      if (index % 512 !== 0) continue;
      const [{ young, old }] = counter.save() as unknown as [{ young: unknown[]; old: unknown[] }];
      expect(young.length + old.length).toBeLessThanOrEqual(limits.occurrenceKeysMax);
    }
    expect(counter.next('group', `${keys - limits.occurrenceKeysMax / 2}`)).toBe(1);
    expect(counter.next('group', '0')).toBe(0);
  });

  it('of numbers that grow are right at each use, with gaps, and repeated late', async () => {
    const odd = fc.constantFrom('round=', 'round=07', 'round=7 term=1', 'term=7', '7', '=');
    const keys = fc.oneof(
      fc.nat(60).map((number) => `round=${number}`),
      odd,
    );
    await fc.assert(
      fc.property(fc.array(keys, { maxLength: 100 }), (uses) => {
        const counter = new OccurrenceCounter();
        const before = uses.map((key, index) => uses.slice(0, index).filter((earlier) => earlier === key).length);
        expect(uses.map((key) => counter.next('group', key))).toEqual(before);
      }),
    );
  });

  it('of numbers that grow take no memory', () => {
    const counter = new OccurrenceCounter();
    for (let round = 1; round <= 100_000; round += 1) counter.next('group', `round=${round}`);
    expect(JSON.stringify(counter.save()).length).toBeLessThan(200);
    expect(counter.next('group', 'round=1')).toBe(1);
  });

  it('of numbers with gaps between them take bounded memory', () => {
    const counter = new OccurrenceCounter();
    for (let round = 1; round <= 100_000; round += 2) counter.next('group', `round=${round}`);
    expect(JSON.stringify(counter.save()).length).toBeLessThan(20_000);
    expect(counter.next('group', 'round=99999')).toBe(1);
    expect(counter.next('group', `round=${99_999 - limits.occurrenceKeysMax + 2}`)).toBe(1);
    expect(counter.next('group', 'round=99998')).toBe(0);
  });

  it('go on from a save as before', () => {
    const counter = new OccurrenceCounter();
    for (let index = 0; index < limits.occurrenceKeysMax; index += 1) counter.next('group', `${index % 700}`);
    const restored = new OccurrenceCounter();
    restored.next('stale', 'gone');
    restored.load(counter.save());
    expect(restored.save()).toEqual(counter.save());
    for (const key of ['1', '699', 'new']) expect(restored.next('group', key)).toBe(counter.next('group', key));
    expect(restored.next('stale', 'gone')).toBe(0);
  });
});
