/** The screen of a run that failed names what can be done with its folder, and nothing that cannot. */
import { expect, it } from 'vitest';
import { reportColumnsMax, reportLinesMax } from '../../src/judge/failure-report.ts';
import { TrialRunner } from '../../src/run/trial.ts';
import { reportOf, verdictFileOf } from '../../src/run/verdict-of.ts';
import { leaseFile, lentTwice, subjectOf, type LeaseRun } from '../support/bugs/lease-run.ts';

async function screenOf(run: LeaseRun, folder: string | null): Promise<readonly string[]> {
  const { scenario, registry, files } = await subjectOf(run);
  const execution = await new TrialRunner().execute(scenario, { registry, files });
  const verdict = verdictFileOf(scenario, execution, { id: '0123456789ab', replayLine: `npx orrery run ${leaseFile}` });
  return reportOf(scenario, execution, verdict, folder)?.split('\n') ?? [];
}

it('names replay, why and shrink of its folder, on one screen', async () => {
  const lines = await screenOf(lentTwice, 'runs/lease/5');
  for (const command of ['replay', 'why', 'shrink']) expect(lines).toContain(`  npx orrery ${command} runs/lease/5`);
  expect(lines.length).toBeLessThanOrEqual(reportLinesMax);
  for (const line of lines) expect(line.length).toBeLessThanOrEqual(reportColumnsMax);
});

it('names only the scenario where there is no folder', async () => {
  const text = (await screenOf(lentTwice, null)).join('\n');
  expect(text).toContain('npx orrery run');
  expect(text).not.toMatch(/orrery (?:replay|why|shrink)/u);
});

it('has no causes to tell of a run that was only vacuous', async () => {
  const late = 'faults=[{ id: late, at: { observe: lease-lent, where: { lease: 999 } }, kill: { lease-keeper: 1 } }]';
  const calm: LeaseRun = { seed: 1, overrides: [late] };
  const lines = await screenOf(calm, 'runs/lease/1');
  expect(lines).toContain('  npx orrery replay runs/lease/1');
  expect(lines.join('\n')).not.toMatch(/orrery (?:why|shrink)/u);
});
