/** Pictures of an explanation: they show what was kept, fit their specifications, and repeat. */
import { describe, expect, it } from 'vitest';
import type { Inevitability } from '../../src/analysis/explain/inevitable.ts';
import { estimateOfShare } from '../../src/analysis/study/statistics.ts';
import { recordsOf } from '../../src/report/table.ts';
import { drawInevitable, drawWhy, inevitableTables, whyTables } from '../../src/report/why-charts.ts';
import { explained, lentTwice, nothingHeard, subjectOf } from '../support/bugs/lease-run.ts';

describe('the space-time diagram', () => {
  it('has a point a step, an arrow an edge, and the crash until the restart', async () => {
    const { cut } = await explained(lentTwice);
    const { scenario } = await subjectOf(lentTwice);
    const tables = whyTables(cut, scenario.faults);
    expect(tables['steps']!.rows).toHaveLength(cut.steps.length);
    expect(tables['arrows']!.rows).toHaveLength(2 * cut.edges.length);
    expect(tables['heads']!.rows).toHaveLength(cut.edges.filter(({ kind }) => kind === 'message').length);
    const [shade] = recordsOf(tables['shades']!);
    expect(shade).toMatchObject({ lane: 'lease-keeper-00', fault: 'crash' });
    expect(Number(shade!['until_s']) - Number(shade!['begin_s'])).toBeCloseTo(0.15, 6);
    const svg = await drawWhy(cut, scenario.faults);
    expect(svg).toMatch(/^<svg[\s\S]*<\/svg>$/u);
    expect(svg).toContain('lease-held lease=9');
    expect(await drawWhy(cut, scenario.faults)).toBe(svg);
  });

  it('leaves lanes and labels out where there is no room, and draws what never came', async () => {
    const { cut } = await explained(nothingHeard);
    const { scenario } = await subjectOf(nothingHeard);
    const lanes = new Set(recordsOf(whyTables(cut, scenario.faults)['steps']!).map(({ lane }) => lane));
    expect(lanes.size).toBeLessThanOrEqual(14);
    expect(await drawWhy(cut, scenario.faults)).toMatch(/^<svg/u);
  });
});

describe('the course of certainty', () => {
  const event = { sequence: null, at: 2_000_000, node: 'a-00', words: 'fault crash' };
  const point = (at: number, failed: number) => ({
    at,
    after: null,
    estimate: estimateOfShare(Array.from({ length: 10 }, (_, index) => (index < failed ? 1 : 0))),
  });
  const [before, later] = [point(1_000_000, 4), point(2_000_001, 10)];
  const jump = { from: before, to: later, events: [event] };
  const course: Inevitability = { curve: [before, later], certainFrom: later.at, certainAfter: event, jump };

  it('shows each moment with its interval, and the event after which it was certain once', async () => {
    const tables = inevitableTables(course);
    expect(recordsOf(tables['course']!)).toMatchObject([
      { time_s: 1, share: 0.4, runs: 10 },
      { share: 1, high: 1 },
    ]);
    expect(recordsOf(tables['events']!)).toMatchObject([
      { time_s: 2, label: 'certain after a-00: fault crash (2.000000 s)' },
    ]);
    expect(await drawInevitable(course)).toContain('certain after a-00');
  });

  it('shows a failure that was never certain', async () => {
    expect(await drawInevitable({ curve: [before], certainFrom: null, certainAfter: null, jump: null })).toMatch(
      /^<svg/u,
    );
  });
});
