/** Runs scenarios from a cold start to their end, and decides which of their findings are failures of the protocol. */
import { isFinalCall } from '../../faults/calls/plan.ts';
import { failureShape, shapeDepth, shapeText } from '../../judge/failure-shape.ts';
import type { Finding } from '../../judge/verdict.ts';
import { present } from '../../kernel/assert.ts';
import { limits } from '../../kernel/limits.ts';
import type { PropertyKind } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { maskFinding } from '../../platform/masking.ts';
import type { Execution } from '../../run/execute.ts';
import { trialEnd, type TrialOptions, type TrialRunner } from '../../run/trial.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { CallLog, controlsOf, hasExpectedCalls, withCallPostponed } from './expected-calls.ts';
import { healedUs, isDisturbed } from './fault-spans.ts';
import type { Find } from './types.ts';

/** A run from a cold start to the scenario's end, with its judgement. */
export interface WholeRun {
  readonly scenario: ResolvedScenario;
  readonly execution: Execution;
  /**
   * The findings that count as failures, the most severe first. As in a hunt of seeds, an undecided property
   * (`bounded`) is one.
   */
  readonly failures: readonly Finding[];
  /** Whether missing the expectation of this name counts in this run. The hunt reports only these as judged. */
  readonly isHeldTo: (property: string) => boolean;
}

type LoggedRun = WholeRun & { readonly log: CallLog };

/** Which expectations a run must meet. Some hold only under the faults for which the scenario was written. */
export interface Strictness {
  /**
   * Whether the run has only the faults of the file and its `chaos`. Bounds on measures and `breaks` count only then,
   * and so does the `expect` of a call that a drawn fault has disturbed.
   */
  readonly isAsWritten: boolean;
  /**
   * The end of the file's own `chaos`. A call after this time is not postponed, since its author chose the time to
   * recover.
   */
  readonly calmFromUs?: Micros;
}

/** Equal for failures of one property, and for crashes with one message. */
export function causeOf(finding: Finding): string {
  return `${finding.class} ${finding.property} ${failureShape(maskFinding(finding), []).words}`;
}

/**
 * Makes the cold runs of one search, and the control runs that tell a bug from an effect of the faults.
 *
 * For example, a scenario calls `put` and then `get`, and expects the value back. The search draws a crash, and the
 * `get` returns nothing. That counts as a failure only if all of these hold:
 * - No drawn fault was active during the `get`.
 * - The `get` succeeds in every control run, which repeats the calls without the crash. If the `put` got no answer, one
 *   of them omits it. The `get` fails there too, and so the miss is excused.
 * - The `get` still fails when it is postponed, so that the system has had time to recover.
 */
export class WholeRuns {
  /** The number of inputs that nodes have handled in all these runs. */
  events = 0;
  readonly #trials: TrialRunner;
  readonly #options: TrialOptions;
  readonly #kinds = new Map<string, PropertyKind>();
  /** The bounds on measures other than `atEnd`, and the properties under `breaks`. */
  readonly #onlyAsWritten = new Set<string>();
  /**
   * The properties that are judged after the system has settled. Such a finding may carry the time of its cause, so it
   * counts even if a drawn fault was active at that time.
   */
  readonly #finalChecks = new Set<string>();

  constructor(scenario: ResolvedScenario, trials: TrialRunner, options: TrialOptions) {
    this.#trials = trials;
    this.#options = options;
    const { invariants, expectations } = evaluationOptions(scenario, options.registry);
    for (const { name, kind } of invariants) this.#kinds.set(name, kind);
    for (const [index, { property, breaks }] of expectations.entries()) {
      const line = scenario.expect[index]!;
      const isAtEnd = 'measure' in line && line.isAtEnd === true;
      if (isAtEnd || property.watches.includes('world-settled')) this.#finalChecks.add(property.name);
      if (breaks) this.#kinds.delete(property.name);
      if (breaks || ('measure' in line && !isAtEnd)) this.#onlyAsWritten.add(property.name);
      else this.#kinds.set(property.name, property.kind);
    }
  }

