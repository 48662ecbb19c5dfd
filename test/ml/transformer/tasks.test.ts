/** The tasks of layers are pure: no cache, batch or division into steps shows in a result. */
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { runTask } from '../../../src/compute/inline-runner.ts';
import { concatBytes } from '../../../src/kernel/encoding/bytes.ts';
import { bytesOfFloats } from '../../../src/ml/floats.ts';
import type { Block } from '../../../src/ml/transformer/layers.ts';
import type { SpanWeights } from '../../../src/ml/transformer/manifest.ts';
import { greedy, sampleToken } from '../../../src/ml/transformer/sampling.ts';
import { cacheBytesPerToken, layerBytes, layerFlops } from '../../../src/ml/transformer/shape.ts';
import type { Past, StepRequest, StepResult } from '../../../src/ml/transformer/task-inputs.ts';
import { Transformer } from '../../../src/ml/transformer/transformer.ts';
import { forwardInput, smallShape, stepAfter, Stepper, StoredModel } from '../../support/inference/layer-steps.ts';
import { randomFloats } from '../../support/inference/random-transformer.ts';

const model = new StoredModel();
const { blobs, whole } = model;
const [front, middle, back] = [model.span(0, 2), model.span(2, 3), model.span(3, 5)];
const rows = (count: number, seed: number) => ({
  activations: [bytesOfFloats(randomFloats(count * smallShape.width, seed))],
});
const tokensUpTo = (count: number): number[] =>
  Array.from({ length: count }, (_, at) => (7 * at) % smallShape.vocabulary);
const bytesOf = ({ activations }: StepResult): Uint8Array =>
  concatBytes(...activations.map((part) => (part instanceof Uint8Array ? part : blobs.get(part))));

function oneByOne(stepper: Stepper, span: SpanWeights, tokens: readonly number[]): Past | null {
  return tokens.reduce<Past | null>(
    (past, token) => stepper.step(span, stepAfter(past, { tokens: [token] })).past,
    null,
  );
}

