/** The rows of a step of inference: their checks, their blobs, and the caches that hold them. */
import { describe, expect, it } from 'vitest';
import { digitsOfFloats, roundMasterWeights, unpackDigits } from '../../../src/ml/language/ternary-weights.ts';
import { isWellCut, withRows } from '../../../src/ml/transformer/past.ts';
import { Sequence, Sequences } from '../../../src/ml/transformer/sequences.ts';
import { addedRowsOf, notFinite, refusalOf } from '../../../src/ml/transformer/step-rows.ts';
import { contextOf, makeStore } from '../federation.ts';

const context = contextOf(makeStore());

describe('a step', () => {
  const shape = { width: 2, vocabulary: 10, contextTokens: 4 };
  const past = { from: 0, tokens: 3, inputs: [{ bytes: 8 }, { bytes: 4 }] };
  const activations = (bytes: number) => ({ input: { activations: [new Uint8Array(bytes)] } });

  it.each([
    [0, { input: { tokens: [0, 9] } }, undefined],
    [0, { input: { tokens: [10] } }, 'badToken'],
    [0, { input: { tokens: [-1] } }, 'badToken'],
    [0, { input: { tokens: [0.5] } }, 'badToken'],
    [0, { input: { tokens: [] } }, 'badToken'],
    [0, activations(8), 'badToken'],
    [1, activations(16), undefined],
    [1, activations(12), 'badActivations'],
    [1, activations(0), 'badActivations'],
    [1, {}, 'badActivations'],
    [0, { past, position: 3 }, undefined],
    [0, { past, position: 4 }, 'badPosition'],
    [0, { past, position: -1 }, 'badPosition'],
    [0, { past, position: 3, input: { tokens: [1, 2] } }, 'contextTooLong'],
    [0, { past: { ...past, from: 1 } }, 'badPosition'],
    [0, { past: { ...past, inputs: [{ bytes: 8 }, { bytes: 8 }] } }, 'badPosition'],
    [0, { past: { ...past, tokens: 2 } }, 'badPosition'],
    [0, { draw: { last: 0 } }, undefined],
    [0, { draw: { last: 1 } }, undefined],
    [0, { draw: { last: 2 } }, 'badPosition'],
  ])('from layer %i with %j has the refusal %s', (from, more, refused) => {
    const request = { past: null, position: 0, input: { tokens: [1] }, ...more };
    expect(refusalOf({ shape, from }, request)?.refused).toBe(refused);
  });

  it.each([Number.NaN, Infinity])('takes no activations that hold %d at either end', (odd) => {
    for (const values of [Float32Array.of(odd, 1), Float32Array.of(1, odd)]) {
      expect(addedRowsOf({ input: { activations: [new Uint8Array(values.buffer)] } }, context)).toBe(notFinite);
    }
  });

  it('leaves the kept and the added rows in blobs that follow the binary digits of their number', () => {
    const bytesOf = (rows: number, first: number) => Uint8Array.from({ length: 2 * rows }, (_, at) => first + at);
    const earlier = withRows({ blobs: [], count: 0, rowBytes: 2 }, 0, bytesOf(7, 0), context);
    for (let kept = 0; kept <= 7; kept += 1) {
      for (const added of [1, 2, 5]) {
        const rows = withRows(earlier, kept, bytesOf(added, 100), context);
        const sizes = [8, 4, 2, 1].filter((size) => (kept + added) & size);
        expect(rows.blobs.map(({ bytes }) => bytes / 2)).toEqual(sizes);
        expect(rows.blobs.flatMap((blob) => [...context.read(blob)])).toEqual([
          ...bytesOf(kept, 0),
          ...bytesOf(added, 100),
        ]);
        expect(isWellCut(rows)).toBe(true);
      }
    }
  });
});

describe('the cached sequences', () => {
  const layer = {};
  function fill(limits = {}) {
    const all = new Sequences({ cacheBytesMax: Infinity, sequencesMax: 9, pagesPerBlockMax: Infinity, ...limits });
    const [a, b, c] = ['a', 'b', 'c'].map((key) => {
      const sequence = all.add(new Sequence([layer], [], 10));
      all.extend(sequence, [new Float32Array(), new Float32Array()], key);
      return sequence;
    });
    return { all, a, b, c };
  }

  it('are no longer found under the steps that were rolled back', () => {
    const { all, a } = fill();
    all.extend(a, [new Float32Array()], 'longer');
    all.truncate(a, 2);
    expect([all.find('a'), all.find('longer'), all.bytes, a.rows.length]).toEqual([a, undefined, 60, 2]);
  });

  // A page holds 32 tokens, so b grows to two pages and 330 bytes.
  it.each([
    [{ cacheBytesMax: 370, sequencesMax: 3, pagesPerBlockMax: 4 }, 'abc'],
    [{ cacheBytesMax: 369 }, 'ab'],
    [{ sequencesMax: 2 }, 'ab'],
    [{ pagesPerBlockMax: 3 }, 'ab'],
    [{ cacheBytesMax: 0 }, 'b'],
  ])('under the limits %j drop the least recently used others, and keep %s', (limits, kept) => {
    const { all, b } = fill(limits);
    all.find('a');
    all.makeRoom(new Map([[b, 33]]));
    expect(['a', 'b', 'c'].filter((key) => all.find(key)).join('')).toBe(kept);
  });
});

describe('ternary weights', () => {
  it('are unpacked with the lowest bits as the first rows, and never hold the digit 3', () => {
    expect(unpackDigits('w', Uint8Array.of(0b10_01_00_10, 0b00_00_01_01, 0, 0b01_10_00_00)).join('')).toBe(
      '2100010010022001',
    );
    expect(() => unpackDigits('w', Uint8Array.of(0, 0, 0, 0b11_00_00_00))).toThrow('the weight 2');
  });

  it('are only −1, 0 and 1 where they are stored as floats', () => {
    expect([...digitsOfFloats('w', Float32Array.of(-1, 0, 1))]).toEqual([0, 1, 2]);
    expect(() => digitsOfFloats('w', Float32Array.of(0.5))).toThrow('the weight 0.5');
  });

  it('are rounded to multiples of the mean magnitude, with a tie going to 0', () => {
    const rounded = roundMasterWeights('w', Float32Array.of(1, -1, 1.25, -1.25, 5.5));
    expect(rounded).toEqual({ digits: Uint8Array.of(1, 1, 2, 0, 2), scale: 2 });
  });
});
