/**
 * Explains why a scenario's run failed: executes it again and computes the causal slice and the story of the failure.
 *
 * The execution finds the failure, keeps each step with its direct cause (step-log.ts), and keeps the details of the
 * steps that are predicted to matter (focus.ts). Only if the prediction was wrong does a second execution collect the
 * details; it ends right after the failure. Programs are always followed in such a second one. Memory is bounded:
 * 4,194,304 steps in the step log, 100,000 details and 50,000 disrupted frames, the newest of each.
 */
import { isDeepStrictEqual } from 'node:util';
import type { FailureShape } from '../../judge/failure-shape.ts';
import { measureWords } from '../../judge/measures.ts';
import type { Finding, VerdictClass } from '../../judge/verdict.ts';
import { makeNodeId, parseNodeId, type NodeId } from '../../kernel/ids.ts';
import type { Property } from '../../kernel/properties.ts';
import type { Micros } from '../../kernel/time.ts';
import { judgeNotePrefix } from '../../kernel/verdicts/notes.ts';
import { isWorldKind } from '../../kernel/verdicts/world-kinds.ts';
import { Traffic } from '../../programs/wire/traffic.ts';
import { startAttackWatch } from '../../run/attack-watch.ts';
import { bothWitnesses } from '../../run/both-witnesses.ts';
import type { RunProgress } from '../../run/result.ts';
import { trialEnd, type TrialOptions, type TrialRunner } from '../../run/trial.ts';
import type { RunMerges } from '../../scenario/merge-watch.ts';
import { nearestWord } from '../../scenario/nearest-word.ts';
import { programNodesOf } from '../../scenario/programs/program-roles.ts';
import { maskerOfScenario } from '../../scenario/programs/program-secrets.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { Witness } from '../../simulator/watching/recorder.ts';
import type { ContentsTable } from '../results/contents-table.ts';
import { CallWatch, type CallMoment } from './call-watch.ts';
import { causalPast } from './causal-past.ts';
import { causalSliceOf, type CausalSlice, type SliceOptions } from './causal-slice.ts';
import { ContentsComparison } from './contents/compare.ts';
import { focusOf, isRecoveryFinding, predictedFocus, type Focus } from './focus.ts';
import { maskWitness } from './masked-witness.ts';
import { needsOf, type FaultNeed, type Needs, type Reruns } from './needed-faults.ts';
import { StandstillWatch, type Standstill } from './standstill.ts';
import { StepDetails } from './step-details.ts';
import { StepLog } from './step-log.ts';
import { keyFieldsOf } from './step-words.ts';
import { FaultWatch } from './story/fault-watch.ts';
import { rankOf } from './story/moments.ts';
import { Narration } from './story/narration.ts';
import { followPrograms, type FollowedPrograms } from './story/program-watch.ts';
import { StepWatch, windowRecords } from './story/step-watch.ts';
import { buildStory, type Story } from './story/story.ts';

export interface WhyRequest {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly trials: TrialRunner;
  /** The folder of the same run and its findings, which can avoid a second execution. */
  readonly stored?: { readonly folder: string; readonly findings: readonly Finding[] } | undefined;
  /** The property whose violation is explained; by default, the most severe finding. */
  readonly property?: string;
  /** A chain is cut off after this many consecutive direct causes that share no key with the failure. */
  readonly depth: number;
  readonly signal: AbortSignal;
  /** Allows the runs that test which faults are needed. */
  readonly reruns?: Reruns | undefined;
  /** Whether the merges of a run under attack are measured. */
  readonly measuresMerges?: boolean;
  /** Called with the progress of each execution. */
  readonly onProgress?: (run: 'first' | 'second', progress: RunProgress) => void;
}

