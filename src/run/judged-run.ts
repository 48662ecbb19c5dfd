/**
 * Judges a run in progress: trace, properties, causes and outcome, fed by one watcher.
 *
 * It does not depend on the runtime. The simulator feeds it as things happen; for a live run, the journals of all nodes
 * are fed to it in order when the run is over.
 */
import type { LawWarning, LawWatch } from '../authoring/protocols/laws.ts';
import type { CheckpointWatch } from '../authoring/protocols/results/checkpoints.ts';
import { isAwaited, withoutSecrets } from '../faults/calls/plan.ts';
import type { Acceleration } from '../judge/acceleration.ts';
import { CauseRing, type Cause } from '../judge/causes.ts';
import { describeLapse, finalMeasuresKind, type FinalMeasures } from '../judge/end-bounds.ts';
import { Evaluation, type EvaluationSummary, type Judgement } from '../judge/evaluate.ts';
import { measureWords, runEndedKind } from '../judge/measures.ts';
import type { ExitJudge } from '../judge/tally.ts';
import type { TraceHeader } from '../judge/trace-format.ts';
import { TraceWriter, type TraceHashes, type TraceWriterOptions } from '../judge/trace.ts';
import type { Finding } from '../judge/verdict.ts';
import type { Value } from '../kernel/codec.ts';
import { inIdOrder } from '../kernel/ids.ts';
import type { Observation } from '../kernel/properties.ts';
import type { BlobStore, Sha256 } from '../kernel/storage/blobs.ts';
import type { Micros } from '../kernel/time.ts';
import { describeProgramInput } from '../kernel/user-code/program-chart.ts';
import { blockedKind, limitedKind } from '../kernel/user-code/program-lines.ts';
import { isStateKind } from '../kernel/verdicts/node-states.ts';
import type { SupervisedRole } from '../programs/restarts/restarter.ts';
import { listAttacksOnLearning, nameAttack } from '../scenario/faults/attack-ladder.ts';
import type { RunMerges } from '../scenario/merge-watch.ts';
import type { Prepared } from '../scenario/prepare.ts';
import { programNodesOf } from '../scenario/programs/program-roles.ts';
import { evaluationOptions, programInvariantsOf } from '../scenario/properties/evaluation-options.ts';
import { findLaws } from '../scenario/properties/laws.ts';
import { linearizablePhrase } from '../scenario/properties/linearizable.ts';
import { RecordedKinds } from '../scenario/properties/observation-kinds.ts';
import { vocabularyOf, type Registry } from '../scenario/registry.ts';
import type { MeasureExpectation, ResolvedScenario } from '../scenario/resolved.ts';
import type { Recreation } from '../simulator/playback/playback.ts';
import type { Watcher, Witness } from '../simulator/watching/recorder.ts';
import { AttackStrength, describeWeakening, fullStrengthName } from './attack-strength.ts';
import { bothWitnesses } from './both-witnesses.ts';
import { CallOutcomeCounter } from './call-outcomes.ts';
import { CallTally, type CallCounts } from './call-tally.ts';
import type { BoundedValue, RunEvidence, TriedAttack } from './evidence.ts';
import { TriggerFields } from './fault-remarks.ts';
import { JobOutcomeWatch, OutcomeWatch, type Outcome } from './outcome.ts';
import type { RunRecorder } from './recorder.ts';
import type { RunProgress } from './result.ts';

export interface JudgedRunPorts {
  readonly sha256: Sha256;
  readonly digest?: TraceWriterOptions['digest'];
  /** Stores the run, for example as a folder. */
  readonly recorder?: RunRecorder;
  /** The blobs of the run, from which the recorder gets checkpoints. */
  readonly blobs?: BlobStore;
  readonly witness?: Witness;
  readonly onObservation?: (observation: Observation) => void;
  /** Gets the observations that carry states, which only properties read. */
  readonly onState?: (observation: Observation) => void;
}

/** The judge's state after a warm start. Properties may keep any state, so they are given its observations again. */
export interface JudgedStart {
  readonly trace: Value;
  readonly causes: Value;
  readonly observations: readonly Observation[];
}

/** How a run ended, for properties that were not satisfied in time. */
export interface JudgedEnd {
  readonly at: Micros;
  readonly complete: boolean;
  readonly because: string;
  /** Whether no event was left, so that the nodes would have stayed as they are for ever. */
  readonly isQuiet?: boolean;
  readonly unfinished?: readonly string[];
  /** The awaited nodes, if all of them have died for good or left before any had finished. */
  readonly abandoned?: readonly string[];
}

