import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  compress,
  compressedBytes,
  compressionName,
  CompressionRefused,
  compressWithFeedback,
  decompress,
  type Compression,
} from '../../../src/ml/compression/compression.ts';
import { counterOf, roundingNoise } from '../../../src/ml/compression/vectors.ts';
import { compressionOf } from '../../../src/protocols/learning/compression-options.ts';

const method = (name: Compression['name'], options = {}) => compressionOf({ compression: { name, ...options } })!;
const names = ['top-k', 'qsgd', 'sign', 'int8', 'ternary'] as const;
const through = (how: Compression | null, values: ArrayLike<number>, seed = 1) => [
  ...decompress(how, compress(how, Float32Array.from(values), seed), values.length),
];
const squares = (values: Float32Array) => values.reduce((sum, value) => sum + value * value, 0);
const near = (values: number[]) => values.map((value) => expect.closeTo(value, 5));
const waves = (length: number, phase = 0) =>
  Float32Array.from({ length }, (_, index) => (((index + phase) * 7_919) % 1_009) / 504 - 1);

/** Lengths on both sides of every block, with ties, zeros, and magnitudes far apart. */
const vectors = fc
  .tuple(
    fc.oneof(fc.integer({ min: 0, max: 40 }), fc.constantFrom(511, 512, 513, 1_023, 1_024, 1_025, 1_280, 1_281, 2_600)),
    fc.array(
      fc.oneof(
        fc.float({ min: -(2 ** 40), max: 2 ** 40, noNaN: true }),
        fc.float({ min: 1, max: 1.125, noNaN: true }),
        fc.integer({ min: -2, max: 2 }),
      ),
      { minLength: 1, maxLength: 60, size: 'max' },
    ),
  )
  .map(([length, values]) =>
    Float32Array.from({ length }, (_, index) => values[((index * index + index) >> 1) % values.length]!),
  );

const methods = (errorFeedback: boolean) =>
  fc.oneof(
    fc.integer({ min: 1, max: 1_000 }).map((keep) => method('top-k', { keep: keep / 1_000, errorFeedback })),
    fc.integer({ min: 1, max: 127 }).map((levels) => method('qsgd', { levels, errorFeedback })),
    fc.constantFrom('sign', 'int8', 'ternary').map((name) => method(name, { errorFeedback })),
  );

describe('worked examples', () => {
  it('top-k keeps the two greatest of five, and the rest for later', () => {
    const how = method('top-k', { keep: 0.4 });
    const { bytes, residual } = compressWithFeedback(how, Float32Array.of(3, -1, 0.5, -4, 2), null, 1);
    expect([...decompress(how, bytes, 5)]).toEqual([3, 0, 0, -4, 0]);
    expect([...residual!]).toEqual([0, -1, 0.5, 0, 2]);
    // 3 and −4; the low bits 0 and 1 of the indices 0 and 3; ones at 0 + 0 and 1 + 1.
    expect(Buffer.from(bytes).toString('hex')).toBe('00004040000080c00205');
  });

  it('sign scales by the mean magnitude', () => {
    expect(through(method('sign'), [3, -1, 0.5, -4, 2])).toEqual(near([2.1, -2.1, 2.1, -2.1, 2.1]));
  });

  it('ternary rounds as BitNet b1.58 does, five digits to a byte', () => {
    expect(through(method('ternary'), [0.3, -0.02, -0.9, 0.4, 0, -0.35])).toEqual(
      near([1, 0, -1, 1, 0, -1].map((one) => one * 0.328_333)),
    );
    expect(compressedBytes(method('ternary'), 6)).toBe(4 + 2);
  });

  it('has these sizes and bytes, which nodes of other releases must read', () => {
    const encoded = names.map((name) => compress(method(name), waves(10_000), 7));
    expect(encoded.map((bytes) => bytes.length)).toEqual([507, 5_080, 1_290, 10_040, 2_032]);
    expect(createHash('sha256').update(Buffer.concat(encoded)).digest('hex').slice(0, 16)).toBe('6b3af73370cc5aba');
  });
});

