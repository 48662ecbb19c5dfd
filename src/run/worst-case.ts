/** Searches the worst case of a scenario's aggregation rule, for a hunt and for a test (scenario/rule-search.ts). */
import { present } from '../kernel/assert.ts';
import type { ResolvedScenario, Wrap } from '../scenario/resolved.ts';
import type { RuleSearch, RealRoundsWatch } from '../scenario/rule-search.ts';
import { systemServices } from '../scenario/system-services.ts';
import { baselineOf } from './baseline.ts';
import { TrialRunner, type TrialOptions } from './trial.ts';

/** Loads the search of the system that has aggregation rules. */
export function loadRuleSearch(): Promise<RuleSearch> {
  const [load] = systemServices.flatMap(({ ruleSearch }) => ruleSearch ?? []);
  return present(load, 'a system with aggregation rules')();
}

/**
 * Runs the first rounds of a scenario without attackers and faults, and gives the search that knows these rounds. The
 * result is a text if the scenario has no rule to search. Throws `SectionRefused` and `RunAborted`.
 */
export async function watchRealRounds(
  scenario: ResolvedScenario,
  attack: Wrap,
  { registry, files, signal }: Pick<TrialOptions, 'registry' | 'files' | 'signal'>,
): Promise<Pick<RealRoundsWatch, 'search'> | string> {
  const watch = (await loadRuleSearch()).watchTraining(scenario, registry, attack);
  if (typeof watch === 'string') return watch;
  const { wrapTask, hasEnough } = watch;
  const ending = AbortSignal.any([hasEnough, ...(signal === undefined ? [] : [signal])]);
  await new TrialRunner().execute(baselineOf(scenario), { registry, files, wrapTask, signal: ending, quick: true });
  return watch;
}
