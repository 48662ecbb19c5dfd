/** Labels: names such as `leader` that a node carries while a condition on its state holds. */
import { isObject } from '../user-code/user-calls.ts';

/** A node makes these observations when its labels change. All its labels end with its incarnation, unobserved. */
export const labelKinds = {
  'label-gained': 'a `label` of its role now applies to a node',
  'label-lost': 'a `label` of its role no longer applies to a node',
};

/** The labels that a chart carries now. */
export function chartLabelsOf({ context }: { readonly context: unknown }): readonly string[] {
  const labels = isObject(context) ? context['$labels'] : undefined;
  return Array.isArray(labels) ? labels : [];
}
