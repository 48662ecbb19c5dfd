/** Searches the worst case of an aggregation rule inside a test. */
import { SectionRefused } from '../authoring/protocols/define.ts';
import { loadRuleSearch, watchRealRounds } from '../run/worst-case.ts';
import { listAttacksOnLearning } from '../scenario/faults/attack-ladder.ts';
import type { RuleSetting, WorstCase } from '../scenario/rule-search.ts';
import { prepareRuns, scenarioOf, ScenarioRefused, type ScenarioOptions, type ScenarioSource } from './run-scenario.ts';

/** An `OwnRule` of `orrery/ml`, or the result of its `makeRule`. */
type RuleFunction = (updates: Float32Array[], context: never) => ArrayLike<number>;

/**
 * Searches the forgeries that move a rule's result farthest from the honest mean, and measures κ of (f, κ)-robustness. A
 * function is searched on synthetic rounds. The rule of a scenario is also searched on its real rounds, with the attackers
 * under its `wrap`. The result is the same on every machine. Throws `ScenarioRefused`.
 *
 * @example
 * ```ts
 * import { makeRule } from 'orrery/ml';
 * import { searchWorstCase } from 'orrery/testing';
 *
 * const worst = await searchWorstCase(makeRule({ aggregate: 'mean' }), { workers: 15, byzantine: 3 });
 * worst.kappa; // => Infinity
 * ```
 */
export function searchWorstCase(rule: RuleFunction, setting?: RuleSetting): Promise<WorstCase>;
export function searchWorstCase(scenario: ScenarioSource, options?: ScenarioOptions): Promise<WorstCase>;
export async function searchWorstCase(
  subject: RuleFunction | ScenarioSource,
  options: RuleSetting | ScenarioOptions = {},
): Promise<WorstCase> {
  if (typeof subject === 'function') return (await loadRuleSearch()).searchFunction(subject, options as RuleSetting);

  const idle = ['workers', 'byzantine', 'options'].find((key) => key in options);
  if (idle !== undefined) {
    throw new TypeError(`searchWorstCase: ${idle} has no effect on a scenario: change the scenario with set`);
  }
  const loaded = await scenarioOf(subject, options as ScenarioOptions);
  const { scenario, registry } = loaded;
  const [attack] = listAttacksOnLearning(scenario, registry);
  const refuse = (reason: string): never => {
    throw new ScenarioRefused(`the worst case of ${scenario.name} cannot be searched: ${reason}`);
  };
  if (attack === undefined) return refuse('it has no attackers, so add wrap: { worker: { count: 3, as: any } }');

  const files = await prepareRuns(loaded);
  const watch = await watchRealRounds(scenario, attack, { registry, files }).catch((error: unknown) => {
    if (error instanceof SectionRefused) return error.message;
    throw error;
  });
  const worst = typeof watch === 'string' ? watch : watch.search();
  return typeof worst === 'string' ? refuse(worst) : worst;
}
