/**
 * What a scenario's run is judged by: built-in invariants, those of its protocols and roles, and the scenario's own
 * expectations.
 */
import { findMeasure } from '../../authoring/protocols/named-measures.ts';
import type { Withheld } from '../../authoring/protocols/results/result.ts';
import { lateInviteesOf, lateNodes } from '../../faults/members.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { locateThrown, describeThrown } from '../../host/describe-thrown.ts';
import { nothingAroundCarrier } from '../../judge/around-carrier.ts';
import { builtInInvariants } from '../../judge/built-in-invariants.ts';
import { endProperty, withheldProperty } from '../../judge/end-bounds.ts';
import type { EvaluationOptions, Expectation as JudgedExpectation } from '../../judge/evaluate.ts';
import { measuredProperty, measureProperty, scoredProperty } from '../../judge/measures.ts';
import type { DeclaredFault } from '../../judge/tally.ts';
import { present } from '../../kernel/assert.ts';
import { makeNodeId } from '../../kernel/ids.ts';
import type { JudgedNode, Property } from '../../kernel/properties.ts';
import { fileOfRole, isProgramPath, programAt } from '../programs/program-roles.ts';
import { vocabularyOf, type Registry } from '../registry.ts';
import type { Expectation, ResolvedScenario } from '../resolved.ts';
import { ownProperty } from '../roles/own-parts.ts';
import { propertyOfPhrase } from './expectations.ts';
import { findLaws } from './laws.ts';
import { linearizablePropertyOf } from './linearizable.ts';
import { makeReadyProperty } from './ready-properties.ts';
import { findWithheld } from './withheld.ts';

/** `sections` are the prepared ones, where the caller has them. */
export function evaluationOptions(
  scenario: ResolvedScenario,
  registry: Registry,
  sections?: ResolvedScenario['sections'],
): EvaluationOptions {
  const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
  const invariants: Property[] = [...builtInInvariants];
  const own = ownPropertiesOf(vocabulary);
  const guarded = (property: Property): Property => {
    const bound = property.overStates?.among(honestNodesOf(scenario)) ?? property;
    const checked = own.has(property) ? ownProperty(bound) : bound;
    return (
      (scenario.invite && vocabulary.stewardship?.simulation?.queue?.judgeEachJob(checked, scenario, vocabulary)) ??
      checked
    );
  };
  const protocols = [...vocabulary.protocols.values()];
  const spoken = protocols.filter(({ isUsed }) => isUsed?.(scenario.sections) !== false);
  // Two protocols may share an invariant.
  const unused = new Set(protocols.flatMap((protocol) => protocol.invariants));
  for (const property of spoken.flatMap((protocol) => protocol.invariants)) unused.delete(property);
  for (const { property, standing } of vocabulary.properties.values()) {
    if (standing === 'invariant' && !unused.has(property)) invariants.push(guarded(property));
  }
  for (const measure of vocabulary.measures.values()) {
    if (measure.measuredBy !== undefined) invariants.push(measuredProperty(measure, measure.measuredBy));
  }
  const modelled = scenario.linearizable && linearizablePropertyOf(vocabulary, scenario.linearizable);
  const scenarioProperties = [modelled, scenario.carry && nothingAroundCarrier(scenario)].filter(
    (one) => one !== undefined,
  );
  const { laws, setting, isLaw } = findLaws(scenario, registry, sections) ?? {};
  scenarioProperties.push(...(laws?.listProperties(setting!).filter(({ name }) => isLaw!(name)) ?? []));
  invariants.push(...scenarioProperties);
  const withheld = findWithheld(vocabulary, sections ?? {});
  const expectations = scenario.expect
    .map((expectation) => judged(expectation, { scenario, vocabulary, withheld }))
    .map(({ property, breaks }) => ({
      property: scenarioProperties.find(({ name }) => name === property.name) ?? guarded(property),
      breaks,
    }));
  const thrownWords = (thrown: unknown): string => `${describeThrown(thrown)}${locateThrown(thrown)}`;
  return {
    invariants,
    expectations,
    faults: declaredFaults(scenario),
    hasWorkload: (scenario.calls?.workloads.length ?? 0) > 0,
    files: filesOfProperties(scenario, vocabulary),
    thrownWords,
  };
}