  /**
   * Runs a scenario and judges it. If only liveness fails, the run is repeated with more time, because the faults may
   * just have delayed it.
   */
  async judge(scenario: ResolvedScenario, strictness: Strictness): Promise<WholeRun> {
    const first = await this.#runWithControls(scenario, strictness);
    // `bounded` means that the run ended before the property was decided. Unless that property is one of liveness, the
    // finding neither asks for more time nor speaks against it.
    const relevant = first.failures.filter((finding) => finding.class !== 'bounded' || this.#isOfLiveness(finding));
    const isLate = relevant.length > 0 && relevant.every((finding) => this.#isOfLiveness(finding));
    return isLate ? this.#runWithControls(withMoreTime(first.scenario), { ...strictness, isAsWritten: false }) : first;
  }

  /** False for bounds on measures other than `atEnd`, and for properties under `breaks`. */
  readonly holdsUnderAnyFaults = (property: string): boolean => !this.#onlyAsWritten.has(property);

  #isOfLiveness({ class: verdict, property }: Finding): boolean {
    return verdict === 'stalled' || (verdict !== 'crash' && this.#kinds.get(property) === 'eventually');
  }

  /**
   * Runs a scenario. Of the calls that missed their `expect`, only the first that the search's faults do not explain
   * counts as a failure.
   */
  async #runWithControls(scenario: ResolvedScenario, strictness: Strictness): Promise<WholeRun> {
    const run = await this.#run(scenario, strictness);
    if (strictness.isAsWritten) return run;

    for (const property of new Set(run.failures.map((finding) => finding.property))) {
      const call = run.log.callOf(property);
      if (call === undefined || (await this.#isExcused(run, property))) continue;
      // A final call, or one after the file's own chaos, has had the time to recover that its author chose.
      if (isFinalCall(call.line) || call.fromUs >= (strictness.calmFromUs ?? Infinity)) {
        return dropMissedCalls(run, { except: property });
      }

      // The postponed run lacks the later faults, so it would hide a violation of safety that those faults have caused.
      if (dropMissedCalls(run).failures.some((finding) => !this.#isOfLiveness(finding))) break;
      const later = await this.#run(withCallPostponed(scenario, call), strictness);
      if (hasFailed(later, property) && !(await this.#isExcused(later, property))) {
        return dropMissedCalls(later, { except: property });
      }
    }
    return dropMissedCalls(run);
  }

  /** Whether a call that missed its `expect` was made during a drawn fault, or misses it in a control run too. */
  async #isExcused({ scenario, log }: LoggedRun, property: string): Promise<boolean> {
    const call = present(log.callOf(property), 'the call that has missed its expectation');
    if (isDisturbed(scenario, call.fromUs, call.toUs)) return true;
    for (const control of controlsOf(scenario, log, call)) {
      if (hasFailed(await this.#run(control, { isAsWritten: false }), property)) return true;
    }
    return false;
  }

  /** Makes one run. A `quick` run has only a fingerprint of its trace, where a find needs the full hash. */
  async #run(scenario: ResolvedScenario, { isAsWritten }: Strictness, { quick = true } = {}): Promise<LoggedRun> {
    const log = new CallLog();
    const logOption = !isAsWritten && hasExpectedCalls(scenario) && { watch: log };
    const execution = await this.#trials.execute(scenario, { ...this.#options, ...logOption, quick });
    this.events += execution.events;

    const isHeldTo = (property: string): boolean => isAsWritten || this.holdsUnderAnyFaults(property);
    const counts = (finding: Finding): boolean => {
      const { class: verdict, property, at } = finding;
      if (verdict === 'crash' || verdict === 'invalid') return true;
      if (verdict !== 'fail' && verdict !== 'stalled' && verdict !== 'bounded') return false;
      if (!isHeldTo(property)) return false;
      if (this.#finalChecks.has(property)) return true;
      // A deadline that passed while drawn faults were active is no evidence of a bug.
      return verdict === 'stalled' || !this.#isOfLiveness(finding) || !isDisturbed(scenario, at, at);
    };
    return { scenario, execution, log, isHeldTo, failures: trialEnd(execution).findings.filter(counts) };
  }

  /** Repeats a failure with the full trace hash, if possible without the faults that hit nothing. */
  async findOf({ scenario, execution }: WholeRun, cause: string, run: number): Promise<Find> {
    const faults = scenario.faults.filter(({ id, drawn }) => !drawn || execution.summary.faultHits[id] !== 0);
    for (const tried of [{ ...scenario, faults }, scenario]) {
      // `isAsWritten` lets every expectation count, since `cause` already says which failure is sought.
      const again = await this.#run(tried, { isAsWritten: true }, { quick: false });
      const finding = again.failures.find((one) => causeOf(one) === cause);
      if (finding !== undefined) return createFind(again, finding, run);
    }
    const message =
      'a failed run passed when it was repeated: look for state that is kept between runs, with orrery run --twice';
    const finding: Finding = { class: 'nondeterministic', property: '', at: 0, node: '', event: 0, message, facts: [] };
    return createFind({ scenario, execution }, finding, run);
  }
}

/** Removes the failures of calls that missed their `expect`. That of the property `except` stays. */
function dropMissedCalls(run: LoggedRun, { except }: { readonly except?: string } = {}): WholeRun {
  const failures = run.failures.filter(({ property }) => property === except || run.log.callOf(property) === undefined);
  return { ...run, failures };
}

function createFind(
  { scenario, execution }: Pick<WholeRun, 'scenario' | 'execution'>,
  finding: Finding,
  run: number,
): Find {
  const shape = shapeText(failureShape(finding, execution.ancestors(finding.event, shapeDepth)));
  return { scenario, verdict: finding.class, finding, shape, trace: execution.hashes.trace, run };
}

const hasFailed = ({ failures }: WholeRun, property: string): boolean =>
  failures.some((finding) => finding.property === property);

/** Adds the time that the drawn faults have taken: to `finally.settle` if there is one, and else to the workloads. */
function withMoreTime(scenario: ResolvedScenario): ResolvedScenario {
  const later = (atUs: Micros): Micros => Math.min(limits.virtualTimeUsMax, atUs + healedUs(scenario));
  const { calls, virtualTimeMaxUs } = scenario;
  const eventsMax = Math.min(limits.eventsPerRunMax, 2 * scenario.eventsMax);
  const longer = { ...scenario, eventsMax, virtualTimeMaxUs: later(virtualTimeMaxUs) };
  if (calls === undefined) return longer;

  if (calls.ending !== undefined) {
    const ending = { ...calls.ending, settleUs: later(calls.ending.settleUs) };
    // The limit of time grows twice: once for the longer settling, and once because the expectation `recovers` may
    // then watch for as long again.
    return { ...longer, calls: { ...calls, ending }, virtualTimeMaxUs: later(longer.virtualTimeMaxUs) };
  }
  const workloads = calls.workloads.map((load) =>
    load.untilUs === undefined ? load : { ...load, untilUs: later(load.untilUs) },
  );
  return { ...longer, calls: { ...calls, workloads } };
}
