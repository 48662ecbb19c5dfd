/** A stored run is executed once, and its explanation does not depend on what the folder predicts. */
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { systems } from '../../../src/actors/systems.ts';
import { explain, type WhyAnswer, type WhyRequest } from '../../../src/analysis/explain/explain.ts';
import { StepDetails } from '../../../src/analysis/explain/step-details.ts';
import { findSubject } from '../../../src/analysis/explain/subject.ts';
import { eventHeadBytes } from '../../../src/run/folder/event-format.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { TrialRunner } from '../../../src/run/trial.ts';
import { keeperGone, lentTwice, subjectOf, type LeaseRun } from '../../support/bugs/lease-run.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

const { signal } = new AbortController();

async function asked(run: LeaseRun, stored?: WhyRequest['stored']): Promise<{ answer: WhyAnswer; executions: number }> {
  const trials = new TrialRunner();
  const execute = vi.spyOn(trials, 'execute');
  const answer = await explain({ ...(await subjectOf(run)), stored, trials, depth: 4, signal });
  return { answer, executions: execute.mock.calls.length };
}

it('explains a run that stalled in one execution', async () => {
  expect(await asked(keeperGone)).toMatchObject({ answer: { kind: 'told' }, executions: 1 });
});

it('explains a broken property in one execution with its folder, and the same in two where the folder misleads', async () => {
  const { scenario, registry, file, files } = await subjectOf(lentTwice);
  const folder = join(temporaryFolder(), 'run');
  await simulateScenario(scenario, registry, {
    scenarioFile: file,
    files,
    signal,
    onProgress: () => {},
    twice: false,
    threads: 1,
    folder,
    replayLine: '',
    writeReport: () => Promise.resolve(),
  });
  const found = await findSubject({ path: folder, overrides: [], systems, dataFolder: undefined });
  const findings = found.kind === 'found' ? found.subject.stored!.findings : [];
  const twice = await asked(lentTwice);
  expect(twice).toMatchObject({ answer: { kind: 'told' }, executions: 2 });
  expect(await asked(lentTwice, { folder, findings })).toEqual({ ...twice, executions: 1 });
  expect(await asked(lentTwice, { folder, findings: [{ ...findings[0]!, facts: [], event: 500 }] })).toEqual(twice);
  const events = join(folder, 'events');
  writeFileSync(events, readFileSync(events).fill(0xff, eventHeadBytes, 4_000));
  expect(await asked(lentTwice, { folder, findings })).toEqual(twice);
  rmSync(events);
  expect(await asked(lentTwice, { folder, findings })).toEqual(twice);
});

it('keeps 100,000 details: the wanted ones, and the newest of the others', () => {
  const last = 100_500;
  const past = { lastSteps: new Map([['a-00', last]]), size: last + 1 };
  const details = new StepDetails({ facts: [last], past, wanted: new Set([3, last]) }, new Set());
  for (let sequence = 0; sequence <= last + 5; sequence += 1) {
    details.input(sequence, sequence, 'a-00', { at: 0, mono: 0, dice: 0, event: { type: 'tick' } });
    details.observed({ sequence, at: sequence, node: 'a-00', role: 'a', honest: true, kind: 'ticked', data: {} });
  }
  const kept = [...details.steps.keys()];
  expect([kept.length, kept[0], kept[1], kept.at(-1)]).toEqual([100_000, 3, 502, last]);
});
