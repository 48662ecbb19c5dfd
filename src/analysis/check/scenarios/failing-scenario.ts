/**
 * Turns the counterexample of a checked scenario into a scenario that fails under `orrery run`.
 *
 * Faults put each frame, crash and call of the path at its time. A run times its own timers and draws its own numbers,
 * so several paces and seeds are tried. If none fails, the run follows a recording of the path. That is exact, but
 * cannot be read or edited. Only a scenario that was seen to fail is given.
 */
import { modelOfSystem, stepErrorProperty, type ActorSystem } from '../../../checker/actors/actor-model.ts';
import { timesAtPace, timesOfPath, type PathTimes } from '../../../checker/actors/path-clocks.ts';
import { CheckRefused } from '../../../checker/actors/refused.ts';
import { faultsOfCrashes, stepsOf, textOf, wordsOfSteps, type PathStep } from '../../../checker/actors/scenario.ts';
import { followPath, pathNumbers } from '../../../checker/path.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { dimensions, writeQuantity } from '../../../kernel/text/units.ts';
import { listSetFlags } from '../../../platform/masking.ts';
import { shellWord } from '../../../platform/user-shell.ts';
import { runFiles } from '../../../run/folder/place.ts';
import { trialEnd, TrialRunner } from '../../../run/trial.ts';
import { needsEnding } from '../../../scenario/calls/ending.ts';
import { withRolesSeenFrom } from '../../../scenario/load-roles.ts';
import { loadScenario } from '../../../scenario/load.ts';
import { appendToName } from '../../../scenario/name.ts';
import { expectationWordsOf } from '../../../scenario/properties/expectations.ts';
import { vocabularyOf } from '../../../scenario/registry.ts';
import type { Expectation } from '../../../scenario/resolved.ts';
import { dataFolderKey, youngerKey } from '../../../scenario/top-level-keys.ts';
import { encodeRecording, recordingName } from '../../../simulator/playback/recording.ts';
import type { Witness } from '../../../simulator/watching/recorder.ts';
import type { CheckSummary } from '../check-summary.ts';
import type { Counterexample, ScenarioFiles } from '../counterexample-files.ts';
import { budgetsOf, systemOf, type OpenScenario } from './open-scenario.ts';
import { hasInput, recordPath } from './path-recording.ts';

const paces = [
  { gapUs: 10_000, saveUs: 100 },
  { gapUs: 10_000, saveUs: 45_000 },
  { gapUs: 2_000, saveUs: 100 },
  { gapUs: 10_000, saveUs: 1_000_000 },
];
const triedSeeds = Array.from({ length: 16 }, (_, place) => place + 1);
/** The run goes on this long after the last step, so that a retry can replace a frame which met a closed connection. */
const afterPathUs = 3_000_000;

const recordingNote =
  'No schedule of faults gave the order of the path. So the run takes the times of timers, saves and messages, and ' +
  `its random numbers, from the file "${runFiles.recording}" beside the scenario.`;

/** A counterexample with its steps, and what runs its scenarios. */
interface FailingPath extends Counterexample {
  readonly open: OpenScenario;
  readonly system: ActorSystem;
  readonly steps: readonly PathStep[];
  readonly runner: TrialRunner;
}

/** One scenario to try, with each of its seeds. */
interface Attempt {
  readonly words: ValueMap;
  readonly seeds: readonly number[];
  readonly files: OpenScenario['files'];
  readonly witness?: Witness;
}

type Outcome =
  | { readonly kind: 'reproduced'; readonly text: string }
  | { readonly kind: 'invalid'; readonly problem: string }
  | { readonly kind: 'unreproduced' };

/** The files of a scenario that was seen to fail as the counterexample does, or why there is none. */
export async function failingScenario(
  open: OpenScenario,
  { parameters }: CheckSummary,
  counterexample: Counterexample,
): Promise<ScenarioFiles> {
  const system = systemOf(open, { ...budgetsOf(open, 'search'), ...parameters });
  const model = { ...modelOfSystem(system), name: open.request.file, about: '' };
  const followed = followPath(model, pathNumbers(counterexample.numbers)!);
  if ('refused' in followed) return followed;

  const path = { ...counterexample, open, system, steps: stepsOf(system, followed), runner: new TrialRunner() };
  for (const timing of timingsOf(system, path.steps, followed.steps.length)) {
    const outcome = await tryScenario(path, { words: writeWords(path, timing), seeds: triedSeeds, files: open.files });
    if (outcome.kind === 'reproduced') return { files: new Map([['scenario.yaml', outcome.text]]) };
  }
  return tryRecording(path);
}

