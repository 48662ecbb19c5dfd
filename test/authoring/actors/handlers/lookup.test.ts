import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  listLookupEntries,
  lookUp,
  countLookupEntries,
  withItem,
  type Lookup,
} from '../../../../src/authoring/actors/handlers/lookup.ts';

const tableOf = (changes: readonly (readonly [string, number | undefined])[]): Lookup<number> =>
  changes.reduce<Lookup<number>>((table, [name, item]) => withItem(table, name, item), []);

test.each([32, 700])(
  'a table of up to %i names agrees with a Map, and its shape follows from its contents',
  async (names) => {
    const change = fc.tuple(fc.nat(names).map(String), fc.option(fc.nat(), { nil: undefined, freq: 2 }));
    const agrees = fc.property(fc.array(change, { minLength: 2 * names }), (changes) => {
      const table = tableOf(changes);
      const model = new Map([...new Map(changes)].filter(([, item]) => item !== undefined));
      expect(changes.filter(([name]) => lookUp(table, name) !== model.get(name))).toEqual([]);
      expect([countLookupEntries(table), listLookupEntries(table).length]).toEqual([model.size, model.size]);
      expect(table).toEqual(tableOf([...model].toReversed()));
    });
    await fc.assert(agrees, { numRuns: Math.ceil(1_500 / names) });
  },
);
