/** Planted bugs with known causes: the true cause is in the cut, and the cut is a small share of the ancestors. */
import { describe, expect, it } from 'vitest';
import { causalPath } from '../../../src/analysis/explain/causal-path.ts';
import type { Explanation } from '../../../src/analysis/explain/explain.ts';
import { whyGraph } from '../../../src/analysis/explain/graph.ts';
import { whyLines } from '../../../src/analysis/explain/words.ts';
import { askWhy, explained, heldTooLong, keeperGone, lentTwice, nothingHeard } from '../../support/bugs/lease-run.ts';

/** What kept steps were given and left behind, a line each, with the node. */
function wordsOf({ cut }: Explanation): string[] {
  return cut.steps.map(({ step, detail }) => {
    const left = [
      ...(detail?.records ?? []).map(({ kind }) => kind),
      ...(detail?.saves ?? []).map((key) => `saves ${key}`),
    ];
    return [`${step.node}: ${detail?.given ?? step.event}`, ...left].join('; ');
  });
}

describe('a keeper that lends before its save is acknowledged', () => {
  it('is explained by the crash, what the disk had kept, and both lendings', async () => {
    const explanation = await explained(lentTwice);
    const words = wordsOf(explanation);
    expect(explanation.finding.property).toBe('a lease has one borrower');
    expect(explanation.cut.keys).toEqual(['lease=9']);
    expect(explanation.cut.strikes).toMatchObject([{ fault: 'crash', node: 'lease-keeper-00' }]);
    expect(words).toContain('lease-keeper-00: restored lease (lease=8)');
    const lendings = words.filter((one) => /^lease-keeper-00: LeaseAsked.*; lease-lent; saves lease$/u.test(one));
    expect(lendings.length).toBeGreaterThanOrEqual(2);
    expect(words.filter((one) => one.includes('lease-held')).length).toBeGreaterThanOrEqual(2);
    const facts = explanation.cut.steps.filter(({ reason }) => reason === 'fact').map(({ step }) => step.sequence);
    expect(facts).toEqual(explanation.facts);
  });

  it('is cut to a small share: none of the chatter, and a fiftieth of the ancestors', async () => {
    const { ancestors, cut } = await explained(lentTwice);
    expect(ancestors).toBeGreaterThan(800);
    expect(cut.steps.length).toBeLessThan(ancestors / 50);
    expect(cut.steps.filter(({ step }) => step.event === 'Chatted')).toEqual([]);
  });

  it('is drawn from edges that join kept steps and go forward', async () => {
    const { cut } = await explained(lentTwice);
    const kept = new Set(cut.steps.map(({ step }) => step.sequence));
    for (const { from, to } of cut.edges) {
      expect(kept.has(from) && kept.has(to)).toBe(true);
      expect(from).toBeLessThan(to);
    }
    expect(cut.edges.filter(({ kind }) => kind === 'message').length).toBeGreaterThanOrEqual(4);
  });

  it('gives the same graph again, as JSON', async () => {
    const [first, second] = [await explained(lentTwice), await explained(lentTwice)];
    const json = (explanation: Explanation): string => JSON.stringify(whyGraph(explanation, { scenario: 'lease' }));
    expect(json(second)).toBe(json(first));
    expect(JSON.parse(json(first))).toMatchObject({ scenario: 'lease', verdict: 'fail', facts: first.facts });
  });
});

describe('a borrower that sleeps while it holds the lease', () => {
  it('is explained by the nap, the time-out of the keeper, and the second lending', async () => {
    const explanation = await explained(heldTooLong);
    const words = wordsOf(explanation);
    expect(explanation.cut.strikes).toMatchObject([{ fault: 'nap', what: 'pause' }]);
    expect(explanation.cut.strikes[0]!.node).toBe(explanation.finding.facts[0]!.node);
    expect(words).toContain('lease-keeper-00: timer "lendFor" of keeper.lent; saves lease');
    expect(explanation.cut.steps.length).toBeLessThan(explanation.ancestors / 30);
  });
});

describe('a keeper that never comes back', () => {
  it('is explained by who waited, since when, and what befell the keeper', async () => {
    const explanation = await explained(keeperGone);
    const { standstill, cut, finding } = explanation;
    expect(finding.class).toBe('stalled');
    expect(standstill?.lastProgress).toMatchObject({ node: 'lease-keeper-00', words: 'lease-lent lease=5' });
    expect(standstill?.waiting[0]).toMatchObject({ node: 'lease-keeper-00', life: 'down' });
    expect(cut.strikes).toMatchObject([{ fault: 'gone', node: 'lease-keeper-00' }]);
  });
});

describe('a keeper that hears nothing', () => {
  it('is explained by the frames that would have served, and what held them', async () => {
    const { standstill, finding } = await explained(nothingHeard);
    expect(finding.message).toContain('lease-keeper-00 had not finished');
    const [keeper] = standstill!.waiting;
    expect(keeper).toMatchObject({ node: 'lease-keeper-00', life: 'up' });
    expect(keeper!.keptBack.length).toBeGreaterThan(5);
    for (const one of keeper!.keptBack) expect(one).toMatchObject({ to: 'lease-keeper-00', fate: 'held' });
  });
});

describe('what is told', () => {
  it.each([
    ['lent twice', lentTwice],
    ['held too long', heldTooLong],
    ['keeper gone', keeperGone],
    ['nothing heard', nothingHeard],
  ])('stands on one screen, in time: %s', async (_, run) => {
    const explanation = await explained(run);
    const lines = whyLines(explanation, { scenario: 'lease', seed: run.seed });
    expect(lines.length).toBeLessThanOrEqual(40);
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(100);
    // A line break within a line would be shown as a character that has no sign.
    expect(lines.join('\n')).not.toContain('\uFFFD');
    const times = lines.flatMap((line) => /^ +(\d+\.\d{6}) /u.exec(line)?.[1] ?? []).map(Number);
    expect(times.length).toBeGreaterThan(3);
    expect(times).toEqual([...times].sort((a, b) => a - b));
    expect(causalPath(explanation).every(({ at }) => at <= explanation.finding.at)).toBe(true);
  });

  it('is nothing of a run that passes, nor of a property that holds, and names the nearest broken one', async () => {
    expect(await askWhy({ seed: 1 })).toMatchObject({
      kind: 'nothing',
      message: 'the run passes: there is no failure to explain',
    });
    const misspelt = await askWhy({ ...lentTwice, property: 'a lease has one borower' });
    expect(misspelt).toMatchObject({
      kind: 'nothing',
      message: expect.stringContaining('it breaks "a lease has one borrower"'),
    });
    const holds = await askWhy({ seed: 1, property: 'a lease has one borrower' });
    expect(holds).toMatchObject({ kind: 'nothing', message: expect.stringContaining('or any other expectation') });
  });

  it('is nothing when it was interrupted', async () => {
    const stop = new AbortController();
    stop.abort();
    expect(await askWhy({ ...lentTwice, signal: stop.signal })).toEqual({ kind: 'interrupted' });
  });
});
