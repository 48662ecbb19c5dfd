/**
 * Keeps shrinking from producing a scenario that correct code would fail too.
 *
 * Any protocol stalls without its server, and many lose data when all nodes are down at once. The fixed code is not at
 * hand, so a smaller scenario is compared with the failing scenario. Its *calm* run, which has no faults, serves as a
 * substitute for a run of correct code.
 */
import { isOverAtOnce, selectionsOf } from '../../faults/effects.ts';
import type { Fault } from '../../faults/faults.ts';
import { faultKindOf } from '../../faults/registry.ts';
import { builtInInvariants } from '../../judge/built-in-invariants.ts';
import { runEndedKind } from '../../judge/measures.ts';
import type { Finding } from '../../judge/verdict.ts';
import { parseNodeId } from '../../kernel/ids.ts';
import type { Property } from '../../kernel/properties.ts';
import { microsPerSecond, type Micros } from '../../kernel/time.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd } from '../../run/trial.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import { linearizablePhrase } from '../../scenario/properties/linearizable.ts';
import type { Registry } from '../../scenario/registry.ts';
import { withoutAttackers, type ResolvedScenario } from '../../scenario/resolved.ts';
import { listFaultSpans, QuietTimes } from './quiet-times.ts';
import type { RunNotes } from './run-notes.ts';
import { earliestOf, familyOf, leastSpanUs, lengthOf, momentsOf, startOf } from './spans.ts';

/** A run of a scenario, and its most severe finding. */
export interface FailingRun {
  readonly scenario: ResolvedScenario;
  readonly execution: Execution;
  readonly finding: Finding;
  readonly notes: RunNotes;
}

/** The scenario without faults, adversaries and random hits on frames. */
export function calmed(original: ResolvedScenario): ResolvedScenario {
  const { buggify: _, ...scenario } = original;
  const network = { ...scenario.weather.network, loss: 0, duplicate: 0, reorder: 0, corrupt: 0 };
  return {
    ...scenario,
    faults: [],
    reseed: [],
    wrap: withoutAttackers(scenario.wrap),
    weather: { ...scenario.weather, network },
  };
}

/** Makes the scenario of a control run, which lacks something that a failure may need. */
export type Control = (scenario: ResolvedScenario) => ResolvedScenario;

/**
 * The two controls: a scenario without its list of faults, and without any disturbance. Reseeds stay, because they only
 * change draws.
 */
export const controls: readonly Control[] = [
  (scenario) => ({ ...scenario, faults: [] }),
  (scenario) => ({ ...calmed(scenario), reseed: scenario.reseed }),
];

function propertiesOf(scenario: ResolvedScenario, registry: Registry): Property[] {
  const { expectations, invariants } = evaluationOptions(scenario, registry);
  return [...expectations.map(({ property }) => property), ...invariants];
}

/**
 * Whether a run fails because something has not happened in time. Correct code also fails that way if it gets too
 * little time.
 */
export function isLack({ scenario, finding, execution }: FailingRun, registry: Registry): boolean {
  if (finding.class === 'crash' || finding.timeline !== undefined) return false;
  if (finding.node === '' && finding.at >= execution.virtualUs) return true;
  const { kind = 'always' } = propertiesOf(scenario, registry).find(({ name }) => name === finding.property) ?? {};
  return finding.class !== 'fail' || kind !== 'always';
}

/** Whether a run passes only if its nodes finish, or something else happens before its end. */
export function awaitsProgress(scenario: ResolvedScenario, registry: Registry): boolean {
  if (Object.keys(scenario.nodes).some((role) => registry.roles.get(role)?.concludes === true)) return true;
  return propertiesOf(scenario, registry).some((property) => {
    if (builtInInvariants.includes(property) || property.name === linearizablePhrase(registry)) return false;
    return property.kind === 'eventually' || property.watches.includes(runEndedKind);
  });
}

