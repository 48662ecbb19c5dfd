/** From a site's file to its update: under DP-SGD, a person is sampled, clipped and counted as one. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { blobsForActs } from '../../../src/host/vault-ports.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import { encodeDataset } from '../../../src/ml/data/dataset.ts';
import { defaultPolicy, type SitePolicy } from '../../../src/ml/data/sites/site-policy.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { firstWeights } from '../../../src/ml/models/first-weights.ts';
import type { Model } from '../../../src/ml/models/models.ts';
import type { TrainResult } from '../../../src/ml/tasks/local-training.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { trainPrivatelyTask } from '../../../src/protocols/learning/private-training/tasks.ts';
import { batchAtSite } from '../../../src/protocols/learning/training/site-options.ts';
import { file, readEntries, underDpSgd } from '../data/site-files.ts';

const clip = 0.1;
const byRow: SitePolicy = { ...defaultPolicy, heldOut: 0, person: 'off' };
const byPerson: SitePolicy = { ...byRow, person: 'patient' };
const softmax: Model = { name: 'softmax', inputs: 1, classes: 2 };
const mlp: Model = { name: 'mlp', inputs: 1, hidden: 4, classes: 2 };
const shape = { columns: { dose: { mean: 0, deviation: 1 } }, classes: ['well', 'ill'] };

/** Twelve patients, whose visits lie apart. One visit has an undeclared class. */
const others = Array.from(
  { length: 30 },
  (_, row) => `p${row % 12},${row / 9},${row === 4 ? 'odd' : ['well', 'ill', 'ill', 'well'][row % 4]}`,
);
const alike = Array<string>(50).fill('ada,3,ill');
const csv = (rows: readonly string[], name?: string) => file(['patient,dose,y', ...rows].join('\n'), name);
const read = (rows: readonly string[], policy = byPerson) => readEntries(shape, [csv(rows)], { policy, ...underDpSgd });

/** The sum of one step without noise, and the count that goes with the update. */
function takeStep(rows: readonly string[], { policy = byPerson, model = softmax, samplingRate = 1, secret = 0 } = {}) {
  const blobs = blobsForActs(new BlobStore(sha256Node));
  const entropy = blobs.write(new Uint8Array(32).fill(secret));
  const stepping = { seed: 1, worker: 'worker-00', round: 1, epochs: 1, batch: 1, rate: 1, momentum: 0 };
  const input = {
    ...stepping,
    model,
    weights: blobs.write(bytesOfFloats(firstWeights(model, 1))),
    shard: blobs.write(encodeDataset(read(rows, policy).train)),
    privacy: { clip, noiseMultiplier: 0, samplingRate, steps: 1, entropy },
  };
  const { update, samples } = trainPrivatelyTask.run(input, blobs) as TrainResult;
  return { samples, sum: Array.from(floatsOfBytes(blobs.read(update)), (value) => value * samples * samplingRate) };
}

/** How far the sum of these rows is from that of the others alone, in clipping norms. */
function measureInfluence(rows: readonly string[], given: Parameters<typeof takeStep>[1] = {}): number {
  const without = takeStep(others, given).sum;
  return Math.hypot(...takeStep(rows, given).sum.map((value, at) => value - without[at]!)) / clip;
}

test('adding a person with 50 rows moves the sum before noise by at most the clip', async () => {
  const dose = fc.oneof(fc.integer({ min: -9, max: 9 }), fc.double(), fc.constantFrom('', 'much'));
  const visit = fc.tuple(fc.nat(80), dose, fc.constantFrom('well', 'ill', 'odd', ''));
  const visits = fc.array(visit, { minLength: 50, maxLength: 50 });
  const property = fc.property(visits, fc.constantFrom<Model>(softmax, mlp), (added, model) => {
    const rows = [...others];
    for (const [at, ...cells] of added) rows.splice(at, 0, `ada,${cells.join()}`);
    expect(measureInfluence(rows, { model })).toBeLessThan(1.001);
  });
  await fc.assert(property, { numRuns: 40 });

  expect(measureInfluence([...others, ...alike])).toBeCloseTo(1, 3);
  expect(measureInfluence([...others, ...alike], { policy: byRow })).toBeCloseTo(50, 1);
});

test('a step takes all rows of a person, or none', () => {
  const influences = Array.from({ length: 12 }, (_, secret) =>
    measureInfluence([...others, ...alike], { samplingRate: 0.5, secret }).toFixed(2),
  );
  expect(new Set(influences)).toEqual(new Set(['0.00', '1.00']));
});

test.each([byPerson, byRow])(
  'a person without a usable row adds nothing to the sum, and still counts: %j',
  (policy) => {
    const rows = ['ada,3,odd', ...others];
    expect(measureInfluence(rows, { policy })).toBeCloseTo(0, 4);
    expect(takeStep(rows, { policy }).samples).toBe(takeStep(others, { policy }).samples + 1);
  },
);

test('an update counts persons, and the many misfits of one do not refuse the site', () => {
  const rows = [...others, ...Array<string>(500).fill('ada,much,ill')];
  expect(takeStep(rows).samples).toBe(13);
  expect(() => read(rows, byRow)).toThrow('too few of its rows fit');
});

test('an update of local steps needs more rows than the four largest persons have', () => {
  expect(read([...others, ...alike]).rowsMin).toBe(50 + 3 + 3 + 3 + 1);
});

test('every batch has groupMin persons, even if those with the most rows follow each other', () => {
  const { batchMin } = read([...others, ...alike]);
  const subjects = [...alike, ...others.toSorted()].map((row) => row.split(',')[0]);
  function fewestPersons(size: number): number {
    const batches = Map.groupBy(subjects, (_, row) => Math.floor(row / size));
    return Math.min(...Array.from(batches.values(), (batch) => new Set(batch).size));
  }
  for (const batch of [1, 32, 53]) {
    expect(fewestPersons(batchAtSite(batch, subjects.length, byPerson, batchMin))).toBeGreaterThanOrEqual(3);
    expect(fewestPersons(batchAtSite(batch, subjects.length, byPerson))).toBeLessThan(3);
  }
});

test('rows without a person are named to the owner, and not used', () => {
  const readWith = (unnamed: readonly string[]) =>
    readEntries(
      shape,
      [csv([...unnamed, ...others]), csv([...others.map((row) => `other ${row}`), ...unnamed], 'test.csv')],
      { policy: byPerson },
    );
  const { train, test: tested, warnings } = readWith([',7,ill', 'NA,8,ill']);
  expect(readWith([])).toMatchObject({ train, test: tested });
  expect(warnings[0]).toMatch(/4 rows without a person: .*rows.csv:2, .*rows.csv:3, .*test.csv:32, .*test.csv:33\./u);
  expect(() => read([',7,ill'])).toThrow(expect.objectContaining({ detail: expect.stringContaining('1 row without') }));
});
