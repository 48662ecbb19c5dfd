/** What runs come to together: by class, by shape, what never happened; and the seeds that a hunt is asked for. */
import { describe, expect, it } from 'vitest';
import { huntSeeds, huntSeedsText } from '../../../src/analysis/hunt/seeds.ts';
import { HuntTallier } from '../../../src/analysis/hunt/tally.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';

const passed: LedgerEntry = {
  code: 'c'.repeat(64),
  scenario: '5'.repeat(64),
  seed: 1,
  verdict: 'pass',
  trace: 'a'.repeat(64),
  traceWithoutHeader: 'b'.repeat(64),
  id: '0123456789ab',
  events: 100,
  virtualUs: 2_000_000,
  wallSeconds: 1,
  attempts: 1,
  findings: [],
  shape: null,
  faultHits: {},
  sometimes: { rain: 1, snow: 0 },
  unexercised: ['nobody lies'],
  faultKinds: { kill: { there: 2, hit: 0 } },
  intent: {},
  measures: {},
};
const finding = (verdict: 'fail' | 'crash' | 'vacuous', property: string) => ({
  class: verdict,
  property,
  message: `${property} is so`,
});
const failed = (seed: number, shape: string): LedgerEntry => ({
  ...passed,
  seed,
  verdict: 'fail',
  shape,
  findings: [finding('fail', 'one model')],
  sometimes: { rain: 0, snow: 0 },
  unexercised: [],
});

const tallyOf = (...entries: readonly LedgerEntry[]) => {
  const tallier = new HuntTallier(['kill', 'pause']);
  for (const entry of entries) tallier.add(entry);
  return tallier.tally();
};

describe('the tally of a hunt', () => {
  it('counts the runs that had the events of another seed', () => {
    const runs = ['a', 'b', 'a', 'a', 'c'].map((traceWithoutHeader, seed) => ({ ...passed, seed, traceWithoutHeader }));
    expect(tallyOf(...runs).copies).toBe(2);
  });

  it('groups failures by shape, the most frequent first, each with its least seed', () => {
    const tally = tallyOf(failed(9, 'fail b'), failed(5, 'fail a'), passed, failed(3, 'fail b'), failed(7, 'fail b'));
    expect(tally).toMatchObject({ runs: 5, failed: 4, virtualUs: 10_000_000, events: 500 });
    expect(tally.failures.map(({ shape, runs, firstSeed }) => [shape, runs, firstSeed])).toEqual([
      ['fail b', 3, 3],
      ['fail a', 1, 5],
    ]);
    expect(tally.failures[0]).toMatchObject({ property: 'one model', message: 'one model is so' });
    expect(Object.fromEntries(tally.verdicts)).toEqual({ fail: 4, pass: 1 });
  });

  it('judges what a run need not show over all of them', () => {
    const tally = tallyOf(passed, failed(2, 'fail a'));
    expect(tally.never).toEqual(['snow']);
    expect(tally.unexercised).toEqual([]);
    expect(tally.sometimes.map(({ name, rate }) => [name, rate.n, rate.mean])).toEqual([
      ['rain', 2, 0.5],
      ['snow', 2, 0],
    ]);
    expect(tally.kinds).toEqual([
      { kind: 'kill', runsWith: 2, runsHit: 0 },
      { kind: 'pause', runsWith: 0, runsHit: 0 },
    ]);
    expect(tallyOf(passed).unexercised).toEqual(['nobody lies']);
  });

  it('counts a fault that no run hit, and none that some run did', () => {
    const vacuous: LedgerEntry = {
      ...passed,
      verdict: 'vacuous',
      findings: [finding('vacuous', 'fault massacre hits something')],
    };
    expect(tallyOf(vacuous, { ...vacuous, seed: 2 })).toMatchObject({
      failed: 0,
      never: ['snow', 'fault massacre hits something'],
    });
    expect(tallyOf(vacuous, passed).never).toEqual(['snow']);
  });

  it('draws nothing from runs that never came to their end', () => {
    const nothing = { sometimes: {}, unexercised: [] };
    const crashed: LedgerEntry = {
      ...passed,
      ...nothing,
      verdict: 'crash',
      shape: 'crash x',
      findings: [finding('crash', '')],
    };
    const tally = tallyOf(crashed, { ...crashed, seed: 2, verdict: 'lost', shape: null });
    expect(tally).toMatchObject({ never: [], sometimes: [], failed: 2 });
    expect(tally.failures.map(({ shape }) => shape)).toEqual(['crash x', 'lost']);
  });
});

describe('the seeds of a hunt', () => {
  it.each([
    ['7', [7]],
    ['1..4', [1, 2, 3, 4]],
    ['9,2,4', [9, 2, 4]],
    ['0..0', [0]],
  ])('%s', (text, seeds) => expect(huntSeeds(text)).toEqual(seeds));

  it.each([
    ['4..1', /is empty: it ends before it begins/u],
    ['', /expected a range such as 1\.\.10000/u],
    ['many', /expected a range such as 1\.\.10000/u],
    ['1..99999999999', /at most 10000000 runs/u],
    ['3,4,3', /the seed 3 is listed twice/u],
    ['9999999999999999', /larger than 2\^53/u],
  ])('%s is refused', (text, why) => expect(huntSeeds(text)).toMatch(why));

  it('are written as they are read', () => {
    for (const text of ['7', '1..4', '9,2,4']) expect(huntSeedsText(huntSeeds(text) as readonly number[])).toBe(text);
  });
});
