import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { concatBytes } from '../../../../src/kernel/encoding/bytes.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import {
  checkSegment,
  openingBytesMax,
  openSegment,
  stateIn,
  type Finding,
} from '../../../../src/protocols/market/work-proof/audits.ts';
import { challengeOf } from '../../../../src/protocols/market/work-proof/freivalds.ts';
import { witnessBytesMax } from '../../../../src/protocols/market/work-proof/referee.ts';
import { segmentOf, stateDigest } from '../../../../src/protocols/market/work-proof/terms.ts';
import { checkpointsOf, stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { smallMlp, surrogate, withCode } from './small-jobs.ts';

const { work, state } = smallMlp;
const segment = { first: 3, steps: 3 };
const [before, after] = [stateDigest(state), stateDigest(stateAfter(work, state, segment))];
const opening = openSegment(work, state, segment);
const seed = Uint8Array.of(9);
const productsAt = 4 + state.length;
const check = (given: Uint8Array, claimed = after): Finding =>
  checkSegment(work, given, segment, before, claimed, seed, sha256Node);

test.each([
  ['mlp', smallMlp],
  ['surrogate', surrogate],
])('every segment of an honest %s lease is sound', (_kind, job) => {
  const span = { first: 7, steps: 11 };
  const checkpoints = checkpointsOf(job.work, job.state, span, 4);
  expect(checkpoints.at(-1)).toEqual(stateAfter(job.work, job.state, span));
  const findings = checkpoints.slice(0, -1).map((start, index) => {
    const part = segmentOf(span, 4, index);
    const opened = openSegment(job.work, start, part);
    expect(stateIn(opened)).toEqual(start);
    return checkSegment(job.work, opened, part, stateDigest(start), stateDigest(checkpoints[index + 1]!), seed);
  });
  expect(findings).toEqual(['sound', 'sound', 'sound', 'sound']);
});

test('an opening holds exactly the products of its steps', () => {
  const products: Uint8Array[] = [];
  stateAfter(work, state, segment, (_product, multiply) => {
    const entries = multiply();
    products.push(new Uint8Array(entries.slice().buffer));
    return entries;
  });
  expect(products).toHaveLength(5 * segment.steps);
  expect(opening.subarray(productsAt)).toEqual(concatBytes(...products));
});

test('a skipped step is wrong', () => {
  const shorter = { ...segment, steps: 2 };
  const claimed = stateDigest(stateAfter(work, state, shorter));
  expect([check(opening, claimed), check(openSegment(work, state, shorter), claimed)]).toEqual(['wrong', 'wrong']);
});

test('a result that follows from one false product is wrong, although the opening fits it', () => {
  for (let place = 0; place < 5 * segment.steps; place += 1) {
    const products: Uint8Array[] = [];
    const forged = stateAfter(work, state, segment, (_product, multiply) => {
      const entries = products.length === place ? multiply().map(() => 0) : multiply().slice();
      products.push(new Uint8Array(entries.buffer));
      return entries;
    });
    expect(check(concatBytes(opening.subarray(0, productsAt), ...products), stateDigest(forged))).toBe('wrong');
  }
});

test('false, missing or surplus products never make a true result wrong, nor a false one sound', async () => {
  await fc.assert(
    fc.property(
      fc.nat(opening.length - productsAt),
      fc.uint8Array({ maxLength: 600 }),
      fc.boolean(),
      (kept, junk, goesOn) => {
        const rest = goesOn ? opening.subarray(productsAt + kept + junk.length) : new Uint8Array(0);
        const given = concatBytes(opening.subarray(0, productsAt + kept), junk, rest);
        expect([check(given), check(given, before)]).toEqual(['sound', 'wrong']);
      },
    ),
    { numRuns: 50 },
  );
});

test('an opening without the committed state is unreadable', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 40 }), fc.nat(productsAt - 1), (junk, at) => {
      for (const given of [junk, opening.subarray(0, at), opening.with(at, opening[at]! ^ 1)]) {
        expect(check(given)).toBe('unreadable');
      }
    }),
  );
  expect(stateIn(new Uint8Array(openingBytesMax + 1))).toBeUndefined();
});

test('a state that no witness can hold is never confirmed', () => {
  const large = new Uint8Array(witnessBytesMax);
  const digest = stateDigest(large);
  expect(checkSegment(work, openSegment(work, large, segment), segment, digest, digest, seed)).toBe('unreadable');
});

test('the vector depends on the seed and on every byte of the opening', () => {
  const hashed: Uint8Array[] = [];
  const spy = (bytes: Uint8Array): Uint8Array => {
    hashed.push(bytes);
    return sha256Node(bytes);
  };
  const secret = new Uint8Array(32).fill(0xab);
  checkSegment(work, opening, segment, before, after, secret, spy);
  const holds = (bytes: Uint8Array, part: Uint8Array): boolean => Buffer.from(bytes).includes(Buffer.from(part));
  expect(hashed.some((bytes) => holds(bytes, secret) && holds(bytes, sha256Node(opening)))).toBe(true);
});

test('a false product that passes by luck does not make an auditor dispute a true result', () => {
  const job = withCode('pop, pop, push 30000, mod, push 2, push 2, reshape 2, dup, matmul nn, push 4, reshape 1');
  const span = { first: 0, steps: 1 };
  const [opened, result] = [openSegment(job.work, job.state, span), stateAfter(job.work, job.state, span)];
  // A hash that ignores the opening stands for the luck, since it makes the vector known.
  const blind = (bytes: Uint8Array): Uint8Array => (bytes === opened ? seed : sha256Node(bytes));
  const [first, second] = challengeOf(sha256Node(encode([seed, seed])))(2);
  const entries = new DataView(opened.buffer, opened.length - 16);
  entries.setInt32(0, entries.getInt32(0, true) + second!, true);
  entries.setInt32(4, entries.getInt32(4, true) - first!, true);
  const forged = concatBytes(result.subarray(0, -16), opened.subarray(-16));
  const findingsBy = (sha256: typeof blind): Finding[] =>
    [result, forged].map((end) =>
      checkSegment(job.work, opened, span, stateDigest(job.state), stateDigest(end), seed, sha256),
    );
  expect([findingsBy(blind), findingsBy(sha256Node)]).toEqual([
    ['sound', 'sound'],
    ['sound', 'wrong'],
  ]);
});

test('an opening of large products stays within its limit, and is sound', () => {
  const job = withCode('pop, add, push 1, push 1024, push 1, fill 2, dup, matmul nt, pop');
  const large = { ...job.work, stepGas: 1_000_000_000 };
  const span = { first: 0, steps: 17 };
  const opened = openSegment(large, job.state, span);
  expect(opened.length).toBe(4 + job.state.length + 15 * 4 * 1024 * 1024);
  const ends = [stateDigest(job.state), stateDigest(stateAfter(large, job.state, span))] as const;
  expect(checkSegment(large, opened, span, ...ends, seed, sha256Node)).toBe('sound');
});

test('one false segment can save all work, because an unreadable state stays as it is', () => {
  const garbage = new Uint8Array(state.length).fill(0xff);
  const digest = stateDigest(garbage);
  expect(check(opening, digest)).toBe('wrong');
  const later = { first: 6, steps: 3 };
  expect(checkSegment(work, openSegment(work, garbage, later), later, digest, digest, seed)).toBe('sound');
});