type FirstHit = Pick<Observation, 'at' | 'node'> & { readonly fault: string };

/** What was found. */
export interface Judged {
  readonly summary: EvaluationSummary;
  readonly hashes: TraceHashes;
  /** The hash of the trace as it would be without its header: equal for scenarios whose differences had no effect. */
  readonly traceWithoutHeader: string;
  readonly outcome: Outcome;
  /** The number of the run's last event. */
  readonly lastEvent?: number;
  /** How the calls of the run ended, if its scenario has any. */
  readonly calls?: CallCounts;
  readonly evidence: RunEvidence;
  /** Why the rounds ended before the last one, if they did. */
  readonly stopReason?: string | undefined;
  /** In a run with programs, how many observations each property has judged. */
  readonly timesApplied?: ReadonlyMap<string, number>;
  /** The first hit of each fault and adversary, in their order. */
  readonly firstHits?: readonly FirstHit[];
  /** What led to an event, nearest first. */
  readonly ancestors: (sequence: number, count: number) => readonly Cause[];
}

/** The result of a run in any world, before formatting. */
export interface FinishedRun extends Judged {
  /** Findings of the run itself: crash, stall, interruption. The findings of properties are in `summary`. */
  readonly findings: readonly Finding[];
  readonly complete: boolean;
  /** Inputs that actors were given, and messages among them. */
  readonly events: number;
  readonly messages: number;
  /** Virtual time; real time for a live run. */
  readonly virtualUs: Micros;
  readonly wallSeconds: number;
  readonly rejected: Readonly<Record<string, number>>;
  readonly activeFaults: readonly string[];
  readonly data: Prepared['data'];
  /** For a re-created live run, how much of it was reproduced. */
  readonly recreation?: Recreation;
  /** For a run whose merges were watched. */
  readonly merges?: RunMerges;
  /** For a run through WebGPU. */
  readonly acceleration?: Acceleration;
}

export class JudgedRun {
  readonly watcher: Watcher;
  readonly #ports: JudgedRunPorts;
  readonly #writer: TraceWriter;
  readonly #evaluation: Evaluation;
  /** Follows the laws that only warn. The laws that fail a run are among its properties. */
  readonly #laws: LawWatch | undefined;
  readonly #causes = new CauseRing();
  readonly #outcome: OutcomeWatch | JobOutcomeWatch;
  readonly #checkpoints: CheckpointWatch | undefined;
  readonly #kinds: RecordedKinds;
  readonly #calls: CallTally | undefined;
  readonly #callOutcomes: CallOutcomeCounter | undefined;
  readonly #exits: ExitJudge | undefined;
  readonly #seed: number;
  readonly #programs: ReadonlySet<string>;
  readonly #programInvariants: readonly string[];
  /** The property that the key `linearizable` asks for, even without a line under `expect`. */
  readonly #modelled: string | undefined;
  /** The scenario's bounds on measures, by the names of their properties. */
  readonly #bounds: ReadonlyMap<string, MeasureExpectation>;
  readonly #faultIds: ReadonlySet<unknown>;
  readonly #firstHits = new Map<string, FirstHit>();
  readonly #awaitsNodes: boolean;
  #dueAfterFault: RunEvidence['dueAfterFault'] = null;
  /** How often each property had applied when the first fault hit. */
  #appliedBeforeFault: ReadonlyMap<string, number> | undefined;
  readonly #triggerFields: TriggerFields;
  readonly #unexplored: readonly string[];
  readonly #attacks: readonly Pick<TriedAttack, 'as' | 'words'>[];
  readonly #attackStrength: AttackStrength;
  /** Whether the scenario expects its faults or attacks to break a property. */
  readonly #expectsBreak: boolean;
  /** For unexplored.ts: waits of queries, later stops of nodes, and the run's settling. */
  readonly waitObservations: Observation[] = [];

