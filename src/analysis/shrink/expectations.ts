/**
 * Shrinks the expectations of a scenario to the failing property, and drops any demand that would make the scenario
 * vacuous once the bug is fixed.
 */
import { hasOrdinaryCalls } from '../../faults/calls/plan.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import { vocabularyOf } from '../../scenario/registry.ts';
import type { Expectation } from '../../scenario/resolved.ts';
import { withExpectations } from './ending.ts';
import { calmed } from './fairness.ts';
import { RunNotes } from './run-notes.ts';
import type { Smallest } from './smallest.ts';

/** Marks faults as drawn, so that they need not hit: fixed code may no longer send the frames that they lost. */
export async function letFaultsMiss(smallest: Smallest): Promise<void> {
  const faults = smallest.scenario.faults.map((fault) => {
    // A named frame never has to hit. For a `leave`, the mark `drawn` would change what it means for a later `join`.
    const keepsMark = faultKindOf(fault.effect).fromStart === true || fault.effect.kind === 'leave';
    return keepsMark ? fault : { ...fault, drawn: true };
  });
  await smallest.offerFaults(faults);
}

/** Keeps the failing expectation, and adds a `sometimes` if the scenario would otherwise expect nothing to happen. */
export async function fewerExpectations(smallest: Smallest): Promise<void> {
  const failing = await failingLines(smallest);
  const isEnough = failing.some(({ kind }) => kind === 'sometimes' || kind === 'eventually');
  const happening = isEnough ? [] : await somethingThatHappens(smallest);
  await smallest.offer(withExpectations(smallest.scenario, [...failing, ...happening], smallest.registry));
}

/**
 * The lines of `expect` for the failing property. An invariant is judged without a line, but a line demands that it is
 * exercised.
 */
async function failingLines({ scenario, registry, shape, trials }: Smallest): Promise<readonly Expectation[]> {
  const { expectations } = evaluationOptions(scenario, registry);
  const statedLines = scenario.expect.filter((_, place) => expectations[place]!.property.name === shape.property);
  const registered = vocabularyOf(registry, Object.keys(scenario.nodes)).properties.get(shape.property);
  const isInvariant = registered?.standing === 'invariant' && registered.property.kind === 'always';
  if (!isInvariant || shape.class === 'vacuous' || statedLines.some(({ kind }) => kind === 'breaks')) {
    return statedLines;
  }
  const expect = [{ kind: 'always', phrase: shape.property } as const];
  const calmFindings = await trials.findingsOf(calmed({ ...scenario, expect }));
  // If the property fails without faults too, the faulty step may be the only step that exercises it.
  return calmFindings.some((finding) => finding.property === shape.property) ? [] : expect;
}

/**
 * A `sometimes` that holds without faults. It prefers a stated line, then the first kind that is observed, then any
 * phrase.
 */
async function somethingThatHappens({ scenario, registry, trials }: Smallest): Promise<readonly Expectation[]> {
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  const statedLines = scenario.expect.filter(({ kind }) => kind === 'sometimes');
  const phrases = [...vocabulary.properties.values()]
    .filter(({ property, standing }) => property.kind === 'sometimes' && standing === 'phrase')
    .map(({ property }): Expectation => ({ kind: 'sometimes', phrase: property.name }))
    .filter((line) => !statedLines.some((other) => JSON.stringify(line) === JSON.stringify(other)));
  const probeScenario = calmed({ ...scenario, expect: [...statedLines, ...phrases] });
  const { expectations } = evaluationOptions(probeScenario, registry);
  const notes = new RunNotes();
  const { summary } = await trials.execute(probeScenario, notes);
  const holdingLine = probeScenario.expect.find(
    (_, place) => (summary.sometimes[expectations[place]!.property.name] ?? 0) > 0,
  );
  if (holdingLine !== undefined && statedLines.includes(holdingLine)) return [holdingLine];
  const firstKind = [...notes.observedKinds].find(
    (kind) => vocabulary.records.has(kind) && !vocabulary.properties.has(kind),
  );
  if (firstKind !== undefined) return [{ kind: 'sometimes', phrase: firstKind }];
  if (holdingLine !== undefined) return [holdingLine];
  // Without such a line an ordinary call must be answered, and fixed code may rightly leave the only call open.
  if (scenario.calls?.ending !== undefined && vocabulary.measures.has('calls-answered')) {
    return [{ kind: 'sometimes', measure: 'calls-answered', comparison: '>=', bound: 1 }];
  }
  // Calls have to happen too, so a scenario with calls needs no such line.
  if (hasOrdinaryCalls(scenario.calls)) return [];
  return [...statedLines, ...scenario.expect.filter(({ kind }) => kind === 'eventually')].slice(0, 1);
}
