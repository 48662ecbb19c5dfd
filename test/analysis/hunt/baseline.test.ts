/** What a hunt makes of its baseline run, as far as no Python is needed. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { narrate } from '../../../src/actors/flower/narration.ts';
import { fitRunSeconds } from '../../../src/analysis/hunt/plan.ts';
import type { HuntPlan } from '../../../src/analysis/hunt/work.ts';
import { budgetTime } from '../../../src/cli/hunt-time.ts';
import { projectChaos } from '../../../src/protocols/flower/defaults.ts';
import { scenarioOf } from '../../../src/testing/run-scenario.ts';

const project = join(import.meta.dirname, '../../actors/flower/silent');

test('a slow baseline run raises only a default limit of real time', () => {
  const fit = (seconds: number, fitsRunSeconds = true) => fitRunSeconds({ runSeconds: 120, fitsRunSeconds }, seconds);
  expect([fit(1), fit(35), fit(39), fit(300), fit(300, false)]).toEqual([120, 240, 240, 1_920, 120]);
});

test('a project gets five minutes with its baseline run, unless seeds or minutes are given', () => {
  const scenarios = [{ isProject: true, baseline: { wallSeconds: 30 } }];
  const plan = { scenarios, seeds: Array.from({ length: 1_000 }) } as unknown as HuntPlan;
  expect(budgetTime(plan, { minutes: Infinity }, { defaulted: ['seeds'] }, 2)).toEqual({
    timeMsBudget: 270_000,
    estimate: expect.stringMatching(/would take 4 hours.*about 18 seeds/u),
  });
  expect(budgetTime(plan, { minutes: Infinity }, { defaulted: [] }, 2).timeMsBudget).toBe(Infinity);
  expect(budgetTime(plan, { minutes: 20 }, { defaulted: ['seeds'] }, 2).timeMsBudget).toBe(1_200_000);
});

test('a failed baseline run does not lift the time limit of the other projects', () => {
  const failed = { isProject: true, failedBaseline: {} };
  const budget = (...scenarios: object[]) =>
    budgetTime({ scenarios, seeds: [1] } as unknown as HuntPlan, { minutes: Infinity }, { defaulted: ['seeds'] }, 2);
  expect(budget(failed, { isProject: true, baseline: { wallSeconds: 30 } }).timeMsBudget).toBe(270_000);
  expect(budget(failed).estimate).toBeUndefined();
});

test('with chaos.singles, the first seeds strike one node with each kind, and then as many as are allowed', async () => {
  const draw = async (seed: number, singles = true) => {
    const chaos = { singles, atOnce: { supernode: 3 } };
    return (await scenarioOf({ name: 'singles', flower: { project }, chaos }, { seed })).scenario.faults;
  };
  for (const [index, kind] of [...projectChaos.kinds, ...projectChaos.kinds].entries()) {
    const nodes = Array.from({ length: index < 5 ? 1 : 3 }, () => expect.any(String));
    expect(await draw(index + 1)).toMatchObject([{ effect: { kind, who: { nodes } } }]);
  }
  expect(await draw(11)).toEqual(await draw(11, false));
});

test('why counts a restarted node once, although it has two ids', () => {
  const online = new Map<number, string>();
  const seen = { at: 0, node: 'superlink-00' };
  for (let nodeId = 0; nodeId < 6; nodeId++) {
    narrate({ ...seen, kind: 'flower-node-online', data: { node: `supernode-0${nodeId % 3}`, nodeId } }, online);
  }
  const pushed = { ...seen, kind: 'flower-pushed', data: { round: 2, type: 'train', count: 6, summary: '' } };
  expect(narrate(pushed, online)?.words).toBe('round 2: sends 6 train messages, with 3 nodes online under 6 ids');
});
