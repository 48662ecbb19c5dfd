/** Redraws in processes of their own: the answer does not depend on how many there are. */
import { expect, it } from 'vitest';
import { causalPath } from '../../../src/analysis/explain/causal-path.ts';
import { inevitability, type Inevitability } from '../../../src/analysis/explain/inevitable.ts';
import { Redraws } from '../../../src/analysis/explain/redraws.ts';
import { explained, lentTwice, subjectOf } from '../../support/bugs/lease-run.ts';

async function courseWith(jobs: number, interruptAfterRuns = Infinity): Promise<Inevitability | undefined> {
  const interruption = new AbortController();
  const onProgress = (made: number): void => {
    if (made >= interruptAfterRuns) interruption.abort();
  };
  const { scenario, file, roleFiles } = await subjectOf(lentTwice);
  const explanation = await explained(lentTwice);
  const { finding, shape } = explanation;
  const asked = { scenario, file, roleFiles, dataFolder: undefined, finding, shape };
  const runs = new Redraws({ ...asked, redraws: 8, jobs, signal: interruption.signal, onProgress });
  try {
    const path = causalPath(explanation);
    return await inevitability({ path, failedAt: finding.at, moments: 8, probe: (at) => runs.at(at) });
  } finally {
    expect(runs.lost).toEqual([]);
    await runs.close();
  }
}

it('one process and two find the same course, and the crash after which it was certain', async () => {
  const [one, two] = [await courseWith(1), await courseWith(2)];
  expect(two).toEqual(one);
  expect(one?.certainAfter).toMatchObject({ node: 'lease-keeper-00', words: 'fault crash' });
  expect(one?.curve[0]?.estimate.mean).toBeLessThan(1);
});

it('an interruption ends it, and leaves no process', async () => {
  expect(await courseWith(2, 1)).toBeUndefined();
});
