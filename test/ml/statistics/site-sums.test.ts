/** What one site contributes to statistics, from its file to its update. */
import { expect, it } from 'vitest';
import { packFolder } from '../../../src/ml/data/packed-folder.ts';
import { unfitRows } from '../../../src/ml/data/sites/site-data.ts';
import { defaultPolicy } from '../../../src/ml/data/sites/site-policy.ts';
import { bytesOfFloats, floatsOfBytes } from '../../../src/ml/floats.ts';
import { readForStatistics } from '../../../src/ml/statistics/site-reading.ts';
import { sumAtSite } from '../../../src/ml/statistics/site-sums.ts';
import { limbCount, personUnit, sumsIn } from '../../../src/ml/statistics/tallies.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { declaredEncoding } from '../../../src/protocols/learning/training/site-shape.ts';

const columns = [{ name: 'ward', under: 'columns', categories: ['a', 'b'] }];
const encoding = declaredEncoding({
  dataset: 'sites',
  model: 'mlp',
  label: 'y',
  sites: { columns: { ward: ['a', 'b'] }, classes: ['no', 'yes'] },
});

/** Each letter is the ward of a row, and a dash is a gap. By default each row has a person of its own. */
function readSite(wards: string, wanted: object, { policy = {}, persons = Infinity } = {}) {
  const rows = wards
    .split('')
    .map((ward, row) => `p${row % persons},${ward === '-' ? '' : ward},${row % 2 ? 'yes' : 'no'}`);
  const bytes = packFolder([{ name: 'rows.csv', bytes: Buffer.from(['patient_id,ward,y', ...rows].join('\n')) }]);
  const reading = { format: 'csv', encoding, options: {}, policy: { ...defaultPolicy, ...policy }, sha256: sha256Node };
  return readForStatistics({ name: 'site', bytes }, reading, wanted);
}

const refOf = (content: Uint8Array) => ({ content, bytes: content.length });
const context = { read: ({ content }) => content, write: (bytes) => bytes };
const mock = { noiseMultiplier: 0 };

function sum(wards: string, { isNoised = false, noise = undefined, pooled = undefined, ...site } = {}) {
  const model = { name: 'statistics', of: 'columns', columns, isNoised };
  const weights = refOf(bytesOfFloats(pooled ?? new Float32Array(limbCount(model))));
  const { update, samples } = sumAtSite(
    { model, weights, shard: refOf(readSite(wards, model, site).packed), seed: 1 },
    context,
    noise,
  );
  const vector = floatsOfBytes(update).map((limb) => limb * 2 ** 30);
  return { ...sumsIn(model, vector), vector, samples };
}

it("the first sum has the counts, the second repeats none of them, and neither tells the site's size as its weight", () => {
  const wards = 'aaaabbbzzz--';
  const first = sum(wards);
  expect(first).toMatchObject({
    sites: [1n, 0n],
    samples: 5,
    tallies: [{ sites: 1n, count: 10n, gaps: 2n, cells: [4n, 3n, 3n] }],
  });
  expect(sum(wards, { pooled: first.vector })).toMatchObject({
    sites: [0n, 1n],
    tallies: [{ count: 0n, gaps: 0n, cells: [0n, 0n, 0n] }],
  });
});

it("noised sums weigh each person's rows as one, and are empty below personsMin", () => {
  const countOf = (wards, site = {}) =>
    Number(sum(wards, { isNoised: true, noise: mock, ...site }).tallies[0].count) / personUnit;
  expect([countOf('aaaaa-'), countOf('aaaa--'), countOf('a'.repeat(12), { persons: 6 })]).toEqual([5, 0, 6]);
});

it('a site gives no sums of a noised model without noise, and none of an exact model with it', () => {
  expect(() => sum('aaaaa', { isNoised: true })).toThrow('other statistics');
  expect(() => sum('aaaaa', { noise: mock })).toThrow('other statistics');
});

it('a site is refused below personsMin persons, however many rows they have', () => {
  const wanted = { of: 'columns', columns, isNoised: false };
  expect(readSite('a'.repeat(10), wanted, { persons: 5 })).toMatchObject({ persons: 5, namesPersons: true });
  expect(() => readSite('a'.repeat(10), wanted, { persons: 4 })).toThrow(unfitRows);
});

it('an AUC needs the permission of the policy and personsMin held-out persons, and scores only their rows', () => {
  const read = (rows, site = {}) =>
    readSite('ab'.repeat(rows).slice(0, rows), { of: 'auc', isNoised: false, followsPrivacy: false }, site);
  expect(read(15)).toMatchObject({
    persons: 5,
    description: expect.stringContaining('5 held-out rows, of which 5 are scored'),
  });
  expect(() => read(14)).toThrow(unfitRows);
  expect(read(15, { policy: { metrics: ['auc'] } }).persons).toBe(5);
  expect(() => read(15, { policy: { metrics: ['loss'] } })).toThrow('does not allow the metric auc');
});
