/** The scenarios of failing walks, and the recordings that lead a run along a path. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { runScenario } from 'orrery/testing';
import { assert, expect, test } from 'vitest';
import { systems } from '../../../../src/actors/systems.ts';
import {
  budgetsOf,
  modelOfScenario,
  openScenario,
  systemOf,
} from '../../../../src/analysis/check/scenarios/open-scenario.ts';
import { recordPath } from '../../../../src/analysis/check/scenarios/path-recording.ts';
import {
  faultsOfCrashes,
  stepsOf,
  textOf,
  wordsOfSteps,
  type SystemPath,
} from '../../../../src/checker/actors/scenario.ts';
import { randomWalk } from '../../../../src/checker/random-walk.ts';
import { TrialRunner } from '../../../../src/run/trial.ts';
import { loadScenario } from '../../../../src/scenario/load.ts';
import { encodeRecording, recordingName } from '../../../../src/simulator/playback/recording.ts';
import { orrery } from '../../../cli/console.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';
import { repositoryRoot } from '../../../tidy/sources.ts';

async function walk(bug: string) {
  const out = join(temporaryFolder(), 'found');
  const line = ['check', join(import.meta.dirname, 'racer.yaml'), '--set', `racer.bug=${bug}`];
  const { words } = await orrery([...line, '--order', 'random', '--walks', '500', '--out', out]);
  return { told: words.join('\n'), file: join(out, 'counterexamples/nothing-is-wrong/scenario.yaml') };
}

test.each(['late timer', 'three copies', 'rare numbers'])(
  'a walk with %s gives a scenario that fails until the fix',
  async (bug) => {
    const { told, file } = await walk(bug);

    expect(told).toContain('from the file "recording"');
    expect((await runScenario(file)).findings[0]).toMatchObject({ class: 'fail', property: 'nothing is wrong' });
    expect((await runScenario(file, { set: { 'racer.bug': 'none' } })).findings).toEqual([]);
  },
);

test('a walk that no run repeats gives the reason, and no scenario', async () => {
  const { told, file } = await walk('no time');

  expect(told).toMatch(/No scenario was written.*a run took all its steps.*steps take time.*orrery hunt/u);
  expect(existsSync(file)).toBe(false);
});

test.each(['test/canaries/published/raft/stale-vote.yaml', 'examples/kv-store/kv.yaml'])(
  'a run repeats every input of a long walk through %s',
  async (name) => {
    const file = join(repositoryRoot, name);
    const open = await openScenario({ file, sets: [], systems, variables: {} });
    assert(open.kind === 'opened');
    const system = systemOf(open, budgetsOf(open, 'walk'));
    const steps = stepsOf(system, randomWalk(modelOfScenario(open, system), 1, 200) as SystemPath);

    const { recording, times } = recordPath(system, steps);
    const { chaos: _chaos, workload: _workload, ...kept } = open.loaded.words;
    const text = textOf({
      ...kept,
      ...wordsOfSteps(system, steps, { times, saveUs: 100 }, file),
      faults: faultsOfCrashes(system, steps, times),
      recording: './recording',
      limits: { virtualTime: `${times.at(-1)! + 5}us` },
    });
    const loaded = await loadScenario({ file, text, overrides: [], systems });
    assert(loaded.kind === 'loaded', JSON.stringify(loaded.kind === 'refused' && loaded.problems));
    const files = new Map([[recordingName, encodeRecording(recording)]]);
    const { recreation } = await new TrialRunner().execute(loaded.scenario, { registry: loaded.registry, files });

    expect(recreation!.recorded).toBeGreaterThan(80);
    expect(recreation).toMatchObject({ recreated: recreation!.recorded, unmatched: 0 });
  },
);
