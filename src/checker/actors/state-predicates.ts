/** Properties over the states of nodes, as predicates of the checker. They add nothing to its states. */
import { locateThrown, describeThrown } from '../../host/describe-thrown.ts';
import {
  irrelevant,
  applyProperty,
  PropertyFailed,
  type PropertyOutcome,
  type Property,
} from '../../kernel/properties.ts';
import { toPlain } from '../../kernel/values/rich-values.ts';
import { readNodeState, stateKindOf, type StateData } from '../../kernel/verdicts/node-states.ts';
import { CheckRefused } from './refused.ts';
import type { CheckedNode, StatePredicate, SystemView } from './system.ts';

/** A predicate for each of the properties that reads states. Throws `CheckRefused`. */
export function statePredicatesOf(properties: readonly Property[], nodes: readonly CheckedNode[]): StatePredicate[] {
  return properties.flatMap(({ name, kind, watches, overStates }): StatePredicate[] => {
    if (overStates === undefined) return [];
    if (overStates.needsHistory) {
      throw new CheckRefused(
        `"${name}" reads states together with a memory or with observations: give the model \`properties\` without it`,
      );
    }

    const read = nodes.filter(({ role }) => watches.includes(stateKindOf(role.name)));
    const property = overStates.among(read.map(({ id, role }) => ({ id, role: role.name })));
    const holds = (view: SystemView): boolean => {
      const outcome = judgeView(property, read, view);
      return outcome.applies ? outcome.holds : kind === 'always';
    };
    const because = (view: SystemView): string => {
      const { because: reason = 'it does not hold', facts = [] } = judgeView(property, read, view);
      return [reason, ...facts.map(({ node, words }) => `${node} ${words}`)].join('\n');
    };
    return [{ name, kind, holds, because }];
  });
}

/** Shows the property one node after another, and has it judge them after the last. */
function judgeView(property: Property, nodes: readonly CheckedNode[], view: SystemView): PropertyOutcome {
  const run = property.start();
  let outcome = irrelevant;
  try {
    for (const [index, { id, role }] of nodes.entries()) {
      const chart = view.chart(id);
      const state = chart === undefined ? null : readNodeState({ value: chart.value, context: toPlain(chart.context) });
      const data: StateData = index < nodes.length - 1 ? { state, inconsistent: 'states' } : { state };
      const kind = stateKindOf(role.name);
      outcome = applyProperty(property, run, {
        sequence: 0,
        at: NaN,
        node: id,
        role: role.name,
        honest: true,
        kind,
        data,
      });
    }
  } catch (error) {
    if (!(error instanceof PropertyFailed)) throw error;
    const reason = error.cause === undefined ? error.message : describeThrown(error.cause) + locateThrown(error.cause);
    throw new CheckRefused(`the expectation "${property.name}" cannot be checked: ${reason}`);
  }
  return outcome;
}
