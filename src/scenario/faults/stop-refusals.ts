/** Refuses faults that would stop a node whose role says `whyNotStopped`, or would fail its tasks. */
import type { Fault } from '../../faults/faults.ts';
import { faultKindOf, type AnyFaultKind } from '../../faults/registry.ts';
import type { ChaosPlan } from '../chaos/read.ts';
import type { ResolveContext } from '../resolve-context.ts';

const isFatal = ({ name, endsLives }: AnyFaultKind): boolean => endsLives === true || name === 'compute';

/** Reports such faults among the written ones, and a plan that may draw them. */
export function checkStops(written: readonly Fault[], plan: ChaosPlan | undefined, context: ResolveContext): void {
  for (const { name, whyNotStopped, mayBeStopped } of context.vocabulary.roles.values()) {
    if (whyNotStopped === undefined || mayBeStopped?.(context.sections) === true) continue;

    const nodes = context.nodes.get(name) ?? [];
    for (const [index, { effect }] of written.entries()) {
      if (!isFatal(faultKindOf(effect)) || !('who' in effect)) continue;
      const { who } = effect;
      const isStruck = who.kind === 'state' ? who.role === name : who.nodes.some((node) => nodes.includes(node));
      if (isStruck) context.report(['faults', index], `${effect.kind} cannot strike a ${name}: ${whyNotStopped}`);
    }

    const fatal = plan?.kinds.find(({ of }) => isFatal(of));
    if (fatal !== undefined && plan?.roles.some(({ role }) => role === name) === true) {
      context.report(['chaos', 'atOnce', name], `${fatal.name} cannot strike a ${name}: ${whyNotStopped}`);
    }
  }
}
