/** What a post becomes under each tuning, and within each limit of a witness. */

import { expect, test } from 'vitest';
import { layerJob } from '../../../../src/protocols/market/posting/layer-job.ts';
import { isAmong, planContractJob, planTableJob } from '../../../../src/protocols/market/posting/planning.ts';
import { bundleOfPiece } from '../../../../src/protocols/market/posting/shards.ts';
import { adviseProviders } from '../../../../src/protocols/market/result/tuning.ts';
import { assembled } from '../../../../src/protocols/market/vm/assembler.ts';
import { decodeTensors, encodeTensors } from '../../../../src/protocols/market/vm/tensor-bytes.ts';
import { scalar } from '../../../../src/protocols/market/vm/tensors.ts';
import { makeJob } from '../../../../src/protocols/market/work-proof/kinds.ts';
import { fitsWitness } from '../../../../src/protocols/market/work-proof/referee.ts';
import { termsOf } from '../../../../src/protocols/market/work-proof/terms.ts';
import { noiseImages } from './images.ts';

const data = noiseImages(96, '1x4x4');
const stacks = { linear: ['flatten', 'dense 3'], dense: [4], cnn: ['conv 2 3', 'relu', 'dense 3'] };
const plan = (input: object, tuning = 'matched') => planTableJob(data, input, tuning, undefined);
const largest = { witnessBytesMax: 1_048_576, stepGasMax: 20_000_000 };

test.each(Object.entries(stacks))('on one provider, a %s job is the same under matched and scaled', (_, layers) => {
  expect(plan({ layers })).toEqual(plan({ layers }, 'scaled'));
});

test.each([
  ['linear', { providers: 3 }, 500, 32],
  ['linear', { providers: 16 }, 2_000, 32],
  ['dense', { providers: 2 }, 1_000, 16],
  ['dense', { providers: 8 }, 2_000, 16],
  ['cnn', { providers: 2 }, 1_000, 16],
  ['cnn', { providers: 4 }, 1_500, 16],
  ['cnn', { providers: 4, batch: 32 }, 1_500, 32],
  ['cnn', { providers: 4, rate: 0.1 }, 2_000, 32],
  ['cnn', { providers: 4, steps: 90 }, 90, 32],
])(
  'under matched, a %s job of 500 steps on one provider has with %j %i steps of %i rows',
  (kind, input, steps, batch) => {
    expect(plan({ layers: stacks[kind], ...input })).toMatchObject({ steps, batch, sharding: { rounds: 4 } });
  },
);

test('a stated rate, batch and number of rounds take effect', () => {
  const stated = { layers: [4], rate: 0.1, batch: 8, steps: 48 };
  const job = plan({ ...stated, providers: 2, rounds: 3 });
  expect([job.code, job.sharding.rounds]).toEqual([layerJob(data, stated).code, 3]);
});

test('the batches hold a shuffle of all rows for each shard, as far as a round passes over them', () => {
  const rowsIn = (batches) =>
    batches.flatMap((batch) => {
      const { shape, values } = decodeTensors(batch)[0];
      return Array.from({ length: shape[0] }, (_, row) => values.subarray(16 * row, 16 * (row + 1)).join());
    });
  const rows = rowsIn(plan({ layers: [4], providers: 3 }).batches);
  const shuffles = [0, 1, 2].map((shuffle) => rows.slice(96 * shuffle, 96 * (shuffle + 1)));
  expect([rows.length, new Set(rows).size]).toEqual([288, 96]);
  expect(shuffles.map((shuffle) => new Set(shuffle).size)).toEqual([96, 96, 96]);
  expect(new Set(shuffles.map((shuffle) => shuffle.join(' '))).size).toBe(3);
  expect(plan({ layers: [4], providers: 3, steps: 24 }).batches).toHaveLength(6);
});

test.each([
  ['cnn', { providers: 3 }, 'scaled', 'Write requesters.tuning: matched:'],
  ['dense', { providers: 2, steps: 9 }, 'scaled', 'and leave the steps out'],
  ['linear', { providers: 5 }, 'scaled', 'Write requesters.tuning: matched'],
  ['linear', { providers: 2, rate: 0.1 }, 'scaled', 'Write requesters.tuning: matched'],
  ['cnn', { providers: 4, steps: 900 }, 'matched', 'give 3 times those of one provider'],
  ['dense', { providers: 4, rounds: 2 }, 'matched', 'Give 4 rounds'],
  ['linear', { providers: 4 }, 'scaled', 'nothing'],
  ['cnn', {}, 'scaled', 'nothing'],
  ['cnn', { providers: 16, batch: 8, rate: 0.1, rounds: 8 }, 'matched', 'nothing'],
] as const)('a %s post of %j, under %s, is told: %s', (kind, input, tuning, words) => {
  const advice = adviseProviders(input, plan({ layers: stacks[kind] }).layers, tuning);
  expect(advice ?? 'nothing').toContain(words);
});

test.each([0, 1])('a job is found among those of the ledger by itself, or by a piece of its round %i', (round) => {
  const [whole, sharded] = [plan({ layers: [4] }), plan({ layers: [4], providers: 2 }, 'scaled')];
  const piece = termsOf({ ...bundleOfPiece(sharded, sharded.sharding, { round, shard: 1 }), stepGas: 0 });
  expect([isAmong(whole, [termsOf(whole)]), isAmong(sharded, [piece])]).toEqual([true, true]);
  expect(isAmong(plan({ layers: [4], providers: 2 }), [piece])).toBe(false);
  expect(isAmong(sharded, [{ ...piece, data: termsOf(whole).data }])).toBe(false);
});

test('500,000 weights fit the largest witness, and the batch follows the gas of the market', () => {
  const [wide, layers] = [noiseImages(64, '1x8x8'), [700, 650]];
  const job = planTableJob(wide, { layers, providers: 2 }, 'matched', largest);
  expect(job.state.length).toBeGreaterThan(1_000_000);
  expect([fitsWitness(job, job.state, largest), fitsWitness(job, job.state)]).toEqual([true, false]);

  const frugal = planTableJob(wide, { layers }, 'matched', { ...largest, stepGasMax: 8_000_000 });
  expect([frugal.batch < 32, frugal.stepGas <= 8_000_000]).toEqual([true, true]);
});

test.each([
  [undefined, /`ledger.market.rules: 5`, ledger.market.witnessBytesMax allows up to 1048576/u],
  [{ ...largest, witnessBytesMax: 300_000 }, /ledger.market.witnessBytesMax is 300000, and a new chain may have/u],
])('every kind of job that exceeds the witness of %j is refused with the name of the parameter', (limits, words) => {
  const wide = noiseImages(8, '1x28x28');
  const state = encodeTensors([{ shape: [200, 1_000], values: new Int16Array(200_000) }]);
  const contract = { code: assembled('pop\npop\n'), state, batches: [encodeTensors([scalar(1)])] };
  const makers = [
    (within) => planTableJob(wide, { layers: [256] }, 'matched', within),
    (within) => planContractJob(contract, {}, within),
    (within) => makeJob('mlp', { seed: 1, data: wide, hidden: 256, ...within }),
  ];
  for (const make of makers) {
    expect(() => make(limits)).toThrow(words);
    expect(make(largest).state.length).toBeGreaterThan(400_000);
  }
});