/** Why a run failed. */
export interface Explanation {
  readonly verdict: VerdictClass;
  readonly finding: Finding;
  /** The failure's shape where the finding is the most severe of its run, else null. */
  readonly shape: FailureShape | null;
  /** Whether the finding is that a measure missed its bound. */
  readonly isOfBound: boolean;
  readonly trace: string;
  /** Steps in the causal past of the facts. */
  readonly ancestors: number;
  /** The number of early steps that the step log has dropped. */
  readonly forgotten: number;
  readonly facts: readonly number[];
  /** The kinds of observations that the property watches. */
  readonly watches: ReadonlySet<string>;
  readonly cut: CausalSlice;
  /** The calls that matter, if there are any. */
  readonly calls?: readonly CallMoment[];
  /** Present where the failure is that something did not happen. */
  readonly standstill: Standstill | null;
  readonly needs: Needs;
  readonly story: Story;
  /** Present if the finding is a broken law: what its model consists of, beside the model without faults. */
  readonly contents?: ContentsTable;
  /** Present if the run is under attack, and the request has asked for it. */
  readonly merges?: RunMerges | undefined;
  /** In a long run, values are followed only from this time on; otherwise 0. */
  readonly followedFrom: Micros;
}

export type WhyAnswer =
  | { readonly kind: 'told'; readonly explanation: Explanation }
  /** There is nothing to explain; the message says why, as a sentence without a full stop. */
  | { readonly kind: 'nothing'; readonly message: string; readonly trace: string; readonly merges?: RunMerges }
  | { readonly kind: 'interrupted' };

/** Explains the failure of a run. */
export async function explain(request: WhyRequest): Promise<WhyAnswer> {
  const { scenario, registry, files, trials, signal, stored, property } = request;
  const expected = chooseFinding(stored?.findings ?? [], property);
  const predicted =
    stored === undefined || typeof expected === 'string' ? null : predictedFocus(stored.folder, expected);
  const keyFields = keyFieldsOf(registry);
  const programs = programNodesOf(scenario);
  const traffic = programs.size > 0 ? new Traffic(maskerOfScenario(scenario)) : undefined;
  const seen = {
    traffic,
    log: new StepLog(),
    details: new StepDetails(predicted, keyFields),
    watch: new StandstillWatch(keyFields, programs, traffic),
    calls: new CallWatch(),
    hits: new FaultWatch(),
    narration: Narration.of(scenario, registry),
    steps: new StepWatch(windowStart(predicted?.facts.at(-1) ?? 0), keyFields),
  };
  const comparison = ContentsComparison.of(request);
  const execution = await trials.execute(scenario, {
    registry,
    files,
    signal,
    witness: maskWitness(omitLawNotes(bothWitnesses(witnessOf(seen), witnessOfSteps(seen.steps))), programs, traffic),
    ...(comparison && { watch: comparison }),
    mergeWatch: request.measuresMerges === true ? await startAttackWatch(scenario, registry) : undefined,
    ...progressOf(request, 'first'),
  });
  if (signal.aborted) return { kind: 'interrupted' };
  const { verdict, findings, shape } = trialEnd(execution);
  const { trace } = execution.hashes;
  const merges = execution.merges && { merges: execution.merges };
  const finding = chooseFinding(findings, property);
  if (typeof finding === 'string') return { kind: 'nothing', message: finding, trace, ...merges };
  const focus = focusOf(seen.log, seen.calls.anchorFailedCalls(finding, seen.log));
  const first = windowStart(focus?.facts.at(-1) ?? stallEnd(basisOf(request, seen, finding, focus), seen.hits));
  const isPredicted = isDeepStrictEqual(focus, predicted) && first === seen.steps.first;
  if (!isPredicted || traffic !== undefined) {
    await watchAgain(request, seen, { focus, first, failureMessage: finding.message });
  }
  const contents = await comparison?.tabulate(finding);
  if (signal.aborted) return { kind: 'interrupted' };
  const failure = { finding, shape: finding === findings[0] ? shape : null };
  const tested = await needsOf(request, failure, suspectsOf(seen.hits, endOf(request, seen, finding, focus)));
  const needs = { ...tested, faults: tested.faults.map((fault) => nameObserver(fault, seen.hits)) };
  const isOfBound = scenario.expect.some(
    (one) => 'measure' in one && measureWords(one.measure, one) === finding.property,
  );
  if (signal.aborted) return { kind: 'interrupted' };
  const about = { verdict, ...failure, trace, forgotten: seen.log.forgotten, needs, isOfBound };
  const explanation = { ...about, ...tell(request, seen, about, focus), ...(contents && { contents }), ...merges };
  return { kind: 'told', explanation: { ...explanation, finding: maskFinding(finding, traffic) } };
}

