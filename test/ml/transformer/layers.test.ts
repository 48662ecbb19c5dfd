import { createHash } from 'node:crypto';
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { Block, Embedding, Head } from '../../../src/ml/transformer/layers.ts';
import { packLayer } from '../../../src/ml/transformer/packing.ts';
import {
  layerBytes,
  pieceBytesMax,
  pieceLengths,
  precisions,
  shapeProblem,
  type Precision,
  type TransformerShape,
} from '../../../src/ml/transformer/shape.ts';
import { Transformer } from '../../../src/ml/transformer/transformer.ts';
import { randomFloats, randomLayer, randomTensors } from '../../support/inference/random-transformer.ts';

function shapeOf(
  family: 'gpt2' | 'llama',
  width: number,
  headWidth: number,
  keyValueHeads: number,
  perKey: number,
  hiddenWidth: number,
) {
  const rotaryFrequencies = Array.from(
    { length: family === 'llama' ? headWidth / 2 : 0 },
    (_, at) => 1 / (1 + at * at),
  );
  return {
    family,
    blocks: 2,
    width,
    heads: keyValueHeads * perKey,
    keyValueHeads,
    headWidth,
    hiddenWidth,
    vocabulary: 75,
    contextTokens: 80,
    normEpsilon: 1e-5,
    rotaryFrequencies,
    isHeadTied: false,
  } satisfies TransformerShape;
}

const shapes = fc
  .tuple(
    fc.constantFrom('gpt2', 'llama'),
    fc.constantFrom(12, 64, 68),
    fc.constantFrom(4, 32, 40),
    fc.integer({ min: 1, max: 2 }),
    fc.integer({ min: 1, max: 2 }),
    fc.integer({ min: 8, max: 140 }),
  )
  .map((sides) => shapeOf(...sides));
const bitnetKeys = { hasSubNorms: true, hasSquaredRelu: true, hasTernaryBlocks: true };
const anyPrecision = fc.constantFrom(...precisions);
const seeds = fc.nat(1_000_000);
const bytesOf = (floats: Float32Array) => Buffer.from(floats.buffer, floats.byteOffset, floats.byteLength);
const dot = (a: ArrayLike<number>, b: number[], from = 0) =>
  b.reduce((sum, value, at) => sum + a[from + at]! * value, 0);
const greatest = (values: ArrayLike<number>) =>
  Array.from(values).reduce((most, value) => Math.max(most, Math.abs(value)), 0);

/**
 * The weights that a precision keeps, by its definition. Ties go as in packing.ts, or a rare seed would fail a test.
 */
function rounded(weights: Float32Array, columns: number, precision: Precision): number[] {
  if (precision === 'float32') return [...weights];
  const mean = Math.fround(weights.reduce((sum, weight) => sum + Math.abs(weight), 0) / weights.length);
  if (precision === 'ternary') {
    return [...weights].map((weight) => (Math.abs(weight) > mean / 2 ? mean * Math.sign(weight) : 0));
  }
  const kept: number[] = [];
  while (kept.length < weights.length) {
    const group = weights.subarray(kept.length, kept.length + Math.min(64, columns - (kept.length % columns)));
    const most = greatest(group);
    for (const weight of group) kept.push((most / 127) * Math.round((127 * weight) / most));
  }
  return kept;
}

