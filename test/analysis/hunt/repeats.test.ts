/** What a hunt makes of runs that it makes a second time, with a maker of work that answers as a test wants. */
import { describe, expect, it } from 'vitest';
import type { WorkMaker } from '../../../src/analysis/hunt/make-work.ts';
import { isDrawnForRepeat } from '../../../src/analysis/hunt/seeds.ts';
import { huntKey } from '../../../src/analysis/hunt/work.ts';
import { lostFigures } from '../../../src/analysis/processes/lost.ts';
import type { LedgerEntry } from '../../../src/analysis/results/entry.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { huntIn, planOf, writeScenario } from './hunts.ts';

const lost = lostFigures({ lost: 'was ended by SIGKILL', wallSeconds: 1 });
const passed = { ...lost, verdict: 'pass', trace: 'a'.repeat(64), findings: [], shape: null } as const;

/** Gives every run of a phase the same figures. */
function maker(
  figuresOf: (repeats: boolean) => Omit<LedgerEntry, 'code' | 'scenario' | 'seed' | 'attempts' | 'id'>,
): WorkMaker {
  return async (plan, source, sink, { repeats, signal }) => {
    for (let work = await source.take(); work !== undefined && !signal.aborted; work = await source.take()) {
      for (const seed of work.seeds) {
        await sink.ended({
          ...huntKey(plan, work.scenario, seed),
          attempts: 1,
          id: '0'.repeat(12),
          ...figuresOf(repeats),
        });
      }
    }
  };
}

describe('a run that is made a second time', () => {
  it('and is lost then is a failure, although it passed before', async () => {
    const folder = temporaryFolder();
    const plan = await planOf(writeScenario(folder), '1..3');
    const failed: ReadonlyMap<string, number>[] = [];
    const { repeated, tally, entries } = await huntIn(folder, plan, {
      makeWork: maker((repeats) => (repeats ? lost : passed)),
      onProgress: (progress) => failed.push(progress.failed),
    });
    expect(repeated).toBe(1);
    expect(entries.map(({ verdict }) => verdict).sort()).toEqual(['lost', 'pass', 'pass']);
    expect(tally.failures).toMatchObject([{ verdict: 'lost', runs: 1, message: 'its process was ended by SIGKILL' }]);
    expect([...failed.at(-1)!]).toEqual([['lost', 1]]);
    // The run that was made stands in the ledger, and the next hunt knows it.
    const next = await huntIn(folder, plan, { makeWork: maker(() => passed) });
    expect(next).toMatchObject({ made: 0, known: 3, tally: { failed: 0 } });
  });

  it('replaces one whose step took too much real time', async () => {
    const folder = temporaryFolder();
    const plan = await planOf(writeScenario(folder), '1');
    const findings = [{ class: 'crash', property: '', message: 'a step did not end within 30 s' }] as const;
    const stuck = { ...passed, verdict: 'crash', trace: 'b'.repeat(64), findings } as const;
    expect((await huntIn(folder, plan, { makeWork: maker(() => stuck) })).tally.failed).toBe(1);
    const next = await huntIn(folder, plan, { makeWork: maker(() => passed) });
    expect(next).toMatchObject({ made: 1, tally: { failed: 0 } });
  });

  it('is made by the next hunt where this one was stopped before', async () => {
    const folder = temporaryFolder();
    const plan = await planOf(writeScenario(folder), '1..300');
    const drawn = plan.seeds.filter(isDrawnForRepeat);
    expect(drawn.length).toBeGreaterThan(0);
    const stop = new AbortController();
    const stopped = await huntIn(folder, plan, {
      makeWork: maker(() => passed),
      signal: stop.signal,
      onProgress: ({ done }) => done === 300 && stop.abort(),
    });
    expect(stopped).toMatchObject({ interrupted: true, repeated: 0 });
    const next = await huntIn(folder, plan, { makeWork: maker(() => passed) });
    expect(next).toMatchObject({ made: 0, known: 300, repeated: drawn.length });
    expect(await huntIn(folder, plan, { makeWork: maker(() => passed) })).toMatchObject({ repeated: 0 });
  });
});
