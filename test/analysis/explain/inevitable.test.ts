/** The course of a failure's probability: found by bisection over a course that is known. */
import { fc } from '@fast-check/vitest';
import { describe, expect, it } from 'vitest';
import { certaintyLines } from '../../../src/analysis/explain/certainty-words.ts';
import {
  chooseMoments,
  inevitability,
  type InevitableRequest,
  type PathEvent,
} from '../../../src/analysis/explain/inevitable.ts';
import { failsAlike, redrawn } from '../../../src/analysis/explain/redraws.ts';
import { estimateOfShare } from '../../../src/analysis/study/statistics.ts';
import { subjectOf } from '../../support/bugs/lease-run.ts';

const pathOf = (count: number): PathEvent[] =>
  Array.from({ length: count }, (_, index) => ({
    sequence: index * 3,
    at: 1_000 + index * 500,
    node: 'a-00',
    words: `event ${index}`,
  }));

const share = (failed: number, of: number) =>
  estimateOfShare(Array.from({ length: of }, (_, index) => (index < failed ? 1 : 0)));

/** A failure that happens in 8 of 20 runs until an event, and in all of them after it. */
function certainAfterEvent(path: readonly PathEvent[], event: number, moments = 16) {
  let asked = 0;
  const request: InevitableRequest = {
    path,
    failedAt: path.at(-1)!.at,
    moments,
    probe: async (times) => {
      asked += times.length;
      return times.map((at) => share(at > path[event]!.at ? 20 : 8, 20));
    },
  };
  return { request, asked: () => asked };
}

describe('moments', () => {
  it('are after events and equally spaced, each once, in order, and never past the failure', () => {
    const path = pathOf(40);
    const moments = chooseMoments(path, path.at(-1)!.at, 16);
    expect(moments).toEqual([...new Set(moments)].sort((a, b) => a - b));
    expect(moments).toContain(0);
    expect(moments.at(-1)).toBe(path.at(-1)!.at + 1);
    expect(moments.length).toBeGreaterThan(12);
    expect(chooseMoments([], 1_000, 4)).toEqual([0, 250, 500, 750]);
  });
});