async function tryRecording(path: FailingPath): Promise<ScenarioFiles> {
  const { open, system, steps } = path;
  const { recording, times } = recordPath(system, steps);
  const bytes = encodeRecording(recording);
  const words = {
    ...writeWords(path, { times, saveUs: paces[0]!.saveUs }),
    faults: faultsOfCrashes(system, steps, times),
    recording: `./${runFiles.recording}`,
  };

  const inputTimes = new Set<number>();
  const witness: Witness = {
    input: (_, at) => void inputTimes.add(at),
    command() {},
    observed() {},
    fate() {},
    hit() {},
  };
  const files = new Map([...open.files, [recordingName, bytes]]);
  const outcome = await tryScenario(path, { words, seeds: [open.loaded.scenario.seed], files, witness });
  if (outcome.kind === 'invalid') return { refused: `no scenario can state it: ${outcome.problem}` };
  if (outcome.kind === 'reproduced') {
    const written = new Map<string, string | Uint8Array>([
      ['scenario.yaml', outcome.text],
      [runFiles.recording, bytes],
    ]);
    return { files: written, note: recordingNote };
  }

  const missed = steps.find((step) => step.index >= 0 && hasInput(step) && !inputTimes.has(times[step.index]!));
  return { refused: explainMiss(path, missed) };
}

/** `missed` is the first step that the run of the recording did not take. */
function explainMiss({ open, system }: FailingPath, missed: PathStep | undefined): string {
  const { file, sets } = open.request;
  const scenario = [file, ...listSetFlags(sets)].map(shellWord).join(' ');
  const seen =
    missed === undefined
      ? 'a run took all its steps, and did not fail in this way'
      : `a run did not take its step ${missed.index + 1}, at ${system.system.nodes[missed.node]!.id}`;

  return (
    `${seen}. In a run, steps take time, vaults are real, and random numbers only come near those of the path. ` +
    `Look for a failing run with: npx orrery hunt ${scenario} --search guided`
  );
}

function writeWords(path: FailingPath, timing: PathTimes): ValueMap {
  const { open, system, steps, property } = path;
  const { scenario, registry } = open.loaded;
  const expect = selectExpectations(path);

  const end = writeQuantity(Math.max(0, ...timing.times) + afterPathUs, dimensions.duration);
  const hasFinalChecks = needsEnding(expect, vocabularyOf(registry, Object.keys(scenario.nodes)));
  return {
    ...keptWords(open),
    name: appendToName(scenario.name, '-counterexample'),
    about: `A path on which "${property}" does not hold, found by orrery check.`,
    expect: expect.map(expectationWordsOf),
    ...wordsOfSteps(system, steps, timing, open.request.file),
    ...(hasFinalChecks ? { [youngerKey('finally', registry)]: { heal: end } } : { limits: { virtualTime: end } }),
  };
}

/** The run ends soon after the path, perhaps with nodes down. So, where it can, it expects no progress. */
function selectExpectations({ open, steps, property }: FailingPath): readonly Expectation[] {
  const { scenario, registry } = open.loaded;
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  const isKept = (line: Expectation): boolean =>
    ('phrase' in line && line.phrase === property) || (line.kind !== 'eventually' && !needsEnding([line], vocabulary));

  const kept = scenario.expect.filter(isKept);
  if (kept.some(({ kind }) => kind === 'sometimes') || steps.some(({ move }) => move?.kind === 'call')) return kept;

  // Something must happen in every scenario.
  const phrase = vocabulary.properties.get(property)?.property.watches.find((kind) => vocabulary.records.has(kind));
  return phrase === undefined ? scenario.expect : [...kept, { kind: 'sometimes', phrase }];
}

async function tryScenario(path: FailingPath, { words, seeds, ...ports }: Attempt): Promise<Outcome> {
  const { open, runner, property, folder } = path;
  const { file, systems } = open.request;
  const loaded = await loadScenario({ file, text: textOf(words), overrides: [], systems });
  if (loaded.kind === 'refused') return { kind: 'invalid', problem: loaded.problems[0]!.message };

  const { scenario, registry } = loaded;
  for (const seed of seeds) {
    const { verdict, findings } = trialEnd(await runner.execute({ ...scenario, seed }, { registry, ...ports }));
    const isViolated = findings.some((finding) => finding.class === 'fail' && finding.property === property);
    const isReproduced = property === stepErrorProperty ? verdict === 'crash' : isViolated;
    if (!isReproduced) continue;

    const { roles, dataFolder } = withRolesSeenFrom(scenario, file, folder, open.files);
    const moved = { ...words, seed, roles, ...(dataFolder !== undefined && { [dataFolderKey(registry)]: dataFolder }) };
    return { kind: 'reproduced', text: textOf(moved) };
  }
  return { kind: 'unreproduced' };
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
  ]);
  const kept = Object.entries(words).filter(([key]) => keys.has(key));
  return { name: '', about: '', seed: 1, ...Object.fromEntries(kept) };
}

function* timingsOf(system: ActorSystem, steps: readonly PathStep[], length: number): Generator<PathTimes> {
  try {
    yield timesOfPath(system, steps, length);
  } catch (error) {
    if (!(error instanceof CheckRefused)) throw error;
  }
  for (const { gapUs, saveUs } of paces) yield timesAtPace(system, steps, gapUs, saveUs);
}