/** Names the node that a fault has struck, where its scenario says only "the observer". */
function nameObserver(need: FaultNeed, { strikes }: FaultWatch): FaultNeed {
  const [node, ...others] = new Set(strikes.filter(({ fault }) => fault === need.id).map((strike) => strike.node));
  return node === undefined || others.length > 0 ? need : { ...need, words: need.words.replace('the observer', node) };
}

/** The name of the property identifies the failure, and stays. */
function maskFinding(finding: Finding, traffic: Traffic | undefined): Finding {
  return traffic === undefined ? finding : { ...traffic.masker.maskValue(finding), property: finding.property };
}

/** Where the window of full steps begins, if it is to end with a given step. */
const windowStart = (last: number): number => Math.max(0, last - windowRecords);

/** The window of a stall ends a while after the last progress. Only the state that a death took is worth moving it. */
function stallEnd({ standstill }: Basis, { strikes }: FaultWatch): number {
  const end = (standstill?.lastProgress?.sequence ?? 0) + windowRecords / 4;
  return strikes.some(({ isDeath, after }) => isDeath && after >= windowStart(end)) ? end : 0;
}

/** When the failure was complete. A history is judged only at the end of its run. */
function endOf({ scenario, registry }: WhyRequest, { log, calls }: Seen, finding: Finding, focus: Focus): Micros {
  if (focus !== null && finding.timeline !== undefined) return log.step(focus.facts.at(-1)!)!.at;

  // States that differ are dated by their last change, but could have come together until the system had settled.
  const property = propertyNamed(scenario, registry, finding.property);
  const isFinalCheck = property?.kind === 'eventually' && property.watches.includes('world-settled');
  return isFinalCheck ? Math.max(finding.at, calls.phases.at(-1)?.at ?? 0) : finding.at;
}

/** The faults that hit before the failure, the latest first. */
function suspectsOf({ strikes, messages }: FaultWatch, endAt: Micros): string[] {
  const hits = [...strikes, ...messages.flatMap(({ at, faults }) => Array.from(faults, (fault) => ({ at, fault })))];
  const earlier = hits.filter(({ at }) => at <= endAt).sort((a, b) => b.at - a.at);
  return [...new Set(earlier.map(({ fault }) => fault))];
}

/** The second execution, which replaces the details and, if their window was wrong or has programs, the full steps. */
async function watchAgain(
  request: WhyRequest,
  seen: Seen,
  { focus, first, failureMessage }: { focus: Focus; first: number; failureMessage: string },
): Promise<void> {
  const { scenario, registry, files, trials, signal } = request;
  const keyFields = keyFieldsOf(registry);
  const nodes = programNodesOf(scenario);
  const { traffic } = seen;
  const hasSteps = first === seen.steps.first && traffic === undefined;
  const execute = (other?: Witness): Promise<unknown> => {
    const over = new AbortController();
    seen.details = new StepDetails(focus, keyFields, () => over.abort(), traffic);
    if (!hasSteps) seen.steps = new StepWatch(first, keyFields, traffic);
    const own = hasSteps ? seen.details : bothWitnesses(seen.details, witnessOfSteps(seen.steps));
    return trials.execute(scenario, {
      registry,
      files,
      witness: maskWitness(omitLawNotes(other === undefined ? own : bothWitnesses(own, other)), nodes, traffic),
      signal: AbortSignal.any([signal, over.signal]),
      ...progressOf(request, 'second'),
    });
  };
  const window = { log: seen.log, first, last: focus?.facts.at(-1) ?? first };
  if (traffic !== undefined) {
    seen.programs = await followPrograms({ nodes, failureMessage }, window, traffic.masker, execute);
  }
  if (seen.programs === undefined) await execute();
}

/** The progress callback for one of the executions, if the request has one. */
function progressOf({ onProgress }: WhyRequest, run: 'first' | 'second'): Pick<TrialOptions, 'onProgress'> {
  return onProgress === undefined ? {} : { onProgress: (progress) => onProgress(run, progress) };
}

