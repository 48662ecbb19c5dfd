/** Conducting a check: rests, interruption, and what is refused before anything is explored. */
import { describe, expect, it } from 'vitest';
import twoPhaseCommit from '../../../examples/two-phase-commit.ts';
import { summarizeCheck } from '../../../src/analysis/check/check-summary.ts';
import { checkReport } from '../../../src/analysis/check/check-text.ts';
import { conductCheck, type CheckProgress } from '../../../src/analysis/check/conduct.ts';
import { wholeExploration, type ExplorationOptions } from '../../../src/checker/exploration.ts';
import type { Model } from '../../../src/checker/model.ts';

/** Counts for ever. */
const endless: Model<number, null> = {
  name: 'endless',
  about: 'Counts for ever.',
  init: () => [0],
  actions: () => [null],
  next: (state) => state + 1,
  properties: [{ name: 'not negative', kind: 'always', holds: (state) => state >= 0 }],
  actionText: () => 'count',
};

/** A clock on which every look takes a second, so that each slice is followed by a rest. */
function slowClock(): () => number {
  let nowMs = 0;
  return () => (nowMs += 1_000);
}

function conduct<State>(
  model: Model<State, unknown>,
  options: Partial<ExplorationOptions>,
  restsMax = Number.POSITIVE_INFINITY,
) {
  const interruption = new AbortController();
  const shown: CheckProgress[] = [];
  const request = { order: 'bfs', options: { ...wholeExploration, ...options } } as const;
  const done = conductCheck(model, request, {
    signal: interruption.signal,
    nowMs: slowClock(),
    onProgress: (progress) => {
      shown.push(progress);
      if (shown.length >= restsMax) interruption.abort();
    },
  });
  return { done, shown, request };
}

describe('conducting a check', () => {
  it('shows progress, and ends where it was interrupted, with what is open', async () => {
    const { done, shown, request } = conduct(endless, {}, 3);
    const conducted = await done;
    if (conducted.kind !== 'done') throw new Error(conducted.messages.join());
    expect(conducted.wasInterrupted).toBe(true);
    expect(shown.map(({ unique }) => unique)).toEqual([501, 1_001, 1_501]);
    const summary = summarizeCheck({ kind: 'loaded', model: endless, values: {} }, request, conducted, {
      file: 'endless.ts',
      sets: [],
    });
    expect(summary).toMatchObject({ check: 'interrupted', unique: 1_501, properties: [{ verdict: 'open' }] });
    expect(checkReport(summary)).toContain('Interrupted: expectations marked "open" are undecided.');
  });

  it('counts the same whether or not it rests', async () => {
    const { done, shown } = conduct(twoPhaseCommit.build({ managers: 4 }), {});
    const conducted = await done;
    expect(conducted.kind === 'done' && conducted.check.exploration.visited.count).toBe(1_568);
    expect(shown.length).toBeGreaterThan(1);
  });

  const model = twoPhaseCommit.build({ managers: 3 });

  it.each([
    [
      'a symmetry that is none',
      { ...model, symmetry: { ...model.symmetry!, look: (_state: unknown, node: number) => node } },
      { symmetry: true },
      /^the symmetry of two-phase-commit is invalid: the look of node \d changes when nodes are renamed, with node /u,
    ],
    [
      'a reduction that is wrong',
      { ...model, reduction: { ...model.reduction!, awaits: () => [] } },
      { reduction: true },
      /^the reduction of two-phase-commit is wrong: .* makes .* possible, and changes nothing that its group awaits/u,
    ],
    [
      'a model that cannot begin',
      {
        ...endless,
        init: (): readonly number[] => {
          throw new Error('no beginning');
        },
      },
      {},
      /^endless throws in its initial states: Error: no beginning$/u,
    ],
  ] as const)('refuses %s', async (_, wrong, options, words) => {
    const conducted = await conduct(wrong as Model<unknown, unknown>, options).done;
    expect(conducted.kind === 'refused' ? conducted.messages : []).toEqual([expect.stringMatching(words)]);
  });
});