describe('inference/forward', () => {
  it('draws through three spans the tokens of the whole model in one process', () => {
    const sampling = { temperature: 1, topK: 0, topP: 1, seed: 5 };
    const sequence = new Transformer(smallShape, 'float32', (layer) =>
      whole.layers[layer]!.map((ref) => blobs.get(ref)),
    ).newSequence();
    const stepper = new Stepper(blobs);
    let [pasts, tokens]: [(Past | null)[], readonly number[]] = [
      [null, null, null],
      [3, 1, 4],
    ];
    for (let count = 0; count < 20; count += 1) {
      const expected = sampleToken(sequence.feed(tokens), sampling, sequence.length);
      const first = stepper.step(front, stepAfter(pasts[0]!, { tokens }));
      const second = stepper.step(middle, stepAfter(pasts[1]!, { activations: first.activations }));
      const third = stepper.step(
        back,
        stepAfter(pasts[2]!, { activations: second.activations }, { draw: { sampling, last: 1 } }),
      );
      expect(third.tokens).toEqual([expected]);
      [pasts, tokens] = [[first.past, second.past, third.past], third.tokens];
    }
  });

  it('gives the same bytes under any eviction, batching, chunking and rollback', async () => {
    // Few distinct tokens, so that requests often share a prefix.
    const tokens = fc.array(fc.nat(1), { minLength: 1, maxLength: 5 });
    const move = fc.record({ tokens, back: fc.oneof(fc.constant(0), fc.nat(9)), joins: fc.boolean() });
    const limits = fc.record({
      cacheBytesMax: fc.constantFrom(0, 8_000, 1e9),
      sequencesMax: fc.nat(4),
      pagesPerBlockMax: fc.nat(4),
      layersMax: fc.constantFrom(0, 9),
    });
    const span = model.span(0, 3);
    const reference = new Stepper(blobs, { cacheBytesMax: 0 });
    await fc.assert(
      fc.property(limits, fc.array(fc.tuple(move, move, move), { maxLength: 8 }), (bounds, rounds) => {
        const stepper = new Stepper(blobs, bounds);
        const sessions = [0, 1, 2].map(() => ({ past: null as Past | null, tokens: [] as number[] }));
        for (const moves of rounds) {
          const batch = sessions.map((session, at) => ({ session, ...moves[at]! })).filter(({ joins }) => joins);
          const requests = batch.map(({ session, ...one }) =>
            stepAfter(
              session.past,
              { tokens: one.tokens },
              { position: Math.max(0, session.tokens.length - one.back) },
            ),
          );
          stepper.forward(forwardInput(span, ...requests)).forEach((result, at) => {
            const [step, { session, tokens: added }, { position }] = [result as StepResult, batch[at]!, requests[at]!];
            Object.assign(session, { past: step.past, tokens: [...session.tokens.slice(0, position), ...added] });
            reference.runner.sequences.makeRoom(new Map());
            const atOnce = reference.step(span, stepAfter(null, { tokens: session.tokens }));
            expect([step.past, step.digests]).toEqual([atOnce.past, atOnce.digests.slice(position)]);
            expect(Buffer.compare(bytesOf(step), bytesOf(atOnce).subarray(4 * smallShape.width * position))).toBe(0);
          });
          if (batch.length === 2) stepper.step(back, stepAfter(null, rows(1, 1)));
        }
      }),
      { numRuns: 30 },
    );
  });

  it('does not hand a cache to a request that names the same prefix with other inputs or weights', () => {
    const other = new StoredModel(smallShape, 2);
    const forged = {
      ...middle,
      layers: other.span(2, 3).layers.map((pieces) => pieces.map((ref) => blobs.put(other.blobs.get(ref)))),
    };
    const stepper = new Stepper(blobs);
    const twoSteps = (on: Stepper, span: SpanWeights, seed: number): StepResult =>
      on.step(span, stepAfter(on.step(span, stepAfter(null, rows(4, seed))).past, rows(1, 9)));
    const poisoned = [twoSteps(stepper, middle, 2), twoSteps(stepper, forged, 1)];
    const honest = twoSteps(stepper, middle, 1);
    expect(honest).toEqual(twoSteps(new Stepper(blobs), middle, 1));
    for (const one of poisoned) expect(one.digests).not.toEqual(honest.digests);
  });

  it('keeps nothing but the inputs, in one blob for each binary digit', () => {
    const own = new StoredModel();
    const tokens = tokensUpTo(27);
    const past = oneByOne(new Stepper(own.blobs), own.whole, tokens)!;
    expect(past.inputs.map((ref) => [...new Int32Array(own.blobs.get(ref).buffer)])).toEqual([
      tokens.slice(0, 16),
      tokens.slice(16, 24),
      tokens.slice(24, 26),
      tokens.slice(26),
    ]);
    const weights = new Set(own.whole.layers.flat().map((ref) => own.blobs.get(ref)));
    const written = (own.blobs.save() as Uint8Array[]).filter((bytes) => !weights.has(bytes));
    for (const bytes of written) expect(String(tokens)).toContain(String(new Int32Array(bytes.buffer)));
    expect(Object.keys(past).sort()).toEqual(['from', 'inputs', 'prefix', 'to', 'tokens']);
  });

  it('gives large activations as blobs, and limits the blobs of a long past', () => {
    const [step] = new Stepper(blobs).forward(
      forwardInput(model.span(0, 1), stepAfter(null, { tokens: tokensUpTo(1_027) })),
    );
    expect(step).toMatchObject({
      activations: [{ bytes: 1_027 * 64 }],
      past: { inputs: [{ bytes: 4_096 }, { bytes: 8 }, { bytes: 4 }] },
    });
  });

  it('computes one token for a step with a warm cache, and all of them after the cache is lost', () => {
    const warm = new Stepper(blobs);
    const request = stepAfter(oneByOne(warm, front, tokensUpTo(30)), { tokens: [1] });
    const cold = new Stepper(blobs);
    expect(cold.step(front, request)).toEqual(warm.step(front, request));
    expect([warm.runner.tokensComputed, warm.runner.layers.loads, cold.runner.tokensComputed]).toEqual([31, 2, 31]);
  });

  it('computes a prefix once for nodes that follow each other, and for equal requests of a batch', () => {
    const stepper = new Stepper(blobs);
    const tokens = tokensUpTo(12);
    let past = oneByOne(stepper, front, tokens);
    stepper.step(
      front,
      stepAfter(stepper.step(front, stepAfter(null, { tokens: tokens.slice(0, 8) })).past, { tokens: tokens.slice(8) }),
    );
    for (const token of [1, 2, 3]) {
      const request = stepAfter(past, { tokens: [token] });
      past = (stepper.forward(forwardInput(front, request, request))[1] as StepResult).past;
    }
    expect(stepper.runner.tokensComputed).toBe(15);
  });

  it('stays within its limits', () => {
    const stepper = new Stepper(blobs, {
      cacheBytesMax: 10_000,
      layerBytesMax: 2 * layerBytes(smallShape, 'float32', 1),
    });
    for (let seed = 0; seed < 20; seed += 1) {
      stepper.step(model.span(1 + (seed >> 3), 2 + (seed >> 3)), stepAfter(null, rows(5, seed)));
    }
    expect(stepper.runner.sequences.bytes).toBeGreaterThan(5_000);
    expect(stepper.runner.sequences.bytes).toBeLessThanOrEqual(10_000);
    expect(stepper.runner.layers.bytes).toBe(2 * layerBytes(smallShape, 'float32', 1));
  });

  it('counts the new tokens as work, and all tokens for layers that catch up', () => {
    const stepper = new Stepper(blobs);
    const work = (span: SpanWeights, request: StepRequest): number =>
      stepper.tasks.forward.work(forwardInput(span, request));
    const block = (position: number): number => layerFlops(smallShape, 1, position);
    const all = [0, 1, 2, 3].map(block).reduce((a, b) => a + b);
    const next = stepAfter(stepper.step(middle, stepAfter(null, rows(3, 1))).past, rows(1, 2), {
      draw: { sampling: greedy, last: 1 },
    });
    expect(work(middle, next)).toBe(block(3));
    expect(work(middle, stepAfter(null, rows(4, 1)))).toBe(all);
    expect(work(model.span(2, 5), next)).toBe(2 * all + layerFlops(smallShape, 4));
  });

  const floats = (value: number) => ({ activations: [bytesOfFloats(new Float32Array(smallShape.width).fill(value))] });
  const pastOfFront = new Stepper(blobs).step(front, stepAfter(null, { tokens: [1] })).past;

  it.each<[string, SpanWeights, StepRequest, string]>([
    ['badToken', front, stepAfter(null, { tokens: [50] }), 'has 50 tokens'],
    ['badToken', front, stepAfter(null, rows(1, 1)), 'at least one token'],
    [
      'contextTooLong',
      front,
      stepAfter(null, { tokens: tokensUpTo(1_101) }),
      "1,101 tokens exceed the model's context of 1,100",
    ],
    ['badPosition', front, stepAfter(pastOfFront, { tokens: [1] }, { position: 2 }), 'but 1 came before it'],
    ['badPosition', back, stepAfter(pastOfFront, rows(1, 1)), 'not those of layer 3'],
    ['badPosition', back, stepAfter(null, rows(1, 1), { draw: { sampling: greedy, last: 2 } }), 'cannot draw 2'],
    ['badActivations', middle, stepAfter(null, { activations: [new Uint8Array(65)] }), 'whole rows of 16'],
    ['badActivations', middle, stepAfter(null, floats(NaN)), 'not finite'],
  ])('refuses one request of a batch as %s, and serves the other', (refused, span, bad, words) => {
    const good = stepAfter(null, span === front ? { tokens: [2] } : rows(2, 3));
    expect(new Stepper(blobs).forward(forwardInput(span, bad, good))).toEqual([
      { refused, words: expect.stringContaining(words) },
      new Stepper(blobs).step(span, good),
    ]);
  });

  it('leaves nothing of a request that overflows in its batch, or in the pages that it hands on', () => {
    const own = new StoredModel({ ...smallShape, family: 'gpt2', keyValueHeads: 2, rotaryFrequencies: [] });
    const span = own.span(1, 4);
    const bad = stepAfter(null, { activations: [bytesOfFloats(new Float32Array(7 * smallShape.width).fill(3e38))] });
    const [beside, after] = [stepAfter(null, rows(2, 3)), stepAfter(null, rows(1, 4))];
    const stepper = new Stepper(own.blobs, { sequencesMax: 0 });
    const results = [
      ...stepper.forward(forwardInput(span, bad, beside)),
      ...stepper.forward(forwardInput(span, after, beside)),
    ];
    const alone = [beside, after, beside].map((request) => new Stepper(own.blobs).step(span, request));
    expect(results).toEqual([{ refused: 'badActivations', words: expect.stringContaining('overflow') }, ...alone]);
  });

  it('refuses truncated weights, and layers that the model lacks', () => {
    const step = (span: SpanWeights) => () => new Stepper(blobs).step(span, stepAfter(null, rows(1, 1)));
    expect(step({ ...middle, layers: [[blobs.put(new Uint8Array(64))]] })).toThrow(
      'the weights of layer 2 have 64 bytes, and should have',
    );
    expect(step({ ...back, from: 4 })).toThrow('the model has layers 0 to 4, not layers 4 to 5');
  });
});

