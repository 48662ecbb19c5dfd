import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { encode } from '../../../../src/kernel/codec.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';
import type { Job } from '../../../../src/protocols/market/work-proof/kinds.ts';
import {
  fitsWitness,
  refereeStep,
  witnessBytesMax,
  witnessOf,
} from '../../../../src/protocols/market/work-proof/referee.ts';
import { stateDigest, termsOf } from '../../../../src/protocols/market/work-proof/terms.ts';
import { stateAfter, takeStep } from '../../../../src/protocols/market/work-proof/training.ts';
import { smallMlp, surrogate, withCode } from './small-jobs.ts';

function expectAgreement({ work, state }: Job, step: number): void {
  const after = stateDigest(stateAfter(work, state, { first: step, steps: 1 }), sha256Node);
  const witness = witnessOf(work, state, step, sha256Node);
  expect(refereeStep(termsOf(work, sha256Node), step, stateDigest(state, sha256Node), witness, sha256Node)).toBe(after);
}

const spoiled = (bytes: Uint8Array): fc.Arbitrary<Uint8Array> =>
  fc.oneof(
    fc.constant(bytes),
    fc.uint8Array({ maxLength: 30 }),
    fc.tuple(fc.nat(bytes.length - 1), fc.nat(255)).map(([at, byte]) => bytes.with(at, byte)),
  );

test('the referee agrees with an honest worker on any step, also for spoiled code, state, batch or gas', async () => {
  const { work, state } = smallMlp;
  const batches = fc.array(spoiled(work.batches[0]!), { minLength: 1, maxLength: 5 });
  const works = fc.record({
    code: spoiled(work.code),
    batches,
    stepGas: fc.constantFrom(work.stepGas, work.stepGas - 1, 0),
  });
  await fc.assert(
    fc.property(fc.record({ work: works, state: spoiled(state) }), fc.maxSafeNat(), (job, step) => {
      expect(fitsWitness(job.work, job.state)).toBe(true);
      expectAgreement(job, Math.min(step, Number.MAX_SAFE_INTEGER - 1));
    }),
    { numRuns: 200 },
  );
});

test.each([
  ['fail', 'fail'],
  ['again:, jump again', 'gas'],
  ['pop', 'otherSize'],
  ['pop, pop, pop', 'otherSize'],
  ['pop, pop, push 0, rescale i8', 'otherSize'],
])('the contract "%s" leaves the state as it was', (source, problem) => {
  const job = withCode(source);
  const stepped = takeStep({ ...job.work, state: job.state, batch: job.work.batches[0]!, step: 0 });
  expect(stepped.state).toBe(job.state);
  expect(stepped.problem).toMatch(new RegExp(problem, 'iu'));
  expectAgreement(job, 0);
});

test('the largest work that fits has a witness, with any number of batches', () => {
  for (const count of [1, 2, 3, 1025]) {
    const sized = (bytes: number): Job => {
      const batches = Array.from({ length: count }, (_, index) => new Uint8Array(index === 0 ? bytes : 1));
      return { work: { code: new Uint8Array(70_000), batches, stepGas: 1 }, state: new Uint8Array(70_000) };
    };
    const room = witnessBytesMax - 140_000 - 20 - 34 * Math.ceil(Math.log2(count));
    expect([room, room + 1].map(sized).map(({ work, state }) => fitsWitness(work, state))).toEqual([true, false]);
    expectAgreement(sized(room), 0);
  }
});

test('work without batches has no witness, and changes no state', () => {
  const { state } = surrogate;
  const work = { ...surrogate.work, batches: [] };
  expect(fitsWitness(work, state)).toBe(false);
  expect(stateAfter(work, state, { first: 0, steps: 2 })).toBe(state);
  expect(refereeStep(termsOf(work), 0, stateDigest(state), witnessOf(surrogate.work, state, 0))).toBeUndefined();
});

test('every other witness is refused', async () => {
  const { work, state } = smallMlp;
  const [terms, before, witness] = [termsOf(work), stateDigest(state), witnessOf(work, state, 2)];
  const judged = (given: Uint8Array): string | undefined => refereeStep(terms, 2, before, given, sha256Node);
  expect(judged(witness)).toBeDefined();
  await fc.assert(
    fc.property(spoiled(witness), (given) => {
      expect(judged(given) !== undefined).toBe(Buffer.from(given).equals(witness));
    }),
    { numRuns: 300 },
  );
  const others = [
    witnessOf(work, state, 3),
    witnessOf(work, surrogate.state, 2),
    witnessOf({ ...work, code: surrogate.work.code }, state, 2),
    encode([work.code, state, 'batch']),
    encode({ code: work.code }),
    new Uint8Array(witnessBytesMax + 1),
    new Uint8Array(witnessBytesMax).fill(0x81),
  ];
  expect(others.map(judged)).toEqual(others.map(() => undefined));
  expect(refereeStep({ ...terms, data: 'none' }, 2, before, witness)).toBeUndefined();
});
