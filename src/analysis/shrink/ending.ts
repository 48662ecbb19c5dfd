/**
 * Shrinks a scenario with `finally`. Its faults may heal earlier, but `settle` and the final calls stay, and the probes
 * of `recovers` remain ones that correct code can pass.
 */
import type { CallPlan } from '../../faults/calls/plan.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';
import { planProbes } from '../../scenario/calls/ending.ts';
import { vocabularyOf, type Registry } from '../../scenario/registry.ts';
import type { Expectation, ResolvedScenario } from '../../scenario/resolved.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { roundedUp, smallerNumber } from './plain-numbers.ts';
import { listFaultSpans } from './quiet-times.ts';
import type { RunNotes } from './run-notes.ts';
import type { Smallest } from './smallest.ts';
import { leastSpanUs } from './spans.ts';
import { withEnding } from './without-nodes.ts';

/** The scenario with other expectations, and with the probes that those need. */
export function withExpectations(
  scenario: ResolvedScenario,
  expect: readonly Expectation[],
  registry: Registry,
): ResolvedScenario {
  const probes = planProbes(expect, vocabularyOf(registry, Object.keys(scenario.nodes)));
  return withEnding({ ...scenario, expect }, (ending) => {
    const { probes: _, ...rest } = ending;
    return { ...rest, ...(probes && { probes }) };
  });
}

/** Moves `heal` towards the end of the last fault. */
export async function healEarlier(smallest: Smallest): Promise<void> {
  const { scenario, notes } = await smallest.observed();
  const ending = scenario.calls?.ending;
  if (ending === undefined) return;

  const leastUs = roundedUp(Math.max(leastSpanUs, ...listFaultSpans(scenario.faults, notes).map(({ toUs }) => toUs)));
  const offer = async (healAtUs: Micros): Promise<boolean> =>
    healAtUs >= leastUs &&
    healAtUs < ending.healAtUs &&
    smallest.offer(withEnding(scenario, () => ({ ...ending, healAtUs })));

  // A fault without a duration lasts until `heal`, and may need more time.
  if (!(await offer(leastUs))) await smallerNumber(ending.healAtUs, offer, leastUs);
}

/**
 * Tells which scenarios have probes that correct code can pass. `calm` are the notes of the run without faults.
 *
 * Without a workload, a probe repeats a written call at its node. A system that declines calls may rightly decline that
 * one: its input is used up, or another node leads now. So it keeps its workloads, and all nodes of each operation.
 */
export function keepsSoundProbes({ calls }: ResolvedScenario, calm: RunNotes): (scenario: ResolvedScenario) => boolean {
  if (calls?.ending?.probes === undefined) return () => true;
  const hasDeclines = [...calm.ends.values()].some(({ outcome }) => outcome === 'declined');
  if (!hasDeclines && calls.workloads.every(({ who }) => who.kind === 'nodes')) return () => true;

  const listCalledNodes = ({ written }: CallPlan, operation: string): NodeId[] =>
    written.flatMap(({ name, who }) => (name === operation && who.kind === 'nodes' ? who.nodes : []));

  return (scenario) => {
    const plan = scenario.calls;
    if (plan?.workloads.length !== calls.workloads.length) return false;

    const present = new Set(nodesOf(scenario));
    return [...new Set(plan.written.map(({ name }) => name))].every((operation) => {
      const kept = new Set(listCalledNodes(plan, operation));
      return listCalledNodes(calls, operation).every((node) => kept.has(node) || !present.has(node));
    });
  };
}