/** What is kept of an execution. */
interface Seen {
  readonly log: StepLog;
  details: StepDetails;
  steps: StepWatch;
  readonly hits: FaultWatch;
  readonly watch: StandstillWatch;
  readonly calls: CallWatch;
  readonly narration: Narration | undefined;
  /** Undefined for a run without programs. */
  readonly traffic: Traffic | undefined;
  programs?: FollowedPrograms | undefined;
}

/** The notes that jobs make for the laws are no steps of the user's protocol, so no story tells them. */
function omitLawNotes(witness: Witness): Witness {
  return {
    input: (...given) => witness.input(...given),
    command: (...given) => witness.command(...given),
    observed: (observation) => {
      if (!observation.kind.startsWith(judgeNotePrefix)) witness.observed(observation);
    },
    fate: (...given) => witness.fate(...given),
    hit: (...given) => witness.hit(...given),
    lifeChanging: (memory) => witness.lifeChanging?.(memory),
    struck: (...given) => witness.struck?.(...given),
  };
}

function witnessOfSteps(steps: StepWatch): Witness {
  return {
    input: (step, at, node, input) => steps.input(step, at, node, input),
    command: (step, node, command) => steps.command(step, node, command),
    observed: (observation) => steps.observed(observation),
    lifeChanging: (memory) => steps.lifeChanging(memory),
    fate: () => {},
    hit: () => {},
  };
}

function witnessOf({ log, details, watch, calls, hits, narration }: Seen): Witness {
  return {
    input: (step, at, node, input, cause) => {
      log.note(step, at, node, input, cause);
      details.input(step, at, node, input);
      hits.input(step, at, node, input, cause);
      calls.input(step, input);
      watch.input(step, at, node, input);
    },
    command: (step, node, command) => {
      log.command(step, node, command);
      details.command(step, node, command);
      watch.command(step, node, command);
    },
    observed: (observation) => {
      details.observed(observation);
      watch.observed(observation);
      hits.observed(observation);
      calls.observed(observation);
      narration?.observed(observation);
    },
    fate: (at, frame, fate) => {
      details.fate(at, frame, fate);
      hits.fate(at, frame, fate);
    },
    hit: (at, node, fault, what, frame) => {
      details.hit(at, node, fault, what, frame);
      hits.hit(at, node, fault, what, frame);
      watch.hit(at, node, fault, what);
    },
  };
}

/** The finding to explain, or why there is none. */
export function chooseFinding(findings: readonly Finding[], property?: string): Finding | string {
  if (property === undefined) return findings[0] ?? 'the run passes: there is no failure to explain';
  const found = findings.find((finding) => finding.property === property);
  if (found !== undefined) return found;
  const broken = [...new Set(findings.map((finding) => finding.property).filter((name) => name !== ''))];
  if (broken.length === 0) return `the run does not break "${property}" or any other expectation`;
  const nearest = nearestWord(property, broken) ?? broken[0]!;
  return `the run does not break "${property}"; it breaks "${nearest}"`;
}

type Told = Omit<Explanation, 'verdict' | 'finding' | 'shape' | 'trace' | 'forgotten' | 'needs' | 'isOfBound'>;

