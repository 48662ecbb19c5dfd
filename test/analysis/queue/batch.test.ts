/** Batches as they travel: their names, how seeds are cut, and bytes from somebody who means harm. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { batchesOf, batchId, decodeBatch, seedsPerBatchMax } from '../../../src/analysis/queue/batch.ts';
import { work } from './queue-parts.ts';

const [batch] = batchesOf(work, [1, 2, 3], { repeats: false, seedsPerBatch: 10 });

describe('a batch', () => {
  it('is named by all that it holds', () => {
    const id = batchId(batch!);
    expect(id).toMatch(/^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/u);
    expect(batchId(structuredClone(batch!))).toBe(id);
    const others = [
      { ...batch!, seeds: [1, 2] },
      { ...batch!, repeats: true },
      { ...batch!, work: { ...work, overrides: ['seed=1'] } },
      { ...batch!, work: { ...work, code: 'f'.repeat(64) } },
      { ...batch!, work: { ...work, text: 'name: other' } },
    ];
    expect(new Set([id, ...others.map(batchId)]).size).toBe(others.length + 1);
  });

  it('holds each seed once, in its order', async () => {
    const anySeeds = fc.uniqueArray(fc.nat(10_000), { maxLength: 200 });
    await fc.assert(
      fc.property(anySeeds, fc.integer({ min: 1, max: 50 }), (seeds, seedsPerBatch) => {
        const batches = batchesOf(work, seeds, { repeats: false, seedsPerBatch });
        expect(batches.flatMap((one) => one.seeds)).toEqual(seeds);
        expect(batches.every((one) => one.seeds.length > 0 && one.seeds.length <= seedsPerBatch)).toBe(true);
      }),
    );
  });

  it('comes back from JSON as it was', () => {
    expect(decodeBatch(JSON.parse(JSON.stringify(batch)))).toEqual(batch);
  });

  it.each([
    ['nothing', null],
    ['a text', 'DROP TABLE results'],
    ['another version', { ...batch, version: 2 }],
    ['no seed', { ...batch, seeds: [] }],
    ['a seed that is no number', { ...batch, seeds: ['1; --'] }],
    ['a seed below 0', { ...batch, seeds: [-1] }],
    ['too many seeds', { ...batch, seeds: Array.from({ length: seedsPerBatchMax + 1 }, (_, seed) => seed) }],
    ['a key too much', { ...batch, shell: 'rm -rf' }],
    ['a code that is no digest', { ...batch, work: { ...work, code: '../..' } }],
    ['a scenario of two megabytes', { ...batch, work: { ...work, text: 'x'.repeat(2_000_000) } }],
    ['role files without digests', { ...batch, work: { ...work, roleFiles: [{ written: './a.ts' }] } }],
  ])('with %s is refused in words', (_, data) => {
    const decoded = decodeBatch(data);
    expect(decoded).toMatch(/^cannot be read: /u);
    expect((decoded as string).length).toBeLessThan(250);
  });

  it('is never made of anything else, and nothing makes it throw', async () => {
    await fc.assert(
      fc.property(fc.anything(), (data) => {
        expect(typeof decodeBatch(data)).toBe('string');
      }),
    );
  });
});