/** A block in doubles, written from the papers. It does not round the inputs of products. */
function plainBlock(shape: TransformerShape, precision: Precision, seed: number, inputs: number[][]): number[][] {
  const tensors: Map<string, Float32Array> = randomTensors(shape, 1, seed);
  const { headWidth, heads, keyValueHeads, family } = shape;
  const kept = new Map<string, number[]>();
  const linear = (name: string, x: number[]) => {
    if (!kept.has(name)) kept.set(name, rounded(tensors.get(`${name}.weight`)!, x.length, precision));
    return [...tensors.get(`${name}.bias`)!].map((bias, row) => bias + dot(kept.get(name)!, x, row * x.length));
  };
  const norm = (name: string, x: number[]) => {
    const mean = family === 'gpt2' ? x.reduce((a, b) => a + b) / x.length : 0;
    const centred = x.map((value) => value - mean);
    const size = Math.sqrt(dot(centred, centred) / x.length + shape.normEpsilon);
    return centred.map(
      (value, at) => (value / size) * tensors.get(`${name}.weight`)![at]! + tensors.get(`${name}.bias`)![at]!,
    );
  };
  const turned = (x: number[], position: number) =>
    family === 'gpt2'
      ? x
      : x.map((value, at) => {
          const [half, inHead] = [headWidth / 2, at % headWidth];
          const angle = position * shape.rotaryFrequencies[inHead % half]!;
          return value * Math.cos(angle) + (inHead < half ? -x[at + half]! : x[at - half]!) * Math.sin(angle);
        });
  const [keys, values]: number[][][] = [[], []];
  return inputs.map((x, position) => {
    const normed = norm('attentionNorm', x);
    const query = turned(linear('query', normed), position);
    keys!.push(turned(linear('key', normed), position));
    values!.push(linear('value', normed));
    const attended = Array.from({ length: heads }, (_, head) => {
      const [own, from] = [
        query.slice(head * headWidth, (head + 1) * headWidth),
        Math.floor((head * keyValueHeads) / heads) * headWidth,
      ];
      const weights = keys!.map((key) => Math.exp(dot(key, own, from) / Math.sqrt(headWidth)));
      return own.map(
        (__, at) =>
          dot(
            values!.map((value) => value[from + at]!),
            weights,
          ) / weights.reduce((a, b) => a + b),
      );
    }).flat();
    const stream = linear('output', attended).map((value, at) => value + x[at]!);
    const again = norm('feedForwardNorm', stream);
    const up = linear('up', again);
    const hidden =
      family === 'llama'
        ? linear('gate', again).map((gate, at) => (up[at]! * gate) / (1 + Math.exp(-gate)))
        : up.map((v) => 0.5 * v * (1 + Math.tanh(Math.sqrt(2 / Math.PI) * (v + 0.044715 * v ** 3))));
    return linear('down', hidden).map((value, at) => value + stream[at]!);
  });
}