function tell(
  request: WhyRequest,
  seen: Seen,
  { finding, needs }: Pick<Explanation, 'finding' | 'needs'>,
  focus: Focus,
): Told {
  const { log, details, hits } = seen;
  const { options, ...basis } = basisOf(request, seen, finding, focus);
  const endAt = endOf(request, seen, finding, focus);
  const steps = seen.steps.stepsUpTo(endAt);
  const calls = seen.calls.before(finding);
  const built = buildStory({
    ...basis,
    finding,
    needs,
    log,
    hits,
    calls,
    phases: seen.calls.phases.filter(({ at }) => at <= endAt),
    endAt,
    steps: new Map(steps.map((step) => [step.sequence, step])),
    cut: causalSliceOf(log, details, options),
    faults: request.scenario.faults,
    isAbsence: focus === null,
    isNarrated: seen.narration !== undefined,
    programNodes: programNodesOf(request.scenario),
    programs: seen.programs,
    traffic: seen.traffic,
    property: propertyNamed(request.scenario, request.registry, finding.property),
    carriers: new Set(request.scenario.carry?.flatMap(({ carriers }) => carriers)),
  });
  const story = seen.narration?.retell(built, basis.facts, endAt) ?? built;
  const main = story.moments.filter(({ reason }) => rankOf(reason) <= rankOf('value'));
  const told = {
    steps: main.flatMap(({ event }) => event ?? []),
    faults: new Set(main.flatMap(({ fault }) => fault ?? [])),
  };
  const cut = causalSliceOf(log, details, { ...options, told });
  const followedFrom = seen.steps.first === 0 ? 0 : (steps[0]?.at ?? 0);
  const isUnfollowed = seen.programs === undefined && programNodesOf(request.scenario).size > 0;
  return {
    ...basis,
    cut,
    story: isUnfollowed ? { ...story, programs: 'unfollowed' } : story,
    followedFrom,
    ...(calls.length > 0 && { calls }),
  };
}

type Basis = Pick<Explanation, 'ancestors' | 'facts' | 'watches' | 'standstill'> & { readonly options: SliceOptions };

/** The slice begins at the focus or, if a required event did not happen, at the steps at which the run stalled. */
function basisOf(
  { scenario, registry, depth }: WhyRequest,
  { log, details, watch }: Seen,
  finding: Finding,
  focus: Focus,
): Basis {
  const keyFields = keyFieldsOf(registry);
  const watches = new Set(propertyNamed(scenario, registry, finding.property)?.watches ?? []);
  if (focus !== null) {
    const { facts, past } = focus;
    return { ancestors: past.size, facts, watches, options: { facts, watches, keyFields, depth }, standstill: null };
  }
  // `recovers` also watches faults and departures, which are no progress.
  const progressKinds = isRecoveryFinding(finding)
    ? new Set([...watches].filter((kind) => !isWorldKind(kind)))
    : watches;
  const standstill = watch.end(progressKinds, waitersOf(finding, scenario, registry), details.troubles);
  const facts = standingSteps(log, standstill);
  // The shared keys come from the last progress, whether or not the property watches its kind.
  const { lastProgress } = standstill;
  const progress = lastProgress === null ? undefined : log.lastUpTo(lastProgress.sequence, lastProgress.node);
  const keyFacts = progress === undefined ? facts : [progress.sequence];
  const kinds = new Set(lastProgress === null ? watches : [...watches, lastProgress.kind]);
  const options = { facts, keyFacts, watches: kinds, keyFields, depth };
  return { ancestors: causalPast(log, facts).size, facts, watches, options, standstill };
}

/** The steps of the last progress and of each waiting node's last observation or, failing that, last input. */
function standingSteps(log: StepLog, { lastProgress, waiting }: Standstill): number[] {
  const moments = [lastProgress, ...waiting.map(({ lastRecord, lastGiven }) => lastRecord ?? lastGiven)];
  const steps = moments.flatMap((moment) => (moment === null ? [] : [log.lastUpTo(moment.sequence, moment.node)]));
  return [...new Set(steps.flatMap((step) => (step === undefined ? [] : [step.sequence])))].sort((a, b) => a - b);
}

/** Nodes that a finding mentions, in order; if it mentions none, the nodes whose completion ends the run. */
function waitersOf({ node, message, facts }: Finding, { nodes }: ResolvedScenario, { roles }: Registry): NodeId[] {
  const words = message.split(/[^a-z0-9-]+/u);
  const named = [...new Set([node, ...facts.map((fact) => fact.node), ...words])].filter(
    (word) => parseNodeId(word) !== undefined,
  );
  if (named.length > 0) return named;
  return Object.entries(nodes).flatMap(([role, indices]) =>
    roles.get(role)?.concludes === true ? indices.map((index) => makeNodeId(role, index)) : [],
  );
}

function propertyNamed(scenario: ResolvedScenario, registry: Registry, name: string): Property | undefined {
  const { invariants, expectations } = evaluationOptions(scenario, registry);
  return [...invariants, ...expectations.map(({ property }) => property)].find((property) => property.name === name);
}
