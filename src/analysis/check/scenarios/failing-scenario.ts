/**
 * Turns the counterexample of a checked scenario into a scenario that fails under `orrery run`.
 *
 * Faults put each frame, crash and call of the path at its time. A run times its own timers and draws its own numbers,
 * so several paces and seeds are tried, and only a scenario that was seen to fail is given.
 */
import { modelOfSystem, stepErrorProperty, type ActorSystem } from '../../../checker/actors/actor-model.ts';
import { timesAtPace, timesOfPath, type PathTimes } from '../../../checker/actors/path-clocks.ts';
import { CheckRefused } from '../../../checker/actors/refused.ts';
import { stepsOf, textOf, wordsOfSteps, type PathStep } from '../../../checker/actors/scenario.ts';
import type { ScenarioText } from '../../../checker/model.ts';
import { followPath, pathNumbers } from '../../../checker/path.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { shellWord } from '../../../kernel/plain-words.ts';
import { dimensions, writeQuantity } from '../../../kernel/units.ts';
import { trialEnd, TrialRunner } from '../../../run/trial.ts';
import { loadScenario, withRolesSeenFrom } from '../../../scenario/load.ts';
import { dataFolderKey, youngerKey } from '../../../scenario/registry.ts';
import type { CheckSummary } from '../check-summary.ts';
import type { Counterexample } from '../counterexample-files.ts';
import { budgetsOf, systemOf, type OpenScenario } from './open-scenario.ts';

const paces = [
  { gapUs: 10_000, saveUs: 100 },
  { gapUs: 10_000, saveUs: 45_000 },
  { gapUs: 2_000, saveUs: 100 },
  { gapUs: 10_000, saveUs: 1_000_000 },
];
const seedsMax = 16;
/** The run goes on so long after the last step, so that a retry can replace a frame which met a closed connection. */
const afterPathUs = 3_000_000;

export async function failingScenario(
  open: OpenScenario,
  { parameters }: CheckSummary,
  { property, numbers, folder }: Counterexample,
): Promise<ScenarioText> {
  const {
    request: { file, sets, systems },
    files,
  } = open;
  const system = systemOf(open, { ...budgetsOf(open, false), ...parameters });
  const path = followPath({ ...modelOfSystem(system), name: file, about: '' }, pathNumbers(numbers)!);
  if ('refused' in path) return path;
  const steps = stepsOf(system, path);
  const runner = new TrialRunner();
  for (const timing of timingsOf(system, steps, path.steps.length)) {
    const words = {
      ...keptWords(open),
      name: `${open.loaded.scenario.name}-counterexample`,
      about: `A path on which "${property}" does not hold, found by orrery check.`,
      ...wordsOfSteps(system, steps, timing, file),
      limits: { virtualTime: writeQuantity(Math.max(0, ...timing.times) + afterPathUs, dimensions.duration) },
    };
    const loaded = await loadScenario({ file, text: textOf(words), overrides: [], systems });
    if (loaded.kind === 'refused') continue;
    const { scenario, registry } = loaded;
    for (let seed = 1; seed <= seedsMax; seed += 1) {
      const { verdict, findings } = trialEnd(await runner.execute({ ...scenario, seed }, { registry, files }));
      const isViolated = findings.some((finding) => finding.class === 'fail' && finding.property === property);
      if (property === stepErrorProperty ? verdict !== 'crash' : !isViolated) continue;
      const { roles, dataFolder } = withRolesSeenFrom(scenario, file, folder, files);
      const moved = {
        ...words,
        seed,
        roles,
        ...(dataFolder !== undefined && { [dataFolderKey(registry)]: dataFolder }),
      };
      return { files: new Map([['scenario.yaml', textOf(moved)]]) };
    }
  }
  return {
    refused:
      'no run that was tried keeps its order, because a run has punctual timers and draws its own numbers. ' +
      `Look for one with: npx orrery hunt ${[file, ...sets.flatMap((set) => ['--set', set])].map(shellWord).join(' ')} --search guided`,
  };
}

/** The keys that say what the nodes are and how they are judged. */
function keptWords({ loaded: { words, scenario, registry } }: OpenScenario): ValueMap {
  const keys = new Set([
    'roles',
    'nodes',
    ...Object.keys(scenario.sections),
    dataFolderKey(registry),
    youngerKey('linearizable', registry),
    youngerKey('properties', registry),
    'expect',
  ]);
  const kept = Object.entries(words).filter(([key]) => keys.has(key));
  return { name: '', about: '', seed: 1, [youngerKey('draws', registry)]: 4, ...Object.fromEntries(kept) };
}

function* timingsOf(system: ActorSystem, steps: readonly PathStep[], length: number): Generator<PathTimes> {
  try {
    yield timesOfPath(system, steps, length);
  } catch (error) {
    if (!(error instanceof CheckRefused)) throw error;
  }
  for (const { gapUs, saveUs } of paces) yield timesAtPace(system, steps, gapUs, saveUs);
}
