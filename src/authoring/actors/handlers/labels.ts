/**
 * Checks a handler role's *labels*, and evaluates them after each handler. A label is a named condition on the state,
 * such as `leader`, by which selectors find nodes (kernel/node/labels).
 */
import { labelKinds } from '../../../kernel/node/labels.ts';
import { describeValue } from '../../../kernel/user-code/user-calls.ts';
import type { HandlerStep, RoleFacts } from './context.ts';
import { checkHandlers } from './mistakes.ts';
import type { RoleNode, RoleTypes } from './node-types.ts';
import type { AnyParts } from './parts.ts';

/** Selectors read these as all nodes, or as states of the chart. */
const takenNames = ['all', 'starting', 'running', 'done'];

export function checkLabels(owner: string, { labels, protocol }: AnyParts): void {
  if (labels === undefined) return;
  if (typeof labels !== 'object' || labels === null || Array.isArray(labels)) {
    throw new Error(`the labels of ${owner} have to be an object, such as { leader: (state) => state.leads }`);
  }
  checkHandlers(owner, labels);
  const odd = Object.keys(labels).find((label) => !/^[A-Za-z][\w-]*$/u.test(label) || takenNames.includes(label));
  if (odd !== undefined) {
    throw new Error(`${owner} has a label "${odd}": name it with a word other than ${takenNames.join(', ')}`);
  }
  const kind = Object.keys(labelKinds).find((name) => Object.hasOwn(protocol.records, name));
  if (kind !== undefined) throw new Error(`${owner} has labels, which are observed as "${kind}": rename its own kind`);
}

/** After a handler: evaluates each label, and observes those that have changed. */
export function settleLabels({ labels = {} }: RoleFacts, step: HandlerStep, node: RoleNode<RoleTypes>): void {
  const { state, self, known, options } = node;
  const before = step.state.$labels ?? [];
  const now = Object.keys(labels).filter((label) => {
    const applies: unknown = labels[label]!(state, { self, known, options });
    if (typeof applies === 'boolean') return applies;
    throw new Error(`the label "${label}" returned ${describeValue(applies)}: return true or false`);
  });
  if (step.state.$labels?.length === now.length && now.every((label, index) => label === before[index])) return;
  for (const label of before) if (!now.includes(label)) step.observe('label-lost', { label });
  for (const label of now) if (!before.includes(label)) step.observe('label-gained', { label });
  step.set({ $labels: now });
}
