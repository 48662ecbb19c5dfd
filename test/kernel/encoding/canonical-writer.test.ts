/** The writer against cbor-x, whose bytes were those of this house before there was a writer. */
import { fc } from '@fast-check/vitest';
import { Encoder } from 'cbor-x';
import { expect, test } from 'vitest';
import type { Value } from '../../../src/kernel/codec.ts';
import { CanonicalWriter } from '../../../src/kernel/encoding/canonical-writer.ts';

const library = new Encoder({ useRecords: false, mapsAsObjects: true, tagUint8Array: false, variableMapSize: true });

/** Values whose maps have at most one key, as the library leaves the order of keys to its caller. */
const { value: plainValue } = fc.letrec<{ value: Value }>((tie) => ({
  value: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.constantFrom<Value>(null, true, false, Infinity, ''),
    fc.double({ noNaN: true }).map((number) => (number === 0 ? 0 : number)),
    fc.maxSafeInteger(),
    fc.integer(),
    fc.string({ unit: 'binary', maxLength: 400 }),
    fc.uint8Array({ maxLength: 400 }),
    fc.array(tie('value'), { maxLength: 40 }),
    fc.dictionary(
      fc.string().filter((key) => key !== '__proto__'),
      tie('value'),
      { maxKeys: 1 },
    ),
  ),
}));

test('the bytes are those of a general encoder', async () => {
  await fc.assert(
    fc.property(plainValue, (value) => {
      expect([...new CanonicalWriter().begin().value(value).take()]).toEqual([...library.encode(value)]);
    }),
  );
});

test('what was taken stays as it is, whatever is written behind it', async () => {
  await fc.assert(
    fc.property(fc.array(fc.tuple(plainValue, plainValue), { maxLength: 60 }), (values) => {
      const writer = new CanonicalWriter();
      const taken = values.map(([kept, passing]) => {
        const bytes = writer.begin().value(kept).take();
        expect([...writer.begin().value(passing).view()]).toEqual([...library.encode(passing)]);
        return bytes;
      });
      expect(taken.map((bytes) => [...bytes])).toEqual(values.map(([kept]) => [...library.encode(kept)]));
    }),
  );
});

test('a record is written piece by piece, without the array that it is', () => {
  const writer = new CanonicalWriter()
    .begin()
    .array(3)
    .text('arm')
    .number(1.5)
    .value({ after: [null] });
  expect([...writer.view()]).toEqual([...library.encode(['arm', 1.5, { after: [null] }])]);
});
