/**
 * A guided search: mixes whole runs with branches from rare situations. strategies.ts divides the work among them.
 *
 * A run that stops in the middle is judged by safety alone, and one that reaches the scenario's end by liveness too. A
 * failure counts once it has been repeated from a cold start. Work is measured in events, so no choice reads a clock.
 */
import { ProgramRunner } from '../../compute/program-runner.ts';
import type { Fault } from '../../faults/faults.ts';
import { describeThrown } from '../../host/describe-thrown.ts';
import type { Finding } from '../../judge/verdict.ts';
import { InvariantViolation } from '../../kernel/assert.ts';
import { findAbort, RunAborted } from '../../kernel/verdicts/aborts.ts';
import { AnswersInMemory } from '../../platform/subprocesses/kept-answers.ts';
import { watched } from '../../platform/watchdog.ts';
import { carriageFor, ownerFor, type Execution } from '../../run/execute.ts';
import { TrialRunner, type TrialOptions } from '../../run/trial.ts';
import { countLadderSeeds } from '../../scenario/faults/attack-ladder.ts';
import { programsAmong } from '../../scenario/programs/program-roles.ts';
import { loadJudges } from '../../scenario/properties/ready-properties.ts';
import { vocabularyOf } from '../../scenario/registry.ts';
import { resolverOfSeeds, resolveScenario } from '../../scenario/resolve.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import { programOf } from '../../scenario/subprocesses/programs.ts';
import { nodeAt } from '../../scenario/text/source.ts';
import { listKnownFailures, sortFindings, type ListedFailure } from '../results/known-failures.ts';
import { Archive } from './archive.ts';
import { assumedChaos } from './assumed-chaos.ts';
import { boundsOf, scenarioOf, SearchRefused, type Bounds } from './bounds.ts';
import { Brancher, type Working } from './brancher.ts';
import { Choices } from './choices.ts';
import { corpusText, digestOf, readCorpus, situationsOf, type Corpus } from './corpus.ts';
import { Counts } from './counts.ts';
import { deathAfter } from './deaths.ts';
import { beginOf, earlierPoint, scenarioTo, type Path, type Point } from './paths.ts';
import { openMoves } from './schedule.ts';
import type { Stage } from './stage.ts';
import { StrategyMix, type Strategy } from './strategies.ts';
import { sweepTuning, tuning } from './tuning.ts';
import type { Find, SearchOptions, SearchSubject, SearchTally } from './types.ts';
import { causeOf, WholeRuns, type WholeRun } from './whole-runs.ts';

export { SearchRefused };

/** Paths begin from so many seeds, which differ in clocks, regions, adversaries and buggify points. */
const startsMax = 6;
const seedMax = 0x7fff_ffff;
const sliceMs = 100;
/** To reach its end, a run gets `tailEventsMin` events, plus `tailSeedsMax` times those of the longest seed. */
const tailEventsMin = 2_000;
const tailSeedsMax = 3;

export class GuidedSearch {
  readonly #options: TrialOptions;
  readonly #written: ResolvedScenario;
  readonly #bounds: Bounds;
  readonly #areBoundsAssumed: boolean;
  readonly #head: Pick<Corpus, 'setting' | 'version' | 'runs'>;
  readonly #trials: TrialRunner;
  readonly #program: ProgramRunner;
  readonly #choices: Choices;
  readonly #archive: Archive;
  readonly #brancher: Brancher;
  readonly #whole: WholeRuns;
  readonly #counts: Counts;
  readonly #starts: number[];
  /** The highest number in the id of a written fault. */
  readonly #lastNumber: number;
  /** Points of other versions' corpora that are yet to be visited. */
  readonly #inherited: Point[] = [];
  /** With `as: any`: the scenarios of the ladder's seeds that are yet to be run, before all others. */
  readonly #rungs: ResolvedScenario[] = [];
  /** By cause, the shape of its find. */
  readonly #shapes = new Map<string, string>();
  readonly #finds: Find[] = [];
  /** The failures that the scenario accepts. They are counted, and the search treats their runs as sound. */
  readonly #accepted: ListedFailure[] = [];
  readonly #mix = new StrategyMix();
  /** The strategy of the run under way, and the counts before it. */
  #began: { strategy: Strategy; events: number; situations: number } = { strategy: 'seeds', events: 0, situations: 0 };
  /** The events that took branches to their end. */
  #tailEvents = 0;
  #seedEventsMax = 0;
  /** The latest dense seed, whose stage is still there. */
  #denseSeed = 0;
  #run: Working | undefined;