describe('inference/load', () => {
  const bytesOfSpan = ({ layers }: SpanWeights): number => layers.flat().reduce((sum, { bytes }) => sum + bytes, 0);
  const withFree = (bytes: number) => ({ availableBytes: () => bytes, dropped: () => {} });
  /** As V8 does, but without the collections of all garbage that it tries first. */
  const fail = (message: string): never => {
    throw new RangeError(message);
  };

  it('frees the layers and caches that a live node gave up, but not those of other simulated nodes', () => {
    const stepper = new Stepper(blobs);
    const {
      runner: { layers, sequences },
      tasks: { load },
    } = stepper;
    stepper.step(front, stepAfter(null, { tokens: [1] }));
    runTask(load, { span: back }, blobs);
    expect(layers.bytes).toBe(bytesOfSpan(front) + bytesOfSpan(back));
    runTask(load, { span: back }, blobs, withFree(0));
    expect([layers.bytes, layers.loads, sequences.bytes]).toEqual([bytesOfSpan(back), 4, 0]);
    runTask(load, { span: model.span(0, 0) }, blobs, withFree(0));
    expect(layers.bytes).toBe(0);
  });

  it('keeps the caches of as many tokens as the node has promised', () => {
    const stepper = new Stepper(blobs);
    runTask(stepper.tasks.load, { span: middle, cacheTokens: 12 }, blobs, withFree(1e9));
    const pasts = [1, 2, 3].map((seed) => stepper.step(middle, stepAfter(null, rows(5, seed))).past);
    for (const past of pasts.toReversed()) stepper.step(middle, stepAfter(past, rows(1, 4)));
    expect(stepper.runner.tokensComputed).toBe(15 + 1 + 1 + 6);
  });

  it.each([
    ['many short requests', 1, 40],
    ['requests for one block at a time', 64, 24],
  ])('keeps in each block little more than it has promised, after %s', (_, tokens, count) => {
    const shape = { ...smallShape, blocks: 12, headWidth: 64, rotaryFrequencies: Array<number>(32).fill(1) };
    const [wide, cacheTokens] = [new StoredModel(shape), 256];
    const [stepper, span] = [new Stepper(wide.blobs), wide.span(1, 13)];
    runTask(stepper.tasks.load, { span, cacheTokens }, wide.blobs, withFree(1e9));
    const block = stepper.runner.layers.of(span, { read: (ref) => wide.blobs.get(ref) })[0]!.layer as Block;
    const before = block.memoryBytes;
    for (let seed = 0; seed < count; seed += 1) {
      stepper.step(wide.span(1, 2), stepAfter(null, rows(tokens, seed), { digests: false }));
    }
    expect(block.memoryBytes - before).toBeLessThanOrEqual((cacheTokens + 512) * cacheBytesPerToken(shape));
  });

  it('refuses for lack of memory, and loads once there is enough', () => {
    const { load } = new Stepper(blobs).tasks;
    const failing = { get: () => fail('Array buffer allocation failed'), put: (bytes: Uint8Array) => blobs.put(bytes) };
    expect(runTask(load, { span: back }, blobs, withFree(0))).toEqual({
      refused: expect.stringMatching(/^not enough memory: layers 3 to 4 need 1 MiB more, and 0 MiB are free/u),
    });
    expect(runTask(load, { span: back }, failing, withFree(1e9))).toEqual({
      refused: expect.stringContaining('not enough memory'),
    });
    expect(runTask(load, { span: back }, blobs, withFree(1e9))).toEqual({ result: null });
  });

  it("ends a simulated run when this machine's memory is full, instead of giving a node another answer", () => {
    const { load } = new Stepper(blobs).tasks;
    const grow = vi
      .spyOn(WebAssembly.Memory.prototype, 'grow')
      .mockImplementation(() => fail('Unable to grow instance memory'));
    onTestFinished(() => grow.mockRestore());
    expect(() => runTask(load, { span: back }, blobs)).toThrow('not enough memory on this machine');
    expect(runTask(load, { span: back }, blobs, withFree(1e9))).toEqual({
      refused: expect.stringContaining('not enough memory'),
    });
  });
});

it('inference/measure states the operations that it takes, and keeps no cache', () => {
  const {
    runner,
    tasks: { measure },
  } = new Stepper(blobs);
  const input = { shape: smallShape, precision: 'int8', tokens: 2 };
  const flops = layerFlops(smallShape, 1, 0) + layerFlops(smallShape, 1, 1);
  expect([runTask(measure, input, blobs), measure.work(input), runner.sequences.bytes]).toEqual([
    { result: { flops } },
    flops,
    0,
  ]);
});
