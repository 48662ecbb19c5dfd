/** Limits the search of a built-in rule by counted work, so that a hunt makes the same trials on every machine. */
import type { SearchedRule } from '../../../ml/attacks/worst-case/search.ts';
import type { AggregationRule } from '../../../ml/rules/aggregation-rule.ts';
import { aggregationWork } from '../../../ml/rules/rule-work.ts';

/** The rules took from 0.1 to 5 ns for an estimated operation. */
const secondsPerOperation = 0.5e-9;
/** What forging and judging cost for each number of each update. */
const secondsPerNumber = 50e-9;

type Apply = SearchedRule['real'][number]['apply'];

/** The same search with a clock that moves only when the rule is applied, by the estimated time of that work. */
export function withWorkClock(searched: SearchedRule, rule: AggregationRule): SearchedRule {
  let seconds = 0;
  const counting =
    (apply: Apply): Apply =>
    (updates, past, random) => {
      const dimensions = updates[0]?.delta.length ?? 0;
      const operations = rule.name === 'mean' ? 0 : aggregationWork(rule, updates.length, dimensions);
      seconds += secondsPerOperation * operations + secondsPerNumber * updates.length * dimensions;
      return apply(updates, past, random);
    };
  return {
    ...searched,
    readSeconds: () => seconds,
    bindToDrawn: (round, honest) => counting(searched.bindToDrawn(round, honest)),
    real: searched.real.map((round) => ({ ...round, apply: counting(round.apply) })),
  };
}
