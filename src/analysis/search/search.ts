/**
 * A coverage-guided fuzzer of fault schedules.
 *
 * Its unit of coverage is the *situation*: a hash of something that happened in a run, such as the branch that a
 * handler took (coverage.ts). The archive keeps, for each situation, a point in an earlier run that leads to it
 * (archive.ts). A *branch* restores the simulation at the point of a rare situation, and mutates the rest of that run
 * by adding faults (branch-runner.ts). The search mixes such branches with whole runs, and strategies.ts divides the
 * work among them.
 *
 * A run that stops in the middle is judged by safety properties alone, and a run that reaches the scenario's end by
 * liveness too. A failure is reported only after a *cold* run, which uses no checkpoint, has reproduced it. Work is
 * measured in events, so no choice depends on a clock.
 */
import { ProgramRunner } from '../../compute/program-runner.ts';
import type { Fault } from '../../faults/faults.ts';
import { describeThrown } from '../../host/describe-thrown.ts';
import type { Finding } from '../../judge/verdict.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { findAbort, RunAborted } from '../../kernel/verdicts/aborts.ts';
import { AnswersInMemory } from '../../platform/subprocesses/kept-answers.ts';
import { watched } from '../../platform/watchdog.ts';
import { loadCarriage, ownerFor, type Execution } from '../../run/execute.ts';
import { TrialRunner, type TrialOptions } from '../../run/trial.ts';
import { countLadderSeeds } from '../../scenario/faults/attack-ladder.ts';
import { programsAmong } from '../../scenario/programs/program-roles.ts';
import { findLaws } from '../../scenario/properties/laws.ts';
import { loadJudges } from '../../scenario/properties/ready-properties.ts';
import { vocabularyOf } from '../../scenario/registry.ts';
import { resolverOfSeeds, resolveScenario } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { programOf } from '../../scenario/subprocesses/programs.ts';
import { nodeAt } from '../../scenario/text/source.ts';
import { listKnownFailures, sortFindings, type ListedFailure } from '../results/known-failures.ts';
import { aimFaults, surveySteps } from './aimed-faults.ts';
import { Archive } from './archive.ts';
import { assumedChaos } from './assumed-chaos.ts';
import { boundsOf, scenarioOf, SearchRefused, type Bounds } from './bounds.ts';
import { BranchRunner, type Coroutine } from './branch-runner.ts';
import { corpusText, digestOf, readCorpus, situationsOf, type Corpus } from './corpus.ts';
import { Counts } from './counts.ts';
import { deathAfter } from './deaths.ts';
import { beginOf, earlierPoint, scenarioTo, type Path, type Point } from './paths.ts';
import { Random } from './random.ts';
import { activeMutations } from './schedule.ts';
import type { Simulation } from './simulation.ts';
import { StrategyScheduler, type Strategy } from './strategies.ts';
import { sweepTuning, tuning } from './tuning.ts';
import type { Find, SearchOptions, SearchSubject, SearchTally } from './types.ts';
import { causeOf, WholeRuns, type WholeRun } from './whole-runs.ts';

export { SearchRefused };

/** The number of seeds from which paths begin. They differ in clocks, regions, adversaries and buggify points. */
const rootSeedsMax = 6;
const seedMax = 0x7fff_ffff;
/** The search yields to the event loop after about this time. */
const sliceMs = 100;
/**
 * To reach its end, a branch gets `tailEventsMin` events, plus `tailSeedsMax` times those of the longest seed's run.
 */
const tailEventsMin = 2_000;
const tailSeedsMax = 3;

