/**
 * The baseline run with which a hunt begins, if its scenario has a learner (run/baseline.ts).
 *
 * What is learned becomes overrides, so every process, queue and printed command has it, and none makes this run again.
 */
import type { BaselineLearner, ObservedBaseline } from '../../authoring/actors/baseline-learner.ts';
import { SectionRefused } from '../../authoring/protocols/define.ts';
import { startBackends } from '../../compute/backends.ts';
import type { Finding } from '../../judge/verdict.ts';
import type { Observation } from '../../kernel/properties.ts';
import { createAbort, RunAborted } from '../../kernel/verdicts/aborts.ts';
import { maskText } from '../../platform/masking.ts';
import { baselineOf, haveSameModel, LearnerWatch, listOtherBaselines, listOverrides } from '../../run/baseline.ts';
import type { Execution } from '../../run/execute.ts';
import type { RunProgress } from '../../run/result.ts';
import { trialEnd, TrialRunner } from '../../run/trial.ts';
import { abortedFigures } from '../processes/lost.ts';
import { figuresOf } from '../processes/make-run.ts';
import { sortFindings } from '../results/known-failures.ts';
import type { Planned } from './plan.ts';

/** How a hunt makes its baseline runs. */
export interface BaselineOptions {
  /** The wall time after which one is aborted. */
  readonly secondsMax: number;
  readonly signal: AbortSignal;
  readonly tell: (sentence: string) => void;
  readonly onProgress: (progress: RunProgress) => void;
}

/** A scenario that has a learner. */
export interface BaselineSubject {
  readonly learner: BaselineLearner;
  readonly isWritten: (path: string) => boolean;
  /** Plans the scenario with further overrides, and with the time limits that suit a run of `wallSeconds`. */
  readonly plan: (overrides: readonly string[], wallSeconds?: number) => Promise<Planned>;
}

const adjustmentsMax = 2;

/** The overrides that make a printed command repeat the baseline run. */
const faultlessOverrides = { faults: 'faults=[]', wrap: 'wrap={}' };

/** Makes the baseline run, and plans the scenario with what it has shown. */
export async function planFromBaseline(subject: BaselineSubject, options: BaselineOptions): Promise<Planned> {
  await startBackends();
  try {
    return await runAndLearn(subject, options, []);
  } catch (error) {
    // Each run of the hunt reports a refused section.
    if (error instanceof SectionRefused) return await subject.plan([], 0);
    if (!(error instanceof RunAborted)) throw error;
    const abort = { ...error.abort, message: maskText(error.abort.message) };
    const faultless = await planWithoutFaults(subject, []);
    return { ...faultless, scenario: { ...faultless.scenario, failedBaseline: abortedFigures(abort, 0) } };
  }
}

function planWithoutFaults({ plan, isWritten }: BaselineSubject, overrides: readonly string[]): Promise<Planned> {
  const removals = Object.entries(faultlessOverrides).flatMap(([key, override]) => (isWritten(key) ? [override] : []));
  return plan([...overrides, 'chaos=false', ...removals]);
}

async function runAndLearn(
  subject: BaselineSubject,
  options: BaselineOptions,
  adjusted: readonly string[],
  adjustments = 0,
): Promise<Planned> {
  const { learner, isWritten, plan } = subject;
  const own = [...adjusted, ...listOverrides(learner.settings, isWritten)];
  const planned = await plan(own);
  options.tell(`Running ${planned.scenario.name} without faults, to learn from it.`);
  const { execution, run } = await observeBaseline(planned, subject, options);
  if (options.signal.aborted) return plan([], 0);

  const adjustment = adjustments < adjustmentsMax ? learner.adjust?.(run) : undefined;
  if (adjustment !== undefined) {
    for (const note of adjustment.notes) options.tell(note);
    return runAndLearn(subject, options, listOverrides(adjustment.settings, isWritten), adjustments + 1);
  }

  const lesson = learner.learn(run);
  if (lesson === 'failed') {
    const faultless = await planWithoutFaults(subject, own);
    const failedBaseline = { ...figuresOf(faultless.subject.scenario, execution, [], [], true), intent: {} };
    const baselineFinding = listUnknownFindings(planned, execution)[0]!;
    return { ...faultless, scenario: { ...faultless.scenario, failedBaseline }, baselineFinding };
  }

  const { wallSeconds } = execution;
  const { rounds = [] } = lesson;
  const criteria = listOverrides(lesson.criteria, isWritten);
  const learned = await plan([...adjusted, ...listOverrides(lesson.settings, isWritten), ...criteria], wallSeconds);
  for (const note of [`It took ${wallSeconds.toFixed(1)} s.`, ...lesson.notes]) options.tell(note);
  return { ...learned, scenario: { ...learned.scenario, baseline: { wallSeconds, rounds, criteria } } };
}

/** A known failure does not end a hunt, even if it needs no fault. */
function listUnknownFindings({ scenario: { knownFailures = [] } }: Planned, execution: Execution): readonly Finding[] {
  return sortFindings(trialEnd(execution).findings, knownFailures, execution.evidence.expectations).others;
}

/** Throws `RunAborted` and `SectionRefused`. */
async function observeBaseline(
  planned: Planned,
  { learner, isWritten }: BaselineSubject,
  { secondsMax, signal: interrupted, onProgress }: BaselineOptions,
): Promise<{ execution: Execution; run: ObservedBaseline }> {
  const { scenario, registry, files } = planned.subject;
  const watch = new LearnerWatch(learner);
  const timeout = AbortSignal.timeout(Math.ceil(secondsMax * 1_000));
  const signal = AbortSignal.any([interrupted, timeout]);
  const options = { registry, files, watch, signal, onProgress };
  const trials = new TrialRunner();
  const execution = await trials.execute(baselineOf(scenario), options);
  if (timeout.aborted) throw new RunAborted(createAbort('slowRun', `the run took more than ${secondsMax} s`));

  const otherRuns: Observation[][] = [];
  for (const other of listOtherBaselines(scenario, learner)) {
    const otherWatch = new LearnerWatch(learner);
    const inTime = AbortSignal.any([interrupted, AbortSignal.timeout(Math.ceil(secondsMax * 1_000))]);
    const again = await trials.execute(other, { registry, files, signal: inTime, watch: otherWatch, quick: true });
    otherRuns.push(otherWatch.observations);
    if (haveSameModel(execution, again)) break;
  }

  const { sections, virtualTimeMaxUs, expect } = scenario;
  const meantToBreak = new Set(expect.flatMap((line) => (line.kind === 'breaks' ? [line.phrase] : [])));
  const failed = listUnknownFindings(planned, execution)
    .filter((finding) => finding.class !== 'vacuous' && !meantToBreak.has(finding.property))
    .map(({ property }) => property);
  const { observations } = watch;
  const { virtualUs } = execution;
  const run = { observations, otherRuns, sections, isWritten, failed, virtualUs, virtualTimeMaxUs };
  return { execution, run };
}