  constructor(scenario: ResolvedScenario, registry: Registry, prepared: Prepared, ports: JudgedRunPorts) {
    const { recorder, sha256, blobs } = ports;
    this.#ports = ports;
    this.#writer = new TraceWriter({
      header: headerOf(withoutUnexploredKeys(scenario, registry), prepared),
      sha256,
      digest: ports.digest,
      ...(recorder === undefined ? {} : { onSegment: (segment) => recorder.appendSegment(segment) }),
    });
    recorder?.openTrace(this.#writer);
    this.#evaluation = new Evaluation(evaluationOptions(scenario, registry, prepared.sections));
    const laws = findLaws(scenario, registry, prepared.sections);
    this.#laws = laws?.laws.watch(laws.setting);
    const outcome = new OutcomeWatch(scenario, registry, prepared.sections);
    this.#outcome = prepared.watchJobs ? new JobOutcomeWatch(outcome, prepared.watchJobs(), registry, blobs) : outcome;
    if (blobs !== undefined && recorder?.writeCheckpoint !== undefined) {
      this.#checkpoints = this.#outcome.watchCheckpoints(blobs);
    }
    const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
    this.#kinds = new RecordedKinds(vocabulary, scenario.roles);
    this.#calls = scenario.calls && new CallTally(scenario.calls, scenario.expect, vocabulary.roles);
    this.#callOutcomes = scenario.calls && new CallOutcomeCounter(scenario);
    const roles = prepared.specifications.map(({ role }): SupervisedRole => role);
    this.#exits = roles.find((role) => role.makeExitJudge !== undefined)?.makeExitJudge?.(prepared.specifications);
    this.#seed = scenario.seed;
    this.#programs = programNodesOf(scenario);
    this.#programInvariants = programInvariantsOf(scenario, registry);
    this.#modelled = scenario.linearizable && linearizablePhrase(vocabulary);
    const bounds = scenario.expect.filter((line) => 'measure' in line);
    this.#bounds = new Map(bounds.map((bound) => [measureWords(bound.measure, bound), bound]));
    this.#faultIds = new Set(scenario.faults.map(({ id }) => id));
    this.#awaitsNodes = prepared.specifications.some((node) => isAwaited(node, scenario.calls !== undefined));
    this.#triggerFields = new TriggerFields(scenario);
    const unexplored = [...vocabulary.roles.values()].flatMap((role) => role.unexplored ?? []);
    const sectionNotes = Object.entries(scenario.sections).flatMap(
      ([key, section]) => registry.sections.get(key)?.unexplored?.describe(section) ?? [],
    );
    this.#unexplored = [...new Set([...unexplored, ...sectionNotes])];
    this.#attacks = listAttacksOnLearning(scenario, registry).map((wrap) => ({
      as: wrap.as,
      words: nameAttack(wrap, registry),
    }));
    this.#attackStrength = new AttackStrength(scenario, registry);
    this.#expectsBreak = scenario.expect.some(({ kind }) => kind === 'breaks');
    this.watcher = this.#makeWatcher();
  }

  /** The number of the latest record; 0 before there is one. */
  get lastSequence(): number {
    return Math.max(0, this.#writer.sequence - 1);
  }

  /** The number of the latest input. Findings cite only such numbers, which every tool can show. */
  get lastEvent(): number {
    return this.#causes.latest;
  }

  #makeWatcher(): Watcher {
    const writer = this.#writer;
    const { recorder } = this.#ports;
    const witness = this.#witness();
    const watcher: Watcher = {
      trace: writer,
      observe: (observation) => this.#observe(observation),
      watches: (kind) => this.#evaluation.watches(kind),
      causes: this.#causes,
      ...(witness === undefined ? {} : { witness }),
    };
    if (recorder === undefined) return watcher;
    return {
      ...watcher,
      journal: (sequence, node, { at, mono, dice, event }) =>
        recorder.appendInput({ sequence, at, mono, node, dice, event }),
    };
  }

  #witness(): Witness | undefined {
    const { recorder, witness } = this.#ports;
    const keeper = recorder?.witness?.(() => this.lastSequence);
    return witness === undefined || keeper === undefined ? (witness ?? keeper) : bothWitnesses(keeper, witness);
  }

  #observe(observation: Observation): void {
    if (isStateKind(observation.kind)) {
      this.#evaluation.observe(observation);
      this.#ports.onState?.(observation);
      return;
    }

    this.#followWaits(observation);
    this.#kinds.observe(observation);
    this.#triggerFields.observe(observation);
    this.#calls?.observe(observation);
    this.#callOutcomes?.observe(observation);
    this.#exits?.observe(observation);
    if (observation.kind === 'world-fault-hit') this.#noteHit(observation);
    this.#attackStrength.observe(observation);
    this.#evaluation.observe(observation);
    this.#laws?.observe(observation);
    this.#outcome.observe(observation);
    if (!this.#outcome.withholds(observation.kind)) this.#ports.recorder?.observe(observation);
    this.#ports.onObservation?.(observation);
    if (this.#checkpoints?.observe(observation) === true) this.#writeCheckpoint(true);
  }

  #noteHit({ at, node, data }: Observation): void {
    const fault = String(data['fault']);
    if (!this.#firstHits.has(fault)) this.#firstHits.set(fault, { fault, at, node });
    if (!this.#faultIds.has(fault)) return;
    this.#dueAfterFault ??= this.#listPending();
    this.#appliedBeforeFault ??= this.#evaluation.timesApplied();
  }

  #followWaits(observation: Observation): void {
    const { kind, node } = observation;
    const isWait = (kind === limitedKind || kind === blockedKind) && this.#programs.has(node);
    const bearsOnWaits =
      this.waitObservations.length > 0 && ['world-killed', 'world-left', 'world-settled'].includes(kind);
    if (isWait || bearsOnWaits) this.waitObservations.push(observation);
  }

  #writeCheckpoint(stays: boolean): void {
    const checkpoint = this.#checkpoints?.latest();
    if (checkpoint !== undefined) this.#ports.recorder?.writeCheckpoint?.(checkpoint, stays);
  }

  /** Whether blobs that a checkpoint of the latest round needs are missing. */
  get lacksCheckpoint(): boolean {
    return this.#checkpoints !== undefined && this.#checkpoints.latest() === undefined;
  }

  /** `observations` are all that the run has made. */
  save(observations: readonly Observation[]): JudgedStart {
    return { trace: this.#writer.save(), causes: this.#causes.save(), observations };
  }

  /** Restores another run's warm start into this run, which has not begun. */
  load({ trace, causes, observations }: JudgedStart): void {
    this.#writer.load(trace);
    this.#causes.load(causes);
    for (const observation of observations) this.#observe(observation);
  }

  /** The latest model by its SHA-256; null where there is none yet. */
  get model(): string | null {
    return this.#outcome.model;
  }

  /** The SHA-256 of each further model. */
  get namedModels(): readonly string[] {
    return this.#outcome.namedModels;
  }

  progress(): Pick<RunProgress, 'round' | 'rounds' | 'measures' | 'measuredRounds' | 'findings'> {
    return { ...this.#outcome.progress(), findings: () => [...this.#found(), ...this.#evaluation.broken()] };
  }

  #found(): Finding[] {
    return [...this.#kinds.findings, ...(this.#calls?.broken ?? []), ...(this.#exits?.loops ?? [])];
  }

  /** Closes trace and properties; `blobs` have the final model. */
  finish(blobs: BlobStore, end: JudgedEnd): Judged {
    const { stopped, isStopRequested } = this.#outcome;
    const calls = this.#calls?.counts();
    const worldOrigin = { sequence: this.lastEvent, at: end.at, node: '', role: '', honest: true };
    if (calls !== undefined) {
      // Like `world-run-ended`, it is the judge's own observation, and not part of the trace.
      for (const part of [this.#evaluation, this.#outcome]) {
        part.observe({ ...worldOrigin, kind: 'world-operations-counted', data: calls });
      }
    }
    this.#laws?.observe({ ...worldOrigin, kind: runEndedKind, data: { complete: end.complete } });
    const brokenLaws = this.#laws?.listWarnings() ?? [];
    const outcome = withLawWarnings(this.#outcome.end(blobs), brokenLaws);
    if (end.complete) {
      const awaitsNoNode = (end.unfinished ?? []).length === 0;
      const { measures: values, whyOmitted = {}, rounds: round } = outcome;
      const data: FinalMeasures = { values, whyOmitted, round, awaitsNoNode, abandoned: end.abandoned ?? [] };
      this.#evaluation.observe({ ...worldOrigin, kind: finalMeasuresKind, data });
      this.#triggerFields.warnOfUnseen();
    }
    const missing = end.complete ? this.#listMissing(end) : [];
    const judged = this.#evaluation.finish({
      sequence: this.lastEvent,
      ...end,
      ...(stopped === undefined ? {} : { stopped, isStopRequested }),
    });
    const summary = { ...judged, findings: [...this.#found(), ...missing, ...judged.findings] };
    const untested = end.complete ? this.#listUntested(outcome, end, summary.findings) : [];
    const evidence = this.#collectEvidence(end, [...missing, ...untested]);
    const finalValues = end.complete ? outcome.measures : {};
    const expectations = evidence.expectations.map((one) => this.#describeBound(one, finalValues, judged.findings));
    if (end.complete && summary.findings.length === 0) summary.findings.push(...this.#judgeResult(outcome, end));
    summary.findings.push(...untested);
    const attacks = this.#attacks.map((attack) => ({ ...attack, ...this.#measureHarm(outcome, judged.findings) }));
    this.#writeCheckpoint(false);
    const hashes = this.#writer.finish();
    return {
      summary,
      hashes,
      traceWithoutHeader: this.#writer.hashWithoutHeader,
      outcome,
      lastEvent: this.lastEvent,
      firstHits: [...this.#firstHits.values()],
      ...(calls && { calls }),
      evidence: {
        ...evidence,
        expectations,
        ...(attacks.length > 0 && { attacks }),
        ...(brokenLaws.length > 0 && { brokenLaws }),
      },
      stopReason: stopped?.words,
      ancestors: (event, count) => this.#causes.ancestors(event, count).map((cause) => this.#told(cause)),
      ...(this.#programs.size > 0 && { timesApplied: this.#evaluation.timesApplied() }),
    };
  }

  /** What an attacked run has ended with. A bound by `==` or `!=` does not say which values are worse. */
  #measureHarm(outcome: Outcome, findings: readonly Finding[]): Omit<TriedAttack, 'as' | 'words'> {
    const { quality, measures, unusedRule } = outcome;
    const bounded = [...this.#bounds].flatMap(([name, { measure, comparison }]): BoundedValue[] => {
      if (comparison === '==' || comparison === '!=') return [];
      const isMissed = findings.some((finding) => finding.property === name && finding.class !== 'vacuous');
      return [
        { measure, worse: comparison.startsWith('>') ? 'lower' : 'higher', value: measures[measure] ?? null, isMissed },
      ];
    });
    return { quality, bounded, ...(unusedRule !== undefined && { unusedRule }) };
  }

  /** Marks the judgement of an `atEnd`, and that of an `eventually` whose bound no longer holds at the end. */
  #describeBound(judgement: Judgement, finalValues: Outcome['measures'], findings: readonly Finding[]): Judgement {
    const bound = this.#bounds.get(judgement.name);
    if (bound?.kind !== 'eventually') return judgement;
    if (bound.isAtEnd) return { ...judgement, kind: 'atEnd' };
    if (findings.some(({ property }) => property === judgement.name)) return judgement;
    const lapse = describeLapse(bound.measure, bound, finalValues[bound.measure]);
    return lapse === undefined ? judgement : { ...judgement, lapse };
  }

  #listMissing({ at, isQuiet = false }: JudgedEnd): Finding[] {
    const missingCalls = this.#calls?.missing(at, this.lastEvent) ?? [];
    return [...(this.#exits?.judgeEnd(at, this.lastEvent, isQuiet) ?? []), ...missingCalls];
  }

  /** A run that has learned nothing does not pass, however little its scenario expects. */
  #judgeResult({ whyFruitless: message }: Outcome, { at }: JudgedEnd): Finding[] {
    if (message === undefined) return [];
    return [
      { class: 'fail', property: 'something was learned', at, node: '', event: this.lastEvent, message, facts: [] },
    ];
  }

  /** A run shows nothing about a rule that no role has applied, nor about an attack that was weakened. */
  #listUntested({ unusedRule }: Outcome, { at }: JudgedEnd, findings: readonly Finding[]): Finding[] {
    const makeFinding = (property: string, message: string): Finding => {
      return { class: 'vacuous', property, at, node: '', event: this.lastEvent, message, facts: [] };
    };
    // An attack that has broken a property was strong enough.
    const hasBroken = this.#expectsBreak || findings.some((finding) => finding.class !== 'vacuous');
    const [weakened] = hasBroken ? [] : this.#attackStrength.listWeakened(true);
    return [
      ...(unusedRule === undefined ? [] : [makeFinding('the rule is applied', describeUnapplied(unusedRule))]),
      ...(weakened === undefined ? [] : [makeFinding(fullStrengthName, describeWeakening(weakened))]),
    ];
  }

  #listPending(): string[] {
    return [
      ...this.#evaluation.listPending(),
      ...(this.#calls?.listPending() ?? []),
      ...(this.#awaitsNodes ? [''] : []),
    ];
  }

  /** `missing` are the findings on what the calls, the restarted programs and the attacks did not show. */
  #collectEvidence({ complete }: JudgedEnd, missing: readonly Finding[]): RunEvidence {
    const before = this.#appliedBeforeFault;
    const atEnd = this.#evaluation.timesApplied();
    const propertyJudgements = this.#evaluation
      .listJudgements(complete)
      .map((judgement) => {
        if (!complete || before === undefined || judgement.kind !== 'always') return judgement;
        return { ...judgement, isJudgedAfterFault: atEnd.get(judgement.name) !== before.get(judgement.name) };
      })
      .map((judgement) => (judgement.name === this.#modelled ? { ...judgement, isRequired: true } : judgement))
      .filter(({ name, isRequired }) => isRequired || this.#programInvariants.includes(name));
    const unexplored = [...this.#unexplored, ...this.#evaluation.listExcused()];
    const outage = this.#calls?.findOutage((node) => this.#programs.has(node));
    const refusals = this.#calls?.listRefusals() ?? [];
    const shortfalls = missing.filter((finding) => finding.class === 'vacuous');
    const weakened = this.#attackStrength.listWeakened(complete);
    return {
      expectations: [...propertyJudgements, ...(this.#calls?.listJudgements(complete) ?? [])],
      shortfalls: shortfalls.map(({ property, message }) => ({ name: property, because: message })),
      dueAfterFault: this.#dueAfterFault,
      operations: this.#callOutcomes?.count() ?? {},
      ...(refusals.length > 0 && { refusals }),
      ...(this.#exits && { exits: this.#exits.count() }),
      ...(unexplored.length > 0 && { unexplored }),
      ...(weakened.length > 0 && { weakened }),
      ...(outage && { outage: `with seed ${this.#seed}, ${outage}` }),
    };
  }

  #told(cause: Cause): Cause {
    return this.#programs.has(cause.node) ? { ...cause, happening: describeProgramInput(cause.event) } : cause;
  }
}

function describeUnapplied(rule: string): string {
  const appliers = "Only the job merge applies it, unless it has rule: 'mean', and the tool aggregate of a job";
  return `no job has applied the rule ${rule}. ${appliers}. Call one of them, or remove training.aggregate`;
}

function withLawWarnings(outcome: Outcome, brokenLaws: readonly LawWarning[]): Outcome {
  const sentences = brokenLaws.map(({ because }) => because);
  if (sentences.length === 0) return outcome;
  const warnings = sentences.map((sentence) => `warning: ${sentence}.`);
  return { ...outcome, warnings: [...warnings, ...(outcome.warnings ?? [])] };
}

/** What a run leaves out changes none of its events, so it must not change the hash of its trace. */
function withoutUnexploredKeys(scenario: ResolvedScenario, registry: Registry): ResolvedScenario {
  const sections = Object.entries(scenario.sections).map(([name, section]) => {
    const key = registry.sections.get(name)?.unexplored?.key;
    if (key === undefined) return [name, section] as const;
    const { [key]: _, ...rest } = section;
    return [name, rest] as const;
  });
  return { ...scenario, sections: Object.fromEntries(sections) };
}

function headerOf(scenario: ResolvedScenario, { specifications, data }: Prepared): TraceHeader {
  // Paths differ between the scenario's own file and the resolved one; a role's name and a recording's digest are
  // enough. The limits of stalls and tasks affect no event. Where the date of consents does, it is among the data.
  const {
    world: _,
    recording: __,
    dataFolder: ___,
    stalledAfterUs: ____,
    stallsWhenCertain: _certain,
    taskTimeoutUs: _timeout,
    programFolder: _____,
    lines: _lines,
    consentDate: _date,
    roles,
    ...rest
  } = scenario;
  const calls = rest.calls && {
    calls: withoutSecrets(
      rest.calls,
      specifications.map(({ role }) => role),
    ),
  };
  // Raised time-outs show in the events. A run in which none is raised has one trace, whichever are kept.
  const carry = rest.carry && { carry: rest.carry.map(({ keepTimeouts: _kept, ...rule }) => rule) };
  const named = { ...rest, ...calls, ...carry, roles: Object.keys(roles) } as unknown as Value;
  return { scenario: named, seed: scenario.seed, nodes: inIdOrder(specifications.map(({ id }) => id)), data };
}
