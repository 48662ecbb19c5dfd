import { fc } from '@fast-check/vitest';
import { expect, test } from 'vitest';
import { intern, NameTable } from '../../../src/kernel/collections/name-table.ts';

const names = ['', 'a', 'b', 'ab', '7', '__proto__', 'xstate.after'];

test('a table of names answers as a Map does', async () => {
  await fc.assert(
    fc.property(fc.shuffledSubarray(names), (added) => {
      const [table, map] = [new NameTable<number>(), new Map<string, number>()];
      for (const [index, name] of added.entries()) {
        map.set(name, table.add(name, index));
        expect(names.map((one) => table.get(one))).toEqual(names.map((one) => map.get(one)));
      }
      expect(table.entries()).toEqual([...map]);
    }),
  );
});

test('an interned text is the same text', () => {
  expect(names.map(intern)).toEqual(names);
});
