/** Generated encoders and merges give what the general ones give, also for values that only resemble their shape. */
import { fc } from '@fast-check/vitest';
import { Encoder } from 'cbor-x';
import { expect, test } from 'vitest';
import type { Value, ValueMap } from '../../../src/kernel/codec.ts';
import { isPlainIdentifier, usesBeforeGeneration } from '../../../src/kernel/compiling/generated-code.ts';
import { CanonicalWriter } from '../../../src/kernel/encoding/canonical-writer.ts';
import { compareKeys } from '../../../src/kernel/encoding/key-orders.ts';
import { MapEncoders } from '../../../src/kernel/encoding/map-encoders.ts';
import { Merger } from '../../../src/kernel/values/merging.ts';

const library = new Encoder({ useRecords: false, mapsAsObjects: true, tagUint8Array: false, variableMapSize: true });
const hex = (bytes: Uint8Array) => Buffer.from(bytes).toString('hex');
const expected = (map: ValueMap) =>
  hex(library.encode(Object.fromEntries(Object.entries(map).sort(([a], [b]) => compareKeys(a, b)))));

const name = fc
  .oneof(fc.constantFrom('kind', 'type', 'blob', 'a', 'b', 'c'), fc.stringMatching(/^[a-z]\w{0,31}$/u, { size: 'max' }))
  .filter(isPlainIdentifier);
const edges = [23, 255, 65_535, 2 ** 31 - 1, 2 ** 32 - 1].flatMap((edge) => [edge, edge + 1, -1 - edge, -2 - edge]);
const part = fc.oneof(
  fc.constantFrom<Value>(null, true, 0.5, 'Ping', 'Pong', "it's", [], {}, ...edges),
  fc.string({ unit: 'binary-ascii', maxLength: 200, size: 'max' }),
  fc.string({ unit: 'binary' }),
  fc.uint8Array({ maxLength: 2_000, size: 'max' }),
);
const mapWith = (keys: readonly string[]) =>
  fc.record(Object.fromEntries(keys.map((key) => [key, part])), { noNullPrototype: true });

/** Encodes by encoders that have only met `sample`, behind so many bytes; undefined where they decline. */
function trainedOn(sample: ValueMap) {
  const [encoders, trainer] = [new MapEncoders(), new CanonicalWriter()];
  for (let use = 0; use < usesBeforeGeneration; use += 1) encoders.put(trainer, 0, sample, 1);
  return (map: unknown, before = 0) => {
    const writer = new CanonicalWriter();
    writer.written(new Uint8Array(before)).take();
    const end = encoders.put(writer, writer.end, map as ValueMap, 1);
    return end < 0 ? undefined : { bytes: hex(writer.endAt(end).view()), mayNameBlobs: writer.mayNameBlobs };
  };
}

test('a generated encoder writes any values under its keys as a general one does, also across the end of a chunk', async () => {
  const pairs = fc
    .uniqueArray(name, { maxLength: 40, size: 'max' })
    .chain((keys) => fc.tuple(mapWith(keys), mapWith(keys)));
  await fc.assert(
    fc.property(pairs, fc.integer({ min: 29_000, max: 32_800 }), ([sample, other], before) => {
      const encode = trainedOn(sample);
      for (const map of [sample, other]) {
        expect(encode(map, before)).toEqual({ bytes: expected(map), mayNameBlobs: 'blob' in map });
      }
    }),
  );
});

test('the largest shape fits wherever it begins', () => {
  const fields = Array.from({ length: 40 }, (_, index) => [
    `k${index + 10}`.padEnd(32, 'x'),
    index === 39 ? 't'.repeat(160) : 0.5,
  ]);
  const map = Object.fromEntries(fields) as ValueMap;
  const encode = trainedOn(map);
  for (let before = 31_200; before < 31_700; before += 1) expect(encode(map, before)?.bytes).toBe(expected(map));
});

test.each([
  ['another key of the same length', { a: 1, x: 2, c: 3 }],
  ['one key more', { a: 1, b: 2, x: 0, c: 3 }],
  ['an undefined value', { a: 1, b: undefined, c: 3 }],
  ['an inherited key', Object.assign(Object.create({ c: 3 }), { a: 1, b: 2 })],
  ['a class', Object.assign(new Map(), { a: 1, b: 2, c: 3 })],
])('an encoder declines a map with %s', (_, map) => {
  expect(trainedOn({ a: 1, b: 2, c: 3 })(map)).toBeUndefined();
});

const oddKeys = ['', '0', 'a b', 'a;throw 1', "a'", 'a\n', 'é', '__proto__', 'constructor', 'toString', 'k'.repeat(33)];

test.each(oddKeys)('the text %j never becomes code', (text) => {
  expect(trainedOn({ [text]: 1 })({ [text]: 1 })).toBeUndefined();
  expect(trainedOn({ kind: text })({ kind: text })?.bytes).toBe(expected({ kind: text }));
});

test('ever new shapes get a bounded number of encoders', () => {
  const [encoders, writer] = [new MapEncoders(), new CanonicalWriter()];
  const maps = Array.from({ length: 1_500 }, (_, index) => ({
    ['a'.repeat(1 + (index % 30))]: 1,
    ['b'.repeat(1 + (index % 29))]: 1,
    [`c${index}`]: 1,
  }));
  for (const map of maps) for (let use = 0; use < usesBeforeGeneration; use += 1) encoders.put(writer, 0, map, 1);
  expect(maps.filter((map) => encoders.put(writer, 0, map, 1) >= 0)).toHaveLength(1_024);
});

test('a merger gives what two spreads give, before and after its code is generated', async () => {
  const record = fc.dictionary(
    fc.constantFrom('a', 'b', 'c', ...oddKeys),
    fc.constantFrom<unknown>(1, 'x', null, undefined, {}),
  );
  await fc.assert(
    fc.property(record, record, record, (before, usual, other) => {
      const merger = new Merger();
      for (const changes of [...Array.from({ length: usesBeforeGeneration }, () => usual), other]) {
        const after = merger.merge(Object.freeze(before), changes);
        expect([Object.entries(after), Object.getPrototypeOf(after)]).toEqual([
          Object.entries({ ...before, ...changes }),
          Object.prototype,
        ]);
      }
    }),
    { numRuns: 30 },
  );
});