describe('every vector', () => {
  it('top-k equals a stable sort by magnitude', async () => {
    await fc.assert(
      fc.property(
        vectors,
        fc.oneof(fc.integer({ min: 1, max: 1_000 }), fc.integer({ min: 1, max: 9 })),
        (vector, thousandths) => {
          const keep = thousandths / 1_000;
          const order = [...vector.keys()].toSorted((a, b) => Math.abs(vector[b]!) - Math.abs(vector[a]!));
          const kept = new Set(order.slice(0, Math.max(1, Math.round(keep * vector.length))));
          expect(through(method('top-k', { keep }), vector)).toEqual(
            [...vector].map((value, index) => (kept.has(index) ? value + 0 : 0)),
          );
        },
      ),
    );
  });

  it('top-k finds indices of more than 16 low bits', () => {
    const vector = new Float32Array(700_000).fill(1);
    const places = [131_071, 350_001, 699_999];
    for (const place of places) vector[place] = -2;
    const how = method('top-k', { keep: 3 / vector.length });
    const decoded = decompress(how, compress(how, vector, 1), vector.length);
    expect([...places.map((place) => decoded[place]), squares(decoded)]).toEqual([-2, -2, -2, 12]);
  });

  it('top-k is exact where its sample of a long vector misleads it', async () => {
    await fc.assert(
      fc.property(
        fc.constantFrom(61, 7, 1),
        fc.constantFrom(0, 0.5, 3),
        fc.constantFrom(0.001, 0.1, 1),
        (period, factor, keep) => {
          const vector = waves(20_000).map((value, index) => (index % period === 0 ? factor * (2 + value) : value));
          const order = [...vector.keys()].toSorted((a, b) => Math.abs(vector[b]!) - Math.abs(vector[a]!));
          const kept = new Set(order.slice(0, keep * vector.length));
          return through(method('top-k', { keep }), vector).every(
            (value, index) => value === (kept.has(index) ? vector[index] : 0),
          );
        },
      ),
      {
        numRuns: 10,
        examples: [
          [61, 3, 0.1],
          [61, 0, 0.001],
          [1, 0, 0.1],
        ],
      },
    );
  });

  it('the kernel of int8 equals plain arithmetic', async () => {
    await fc.assert(
      fc.property(vectors, fc.maxSafeInteger(), (vector, seed) => {
        const expected = [];
        for (let first = 0; first < vector.length; first += 1_024) {
          const block = [...vector.subarray(first, first + 1_024)];
          const greatest = Math.max(...block.map(Math.abs));
          const levelOf = (value: number, index: number) =>
            Math.floor(
              Math.fround(
                Math.fround(value * Math.fround(127 / greatest)) + roundingNoise((counterOf(seed) + first + index) | 0),
              ),
            );
          const decoded = (value: number, index: number) =>
            Math.fround(Math.max(-127, Math.min(127, levelOf(value, index))) * Math.fround(greatest / 127));
          expected.push(...block.map((value, index) => (greatest < 2 ** -100 ? 0 : decoded(value, index) + 0)));
        }
        expect(through(method('int8'), vector, seed)).toEqual(expected);
      }),
      { numRuns: 50 },
    );
  });

  it('with error feedback, the error is never longer than the vector, and no argument changes', async () => {
    await fc.assert(
      fc.property(methods(true), vectors, fc.nat(), (how, vector, seed) => {
        const copy = vector.slice();
        const { bytes, residual } = compressWithFeedback(how, vector, null, seed);
        expect(bytes.length).toBe(compressedBytes(how, vector.length));
        expect(squares(residual!)).toBeLessThanOrEqual(squares(vector) * 1.000_001 + 1e-80);
        expect(Buffer.from(vector.buffer).equals(Buffer.from(copy.buffer))).toBe(true);
      }),
    );
  });

  it('reads vectors and bytes that lie inside larger buffers', () => {
    for (const how of [null, ...names.map((name) => method(name))]) {
      const vector = waves(1_503).subarray(3);
      const bytes = Uint8Array.of(9, ...compress(how, vector, 1), 9).subarray(1, -1);
      expect([...decompress(how, bytes, 1_500)]).toEqual(through(how, vector));
    }
  });
});

