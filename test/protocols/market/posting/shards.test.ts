/** The division of a job into pieces, and the mean of their results. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { marketKey } from '../../../../src/protocols/market/entries.ts';
import { rewardAtPrice } from '../../../../src/protocols/market/posting/judging.ts';
import { divideJob } from '../../../../src/protocols/market/posting/shard-tasks.ts';
import {
  averageStates,
  bundleOfPiece,
  placesOf,
  prologueGas,
  stepsOfPiece,
} from '../../../../src/protocols/market/posting/shards.ts';
import { triedStepGas } from '../../../../src/protocols/market/posting/trial.ts';
import { unitsOf } from '../../../../src/protocols/market/pricing/prices.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar, type Values } from '../../../../src/protocols/market/vm/tensors.ts';
import { stateAfter } from '../../../../src/protocols/market/work-proof/training.ts';
import { checkProperty } from '../../../../src/testing/check-property.ts';
import { TestMarket } from '../test-market.ts';

const range = (length: number): number[] => Array.from({ length }, (_, index) => index);
const vector = (values: Values) => encodeTensors([{ shape: [values.length], values }]);

/** After a jump, the contract leaves 100 times the step's number plus the batch's. */
const jobOf = (batches: number, steps: number) => ({
  code: assembled('jump on\nfail\non:\npush 100\nmul\nadd\nswap\npop\n'),
  state: encodeTensors([scalar(0)]),
  batches: range(batches).map((batch) => encodeTensors([scalar(batch)])),
  steps,
});

const shardings = fc
  .tuple(fc.integer({ min: 2, max: 5 }), fc.integer({ min: 1, max: 4 }), fc.nat(7), fc.nat(40))
  .map(([shards, rounds, moreBatches, moreSteps]) => {
    const batches = shards + moreBatches;
    return { shards, rounds, batches, steps: rounds * batches + moreSteps };
  });

test('the pieces take each step of the job once, with its number and batch, within their gas', async () => {
  const property = fc.property(shardings, (sharding) => {
    const job = jobOf(sharding.batches, sharding.steps);
    const stepGas = triedStepGas(job, 1, undefined) + prologueGas;
    const taken = placesOf(sharding).flatMap((place) => {
      const work = { ...bundleOfPiece(job, sharding, place), stepGas };
      return range(stepsOfPiece(sharding, place)).map((first) => stateAfter(work, job.state, { first, steps: 1 }));
    });
    const marks = taken.map((state) => decodeTensors(state)![0]!.values[0]!).toSorted((a, b) => a - b);
    expect(marks).toEqual(range(job.steps).map((step) => 100 * step + (step % sharding.batches)));
  });
  await fc.assert(property, { numRuns: 30 });
});

test("each piece's share of the usual reward meets the price", async () => {
  const parameters = new TestMarket().entry(marketKey)!;
  const property = fc.property(shardings, fc.integer({ min: 1, max: 3_000_000 }), (sharding, stepGas) => {
    const reward = rewardAtPrice({ steps: sharding.steps, stepGas, sharding }, 100, parameters);
    return placesOf(sharding)
      .map((place) => stepsOfPiece(sharding, place))
      .every((steps) => Math.floor((reward * steps) / sharding.steps) >= 100 * unitsOf(steps, stepGas, parameters));
  });
  expect((await checkProperty(property)).counterexample).toBeNull();
});

test('a mean is exact at the ends of its type, and rounds halves up', () => {
  const states = [
    Int32Array.of(2_147_483_647, -2_147_483_648, -1, 1),
    Int32Array.of(2_147_483_646, -2_147_483_648, -2, 2),
  ];
  expect(averageStates(states.map(vector))).toEqual(vector(Int32Array.of(2_147_483_647, -2_147_483_648, -1, 2)));
  expect(averageStates([255, 254, 254].map((value) => vector(Uint8Array.of(value))))).toEqual(
    vector(Uint8Array.of(254)),
  );
});

test.each([vector(Int8Array.of(1)), vector(Uint8Array.of(1, 2)), Uint8Array.of(7)])(
  'unlike states %# have no mean',
  (other) => {
    expect(averageStates([vector(Uint8Array.of(1)), other])).toBeUndefined();
  },
);

test.each([
  [{}, { providers: 5 }, '5 providers need a batch each'],
  [{}, { providers: 2, rounds: 3 }, 'take fewer rounds, or 12 steps'],
  [{}, { rounds: 2 }, 'rounds apply to several providers'],
  [{ code: assembled('pop\npop\ncast i8\n'), state: vector(Uint8Array.of(1)) }, { providers: 2 }, 'have no mean'],
  [{ code: assembled(`pop\npop\n${'halt\n'.repeat(32_750)}`) }, { providers: 2 }, 'codeTooLarge'],
])('division %# is refused with its reason', (changes, input, words) => {
  expect(divideJob(jobOf(4, 9), { providers: 4 })).toMatchObject({ shards: 4, rounds: 2 });
  expect(() => divideJob({ ...jobOf(4, 9), ...changes }, input)).toThrow(words);
});