describe('from when on it was certain', () => {
  it('is narrowed to the event, in few questions', async () => {
    const courses = fc.record({
      count: fc.integer({ min: 1, max: 120 }),
      at: fc.nat(),
      moments: fc.integer({ min: 1, max: 24 }),
    });
    await fc.assert(
      fc.property(courses, async ({ count, at, moments }) => {
        const path = pathOf(count);
        const event = at % count;
        const { request, asked } = certainAfterEvent(path, event, moments);
        const found = await inevitability(request);
        expect(found?.certainAfter).toBe(path[event]);
        expect(asked()).toBeLessThanOrEqual(moments + 8);
        const course = found!.curve.map((point) => point.at);
        expect(course).toEqual([...course].sort((a, b) => a - b));
      }),
    );
  });

  it('names the largest rise by the event between its two moments', async () => {
    const path = pathOf(60);
    const found = await inevitability({
      ...certainAfterEvent(path, 50).request,
      probe: async (times) => times.map((at) => share(at > path[50]!.at ? 20 : at > path[20]!.at ? 15 : 1, 20)),
    });
    expect(found?.jump?.events).toEqual([path[20]]);
    expect(found?.certainAfter).toBe(path[50]);
    const lines = certaintyLines(found!);
    expect(lines.join('\n')).toContain(
      'The largest rise, from 5 % to 75 %: with a-00: event 20 (event 60, 0.011000 s)',
    );
    for (const line of lines) expect(line.length).toBeLessThanOrEqual(100);
  });

  it('is never, where chance can still prevent the failure at the last moment', async () => {
    const path = pathOf(5);
    const found = await inevitability({
      ...certainAfterEvent(path, 4).request,
      probe: async (times) => times.map(() => share(19, 20)),
    });
    expect(found?.certainAfter).toBeNull();
    expect(found?.jump).toBeNull();
    expect(certaintyLines(found!).join('\n')).toContain('not certain at any sampled time');
  });

  it('is from the start, where no draw could prevent the failure', async () => {
    const probe = async (times: readonly number[]) => times.map(() => share(20, 20));
    const found = await inevitability({ ...certainAfterEvent(pathOf(5), 4, 8).request, probe });
    expect(found).toMatchObject({ certainFrom: 0, certainAfter: null, jump: null });
    const text = certaintyLines(found!).join('\n');
    expect(text).toContain('Every redraw fails from 0.000000 s on, before any event of the causal path.');
    expect(text).not.toContain('could still prevent');
  });

  it('is not known where all runs were lost, and runs that were lost are no rise', async () => {
    const { request } = certainAfterEvent(pathOf(5), 4, 8);
    const lost = await inevitability({ ...request, probe: async (times) => times.map(() => share(0, 0)) });
    expect(certaintyLines(lost!).join('\n')).toContain('the probability of the failure is unknown');
    expect(certaintyLines(lost!).join('\n')).not.toContain('could still prevent');
    const lostAtFirst = await inevitability({
      ...request,
      probe: async (times) => times.map((at) => (at === 0 ? share(0, 0) : share(20, 20))),
    });
    expect(lostAtFirst?.jump).toBeNull();
  });

  it('says that a rise may be chance where the intervals overlap', async () => {
    const path = pathOf(60);
    const small = async (times: readonly number[]) =>
      times.map((at) => (at > path[20]!.at ? share(2, 4) : share(1, 4)));
    const found = await inevitability({ ...certainAfterEvent(path, 50).request, probe: small });
    const words = 'from 25 % to 50 %: with a-00: event 20 (event 60, 0.011000 s); their intervals overlap';
    expect(certaintyLines(found!).join('\n')).toContain(words);
  });

  it('is undefined when it was interrupted, at whichever question', async () => {
    const path = pathOf(30);
    for (const until of [0, 1, 2]) {
      let asked = 0;
      const { request } = certainAfterEvent(path, 13, 4);
      const probe: InevitableRequest['probe'] = async (times) =>
        (asked += 1) > until ? undefined : request.probe(times);
      expect(await inevitability({ ...request, probe })).toBeUndefined();
    }
  });
});

describe('a redraw', () => {
  it('changes the salt of what comes later and leaves later changes of the scenario out', async () => {
    const { scenario } = await subjectOf({ seed: 5, overrides: ['reseed=[{ at: 1s, salt: 7 }, { at: 3s, salt: 8 }]'] });
    const [first, second] = [redrawn(scenario, 2_000_000, 0), redrawn(scenario, 2_000_000, 1)];
    expect(first.reseed[0]).toEqual({ atUs: 1_000_000, salt: 7 });
    expect(first.reseed.map(({ atUs }) => atUs)).toEqual([1_000_000, 2_000_000]);
    expect(first.reseed[1]!.salt).not.toBe(second.reseed[1]!.salt);
    expect({ ...first, reseed: [] }).toEqual({ ...scenario, reseed: [] });
  });

  it('fails alike by its shape or, behind a weightier finding, by class and property', () => {
    const finding = { class: 'fail', property: 'p', at: 0, node: '', event: 0, message: 'm', facts: [] } as const;
    const shape = { class: 'fail', property: 'p', roles: ['a'], kinds: ['Told'], words: '' } as const;
    const run = (text: string | null) => ({
      shape: text,
      findings: [{ class: 'fail', property: 'p', message: 'other words' }] as const,
    });
    expect(failsAlike(run('fail "p" at a after Told'), { finding, shape })).toBe(true);
    expect(failsAlike(run('fail "p" at a after Heard'), { finding, shape })).toBe(false);
    expect(failsAlike(run('crash'), { finding, shape: null })).toBe(true);
    expect(failsAlike({ shape: null, findings: [] }, { finding, shape: null })).toBe(false);
  });
});
