/** Gives the runs of a test the laws that a hunt of their scenario would learn (run/law-learner.ts). */
import { baselineOf, haveSameModel, listOtherBaselines } from '../run/baseline.ts';
import { findLawLearner } from '../run/law-learner.ts';
import { parseSource, plainValue } from '../scenario/text/source.ts';
import {
  prepareRuns,
  runLoaded,
  scenarioOf,
  type RunOptions,
  type ScenarioRun,
  type ScenarioSource,
} from './run-scenario.ts';

type Settings = NonNullable<RunOptions['set']>;

/** What the runs without faults have shown. */
export interface LawsOfTest {
  /** The settings that put the learned laws in force. Empty if the scenario has no laws to learn. */
  readonly set: Settings;
  /** Present if such a run has broken a law that needs no learning, such as a declared one. */
  readonly failure?: ScenarioRun;
}

/** A learner writes its values as YAML, and a test takes plain values. */
function toSettings(values: Readonly<Record<string, unknown>>): Settings {
  const entries = Object.entries(values).map(([path, text]) => {
    const parsed = parseSource(String(text), path);
    return [path, parsed.kind === 'parsed' ? plainValue(parsed.root) : text] as const;
  });
  return Object.fromEntries(entries);
}

/** Runs a scenario without faults, and learns its laws. Throws `ScenarioRefused`. */
export async function learnLawsOfTest(
  source: ScenarioSource,
  options: Omit<RunOptions, 'faults'>,
): Promise<LawsOfTest> {
  const written = await scenarioOf(source, options);
  const learner = findLawLearner(written.scenario, written.registry);
  if (learner === undefined) return { set: {} };

  const loaded = await scenarioOf(source, { ...options, set: { ...options.set, ...toSettings(learner.settings) } });
  const files = await prepareRuns(loaded);
  const runs: ScenarioRun[] = [];
  for (const scenario of [baselineOf(loaded.scenario), ...listOtherBaselines(loaded.scenario, learner)]) {
    runs.push(await runLoaded({ ...loaded, scenario }, files, { ...options, records: learner.watches }));
    if (runs.length > 1 && haveSameModel(runs[0]!.execution, runs.at(-1)!.execution)) break;
  }

  const [first, ...others] = runs as [ScenarioRun, ...ScenarioRun[]];
  const lesson = learner.learn({
    observations: first.observations,
    otherRuns: others.map(({ observations }) => observations),
    failed: first.findings.map(({ property }) => property),
    sections: first.scenario.sections,
    isWritten: () => false,
    virtualUs: first.execution.virtualUs,
    virtualTimeMaxUs: first.scenario.virtualTimeMaxUs,
  });
  return lesson === 'failed' ? { set: {}, failure: first } : { set: toSettings(lesson.criteria) };
}
