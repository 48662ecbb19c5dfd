/**
 * The last step of shrinking: tries every single removal from a scenario.
 *
 * A scenario is 1-minimal when each of these makes it pass or fail in another way: one fault less, one member of a
 * fault, one frame, reseed, call, node or adversary, one round or other size less. A removal that makes the
 * scenario invalid (training without workers) does not count as a smaller scenario either.
 */
import type { Fault } from '../../faults/faults.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { nodesOf } from '../time-travel/branch.ts';
import { withWritten } from './calls.ts';
import { sizesOf, withSize } from './passes.ts';
import { selectionPlaces } from './selections.ts';
import type { Smallest } from './smallest.ts';
import type { Answer } from './trials.ts';
import { adversariesOf, withAdversaries, withNodes } from './without-nodes.ts';

/** Counts of removals by outcome; `same` is 0 for a 1-minimal scenario. */
export type RemovalCounts = Readonly<Record<Answer, number>>;

/**
 * Tries each removal. The first removal after which the run still fails in the same way is kept, and ends the search.
 */
export async function tryRemovals(smallest: Smallest): Promise<RemovalCounts> {
  const counts: Record<Answer, number> = { same: 0, other: 0, pass: 0, refused: 0 };
  for (const smaller of removals(smallest.scenario, smallest.registry)) {
    const answer = await smallest.trials.ask(smaller, smallest.shape);
    counts[answer] += 1;
    if (answer !== 'same') continue;
    await smallest.offer(smaller);
    break;
  }
  return counts;
}

function* removals(scenario: ResolvedScenario, registry: Registry): Generator<ResolvedScenario> {
  for (const fault of scenario.faults) {
    yield { ...scenario, faults: scenario.faults.filter((other) => other !== fault) };
    for (const changed of withoutOneMember(fault)) {
      yield { ...scenario, faults: scenario.faults.map((other) => (other === fault ? changed : other)) };
    }
  }
  for (const place of scenario.reseed.keys()) yield { ...scenario, reseed: scenario.reseed.toSpliced(place, 1) };
  const calls = scenario.calls?.written ?? [];
  for (const place of calls.keys()) yield withWritten(scenario, calls.toSpliced(place, 1));
  const adversaries = adversariesOf(scenario);
  for (const adversary of adversaries) {
    yield withAdversaries(
      scenario,
      adversaries.filter((other) => other !== adversary),
    );
  }
  const nodes = nodesOf(scenario);
  if (nodes.length > 1) {
    for (const node of nodes) {
      yield withNodes(
        scenario,
        nodes.filter((other) => other !== node),
        registry,
      );
    }
  }
  for (const { section, option, size } of sizesOf(scenario, registry)) {
    yield withSize(scenario, section, option, size - 1);
  }
}

/** The fault without each of its members in turn, where something of it is left. */
function* withoutOneMember(fault: Fault): Generator<Fault> {
  for (const { selection, put } of selectionPlaces(fault.effect)) {
    if (selection.kind !== 'nodes') continue;
    for (const node of selection.nodes) {
      const effect = put({ kind: 'nodes', nodes: selection.nodes.filter((other) => other !== node) });
      if (effect !== undefined) yield { ...fault, effect };
    }
  }
}

/** `23 removals tried, none fails the same way: 20 pass, 3 fail in another way.` */
export function removalWords({ pass, other, refused }: RemovalCounts): string {
  const parts = [
    ...(pass > 0 ? [`${pass} pass`] : []),
    ...(other > 0 ? [`${other} fail in another way`] : []),
    ...(refused > 0 ? [`${refused} ruled out`] : []),
  ];
  const all = `${counted(pass + other + refused, 'removal')} tried, none fails the same way`;
  return parts.length === 0 ? all : `${all}: ${parts.join(', ')}`;
}