describe('a block', () => {
  // The relative error that rounding the inputs of products leaves: 24, 16 and 8 bits. Thousands of seeds stayed under
  // 40 % of it.
  it.each([
    ['float32', 2e-5],
    ['int8', 1e-3],
    ['ternary', 0.12],
  ] as const)('in %s agrees with the formulas', async (precision, tolerance) => {
    await fc.assert(
      fc.property(shapes, seeds, fc.constantFrom(1, 5, 35), (shape, seed, tokens) => {
        const block = new Block(shape, precision, randomLayer(shape, precision, 1, seed));
        const activations = randomFloats(tokens * shape.width, seed + 99);
        const rows = Array.from({ length: tokens }, (_, at) => [
          ...activations.subarray(at * shape.width, (at + 1) * shape.width),
        ]);
        const got = block.forward([{ cache: block.newCache(), activations }])[0]!;
        const wanted = plainBlock(shape, precision, seed, rows).flat();
        expect(greatest(wanted.map((value, at) => value - got[at]!))).toBeLessThan(tolerance * greatest(wanted));
      }),
      { numRuns: 12 },
    );
  });

  it('gives the same bits for any chunks of a text, in any batch, and after a cache is cut back', async () => {
    const cut = fc.record({ tokens: fc.integer({ min: 1, max: 40 }), beside: fc.nat(3), isRepeated: fc.boolean() });
    const bounds = fc.constantFrom(1, 3e38, Number.NaN);
    await fc.assert(
      fc.property(
        shapes,
        anyPrecision,
        seeds,
        fc.array(cut, { minLength: 6 }),
        bounds,
        fc.constantFrom({}, bitnetKeys),
        (plain, precision, seed, steps, bound, keys) => {
          const shape = plain.family === 'llama' ? { ...plain, ...keys } : plain;
          const { width } = shape;
          const block = new Block(shape, precision, randomLayer(shape, precision, 1, seed));
          const text = randomFloats(70 * width, seed + 99);
          const whole = block.forward([{ cache: block.newCache(), activations: text }])[0]!;
          const cache = block.newCache();
          for (const { tokens, beside, isRepeated } of steps) {
            const [from, to] = [cache.length * width, Math.min(70, cache.length + tokens) * width];
            if (isRepeated) {
              block.forward([{ cache, activations: randomFloats(to - from, seed, bound) }]);
              cache.truncate(from / width);
            }
            const other = { cache: block.newCache(), activations: randomFloats(beside * width, seed, bound) };
            const [, got] = block.forward([other, { cache, activations: text.subarray(from, to) }]);
            other.cache.release();
            expect(bytesOf(got!).equals(bytesOf(whole.subarray(from, to)))).toBe(true);
          }
        },
      ),
      { numRuns: 60 },
    );
  });

  it('sums the greatest ternary products exactly', () => {
    const shape = shapeOf('llama', 128, 32, 1, 1, 64);
    const tensors = randomTensors(shape, 1, 1);
    for (const [name, values] of tensors) values.fill(name.endsWith('bias') ? 0 : name === 'value.weight' ? -1 : 1);
    const block = new Block(
      shape,
      'ternary',
      packLayer(shape, 'ternary', 1, (name) => tensors.get(name)),
    );
    const ones = (tokens: number) => new Float32Array(tokens * 128).fill(1);
    const [four, one] = [4, 1].map((tokens) => block.forward([{ cache: block.newCache(), activations: ones(tokens) }]));
    expect(four![0]!.subarray(0, 128)).toEqual(one![0]);
    expect(one![0]![0]).toBeCloseTo(1 - 128 * 32, 0);
  });

  it('uses the pages of released caches again', () => {
    const shape = shapeOf('gpt2', 64, 32, 2, 1, 64);
    const block = new Block(shape, 'int8', randomLayer(shape, 'int8', 1, 1));
    const sizes = Array.from({ length: 5 }, () => {
      const cache = block.newCache();
      block.forward([{ cache, activations: randomFloats(80 * 64, 1) }]);
      cache.release();
      return block.memoryBytes;
    });
    expect(new Set(sizes).size).toBe(1);
  });
});

describe('the tables', () => {
  it('give the rows and logits of their weights', async () => {
    await fc.assert(
      fc.property(shapes, anyPrecision, seeds, fc.nat(74), fc.nat(79), (untied, precision, seed, token, position) => {
        const shape = { ...untied, isHeadTied: true };
        const [{ width }, first, last] = [shape, randomTensors(shape, 0, seed), randomTensors(shape, 3, seed)];
        const table = rounded(first.get('embedding.weight')!, width, precision === 'float32' ? precision : 'int8');
        const pieces = randomLayer(shape, precision, 0, seed);
        const row = new Embedding(shape, precision, pieces).embed([token], position);
        const added = (at: number) => first.get('positions.weight')?.[position * width + at] ?? 0;
        expect(greatest(row.map((value, at) => value - table[token * width + at]! - added(at)))).toBeLessThan(1e-6);

        last.get('finalNorm.weight')!.fill(0);
        const headPieces = packLayer(shape, precision, 3, (name) => last.get(name));
        expect(Buffer.from(headPieces[0]!).equals(pieces[0]!)).toBe(true);
        const bias = [...last.get('finalNorm.bias')!];
        // Bounds for any seed: 68 weights of at most 0.25, times inputs of at most 0.1 that are rounded to 24 or 16
        // bits.
        const tolerance = precision === 'float32' ? 1e-5 : 4e-5;
        for (const logits of new Head(shape, precision, headPieces).logits(Array.from({ length: 9 }, () => row))) {
          expect(greatest(logits.map((value, at) => value - dot(table, bias, at * width)))).toBeLessThan(tolerance);
        }
      }),
      { numRuns: 20 },
    );
  });

  it('are cut into blobs of at most 64 MiB', () => {
    const shape = { ...shapeOf('gpt2', 64, 32, 2, 1, 64), vocabulary: 262_208 };
    const table = new Float32Array(shape.vocabulary * 64).fill(3, -64);
    const tensors = new Map([
      ['embedding.weight', table],
      ['positions.weight', new Float32Array(80 * 64).fill(1)],
    ]);
    const pieces = packLayer(shape, 'float32', 0, (name) => tensors.get(name));
    expect(pieces.map(({ length }) => length)).toEqual([pieceBytesMax, 64 * 256 + 4 * 262_208, 128 * 256 + 512]);
    expect(pieceLengths(shape, 'float32', 0)).toEqual(pieces.map(({ length }) => length));
    expect(new Set(new Embedding(shape, 'float32', pieces).embed([262_207], 79))).toEqual(new Set([4]));
  });
});