/** The names of the `always` properties that the `properties` of a scenario's programs export. */
export function programInvariantsOf({ nodes }: ResolvedScenario, { roles }: Registry): string[] {
  const programs = [...roles.values()].filter(({ name, isProgram }) => isProgram === true && name in nodes);
  return [...new Set(programs.flatMap(({ invariants = [] }) => invariants.map(({ name }) => name)))];
}

/** The nodes that no adversary wraps. */
export function honestNodesOf(scenario: ResolvedScenario): JudgedNode[] {
  const { nodes, wrap, faults } = scenario;
  const wrapped = new Set(wrap.flatMap((one) => one.nodes));
  const late = new Set([...lateNodes(faults), ...lateInviteesOf(scenario)]);
  return Object.entries(nodes).flatMap(([role, indices]) =>
    indices
      .map((index) => makeNodeId(role, index))
      .filter((id) => !wrapped.has(id))
      .map((id) => ({ id, role, isLate: late.has(id) })),
  );
}

function ownPropertiesOf({ roles, versions, own, propertyFiles = [] }: Registry): ReadonlySet<Property> {
  const ownRoles = [...roles.values()].filter(({ name, immutable }) => own.has(name) && immutable !== true);
  const parts = [...ownRoles, ...(versions?.values() ?? [])].flatMap((role) => [role, ...role.protocols]);
  return new Set(
    [...parts, ...propertyFiles].flatMap(({ invariants = [], phrases = [] }) => [...invariants, ...phrases]),
  );
}

/** Which role file brings a property, as the scenario names it. */
function filesOfProperties(
  { roles: files }: ResolvedScenario,
  { roles, versions, propertyFiles = [] }: Registry,
): ReadonlyMap<string, string> {
  const found = new Map<string, string>();
  for (const [name, path] of Object.entries(files)) {
    const file = (isProgramPath(path) && programAt(path).properties) || fileOfRole(path);
    const role = roles.get(name) ?? versions?.get(name);
    if (role === undefined) continue;
    for (const { invariants = [], phrases = [] } of [role, ...role.protocols]) {
      for (const property of [...invariants, ...phrases]) found.set(property.name, file);
    }
  }
  for (const { path, invariants, phrases } of propertyFiles) {
    for (const { name } of [...invariants, ...phrases]) found.set(name, path);
  }
  return found;
}

/** The adversaries that wrap nodes, by the names under which their acts count; they are active for the whole run. */
function wrappingIds({ wrap }: ResolvedScenario): string[] {
  return wrap.filter(({ nodes }) => nodes.length > 0).map(({ id }) => id);
}

/** What must show: every fault, and every kind of adversary. */
function declaredFaults(scenario: ResolvedScenario): DeclaredFault[] {
  const wrapped = wrappingIds(scenario).map((id) => ({ id, drawn: false }));
  // Shrinking names frames one by one, and one that is not sent any more must not make a run vacuous.
  return [
    ...wrapped,
    ...scenario.faults.map(({ id, drawn, effect }) => {
      const kind = faultKindOf(effect);
      return { id, drawn: drawn || (kind.fromStart === true && kind.attacker === undefined) };
    }),
  ];
}

type JudgedSetting = {
  readonly scenario: ResolvedScenario;
  readonly vocabulary: Registry;
  readonly withheld: Withheld;
};

function judged(expectation: Expectation, { scenario, vocabulary, withheld }: JudgedSetting): JudgedExpectation {
  if ('phrase' in expectation) {
    const property = present(
      makeReadyProperty(expectation, scenario, vocabulary) ??
        propertyOfPhrase(vocabulary, expectation.phrase, expectation.kind),
      `the expectation "${expectation.phrase}"`,
    );
    return { property, breaks: expectation.kind === 'breaks' };
  }
  const measure = present(
    findMeasure(vocabulary.measures, expectation.measure),
    `the measure "${expectation.measure}"`,
  );
  if (Object.hasOwn(withheld, measure.kind)) {
    return { property: withheldProperty(measure, expectation, withheld[measure.kind]!), breaks: false };
  }
  if (expectation.isAtEnd) {
    const isOfModel = [...vocabulary.measures.values()].some(
      ({ kind, measuredBy }) => kind === measure.kind && measuredBy !== undefined,
    );
    return { property: endProperty(measure, expectation, isOfModel), breaks: false };
  }
  const { scorer } = measure;
  return {
    property: scorer ? scoredProperty(measure, scorer, expectation) : measureProperty(measure, expectation),
    breaks: false,
  };
}
