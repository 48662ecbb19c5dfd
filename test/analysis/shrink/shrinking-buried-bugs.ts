/** Shrinks the bug of a number, and holds what comes out against what was buried. */
import { expect } from 'vitest';
import { shrinkScenario, type Shrunk } from '../../../src/analysis/shrink/shrink.ts';
import { Trials } from '../../../src/analysis/shrink/trials.ts';
import { nodesOf } from '../../../src/analysis/time-travel/branch.ts';
import { trialEnd } from '../../../src/run/trial.ts';
import type { ResolvedScenario } from '../../../src/scenario/resolved.ts';
import { buriedBug, type BuriedBug } from '../../support/bugs/buried-bugs.ts';
import { keeperRegistry } from '../../support/bugs/keeper-and-tickers.ts';

const never = new AbortController().signal;
const given = { registry: keeperRegistry, files: new Map<string, Uint8Array>(), interrupted: never, timeOver: never };

/** Shrinks a scenario of these roles, with all the time that it takes. */
export async function shrunkOf(scenario: ResolvedScenario): Promise<Shrunk> {
  const result = await shrinkScenario({ ...given, scenario, onProgress: () => {} });
  if (result.kind !== 'shrunk') throw new Error(`${scenario.name} was not shrunk: ${result.kind}`);
  return result;
}

/**
 * The bug is buried as it should be: each of the three is needed, and a part without the unmasking fault shows nothing.
 */
async function expectBuried({ scenario, faults, unmasking, frame }: BuriedBug): Promise<void> {
  const trials = new Trials(given);
  const verdictWithout = async (removed: string): Promise<string> => {
    const left = scenario.faults.filter(({ id }) => id !== removed);
    return trialEnd(await trials.execute({ ...scenario, faults: left })).verdict;
  };
  expect(scenario.faults).toHaveLength(40);
  expect(await verdictWithout('nothing')).toBe('fail');
  for (const needed of [...faults, unmasking]) expect([needed, await verdictWithout(needed)]).not.toContain('fail');
  const effect = { kind: 'frame', frame, verdict: 'pass' } as const;
  const inTime = { id: 'in-time', drawn: false, trigger: { kind: 'time', atUs: 0 }, effect } as const;
  expect(trialEnd(await trials.execute({ ...scenario, faults: [...scenario.faults, inTime] })).verdict).not.toBe(
    'fail',
  );
}

/** Shrinking finds exactly the three faults, the late frame and the nodes concerned. Returns the runs that it took. */
export async function expectFound(number: number): Promise<number> {
  const bug = await buriedBug(number);
  await expectBuried(bug);
  const { scenario, removals, cut, after, tries } = await shrunkOf(bug.scenario);
  const ids = scenario.faults.map(({ id }) => id);
  expect(ids).toEqual([...bug.faults, 'late-told']);
  expect(scenario.faults.at(-1)!.effect).toEqual({
    kind: 'frame',
    frame: bug.frame,
    verdict: 'delay',
    delayUs: 200_000,
  });
  expect(nodesOf(scenario)).toEqual(bug.nodes);
  expect(scenario.weather.network.loss).toBe(0);
  expect(scenario.expect[0]).toEqual({ kind: 'always', phrase: 'the keeper is not fooled' });
  expect(removals).toMatchObject({ same: 0 });
  // Three faults, a frame, five nodes, a tick, and the second side of partitions is never several nodes.
  expect([cut, after, removals!.pass + removals!.other + removals!.refused]).toEqual([
    null,
    { faults: 4, nodes: 5 },
    10,
  ]);
  return tries;
}