/** One lane of a guided hunt. Call `open`, and then `advance` until the budget of runs or time is spent. */
export class GuidedSearch {
  readonly #options: TrialOptions;
  readonly #written: ResolvedScenario;
  readonly #bounds: Bounds;
  readonly #areBoundsAssumed: boolean;
  readonly #head: Pick<Corpus, 'setting' | 'version' | 'runs'>;
  readonly #trials: TrialRunner;
  readonly #program: ProgramRunner;
  readonly #random: Random;
  readonly #archive: Archive;
  readonly #runner: BranchRunner;
  readonly #whole: WholeRuns;
  readonly #counts: Counts;
  readonly #rootSeeds: number[];
  /** The highest number in the id of one of the scenario's own faults. The ids of mutations go on from there. */
  readonly #lastNumber: number;
  /** Points from corpora of other versions of the code. Each is replayed once, since its coverage may have changed. */
  readonly #pointsToReplay: Point[] = [];
  /** With `as: any`: the scenarios that try the attacks of the ladder in turn. They run before all other runs. */
  readonly #ladderScenarios: ResolvedScenario[] = [];
  /** For a protocol with laws: the scenarios with one aimed fault each. They take two of three runs while they last. */
  readonly #aimedScenarios: ResolvedScenario[] = [];
  /** The shape of each find so far, by its cause (`causeOf`). A further failure with a known cause is only counted. */
  readonly #shapes = new Map<string, string>();
  readonly #finds: Find[] = [];
  /** The failures that the scenario accepts. They are counted, and the search treats their runs as sound. */
  readonly #accepted: ListedFailure[] = [];
  readonly #scheduler = new StrategyScheduler();
  /** The strategy of the current run, and the totals of events and situations when that run began. */
  #runStart: { strategy: Strategy | 'aimed'; events: number; situations: number } = {
    strategy: 'seeds',
    events: 0,
    situations: 0,
  };
  /** The events that were spent on running branches on to the scenario's end. */
  #tailEvents = 0;
  #seedEventsMax = 0;
  /** The seed of the latest dense run. Its simulation is removed when the next dense run begins. */
  #denseSeed = 0;
  #run: Coroutine | undefined;

  /** Prepares the search of a scenario. Throws `SearchRefused` if the scenario or a corpus cannot be used. */
  static async open({ root, registry, files }: SearchSubject, options: SearchOptions): Promise<GuidedSearch> {
    const scenario = scenarioOf(resolveScenario(root, registry));
    if (scenario.recording !== undefined) {
      throw new SearchRefused('a recording of a live run cannot be searched: remove the key recording');
    }
    const trials = new TrialRunner();
    const given = { registry, files, ...(options.signal && { signal: options.signal }) };
    const assumed =
      nodeAt(root, ['chaos']) === undefined ? await assumedChaos(root, scenario, trials, given) : undefined;
    await loadJudges(scenario, registry);
    const search = new GuidedSearch(
      scenario,
      boundsOf(root, registry, assumed),
      assumed !== undefined,
      trials,
      given,
      options,
    );
    search.#accepted.push(...listKnownFailures({ root, scenario, registry }));
    search.#ladderScenarios.push(...resolveLadderScenarios({ root, registry }, options));
    if (findLaws(scenario, registry) !== undefined) await search.#aim(options);
    return search;
  }

  private constructor(
    written: ResolvedScenario,
    bounds: Bounds,
    isAssumed: boolean,
    trials: TrialRunner,
    given: TrialOptions,
    options: SearchOptions,
  ) {
    const { seed, lane, version = '' } = options;
    const base = bounds.baseOf(1);
    const setting = settingOf(base, bounds, given);
    const corpora = (options.corpora ?? []).map(readCorpus).filter((corpus) => corpus.setting === setting);
    this.#options = given;
    this.#written = written;
    this.#bounds = bounds;
    this.#areBoundsAssumed = isAssumed;
    this.#trials = trials;
    this.#program = new ProgramRunner(programOf(given.files), new AnswersInMemory());
    this.#head = { setting, version, runs: Math.max(0, ...corpora.map(({ runs }) => runs)) };
    this.#random = new Random(seed, lane, this.#head.runs);
    this.#archive = new Archive(this.#random, bounds.untilUs);
    this.#runner = new BranchRunner(bounds, this.#random, this.#archive);
    this.#whole = new WholeRuns(base, trials, given);
    this.#counts = new Counts(
      base,
      given.registry,
      bounds.kinds.map(({ name }) => name),
    );
    this.#lastNumber = Math.max(0, ...base.faults.map(({ id }) => Number(/-(\d{1,9})$/u.exec(id)?.[1] ?? 0)));
    const seedRandom = new Random(seed, 0, 0);
    this.#rootSeeds = Array.from({ length: rootSeedsMax }, () => seedRandom.between(1, seedMax));
    for (const corpus of corpora) this.#resume(corpus);
    this.#scheduler.beginWith(this.#archive.seen.size);
    this.#counts.beginWith(this.#archive.seen.size);
  }

  async #aim({ seed, lane, lanes = 1 }: SearchOptions): Promise<void> {
    const base = this.#bounds.baseOf(this.#rootSeeds[0]!);
    const survey = await surveySteps(base, this.#trials, this.#options);
    // All lanes list the same faults, and divide them.
    const faults = aimFaults(survey, this.#bounds, new Random(seed, 0, this.#head.runs + 1), this.#lastNumber + 1);
    for (const fault of faults.filter((_, index) => index % lanes === lane % lanes)) {
      this.#aimedScenarios.push({ ...base, faults: [...base.faults, fault] });
    }
  }

  #resume(corpus: Corpus): void {
    const situations = situationsOf(corpus);
    if (corpus.version !== this.#head.version) {
      const points = situations.flatMap(({ earliest }) => earliest ?? []).sort((a, b) => a.atUs - b.atUs);
      return void this.#pointsToReplay.push(...new Map(points.map((point) => [point.path, point])).values());
    }
    this.#archive.runs = Math.max(this.#archive.runs, corpus.runs);
    for (const { family, key, runs, timesChosen, earliest } of situations) {
      const situation = this.#archive.situationOf(family, key);
      situation.runs = Math.max(situation.runs, runs);
      situation.timesChosen = Math.max(situation.timesChosen, timesChosen);
      situation.earliest ??= earliest;
      situation.leadsToProgress = situation.earliest !== undefined;
    }
  }

  /** Makes at most `runsMax` runs, for about a tenth of a second. Returns early with a failure of a new cause. */
  async advance(runsMax: number): Promise<Find | undefined> {
    const lastRun = this.#counts.runs + runsMax;
    const endMs = performance.now() + sliceMs;
    const isOver = (): boolean =>
      this.#run === undefined && (this.#finds.length > 0 || this.#counts.runs >= lastRun || performance.now() > endMs);
    do {
      const awaited = this.#runSlice(isOver);
      await (awaited ?? new Promise((done) => setImmediate(done)));
    } while (!isOver() && this.#options.signal?.aborted !== true);
    if (this.#finds.length === 0) this.#program.throwIfAborted();
    return this.#finds.shift();
  }

  /**
   * Runs the search under the watchdog until the slice's time is over. Returns a promise if a run must wait for one.
   */
  #runSlice(isOver: () => boolean): Promise<unknown> | undefined {
    const endMs = performance.now() + sliceMs;
    try {
      return watched(() => {
        for (;;) {
          const { done, value } = (this.#run ??= this.#nextRun()).next();
          if (done === true) this.#endRun();
          else if (value !== undefined) return value;
          if (isOver() || performance.now() > endMs) return undefined;
        }
      });
    } catch (error) {
      return this.#handleCrash(error);
    }
  }

  #endRun(): void {
    const { strategy, events, situations } = this.#runStart;
    this.#run = undefined;
    this.#scheduler.addRun(strategy, this.#events - events, this.#archive.seen.size - situations);
    this.#counts.addRun(this.#archive.seen.size);
  }

  async #handleCrash(error: unknown): Promise<void> {
    const abort = findAbort(error);
    if (abort !== undefined) throw new RunAborted(abort);
    const { point } = this.#runner;
    if (point === undefined) throw error;
    // Restoring a program replays all its inputs, which may exceed a limit that the run itself stays within.
    const isPastLimit = error instanceof InvariantViolation && 'limit' in error.context;
    const message = describeThrown(error);
    if (isPastLimit && programsAmong(this.#written.roles).length > 0) await this.#runToEnd(point);
    else await this.#confirm(point, { class: 'crash', property: '', at: 0, node: '', event: 0, message, facts: [] });
    this.#endRun();
  }

  *#nextRun(): Coroutine {
    const isAimed = this.#aimedScenarios.length > 0 && this.#counts.runs % 3 !== 0;
    const strategy = this.#ladderScenarios.length > 0 ? 'seeds' : isAimed ? 'aimed' : this.#scheduler.choose();
    this.#runStart = { strategy, events: this.#events, situations: this.#archive.seen.size };
    if (strategy === 'seeds') yield this.#runSeed();
    else if (strategy === 'aimed') yield this.#runAimed(this.#aimedScenarios.shift()!);
    else if (strategy === 'dense seeds') yield* this.#runDenseSeed();
    else if (strategy === 'sweeps') yield* this.#runSweep();
    else yield* this.#runBranch();
  }

  get #events(): number {
    return this.#runner.events + this.#whole.events;
  }

  /** Runs a seed with many drawn faults. They belong to its scenario and are not mutations, so it keeps no points. */
  *#runDenseSeed(): Coroutine {
    // All other paths have seeds up to `seedMax`, so this seed cannot replace one of their simulations.
    const seed = seedMax + this.#random.between(1, seedMax);
    this.#runner.removeSimulation(this.#denseSeed);
    this.#denseSeed = seed;
    yield this.#addSimulation(() => this.#bounds.denseOf(seed));
    yield* this.#runner.begin({ seed, from: undefined, salt: undefined, mutations: [], lastNumber: 0 });
    yield* this.#finish();
  }

  *#runSweep(): Coroutine {
    const from = this.#random.chance(sweepTuning.fromPointChance) ? this.#choosePoint() : undefined;
    const path = { ...this.#pathFrom(from), salt: this.#random.salt() };
    const simulation = yield* this.#simulationOf(path);
    yield* this.#runner.sweep(path);
    if (yield* this.#finish()) this.#archive.keep(path, simulation.progressUs);
  }

  *#runBranch(): Coroutine {
    const replayed = this.#pointsToReplay.pop();
    const path = replayed?.path ?? this.#pathFrom(this.#choosePoint());
    const simulation = yield* this.#simulationOf(path);
    if (replayed !== undefined) this.#counts.resumedRuns += 1;
    yield* replayed === undefined ? this.#runner.explore(path) : this.#runner.revisit(replayed);

    const point = this.#runner.point!;
    const failure = this.#judgeSafety(simulation);
    if (failure === undefined) this.#archive.keep(path, simulation.progressUs);
    if (failure !== undefined || !this.#isWorthFinishing(point, simulation)) {
      this.#countFaults(point, simulation);
      if (failure !== undefined) yield this.#confirm(point, failure);
      return;
    }

    const before = this.#events;
    const death = deathAfter(point, this.#bounds, this.#random);
    if (death === undefined) yield* this.#finish();
    else {
      this.#countFaults(point, simulation);
      yield this.#runToEnd(point, death);
    }
    this.#tailEvents += this.#events - before;
  }

  /**
   * Whether a branch should run on to the scenario's end, which is costly. A branch without recent progress is the
   * likeliest to stall, and a branch that met a new situation is the likeliest to have done hidden damage.
   */
  #isWorthFinishing({ atUs }: Point, { progressUs }: Simulation): boolean {
    if (this.#runner.endReason !== undefined) return true;
    const share = this.#scheduler.prefersWholeRuns ? tuning.wholeTailShare : tuning.tailShare;
    if (this.#tailEvents >= share * this.#scheduler.tally()['branches']!.events) return false;

    const isStuck = atUs - progressUs > tuning.stuckTimeouts * this.#runner.timeouts.usualUs;
    return (
      isStuck || this.#archive.seen.size > this.#runStart.situations || this.#counts.runs % tuning.unstuckEvery === 0
    );
  }

  /** Runs the current run on to the scenario's end, and judges it. Returns false if it violated a safety property. */
  *#finish(): Coroutine<boolean> {
    // A stalled world may fire timers for an hour, and only a cold run detects the stall. So the events are limited.
    yield* this.#runner.finish(tailEventsMin + tailSeedsMax * this.#seedEventsMax);
    const point = this.#runner.point!;
    const simulation = this.#runner.simulationOf(point.path.seed)!;
    this.#countFaults(point, simulation);

    const { endReason } = this.#runner;
    let finalViolation: Finding | undefined;
    if (endReason !== undefined && simulation.world.unfinished().length === 0) {
      const judged = simulation.judgeEnd(scenarioTo(point, simulation.scenario), endReason);
      const isHeldTo = this.#whole.holdsUnderAnyFaults;
      if (judged.summary.findings.every((finding) => finding.class === 'vacuous' || !isHeldTo(finding.property))) {
        this.#counts.addWholeRun({ execution: { ...judged, complete: true }, failures: [], isHeldTo });
        return true;
      }
      finalViolation = this.#withoutAccepted(judged.summary.findings, judged).find(
        (one) => one.class === 'fail' && simulation.judge.names.has(one.property),
      );
    }

    const failure = this.#judgeSafety(simulation) ?? finalViolation;
    yield failure === undefined ? this.#runToEnd(point) : this.#confirm(point, failure);
    return failure === undefined;
  }

  #choosePoint(): Point | undefined {
    const random = this.#random;
    const point = random.chance(tuning.fromStartChance) ? undefined : this.#archive.choose();
    if (point === undefined || !random.chance(tuning.stepBackChance)) return point;
    return earlierPoint(point, point.atUs - random.between(1, this.#runner.timeouts.usualUs * random.pick([0.1, 1])));
  }

  #pathFrom(from: Point | undefined): Path {
    const random = this.#random;
    return {
      seed: from?.path.seed ?? random.pick(this.#rootSeeds),
      from,
      salt: random.chance(tuning.reseedChance) ? random.between(1, seedMax) : undefined,
      mutations: from === undefined ? [] : activeMutations(from.path, from.atUs, this.#bounds),
      lastNumber: from?.path.lastNumber ?? this.#lastNumber,
    };
  }

  *#simulationOf({ seed }: Path): Coroutine<Simulation> {
    if (this.#runner.simulationOf(seed) === undefined) yield this.#addSimulation(() => this.#bounds.baseOf(seed));
    return this.#runner.simulationOf(seed)!;
  }

  async #addSimulation(resolve: () => ResolvedScenario): Promise<void> {
    await outsideOfSlice();
    const { registry, files } = this.#options;
    const scenario = resolve();
    const machine = this.#trials.machineFor(files, this.#program);
    const calls = scenario.calls && (await ownerFor(scenario.calls, scenario, registry, { pure: false }));
    const carriage = scenario.carry && (await loadCarriage(scenario, registry));
    this.#runner.addSimulation(scenario, { registry, machine, calls, carriage });
  }

  #countFaults({ path, atUs }: Point, { scenario, world }: Simulation): void {
    const { faultHits } = world.counters;
    const own = path.mutations.filter(
      (mutation) => beginOf(mutation) >= (path.from?.atUs ?? 0) && beginOf(mutation) < atUs,
    );
    this.#counts.addFaults([...scenario.faults, ...own.map(({ fault }) => fault)], (id) => faultHits.has(id));
    this.#counts.faultsMax = Math.max(this.#counts.faultsMax, faultHits.size);
  }

  /** Returns a violation of safety in the current run, if there is one. A violation with a new cause is preferred. */
  #judgeSafety({ judge, observations, world }: Simulation): Finding | undefined {
    const summary = judge.judge(observations);
    this.#counts.addProperties(summary, judge.names);
    if (world.now < this.#bounds.untilUs && !asksOnlyForRecovery(this.#written)) {
      this.#scheduler.prefersWholeRuns &&= !judge.hasApplied(summary);
    }
    const findings = this.#withoutAccepted(summary.findings);
    const failures = findings.filter((finding) => ['fail', 'crash', 'bounded'].includes(finding.class));
    return failures.find((finding) => !this.#shapes.has(causeOf(finding))) ?? failures[0];
  }

  /** Counts the known failures among the findings of the current run, and returns the other findings. */
  #withoutAccepted(findings: readonly Finding[], run?: Pick<Execution, 'evidence'>): readonly Finding[] {
    const { met, others } = sortFindings(findings, this.#accepted, run?.evidence.expectations);
    this.#counts.addKnownFailures(met);
    return others;
  }

  async #runSeed(): Promise<void> {
    await outsideOfSlice();
    const seed = this.#random.between(1, seedMax);
    // A file without `chaos` first runs as it is, because its expectations were written for its own faults alone.
    const isBare = this.#areBoundsAssumed && this.#counts.runs === 0;
    const asWritten = this.#ladderScenarios.shift() ?? (isBare ? this.#written : undefined);
    const scenario = asWritten ?? this.#bounds.drawnOf(seed);
    const { execution } = await this.#runWhole(scenario, {
      isAsWritten: asWritten !== undefined || !this.#areBoundsAssumed,
    });
    this.#seedEventsMax = Math.max(this.#seedEventsMax, execution.events);
    this.#counts.addFaults(scenario.faults, (id) => (execution.summary.faultHits[id] ?? 0) > 0);
  }

  async #runAimed(scenario: ResolvedScenario): Promise<void> {
    await outsideOfSlice();
    const { execution } = await this.#runWhole(scenario, { isAsWritten: false });
    this.#counts.addFaults(scenario.faults, (id) => (execution.summary.faultHits[id] ?? 0) > 0);
  }

  async #runToEnd(point: Point, death?: Fault): Promise<WholeRun> {
    await outsideOfSlice();
    const scenario = scenarioTo(point, this.#runner.simulationOf(point.path.seed)!.scenario);
    const faults = death === undefined ? scenario.faults : [...scenario.faults, death];
    return this.#runWhole({ ...scenario, faults }, { isAsWritten: false });
  }

  async #runWhole(scenario: ResolvedScenario, { isAsWritten }: { readonly isAsWritten: boolean }): Promise<WholeRun> {
    const calmFromUs = this.#areBoundsAssumed ? Infinity : this.#bounds.untilUs;
    const run = await this.#whole.judge(scenario, { isAsWritten, calmFromUs });
    this.#counts.addWholeRun(run);
    // An earlier find must not hide a new one of the same class. The stalls of one run count as one failure.
    const failures = this.#withoutAccepted(run.failures, run.execution);
    const causes = failures.filter((one) => one.class === failures[0]!.class).map(causeOf);
    const cause = causes.find((one) => !this.#shapes.has(one) && !one.startsWith('stalled')) ?? causes[0];
    if (cause === undefined) return run;
    if (!this.#shapes.has(cause)) {
      const find = await this.#whole.findOf(run, cause, this.#counts.runs + 1);
      if (this.#options.signal?.aborted === true) return run;
      this.#shapes.set(cause, find.shape);
      this.#finds.push(find);
    }
    this.#countFailure(this.#shapes.get(cause)!);
    return run;
  }

  #countFailure(shape: string): void {
    this.#counts.failures.set(shape, (this.#counts.failures.get(shape) ?? 0) + 1);
  }

  /** Repeats a failed branch from a cold start, unless its cause is known. */
  async #confirm(point: Point, failure: Finding): Promise<void> {
    const known = this.#shapes.get(causeOf(failure));
    if (known !== undefined) return this.#countFailure(known);
    const cold = await this.#runToEnd(point);
    if (this.#options.signal?.aborted === true) return;
    const [confirmed] = this.#withoutAccepted(cold.failures, cold.execution);
    // Only the message of the cold run may show that the failure is an accepted one.
    if (confirmed === undefined && cold.failures.length > 0) return;
    // A property that was undecided in the branch may be decided by the rest of the run, so this is no mismatch.
    if (failure.class === 'bounded') return;
    if (confirmed === undefined || (failure.class === 'crash' && confirmed.class !== 'crash')) {
      this.#counts.addUnconfirmed(failure);
    }
    // A cold run describes a crash in other words, so the branch's wording is noted as a known cause too.
    else if (failure.class === 'crash') this.#shapes.set(causeOf(failure), this.#shapes.get(causeOf(confirmed))!);
  }

  /** Ends the calls of the user's program that abandoned branches have left under way. */
  close(): Promise<void> {
    return this.#program.cancel();
  }

  /** The number of runs that this search has made. */
  get runs(): number {
    return this.#counts.runs;
  }

  tally(): SearchTally {
    const inputs = [...this.#runner.inputs].map(([role, counts]) => [role, Object.fromEntries(counts)] as const);
    return {
      ...this.#counts.tally(this.#archive.seen.size),
      events: this.#events,
      strategies: this.#scheduler.tally(),
      situationsMetOnce: this.#archive.countMetOnce(),
      inputs: Object.fromEntries(inputs),
      bounds: this.#bounds.text,
      areBoundsAssumed: this.#areBoundsAssumed,
    };
  }

  /** The hashes of the situations that this search has met, the oldest first. */
  situations(): Uint32Array {
    return Uint32Array.from(this.#archive.seen);
  }

  /** The corpus as text, which a later search can take as one of its `corpora`. */
  corpus(): string {
    return corpusText(this.#archive, { ...this.#head, runs: this.#head.runs + this.#counts.runs });
  }
}

/** With `as: any`, each of the first seeds tries one attack, the strongest first. Returns this lane's share of them. */
function resolveLadderScenarios(
  { root, registry }: Omit<SearchSubject, 'files'>,
  { lane, lanes = 1 }: SearchOptions,
): ResolvedScenario[] {
  const seeds = Array.from({ length: countLadderSeeds(root, registry) }, (_, index) => index + 1);
  if (seeds.length === 0) return [];
  const resolve = resolverOfSeeds(root, registry);
  return seeds.filter((seed) => (seed - 1) % lanes === lane % lanes).map((seed) => scenarioOf(resolve(seed)));
}

/**
 * Awaiting this promise lets the current slice end first. A whole run has its own watchdog, so it must not run under
 * that of the slice.
 */
const outsideOfSlice = (): Promise<void> => Promise.resolve();

/** Whether a scenario has final checks, and states no invariant. */
function asksOnlyForRecovery({ calls, expect }: ResolvedScenario): boolean {
  return calls?.ending !== undefined && expect.every(({ kind }) => kind !== 'always');
}

/**
 * A digest of the nodes, faults, limits and messages on which stored paths depend. A corpus with another digest is
 * ignored.
 */
function settingOf({ nodes, faults }: ResolvedScenario, { textOfLimits }: Bounds, { registry }: TrialOptions): string {
  const { protocols } = vocabularyOf(registry, Object.keys(nodes));
  const messages = [...protocols.values()].map((protocol) => [
    protocol.transport,
    protocol.messages.filter(({ isYounger }) => isYounger !== true).map(({ kind }) => kind),
  ]);
  return digestOf([nodes, faults, textOfLimits, messages]);
}
