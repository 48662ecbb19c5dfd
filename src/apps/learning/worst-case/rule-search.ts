/** Searches the worst case of a scenario's rule, or of a rule that is a function (scenario/rule-search.ts). */
import { trainingSectionKeys } from '../../../actors/learning/outline.ts';
import { searchRule } from '../../../ml/attacks/worst-case/search.ts';
import { ownJobPrefix } from '../../../ml/own-jobs/job-input.ts';
import { fitRule, leastUpdates, titleOf, type AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { ruleOf } from '../../../protocols/learning/training/aggregation.ts';
import { countRounds } from '../../../scenario/faults/wrap.ts';
import type { Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario, Wrap } from '../../../scenario/resolved.ts';
import type { RuleSearch, RuleSetting, RealRoundsWatch, WorstCase } from '../../../scenario/rule-search.ts';
import { bindFunction, bindRule } from './drawn-rules.ts';
import { RealRounds, roundsInRowMax } from './real-rounds.ts';
import { summarizeSearch } from './summary.ts';
import { withWorkClock } from './work-clock.ts';

const workersMax = 1_000;

function requireBetween(name: string, value: number, least: number, most: number): void {
  if (Number.isInteger(value) && value >= least && value <= most) return;
  throw new RangeError(`searchWorstCase: ${name} is ${value}: expected a whole number from ${least} to ${most}`);
}

/** With as many attackers as honest workers, no rule can tell which half is honest. */
const countAttackersMax = (workers: number): number => Math.floor((workers - 1) / 2);

function searchFunction(
  rule: unknown,
  { workers = 15, byzantine = 3, options = {}, ...others }: RuleSetting,
): WorstCase {
  const [other] = Object.keys(others);
  if (other !== undefined) {
    throw new TypeError(`searchWorstCase: ${other} has no effect on a function: give workers, byzantine or options`);
  }
  requireBetween('workers', workers, 3, workersMax);
  requireBetween('byzantine', byzantine, 1, countAttackersMax(workers));
  const counts = { workers, attackers: byzantine };
  const bindToDrawn = bindFunction(rule, { byzantine, options });
  const search = searchRule({ ...counts, bindToDrawn, roundsInRow: roundsInRowMax, real: [] });
  if (search.ok) return summarizeSearch(search.result, { ...counts, title: 'the rule' });
  const remedy = 'If the rule needs a real model or its rows, give searchWorstCase a scenario that has the rule';
  throw new Error(`searchWorstCase: for honest updates of 8 numbers, ${search.reason}. ${remedy}.`);
}

interface Training {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly attack: Wrap;
  readonly sectionKey: string;
}

/** The rule of a training in which no merge was watched; undefined if no role has applied it. */
function findUnwatchedRule(
  { scenario, registry, attack, sectionKey }: Training,
  taskNames: ReadonlySet<string>,
): AggregationRule | undefined {
  const rule = ruleOf(scenario.sections[sectionKey] as unknown as Parameters<typeof ruleOf>[0]);
  if (rule.name === 'mean') {
    const mayHaveMerged = [...taskNames].some((name) => name === 'learning/combine' || name.startsWith(ownJobPrefix));
    return mayHaveMerged || !registry.own.has(attack.role) ? rule : undefined;
  }
  // The peers of a swarm apply the rule to parts of the updates, each peer to another.
  if (sectionKey !== 'swarm') return undefined;
  return rule.name === 'file' ? { ...rule, module: registry.modules.get(rule.file)!.id } : rule;
}

function searchTraining(training: Training, rounds: RealRounds, readSeconds?: () => number): WorstCase | string {
  const { scenario, registry, attack } = training;
  const merges = rounds.listMerges();
  const [largest] = merges.toSorted((a, b) => b.updates.length - a.updates.length);
  const rule = largest?.rule ?? findUnwatchedRule(training, rounds.taskNames);
  if (rule === undefined) return 'no role applied the rule in the run without attackers';

  const workers = largest?.updates.length ?? scenario.nodes[attack.role]!.length;
  // A rule promises nothing for more attackers than it was told of.
  const told = rule.name === 'mean' || rule.byzantine === 0 ? Infinity : fitRule(rule, workers).byzantine;
  const attackers = Math.min(attack.nodes.length, told, countAttackersMax(workers));
  if (attackers === 0 || workers < leastUpdates(rule)) return `a merge has only ${workers} updates`;
  if (workers > workersMax) return `a merge has ${workers} updates, and the search takes at most ${workersMax}`;

  const dimensions = largest?.result.length;
  const real = merges
    .filter(({ updates, result }) => updates.length > 2 * attackers && result.length === dimensions)
    .map(({ updates, past, applyAgain }) => ({ updates, past, apply: applyAgain }));
  const roundsInRow = Math.min(roundsInRowMax, Math.max(countRounds(scenario.sections, registry), real.length));
  const searched = { workers, attackers, real, roundsInRow, readSeconds, bindToDrawn: bindRule(rule) };
  // Only the processor's clock can tell the cost of a user's code.
  const isCounted = readSeconds !== undefined && rule.name !== 'file';
  const search = searchRule(isCounted ? withWorkClock(searched, rule) : searched);
  return search.ok ? summarizeSearch(search.result, { workers, attackers, title: titleOf(rule) }) : search.reason;
}

function watchTraining(scenario: ResolvedScenario, registry: Registry, attack: Wrap): RealRoundsWatch | string {
  const sectionKey = trainingSectionKeys.find((key) => scenario.sections[key]?.['aggregate'] !== undefined);
  if (sectionKey === undefined) return 'the rule is inside of your own program, where the search cannot call it';
  const rounds = new RealRounds();
  return {
    wrapTask: rounds.wrapTask,
    hasEnough: rounds.hasEnough,
    search: (readSeconds?: () => number) =>
      searchTraining({ scenario, registry, attack, sectionKey }, rounds, readSeconds),
  };
}

export const ruleSearch: RuleSearch = { searchFunction, watchTraining };
