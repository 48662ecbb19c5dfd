/** Learns the laws of a scenario's protocol from baseline runs (baseline.ts), for a hunt and for a test. */
import type { BaselineLearner } from '../authoring/actors/baseline-learner.ts';
import { findLaws } from '../scenario/properties/laws.ts';
import type { Registry } from '../scenario/registry.ts';
import type { ResolvedScenario } from '../scenario/resolved.ts';
import { baselineOf } from './baseline.ts';

/** A protocol that draws, as by sampling its learners, shows its habits only in several runs. */
const runs = 3;

/** Undefined if the scenario has no laws, or if its key for them is written. */
export function findLawLearner(scenario: ResolvedScenario, registry: Registry): BaselineLearner | undefined {
  const found = findLaws(baselineOf(scenario), registry);
  if (found === undefined || found.laws.key in found.setting.section) return undefined;
  const { laws, setting, path, isLaw } = found;
  return {
    settings: { [path]: laws.valueWhileLearning(setting) },
    watches: laws.watches,
    runs,
    learn({ observations, otherRuns = [], failed, virtualUs }) {
      // Any other failure is left to the runs of the hunt, as in a scenario without laws.
      if (failed.some((name) => isLaw(name) && !setting.stated.has(name))) return 'failed';
      const end = { sequence: 0, at: virtualUs, node: '', role: '', honest: true, kind: 'world-run-ended' };
      const ended = [observations, ...otherRuns].map((run) => [...run, { ...end, data: { complete: true } }]);
      const { value, notes } = laws.learn(ended, setting);
      return { settings: {}, criteria: { [path]: value }, notes };
    },
  };
}
