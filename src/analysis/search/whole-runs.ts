/** Runs scenarios from a cold start to their end, and decides which of their findings are failures of the protocol. */
import type { BasicEffect } from '../../faults/define.ts';
import type { Fault } from '../../faults/faults.ts';
import { failureShape, shapeDepth, shapeText } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import { limits } from '../../kernel/limits.ts';
import type { PropertyKind } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd, type TrialOptions, type TrialRunner } from '../../run/trial.ts';
import { evaluationOptions } from '../../scenario/evaluation-options.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { delayOf } from '../../simulator/steering.ts';
import type { Find } from './types.ts';

export interface WholeRun {
  readonly scenario: ResolvedScenario;
  readonly execution: Execution;
  /** The most severe first. As in a hunt of seeds, a property that stays undecided (`bounded`) is among them. */
  readonly failures: readonly Finding[];
  /** Whether missing the expectation of this name counts in this run. The hunt reports only these as judged. */
  readonly isHeldTo: (property: string) => boolean;
}

export interface Strictness {
  /**
   * Whether bounds on measures, `breaks` and the expected ends of calls count. They are written for the faults of the
   * file and its `chaos`, and not for those of a search.
   */
  readonly isAsWritten: boolean;
}

/** Equal for failures of one property, and for crashes with one message. */
export function causeOf(finding: Finding): string {
  return `${finding.class} ${finding.property} ${failureShape(finding, []).words}`;
}

export class WholeRuns {
  /** The inputs of all its runs. */
  events = 0;
  readonly #trials: TrialRunner;
  readonly #options: TrialOptions;
  /** The properties that hold under any faults. */
  readonly #kinds = new Map<string, PropertyKind>();

  constructor(scenario: ResolvedScenario, trials: TrialRunner, options: TrialOptions) {
    this.#trials = trials;
    this.#options = options;
    const { invariants, expectations } = evaluationOptions(scenario, options.registry);
    for (const { name, kind } of invariants) this.#kinds.set(name, kind);
    for (const [index, { property, breaks }] of expectations.entries()) {
      if (breaks) this.#kinds.delete(property.name);
      else if ('phrase' in scenario.expect[index]!) this.#kinds.set(property.name, property.kind);
    }
  }

  /** A run that fails only to make progress is repeated, with all of the scenario's time after its last fault. */
  async judge(scenario: ResolvedScenario, strictness: Strictness): Promise<WholeRun> {
    const first = await this.#run(scenario, strictness, true);
    const decided = first.failures.filter((finding) => finding.class !== 'bounded');
    const isLate = decided.length > 0 && decided.every((finding) => this.#isOfLiveness(finding));
    return isLate ? this.#run(withMoreTime(scenario), { isAsWritten: false }, true) : first;
  }

  #isOfLiveness({ class: verdict, property }: Finding): boolean {
    return verdict === 'stalled' || (verdict === 'fail' && this.#kinds.get(property) === 'eventually');
  }

  async #run(scenario: ResolvedScenario, { isAsWritten }: Strictness, quick: boolean): Promise<WholeRun> {
    const execution = await this.#trials.execute(scenario, { ...this.#options, quick });
    this.events += execution.events;
    const isHeldTo = (property: string): boolean => isAsWritten || property === '' || this.#kinds.has(property);
    const counts = (finding: Finding): boolean => {
      const { class: verdict, property, at } = finding;
      if (verdict === 'crash' || verdict === 'invalid') return true;
      if (verdict !== 'fail' && verdict !== 'stalled' && verdict !== 'bounded') return false;
      if (!isHeldTo(property)) return false;
      // A deadline that passed while faults were in force says nothing.
      return (
        verdict === 'stalled' ||
        !this.#isOfLiveness(finding) ||
        !scenario.faults.some((fault) => fault.drawn && earliestUs(fault) <= at && at < overUs(fault))
      );
    };
    return { scenario, execution, isHeldTo, failures: trialEnd(execution).findings.filter(counts) };
  }

  /** Repeats a failure with the full trace hash, if possible without the faults that hit nothing. */
  async findOf({ scenario, execution }: WholeRun, cause: string, run: number): Promise<Find> {
    const faults = scenario.faults.filter(({ id, drawn }) => !drawn || execution.summary.faultHits[id] !== 0);
    for (const tried of [{ ...scenario, faults }, scenario]) {
      const again = await this.#run(tried, { isAsWritten: true }, false);
      const finding = again.failures.find((one) => causeOf(one) === cause);
      if (finding !== undefined) return found(again, finding, run);
    }
    const message =
      'a failed run passed when it was repeated: look for state that is kept between runs, with orrery run --twice';
    const finding: Finding = { class: 'nondeterministic', property: '', at: 0, node: '', event: 0, message, facts: [] };
    return found({ scenario, execution }, finding, run);
  }
}

function found({ scenario, execution }: Pick<WholeRun, 'scenario' | 'execution'>, finding: Finding, run: number): Find {
  const shape = shapeText(failureShape(finding, execution.ancestors(finding.event, shapeDepth)));
  return { scenario, verdict: finding.class, finding, shape, trace: execution.hashes.trace, run };
}

const earliestUs = ({ trigger }: Fault): Micros => (trigger.kind === 'time' ? trigger.atUs : 0);

/** By when a fault is over. */
function overUs(fault: Fault): Micros {
  const { trigger } = fault;
  const { forUs = 0, restartAfterUs = 0 }: BasicEffect = fault.effect;
  const beginUs = trigger.kind === 'time' ? trigger.atUs : (trigger.beforeUs ?? 0) + trigger.offsetUs;
  return beginUs + forUs + restartAfterUs + delayOf(fault);
}

const healedUs = ({ faults }: ResolvedScenario): Micros =>
  Math.max(0, ...faults.filter(({ drawn }) => drawn).map(overUs));

function withMoreTime(scenario: ResolvedScenario): ResolvedScenario {
  const later = (atUs: Micros): Micros => Math.min(limits.virtualTimeUsMax, atUs + healedUs(scenario));
  const { calls } = scenario;
  const workloads = calls?.workloads.map((load) =>
    load.untilUs === undefined ? load : { ...load, untilUs: later(load.untilUs) },
  );
  return {
    ...scenario,
    eventsMax: Math.min(limits.eventsPerRunMax, 2 * scenario.eventsMax),
    virtualTimeMaxUs: later(scenario.virtualTimeMaxUs),
    ...(calls && workloads && { calls: { ...calls, workloads } }),
  };
}
