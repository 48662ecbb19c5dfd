/** The properties of a scenario that a check can judge, and those that it cannot. */
import { someAnswer } from '../../../checker/actors/calls.ts';
import { hashOfValue } from '../../../checker/actors/parts.ts';
import type { Simplifications } from '../../../checker/actors/run-rules.ts';
import { historyProperty } from '../../../checker/history/history.ts';
import { calledKind, endedKind, hasOrdinaryCalls } from '../../../faults/calls/plan.ts';
import { builtInInvariants } from '../../../judge/built-in-invariants.ts';
import { runEndedKind } from '../../../judge/measures.ts';
import type { Value } from '../../../kernel/codec.ts';
import type { PropertyOutcome, Property } from '../../../kernel/properties.ts';
import { isRecord, toPlain } from '../../../kernel/values/rich-values.ts';
import { isWorldKind } from '../../../kernel/verdicts/world-kinds.ts';
import { evaluationOptions } from '../../../scenario/properties/evaluation-options.ts';
import { modelOf } from '../../../scenario/properties/linearizable-judge.ts';
import { linearizablePhrase } from '../../../scenario/properties/linearizable.ts';
import { vocabularyOf, type Registry } from '../../../scenario/registry.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';

export interface ScenarioProperties {
  readonly observed: readonly Property[];
  /** `linearizable` and its companion. They know the order of calls, and need no clock. */
  readonly ofCalls: readonly Property[];
  /** Each property that is not judged, or only in part, with the reason. */
  readonly leftOut: readonly { readonly property: Property; readonly reason: string }[];
}

/** A check has no adversary, so a property that watches for one misses nothing. */
const observedWorldKinds = new Set(['world-adversary-started', 'world-killed', calledKind, endedKind]);

export const isUnobserved = (kind: string): boolean => isWorldKind(kind) && !observedWorldKinds.has(kind);

export function propertiesOfScenario(scenario: ResolvedScenario, registry: Registry): ScenarioProperties {
  const { invariants, expectations } = evaluationOptions(scenario, registry);
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  // The built-in invariants are about the simulator's disks.
  const stated = [
    ...invariants.filter((invariant) => !builtInInvariants.includes(invariant)),
    ...expectations.map(({ property }) => property),
  ];
  const byName = new Map(stated.map((property) => [property.name, property]));
  const phrase = linearizablePhrase(vocabulary);
  const callProperties: Property[] = [];
  if (byName.delete(phrase)) {
    callProperties.push(historyProperty(phrase, modelOf(scenario.linearizable ?? {}, vocabulary), 'after each call'));
  }
  if (hasOrdinaryCalls(scenario.calls) && !byName.has(someAnswer.name)) callProperties.push(someAnswer);
  const observed: Property[] = [];
  const leftOut: { property: Property; reason: string }[] = [];
  for (const property of byName.values()) {
    const watches = property.watches.filter((kind) => kind !== runEndedKind);
    const missed = watches.length === 0 ? runEndedKind : watches.find(isUnobserved);
    if (property.kind === 'eventually') {
      leftOut.push({ property, reason: 'a message may wait for ever' });
    } else if (property.overStates?.needsHistory === true) {
      leftOut.push({ property, reason: 'it reads states together with a memory or with observations' });
    } else if (missed === undefined || property.overStates !== undefined) {
      observed.push({ ...property, watches });
      if (watches.length < property.watches.length) {
        leftOut.push({ property, reason: 'what it says at the end of a run' });
      }
    } else {
      leftOut.push({ property, reason: `it watches ${missed}` });
    }
  }
  return { observed, ofCalls: callProperties, leftOut };
}

const dayUs = 86_400_000_000;

/** Notes when a property depends on the time of an observation, by also giving it that observation a day later. */
export function noticingTime(property: Property, simplifications: Simplifications): Property {
  const resultOf = (outcome: PropertyOutcome | undefined, state: Value): number =>
    hashOfValue([outcome?.applies === true, outcome?.holds === true, withoutFacts(toPlain(state))]);
  return {
    ...property,
    observe(state, observation) {
      const other = structuredClone(state);
      const later = property.observe(other, { ...structuredClone(observation), at: observation.at + dayUs });
      const outcome = property.observe(state, observation);
      if (resultOf(outcome, state) !== resultOf(later, other)) simplifications.hasReadClock = true;
      return outcome;
    },
  };
}

/** A fact has its time only for the report. */
function withoutFacts(value: Value): Value {
  if (Array.isArray(value)) return value.map(withoutFacts);
  if (!isRecord(value)) return value;
  return 'sequence' in value && 'words' in value ? null : Object.values(value).map(withoutFacts);
}