/** When the last fault of a run ended, or its last written call was made. */
export function lastChangeOf({ scenario, notes }: Pick<FailingRun, 'scenario' | 'notes'>): Micros {
  const ends = scenario.faults.map((fault) => {
    const startUs = startOf(fault) ?? notes.firstHits.get(fault.id) ?? 0;
    return startUs + (lengthOf(fault) ?? 0);
  });
  return Math.max(momentsOf(scenario).at(-1)!, ...ends);
}

/** The ids of the nodes that a fault names, or the role where it selects by state. */
const targetsOf = ({ effect }: Fault): readonly string[] =>
  selectionsOf(effect).flatMap((who) => (who.kind === 'nodes' ? who.nodes : [who.role]));

/** The targets of the faults that nothing ends, each with the family of its fault. */
function listUnhealed({ faults }: ResolvedScenario): { family: string; target: string }[] {
  const revivals = faults.filter(({ effect }) => effect.kind === 'restart' || effect.kind === 'join');
  const isRevived = (target: string, { trigger }: Fault): boolean =>
    revivals.some(
      (revival) => targetsOf(revival).includes(target) && (startOf(revival) ?? Infinity) >= earliestOf(trigger),
    );

  return faults.flatMap((fault) => {
    const stopsNodes = faultKindOf(fault.effect).lasts === 'restart';
    if (lengthOf(fault) !== undefined || (!stopsNodes && isOverAtOnce(fault.effect))) return [];
    const targets = targetsOf(fault).filter((target) => !stopsNodes || !isRevived(target, fault));
    return targets.map((target) => ({ family: familyOf(fault), target }));
  });
}

/**
 * A node still counts as down for a while after its restart, since it may have to recover. Each of these durations is
 * checked.
 */
const recoveriesUs = [0, microsPerSecond];

/** For each of `recoveriesUs`, counts the most nodes that were down, or within that time of their restart, at once. */
function downAtOnce({ faults }: ResolvedScenario, { firstHits }: RunNotes): number[] {
  const outages = faults.flatMap((fault) => {
    const fromUs = firstHits.get(fault.id);
    if (fromUs === undefined || faultKindOf(fault.effect).lasts !== 'restart') return [];
    return [{ fromUs, toUs: fromUs + (lengthOf(fault) ?? Infinity), nodes: targetsOf(fault) }];
  });
  const downAt = (atUs: Micros, recoveryUs: Micros): number => {
    const active = outages.filter(({ fromUs, toUs }) => fromUs <= atUs && atUs <= toUs + recoveryUs);
    return new Set(active.flatMap(({ nodes }) => nodes)).size;
  };
  return recoveriesUs.map((recoveryUs) => Math.max(0, ...outages.map(({ fromUs }) => downAt(fromUs, recoveryUs))));
}

/** How far a fault on a single frame reaches into the time for settling. `heal` ends all other faults. */
function measureOverrunUs({ faults, calls }: ResolvedScenario, notes: RunNotes): Micros {
  const spans = listFaultSpans(faults, notes).filter(({ family }) => family === 'frame');
  return Math.max(0, ...spans.map(({ toUs }) => toUs - (calls?.ending?.healAtUs ?? Infinity)));
}

const hasAnswer = ({ calls, ends }: RunNotes): boolean => calls.some(({ id }) => ends.get(id)?.outcome === 'answered');

/** Whether one of the other findings has the same class and property. */
export const isAmong = (finding: Finding, others: readonly Finding[]): boolean =>
  others.some((other) => other.class === finding.class && other.property === finding.property);

export class Fairness {
  readonly isLack: boolean;
  readonly #failing: FailingRun;
  readonly #calmFindings: readonly Finding[];
  readonly #quietTimes: QuietTimes;
  readonly #downAtOnce: readonly number[];

  /** `calm` are the findings of the failing scenario's calm run. */
  constructor(failing: FailingRun, calm: readonly Finding[], registry: Registry) {
    this.#failing = failing;
    this.#calmFindings = calm;
    this.isLack = isLack(failing, registry);
    this.#quietTimes = new QuietTimes(failing.scenario, failing.notes);
    this.#downAtOnce = downAtOnce(failing.scenario, failing.notes);
  }