describe('over many steps', () => {
  it.each([
    ['int8', 0.001],
    ['qsgd', 0.2],
  ] as const)('%s is unbiased', async (name, tolerance) => {
    const [vector, draws] = [waves(100), 1_000];
    const first = (await fc.sample(fc.nat(), { numRuns: 1 }))[0]!;
    const sums = new Float64Array(100);
    for (let seed = first; seed < first + draws; seed += 1) {
      through(method(name), vector, seed).forEach((one, at) => (sums[at]! += one));
    }
    // A draw spans 1/127 or 0.82, so each tolerance is eight standard errors or more.
    expect(Math.max(...sums.map((sum, at) => Math.abs(sum / draws - vector[at]!))), `seeds from ${first}`).toBeLessThan(
      tolerance,
    );
  });

  it.each(names)('%s with error feedback sends all but a bounded rest', (name) => {
    const how = method(name, { errorFeedback: true, ...(name === 'top-k' && { keep: 0.1 }) });
    const missing = new Float64Array(200);
    let residual: Float32Array | null = null;
    for (let step = 0; step < 500; step += 1) {
      const vector = waves(200, step * step).map((value, at) => value + (at % 3) / 4);
      const sent = compressWithFeedback(how, vector, residual, step);
      decompress(how, sent.bytes, 200).forEach((value, at) => (missing[at]! += vector[at]! - value));
      residual = sent.residual;
    }
    expect(Math.max(...missing.map((value, at) => Math.abs(value - residual![at]!)))).toBeLessThan(0.001);
    // Sending nothing would leave 250 in a third of the coordinates.
    expect(Math.max(...missing.map(Math.abs))).toBeLessThan(20);
  });
});

describe('bad input', () => {
  const all = [null, ...names.map((name) => method(name))].map((how) => [compressionName(how), how] as const);

  it.each(all)('%s names a value that is not finite, and a wrong length', (name, how) => {
    for (const value of [Number.NaN, Infinity, -Infinity, 2 ** 64]) {
      const vector = waves(1_100);
      vector[1_050] = value;
      expect(() => compress(how, vector, 1)).toThrow(`coordinate 1050 is ${value}; expected a finite number`);
    }
    expect(() => decompress(how, new Uint8Array(3), 100)).toThrow(`3 bytes, but 100 coordinates in ${name} have`);
  });

  it.each(['qsgd', 'sign', 'int8', 'ternary'] as const)(
    'no scale of %s gives a value that float32 may not have',
    (name) => {
      const greatestOf = (scale: number) => {
        const bytes = Uint8Array.of(0, 0, 0, 0, { qsgd: 0, sign: 1, int8: 128, ternary: 1 }[name]);
        new DataView(bytes.buffer).setFloat32(0, name === 'int8' ? scale / 128 : scale, true);
        return Math.abs(decompress(method(name), bytes, 1)[0]!);
      };
      expect(greatestOf(2 ** 64 - 2 ** 40)).toBe(2 ** 64 - 2 ** 40);
      for (const scale of [2 ** 64, 2 ** 69, 2 ** 127]) {
        expect(() => greatestOf(scale)).toThrow('values of a magnitude below 2^64');
      }
    },
  );

  it('changed bytes are refused, or give magnitudes below 2^64', async () => {
    const changes = fc.array(fc.tuple(fc.oneof(fc.nat(), fc.nat(3), fc.integer({ min: -4, max: -1 })), fc.nat(255)), {
      minLength: 1,
    });
    await fc.assert(
      fc.property(fc.option(methods(false)), fc.integer({ min: 1, max: 1_500 }), changes, (how, length, edits) => {
        const bytes = compress(how, waves(length), 1);
        for (const [place, byte] of edits) bytes[(place + bytes.length) % bytes.length] = byte;
        try {
          return decompress(how, bytes, length).every((value) => Math.abs(value) < 2 ** 64);
        } catch (error) {
          return error instanceof CompressionRefused;
        }
      }),
      { numRuns: 500 },
    );
  });

  it.each([
    ['top-k', '0000803f0000803f0003', 'index 0 follows 0'],
    ['top-k', '0000803f0000803f0209', 'index 5 follows 0; expected ascending indices below 5'],
    ['top-k', '0000803f0000803f0201', 'there are 1 indices for 2 values'],
    ['top-k', '0000803f0000803f020d', 'there are more indices than the 2 values'],
    ['top-k', '0000803f0000c07f0205', 'coordinate 3 is NaN'],
    ['ternary', '0000803ff3', 'byte 4 is 243, which stands for no digits in base 3'],
    ['sign', '000080bf00', 'the scale at byte 0 is -1'],
    ['int8', '0000807f0000000000', 'the scale at byte 0 is Infinity'],
  ] as const)('%s refuses %s', (name, hex, words) => {
    expect(() => decompress(method(name, name === 'top-k' ? { keep: 0.4 } : {}), Buffer.from(hex, 'hex'), 5)).toThrow(
      words,
    );
  });

  it('refuses a residual of another length', () => {
    expect(() => compressWithFeedback(method('sign'), waves(5), waves(4), 1)).toThrow('the residual has 4 coordinates');
  });
});