  /** Throws `SearchRefused`. */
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
    search.#rungs.push(...resolveRungs({ root, registry }, options));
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
    this.#choices = new Choices(seed, lane, this.#head.runs);
    this.#archive = new Archive(this.#choices, bounds.untilUs);
    this.#brancher = new Brancher(bounds, this.#choices, this.#archive);
    this.#whole = new WholeRuns(base, trials, given);
    this.#counts = new Counts(
      base,
      given.registry,
      bounds.kinds.map(({ name }) => name),
    );
    this.#lastNumber = Math.max(0, ...base.faults.map(({ id }) => Number(/-(\d{1,9})$/u.exec(id)?.[1] ?? 0)));
    const ofSeed = new Choices(seed, 0, 0);
    this.#starts = Array.from({ length: startsMax }, () => ofSeed.between(1, seedMax));
    for (const corpus of corpora) this.#resume(corpus);
    this.#mix.beginWith(this.#archive.seen.size);
    this.#counts.beginWith(this.#archive.seen.size);
  }

  #resume(corpus: Corpus): void {
    const situations = situationsOf(corpus);
    if (corpus.version !== this.#head.version) {
      const points = situations.flatMap(({ earliest }) => earliest ?? []).sort((a, b) => a.atUs - b.atUs);
      return void this.#inherited.push(...new Map(points.map((point) => [point.path, point])).values());
    }
    this.#archive.runs = Math.max(this.#archive.runs, corpus.runs);
    for (const { family, key, runs, tries, earliest } of situations) {
      const situation = this.#archive.situationOf(family, key);
      situation.runs = Math.max(situation.runs, runs);
      situation.tries = Math.max(situation.tries, tries);
      situation.earliest ??= earliest;
      situation.isFruitful = situation.earliest !== undefined;
    }
  }

  /** Makes at most `runsMax` runs, for about a tenth of a second. Returns early with a failure of a new cause. */
  async advance(runsMax: number): Promise<Find | undefined> {
    const lastRun = this.#counts.runs + runsMax;
    const endMs = performance.now() + sliceMs;
    const isOver = (): boolean =>
      this.#run === undefined && (this.#finds.length > 0 || this.#counts.runs >= lastRun || performance.now() > endMs);
    do {
      const awaited = this.#slice(isOver);
      await (awaited ?? new Promise((done) => setImmediate(done)));
    } while (!isOver() && this.#options.signal?.aborted !== true);
    if (this.#finds.length === 0) this.#program.throwIfAborted();
    return this.#finds.shift();
  }

  /** Works under the watchdog until something has to be awaited. */
  #slice(isOver: () => boolean): Promise<unknown> | undefined {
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
      return this.#crashed(error);
    }
  }

  #endRun(): void {
    const { strategy, events, situations } = this.#began;
    this.#run = undefined;
    this.#mix.addRun(strategy, this.#events - events, this.#archive.seen.size - situations);
    this.#counts.addRun(this.#archive.seen.size);
  }

  async #crashed(error: unknown): Promise<void> {
    const abort = findAbort(error);
    if (abort !== undefined) throw new RunAborted(abort);
    const { point } = this.#brancher;
    if (point === undefined) throw error;
    // Restoring programs takes all their inputs again, which may exceed a limit that the run itself stays within.
    const isPastLimit = error instanceof InvariantViolation && 'limit' in error.context;
    const message = describeThrown(error);
    if (isPastLimit && programsAmong(this.#written.roles).length > 0) await this.#runToEnd(point);
    else await this.#confirm(point, { class: 'crash', property: '', at: 0, node: '', event: 0, message, facts: [] });
    this.#endRun();
  }

  *#nextRun(): Working {
    const strategy = this.#rungs.length > 0 ? 'seeds' : this.#mix.choose();
    this.#began = { strategy, events: this.#events, situations: this.#archive.seen.size };
    if (strategy === 'seeds') yield this.#runSeed();
    else if (strategy === 'dense seeds') yield* this.#runDenseSeed();
    else if (strategy === 'sweeps') yield* this.#runSweep();
    else yield* this.#runBranch();
  }

  get #events(): number {
    return this.#brancher.events + this.#whole.events;
  }

  /** The faults of a dense seed are part of its world and no moves, so it leaves no points to branch from. */
  *#runDenseSeed(): Working {
    // The seeds of all other paths are lower.
    const seed = seedMax + this.#choices.between(1, seedMax);
    this.#brancher.removeStage(this.#denseSeed);
    this.#denseSeed = seed;
    yield this.#addStage(() => this.#bounds.denseOf(seed));
    yield* this.#brancher.begin({ seed, from: undefined, salt: undefined, moves: [], lastNumber: 0 });
    yield* this.#finish();
  }

  *#runSweep(): Working {
    const from = this.#choices.chance(sweepTuning.fromPointChance) ? this.#choosePoint() : undefined;
    const path = { ...this.#pathFrom(from), salt: this.#choices.salt() };
    const stage = yield* this.#stageOf(path);
    yield* this.#brancher.sweep(path);
    if (yield* this.#finish()) this.#archive.keep(path, stage.progressUs);
  }

  *#runBranch(): Working {
    const inherited = this.#inherited.pop();
    const path = inherited?.path ?? this.#pathFrom(this.#choosePoint());
    const stage = yield* this.#stageOf(path);
    if (inherited !== undefined) this.#counts.resumedRuns += 1;
    yield* inherited === undefined ? this.#brancher.explore(path) : this.#brancher.revisit(inherited);

    const point = this.#brancher.point!;
    const failure = this.#judgeSafety(stage);
    if (failure === undefined) this.#archive.keep(path, stage.progressUs);
    if (failure !== undefined || !this.#isWorthFinishing(point, stage)) {
      this.#countFaults(point, stage);
      if (failure !== undefined) yield this.#confirm(point, failure);
      return;
    }

    const before = this.#events;
    const death = deathAfter(point, this.#bounds, this.#choices);
    if (death === undefined) yield* this.#finish();
    else {
      this.#countFaults(point, stage);
      yield this.#runToEnd(point, death);
    }
    this.#tailEvents += this.#events - before;
  }

  /** A branch without recent progress is the likeliest to stall, and one with news to have done hidden damage. */
  #isWorthFinishing({ atUs }: Point, { progressUs }: Stage): boolean {
    if (this.#brancher.endReason !== undefined) return true;
    const share = this.#mix.prefersWholeRuns ? tuning.wholeTailShare : tuning.tailShare;
    if (this.#tailEvents >= share * this.#mix.tally()['branches']!.events) return false;

    const isStuck = atUs - progressUs > tuning.stuckTimeouts * this.#brancher.timeouts.usualUs;
    return isStuck || this.#archive.seen.size > this.#began.situations || this.#counts.runs % tuning.unstuckEvery === 0;
  }

  /** Takes the run under way to the scenario's end, and judges it. Returns whether it was safe. */
  *#finish(): Working<boolean> {
    // A world that has stalled may tick on for an hour, which only a cold run cuts short.
    yield* this.#brancher.finish(tailEventsMin + tailSeedsMax * this.#seedEventsMax);
    const point = this.#brancher.point!;
    const stage = this.#brancher.stageOf(point.path.seed)!;
    this.#countFaults(point, stage);

    const { endReason } = this.#brancher;
    let finalViolation: Finding | undefined;
    if (endReason !== undefined && stage.world.unfinished().length === 0) {
      const judged = stage.judgeEnd(scenarioTo(point, stage.scenario), endReason);
      const isHeldTo = this.#whole.holdsUnderAnyFaults;
      if (judged.summary.findings.every((finding) => finding.class === 'vacuous' || !isHeldTo(finding.property))) {
        this.#counts.addWholeRun({ execution: { ...judged, complete: true }, failures: [], isHeldTo });
        return true;
      }
      finalViolation = this.#withoutAccepted(judged.summary.findings, judged).find(
        (one) => one.class === 'fail' && stage.judge.names.has(one.property),
      );
    }

    const failure = this.#judgeSafety(stage) ?? finalViolation;
    yield failure === undefined ? this.#runToEnd(point) : this.#confirm(point, failure);
    return failure === undefined;
  }

  #choosePoint(): Point | undefined {
    const choices = this.#choices;
    const point = choices.chance(tuning.fromStartChance) ? undefined : this.#archive.choose();
    if (point === undefined || !choices.chance(tuning.stepBackChance)) return point;
    return earlierPoint(
      point,
      point.atUs - choices.between(1, this.#brancher.timeouts.usualUs * choices.pick([0.1, 1])),
    );
  }

  #pathFrom(from: Point | undefined): Path {
    const choices = this.#choices;
    return {
      seed: from?.path.seed ?? choices.pick(this.#starts),
      from,
      salt: choices.chance(tuning.reseedChance) ? choices.between(1, seedMax) : undefined,
      moves: from === undefined ? [] : openMoves(from.path, from.atUs, this.#bounds),
      lastNumber: from?.path.lastNumber ?? this.#lastNumber,
    };
  }

  *#stageOf({ seed }: Path): Working<Stage> {
    if (this.#brancher.stageOf(seed) === undefined) yield this.#addStage(() => this.#bounds.baseOf(seed));
    return this.#brancher.stageOf(seed)!;
  }

  async #addStage(resolve: () => ResolvedScenario): Promise<void> {
    await outsideOfSlice();
    const { registry, files } = this.#options;
    const scenario = resolve();
    const machine = this.#trials.machineFor(files, this.#program);
    const calls = scenario.calls && (await ownerFor(scenario.calls, scenario, registry, { pure: false }));
    const carriage = scenario.carry && (await carriageFor(scenario, registry));
    this.#brancher.addStage(scenario, { registry, machine, calls, carriage });
  }

  #countFaults({ path, atUs }: Point, { scenario, world }: Stage): void {
    const { faultHits } = world.counters;
    const own = path.moves.filter((move) => beginOf(move) >= (path.from?.atUs ?? 0) && beginOf(move) < atUs);
    this.#counts.addFaults([...scenario.faults, ...own.map(({ fault }) => fault)], (id) => faultHits.has(id));
    this.#counts.faultsMax = Math.max(this.#counts.faultsMax, faultHits.size);
  }

  /** The violation of safety in the run under way, if any: one of a new cause first. */
  #judgeSafety({ judge, observations, world }: Stage): Finding | undefined {
    const summary = judge.judge(observations);
    this.#counts.addProperties(summary, judge.names);
    if (world.now < this.#bounds.untilUs && !asksOnlyForRecovery(this.#written)) {
      this.#mix.prefersWholeRuns &&= !judge.hasApplied(summary);
    }
    const findings = this.#withoutAccepted(summary.findings);
    const failures = findings.filter((finding) => ['fail', 'crash', 'bounded'].includes(finding.class));
    return failures.find((finding) => !this.#shapes.has(causeOf(finding))) ?? failures[0];
  }

  /** Counts the known failures among the findings of the run under way, and returns the other findings. */
  #withoutAccepted(findings: readonly Finding[], run?: Pick<Execution, 'evidence'>): readonly Finding[] {
    const { met, others } = sortFindings(findings, this.#accepted, run?.evidence.expectations);
    this.#counts.addKnownFailures(met);
    return others;
  }

  async #runSeed(): Promise<void> {
    await outsideOfSlice();
    const seed = this.#choices.between(1, seedMax);
    // Without `chaos`, only the file's own faults are what all its expectations were written for.
    const isBare = this.#areBoundsAssumed && this.#counts.runs === 0;
    const asWritten = this.#rungs.shift() ?? (isBare ? this.#written : undefined);
    const scenario = asWritten ?? this.#bounds.drawnOf(seed);
    const { execution } = await this.#runWhole(scenario, asWritten !== undefined || !this.#areBoundsAssumed);
    this.#seedEventsMax = Math.max(this.#seedEventsMax, execution.events);
    this.#counts.addFaults(scenario.faults, (id) => (execution.summary.faultHits[id] ?? 0) > 0);
  }

  async #runToEnd(point: Point, death?: Fault): Promise<WholeRun> {
    await outsideOfSlice();
    const scenario = scenarioTo(point, this.#brancher.stageOf(point.path.seed)!.scenario);
    const faults = death === undefined ? scenario.faults : [...scenario.faults, death];
    return this.#runWhole({ ...scenario, faults }, false);
  }

  async #runWhole(scenario: ResolvedScenario, isAsWritten: boolean): Promise<WholeRun> {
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
    // The rest of a run may decide what its beginning left open.
    if (failure.class === 'bounded') return;
    if (confirmed === undefined || (failure.class === 'crash' && confirmed.class !== 'crash')) {
      this.#counts.addUnconfirmed(failure);
    }
    // A cold run words a crash differently.
    else if (failure.class === 'crash') this.#shapes.set(causeOf(failure), this.#shapes.get(causeOf(confirmed))!);
  }

  /** Ends the calls of the user's program that abandoned branches have left under way. */
  close(): Promise<void> {
    return this.#program.cancel();
  }

  /** The runs that it has made. */
  get runs(): number {
    return this.#counts.runs;
  }

  tally(): SearchTally {
    const inputs = [...this.#brancher.inputs].map(([role, counts]) => [role, Object.fromEntries(counts)] as const);
    return {
      ...this.#counts.tally(this.#archive.seen.size),
      events: this.#events,
      strategies: this.#mix.tally(),
      situationsMetOnce: this.#archive.countMetOnce(),
      inputs: Object.fromEntries(inputs),
      bounds: this.#bounds.text,
      areBoundsAssumed: this.#areBoundsAssumed,
    };
  }

  /** The hashes of the situations that it has met, the oldest first. */
  situations(): Uint32Array {
    return Uint32Array.from(this.#archive.seen);
  }

  /** What a later search takes as one of its `corpora`. */
  corpus(): string {
    return corpusText(this.#archive, { ...this.#head, runs: this.#head.runs + this.#counts.runs });
  }
}

/** This lane's share of the scenarios in which the seed takes a rung of the ladder of attacks, the strongest first. */
function resolveRungs(
  { root, registry }: Omit<SearchSubject, 'files'>,
  { lane, lanes = 1 }: SearchOptions,
): ResolvedScenario[] {
  const seeds = Array.from({ length: countLadderSeeds(root, registry) }, (_, index) => index + 1);
  if (seeds.length === 0) return [];
  const resolve = resolverOfSeeds(root, registry);
  return seeds.filter((seed) => (seed - 1) % lanes === lane % lanes).map((seed) => scenarioOf(resolve(seed)));
}

/** Lets the slice end that began a task, because whole runs have a watchdog of their own. */
const outsideOfSlice = (): Promise<void> => Promise.resolve();

/** Whether a scenario has final checks, and states no invariant. */
function asksOnlyForRecovery({ calls, expect }: ResolvedScenario): boolean {
  return calls?.ending !== undefined && expect.every(({ kind }) => kind !== 'always');
}

/** What the moves of a path rely on. */
function settingOf({ nodes, faults }: ResolvedScenario, { textOfLimits }: Bounds, { registry }: TrialOptions): string {
  const { protocols } = vocabularyOf(registry, Object.keys(nodes));
  const messages = [...protocols.values()].map((protocol) => [
    protocol.transport,
    protocol.messages.filter(({ isYounger }) => isYounger !== true).map(({ kind }) => kind),
  ]);
  return digestOf([nodes, faults, textOfLimits, messages]);
}