  /** Whether a scenario is worth a run. */
  admits(scenario: ResolvedScenario): boolean {
    return scenario.faults.every((fault) => this.#isShortEnough(fault)) && this.#keepsEnough(scenario);
  }

  /**
   * Whether a fault lasts no longer than similar faults of the failing run. A protocol may assume a bound on pauses and
   * outages, and the failing run is the only evidence of that bound.
   */
  #isShortEnough(fault: Fault): boolean {
    const isLink = fault.effect.kind === 'link';
    const similarFaults = this.#failing.scenario.faults.filter(
      (other) => isLink || familyOf(other) === familyOf(fault),
    );
    const harmlessUs = isLink ? microsPerSecond : leastSpanUs;
    return (lengthOf(fault) ?? 0) <= Math.max(harmlessUs, ...similarFaults.map((other) => lengthOf(other) ?? 0));
  }

  /** Whether a scenario keeps the nodes and restarts that correct code may need. No run could show their lack. */
  #keepsEnough(scenario: ResolvedScenario): boolean {
    const { scenario: original, finding } = this.#failing;
    const unhealed = listUnhealed(scenario);
    const unhealedBefore = new Set(listUnhealed(original).map(({ family, target }) => `${family} ${target}`));
    if (unhealed.some(({ family, target }) => !unhealedBefore.has(`${family} ${target}`))) return false;

    const roles = Object.keys(original.nodes);
    if (!this.isLack) {
      const showsProgress = this.#calmFindings.every(
        (calmFinding) => calmFinding.class !== 'crash' && calmFinding.class !== 'stalled',
      );
      return showsProgress || roles.every((role) => role in scenario.nodes);
    }
    const weakened = [
      ...unhealed.map(({ target }) => parseNodeId(target)?.role ?? target),
      ...scenario.wrap.map(({ role }) => role),
    ];
    const rolesToKeepWhole = isAmong(finding, this.#calmFindings) ? roles : weakened;
    return rolesToKeepWhole.every((role) => scenario.nodes[role]?.length === original.nodes[role]?.length);
  }

  /** Whether no more nodes were down at once than in the failing run, and the system had as much time. */
  isNoHarsher(scenario: ResolvedScenario, notes: RunNotes): boolean {
    // With `finally`, the time to settle follows the last fault or call, whenever that is.
    const hasFixedEnd = this.isLack && scenario.calls?.ending === undefined;
    if (hasFixedEnd && momentsOf(scenario).at(-1)! > lastChangeOf(this.#failing)) return false;
    if (measureOverrunUs(scenario, notes) > measureOverrunUs(this.#failing.scenario, this.#failing.notes)) return false;
    // A workload without an answer makes a run vacuous.
    if (scenario.calls?.workloads.length && hasAnswer(this.#failing.notes) && !hasAnswer(notes)) return false;
    if (!this.#quietTimes.areKept(scenario, notes)) return false;
    return downAtOnce(scenario, notes).every((nodes, place) => nodes <= this.#downAtOnce[place]!);
  }

  /**
   * Whether a smaller scenario's run and its calm run have no new stalls or findings, compared with the failing
   * scenario's runs.
   */
  losesNothing(findings: readonly Finding[], calm: readonly Finding[]): boolean {
    const { execution, finding } = this.#failing;
    const before = trialEnd(execution).findings;
    if (findings.some((newFinding) => newFinding.class === 'stalled' && !isAmong(newFinding, before))) return false;
    // `Trials.controls` decide whether a violation may need no fault. A crash would hide what else the calm run lacks.
    const allowed = this.isLack || finding.class === 'crash' ? this.#calmFindings : [...this.#calmFindings, finding];
    // With a drawn fault, a `sometimes` need not hold. Any other vacuous result would remain once the bug is fixed.
    const isExcused = (calmFinding: Finding): boolean =>
      calmFinding.class === 'vacuous' && calmFinding.property in execution.summary.sometimes;
    return calm.every((calmFinding) => isExcused(calmFinding) || isAmong(calmFinding, allowed));
  }
}
