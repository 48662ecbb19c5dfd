/** Finds attacks, and replays them with real cryptography. */
import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { systems } from '../../../src/actors/systems.ts';
import { wholeExploration } from '../../../src/checker/exploration.ts';
import { ModelCheck } from '../../../src/checker/model-check.ts';
import { defaultsOf, type Parameters } from '../../../src/checker/model-file.ts';
import type { Model } from '../../../src/checker/model.ts';
import { simulateScenario } from '../../../src/run/simulate.ts';
import { loadScenario } from '../../../src/scenario/load.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';

export interface Checked {
  readonly outcome: string;
  readonly failed: readonly string[];
  /** The actions that lead to a failure. */
  story(property: string): readonly string[];
  /** The properties that fail when the attack on one is replayed, after `edit` has changed its scenario. */
  replay(property: string, modelFile?: string, edit?: (text: string) => string): Promise<readonly string[]>;
}

export function checked<State, Action>(parts: Omit<Model<State, Action>, 'name' | 'about'>): Checked {
  const model = { name: 'test', about: '', ...parts };
  const check = new ModelCheck(model, 'bfs', wholeExploration);
  while (!check.advance(1_000));
  if (check.crash !== null) throw check.crash.error;
  const failures = new Map(
    check
      .verdicts()
      .filter(({ verdict }) => verdict === 'fails')
      .map(({ property, path }) => [property, path!]),
  );
  return {
    outcome: check.outcome(),
    failed: [...failures.keys()],
    story: (property) => failures.get(property)!.steps.map(({ action }) => model.actionText(action)),
    replay(property, modelFile = '.', edit = (text) => text) {
      const folder = temporaryFolder();
      const scenario = model.scenarioOf!(failures.get(property)!, property, relative(folder, modelFile));
      if ('refused' in scenario) throw new Error(scenario.refused);
      return failuresOf(edit(scenario.files.get('scenario.yaml')!), folder);
    },
  };
}

export function checkedWith<State, Action>(
  definition: { readonly parameters: Parameters; build(values: never): Model<State, Action> },
  values: object,
): Checked {
  return checked(definition.build({ ...defaultsOf(definition.parameters), ...values } as never));
}

/**
 * The violated properties of a run, and other findings with their class. Throws the problems of an invalid scenario.
 */
export async function failuresOf(text: string, folder: string = temporaryFolder()): Promise<readonly string[]> {
  const file = join(folder, 'scenario.yaml');
  writeFileSync(file, text);
  const loaded = await loadScenario({ file, overrides: [], systems });
  if (loaded.kind === 'refused') throw new Error(loaded.problems.map(({ message }) => message).join('\n'));
  const { verdict } = await simulateScenario(loaded.scenario, loaded.registry, {
    scenarioFile: file,
    files: new Map(),
    signal: new AbortController().signal,
    onProgress: () => {},
    twice: false,
    replayLine: '-',
  });
  return verdict.findings.map((found) =>
    found.class === 'fail' ? found.property : `${found.class}: ${found.property || found.message}`,
  );
}
