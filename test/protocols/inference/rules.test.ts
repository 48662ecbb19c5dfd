import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { ValueMap } from '../../../src/kernel/codec.ts';
import type { PropertyOutcome } from '../../../src/kernel/properties.ts';
import type { TransformerShape } from '../../../src/ml/transformer/shape.ts';
import {
  afterFailure,
  afterMiss,
  afterResult,
  deadlineUs,
  noExperience,
} from '../../../src/protocols/inference/deadlines.ts';
import { payloadOf, positionsIn, rowsOf } from '../../../src/protocols/inference/payloads.ts';
import { inferenceProtocol } from '../../../src/protocols/inference/protocol.ts';

const shape: TransformerShape = {
  family: 'gpt2',
  blocks: 1,
  width: 576,
  heads: 1,
  keyValueHeads: 1,
  headWidth: 576,
  hiddenWidth: 4,
  vocabulary: 10,
  contextTokens: 8,
  normEpsilon: 1e-5,
  rotaryFrequencies: [],
  isHeadTied: true,
};
const rowWith = (value: number, at = 0): Uint8Array =>
  new Uint8Array(new Float32Array(shape.width).fill(value, at, at + 1).buffer);

describe('a payload', () => {
  it('carries rows in pieces of at most 1 KiB, and is well-formed exactly if they are finite', async () => {
    const value = fc.oneof(fc.float(), fc.constantFrom(NaN, Infinity, -Infinity));
    await fc.assert(
      fc.property(value, fc.nat(shape.width - 1), (one, at) => {
        const rows = [rowWith(1), rowWith(one, at)];
        const payload = payloadOf(rows);
        expect(Math.max(...payload.activations.map(({ length }) => length))).toBe(1_024);
        expect(positionsIn(shape, payload, false)).toBe(Number.isFinite(one) ? 2 : null);
        expect(rowsOf(shape, payload).map(String)).toEqual(rows.map(String));
      }),
      { numRuns: 30 },
    );
  });

  it('is malformed with a part of a row, an unknown token, or the wrong kind of rows', () => {
    expect(positionsIn(shape, payloadOf([0, 9]), true)).toBe(2);
    expect(positionsIn(shape, payloadOf([rowWith(1).subarray(4)]), false)).toBeNull();
    expect(positionsIn(shape, payloadOf([10]), true)).toBeNull();
    expect([true, false].map((hasTokens) => positionsIn(shape, payloadOf([1, rowWith(1)]), hasTokens))).toEqual([
      null,
      null,
    ]);
  });
});

describe('a deadline', () => {
  it('settles at twice the measured time', () => {
    let experience = noExperience;
    for (let step = 0; step < 100; step += 1) experience = afterResult(experience, 100_000, 700_000);
    expect(deadlineUs(experience, 100_000, 1_000) / 1_400_000).toBeCloseTo(1, 3);
  });

  it('doubles with each miss, so that a server that is a thousand times slower than predicted misses at most ten', () => {
    let [experience, misses] = [noExperience, 0];
    for (; deadlineUs(experience, 1_000, 1) < 1_000_000; misses += 1) {
      experience = afterMiss(experience, 1_000, deadlineUs(experience, 1_000, 1));
    }
    expect(misses).toBeLessThanOrEqual(10);
  });

  it('is followed by a rest that doubles up to 4 s, until the server answers again', () => {
    let experience = noExperience;
    expect(Array.from({ length: 6 }, () => (experience = afterFailure(experience, 0)).restsUntil / 1e6)).toEqual([
      0.25, 0.5, 1, 2, 4, 4,
    ]);
    expect(afterFailure(afterResult(experience, 1, 1), 0).restsUntil).toBe(250_000);
  });
});

describe('a property', () => {
  type Seen = readonly [kind: string, data: ValueMap, seconds?: number, node?: string];
  const begun: Seen = ['inference-begun', { request: '0.1', expected: [5, 6] }];
  const token = (index: number, value: number, seconds = 0): Seen => [
    'inference-token',
    { request: '0.1', index, token: value },
    seconds,
  ];
  const ended = (end: string, seconds = 0): Seen => [
    'inference-ended',
    { request: '0.1', end, words: 'no way' },
    seconds,
  ];
  const killed: Seen = ['world-killed', {}, 1, 'layer-server-00'];
  const runEnded: Seen = ['world-run-ended', {}];

  function lastOutcome(name: string, all: readonly Seen[]): PropertyOutcome {
    const property = [...inferenceProtocol.invariants, ...inferenceProtocol.phrases].find((each) =>
      each.name.includes(name),
    )!;
    const state = property.start();
    return all
      .map(([kind, data, seconds = 0, node = 'inference-client-00'], sequence) =>
        property.observe(state, { sequence, at: seconds * 1e6, node, role: '', honest: true, kind, data }),
      )
      .at(-1)!;
  }

  it.each<[string, readonly Seen[], string]>([
    ['one machine', [begun, token(0, 6)], 'got 6 as its token 0, where one machine gives 5'],
    ['one machine', [begun, token(0, 5), ended('end')], 'ended after 1 tokens of 2'],
    ['in order', [begun, token(0, 5), token(0, 5)], 'got its token 0 after 1 tokens'],
    ['in order', [begun, token(1, 6)], 'got its token 1 after 0 tokens'],
    ['in order', [begun, ended('cancelled'), token(0, 5)], 'after its end'],
    ['within 2 s', [begun, token(0, 5), killed, token(1, 6, 3.5)], 'no token for 2.50 s'],
    ['within 2 s', [begun, token(0, 5), killed, ended('noRoute', 31)], 'no token for 30.00 s'],
    ['tokens ends', [begun, token(0, 5), runEnded], 'stands at 1 tokens'],
    ['tokens ends', [runEnded], 'no request ended'],
    ['is completed', [begun, ended('noRoute'), runEnded], 'failed: no way'],
    [
      'only Byzantine',
      [['inference-convicted', { server: 'layer-server-00', reason: 'outvoted' }]],
      'the honest layer-server-00',
    ],
  ])('"… %s …" finds planted fault %#', (name, all, words) => {
    expect(lastOutcome(name, all)).toMatchObject({ holds: false, because: expect.stringContaining(words) });
  });
});