describe('a whole model', () => {
  const shape = shapeOf('llama', 68, 32, 1, 2, 100);
  const modelOf = (of: TransformerShape, precision: Precision) =>
    new Transformer(of, precision, (layer) => randomLayer(of, precision, layer, layer));

  // Nodes convict each other when these bits differ, so a change of them needs a new version of the task
  // inference/forward.
  it('gives the pinned bits', () => {
    const digests = [shape, shapeOf('gpt2', 68, 40, 2, 1, 100)].flatMap((one) =>
      precisions.map((precision) => {
        const logits = modelOf(one, precision)
          .newSequence()
          .feed(Array.from({ length: 41 }, (_, at) => at));
        return createHash('sha256').update(bytesOf(logits)).digest('hex').slice(0, 12);
      }),
    );
    expect(digests).toEqual([
      'a74acf4b995f',
      'e01fcaf2133c',
      '0926b4a8a194',
      '58ed533be9c4',
      '7bde4abcbf65',
      'd906cc475388',
    ]);
  });

  it('refuses what it cannot compute, and stays usable', () => {
    const sequence = modelOf(shape, 'int8').newSequence();
    expect(() => sequence.feed([])).toThrow('at least one token');
    expect(() => sequence.feed([75])).toThrow("the token 75 is not among the model's 75");
    expect(() => sequence.feed(Array.from({ length: 81 }, () => 1))).toThrow(
      "81 tokens are more than the model's context of 80",
    );
    expect(sequence.feed([1])).toHaveLength(75);
    expect(sequence.length).toBe(1);
    const cut = randomLayer(shape, 'int8', 1, 1).map((piece) => piece.subarray(1));
    expect(() => new Block(shape, 'int8', cut)).toThrow(`and should have ${layerBytes(shape, 'int8', 1)}`);
  });

  it.each([
    [undefined, 'the tensor up.weight of layer 1 is missing'],
    [new Float32Array(3), 'has 3 values, and should have 6800'],
    [new Float32Array(6_800).fill(Infinity, 7), 'holds Infinity at index 7'],
  ])('refuses a bad tensor (%#)', (bad, message) => {
    const tensors = randomTensors(shape, 1, 1);
    expect(() => packLayer(shape, 'float32', 1, (name) => (name === 'up.weight' ? bad : tensors.get(name)))).toThrow(
      message,
    );
  });

  it.each([
    [{ width: 66 }, 'multiples of 4'],
    [{ blocks: 0 }, 'blocks is 0'],
    [{ heads: 3, keyValueHeads: 2 }, 'cannot be divided'],
    [{ normEpsilon: 0 }, 'epsilon'],
    [{ rotaryFrequencies: [1] }, '16 rotary frequencies'],
    [{ width: 32_768, vocabulary: 100_000 }, 'a layer may have'],
  ])('says why it cannot have %o', (change, words) => {
    expect(shapeProblem(shape, 'float32')).toBeNull();
    expect(shapeProblem({ ...shape, ...change }, 'float32')).toContain(words);
  });
});
