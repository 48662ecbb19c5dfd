/** Tracks the outcome of a run: rounds, measures, and the final model. */
import type { AdversaryMeasure, AttackedResult } from '../authoring/actors/adversaries/define.ts';
import type { ProgressDefinition } from '../authoring/actors/system.ts';
import type {
  ArtifactDefinition,
  Measure,
  ProtocolDefinition,
  RunArtifact,
  RunOutcome,
  RunWithModel,
} from '../authoring/protocols/define.ts';
import { findMeasure, namedValuesIn } from '../authoring/protocols/named-measures.ts';
import type { CheckpointWatch } from '../authoring/protocols/results/checkpoints.ts';
import type {
  DeliveredResult,
  ResultDetails,
  Withheld,
  OrderedWork,
  OrderedWorkWatch,
  ResultWatch,
} from '../authoring/protocols/results/result.ts';
import type { RunStatistics, StatisticsDefinition } from '../authoring/protocols/results/statistics.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { compareNodeIds, type NodeId } from '../kernel/ids.ts';
import { limits } from '../kernel/limits.ts';
import { factOf, type Fact, type Observation, type Scorer } from '../kernel/properties.ts';
import type { BlobRef, BlobStore } from '../kernel/storage/blobs.ts';
import { UserMistake, warnOnce } from '../kernel/user-code/user-calls.ts';
import { toNearestNumber } from '../kernel/values/rich-values.ts';
import { describeExposure } from '../scenario/exposure.ts';
import type { JobWatch } from '../scenario/invitations/stewardship.ts';
import { propertyOfPhrase } from '../scenario/properties/expectations.ts';
import { findWithheld } from '../scenario/properties/withheld.ts';
import { findAdversary, measuresUnder, vocabularyOf, type Registry } from '../scenario/registry.ts';
import { isLiveWorld, type Expectation, type ResolvedScenario } from '../scenario/resolved.ts';
import type { RunProgress } from './result.ts';

export interface Outcome extends ResultDetails {
  /** The number of finished rounds; null if the scenario has no rounds. */
  readonly rounds: number | null;
  /** The last value of the measure that says how good the result is; null without such a measure. */
  readonly quality: number | null;
  /** The last value of each measure. */
  readonly measures: Readonly<Record<string, number>>;
  /** Present if the figures of some observations must not be shown. */
  readonly withheld?: Withheld;
  /** The SHA-256 of the final model; null without a model. */
  readonly modelHash: string | null;
  /** The final model as a file; null when its bytes are gone or no role in the run can write it. */
  readonly modelFile: Uint8Array | null;
  /** Further models as files, by name. */
  readonly namedModelFiles?: ReadonlyMap<string, Uint8Array>;
  /** What the protocol states about the final model. */
  readonly result?: DeliveredResult['stated'];
  /** What other nodes have seen of the updates of nodes with data of their own. */
  readonly exposure?: readonly string[];
  /** Why nothing was learned. It is absent if a user or the scenario wanted the work to stop. */
  readonly whyFruitless?: string | undefined;
  /** Present if the rounds have computed statistics in place of a model. */
  readonly statistics?: RunStatistics;
  /** What a user's project wrote. The paths are as the project gave them. */
  readonly files?: readonly { readonly path: string; readonly bytes: Uint8Array }[];
  /** Sentences on shortcomings of the model, which do not make the run fail. */
  readonly warnings?: readonly string[];
  /** Makes the artifact of the final model; missing where the scenario asks for none. */
  readonly artifact?: (run: Omit<RunWithModel, 'round' | 'mostOfOneNode'>) => RunArtifact;
  /** In a network that runs one job after another: each job, with its outcome if it has begun. */
  readonly jobs?: readonly { readonly name: string; readonly words: string; readonly outcome?: Outcome }[];
}

/** Leaves out the values of the measures that are declared with `isFinal`. */
export const withoutFinal = (values: Outcome['measures'], measures: Registry['measures']): Outcome['measures'] =>
  Object.fromEntries(Object.entries(values).filter(([name]) => measures.get(name)?.isFinal !== true));

/**
 * The figures of a scorer; none if the scorer is faulty. That is a `crash` only if the scenario bounds the scorer's
 * measure.
 */
function figuresOf(scorer: Scorer, observations: readonly Observation[]): Readonly<Record<string, number>> {
  try {
    return scorer.score(observations);
  } catch (error) {
    if (!(error instanceof UserMistake)) throw error;
    warnOnce(error.message);
    return {};
  }
}

/** Whether a line of `expect` says that the work stops, or breaks a promise that it finishes. */
function isAboutFailure(line: Expectation, vocabulary: Registry, outcome: ProtocolDefinition['outcome']): boolean {
  if (line.kind !== 'breaks') return 'phrase' in line && line.phrase.endsWith('stopped');

  const property = propertyOfPhrase(vocabulary, line.phrase, 'eventually');
  const showsProgress = (kind: string): boolean =>
    kind === outcome?.kind || kind === outcome?.delivery?.kind || kind.endsWith('-finished');
  return property?.kind === 'eventually' && property.watches.some(showsProgress);
}

/** Whether a line of `expect` says that an order fails, or breaks a promise of progress. */
function isAboutFailedOrder(line: Expectation, vocabulary: Registry, { failures = [] }: OrderedWork): boolean {
  if (line.kind === 'breaks') return propertyOfPhrase(vocabulary, line.phrase, 'eventually')?.kind === 'eventually';
  return 'phrase' in line && failures.some(({ name }) => name === line.phrase);
}

const warningsMax = 20;

type WrittenFile = { readonly path: string; readonly content: BlobRef };

export class OutcomeWatch {
  readonly #protocol: ProtocolDefinition | undefined;
  readonly #section: ValueMap;
  readonly #measures = new Map<string, Measure[]>();
  readonly #definitions: Registry['measures'];
  readonly #quality: string;
  readonly #latestValues: Record<string, number> = {};
  readonly #measuredRounds: Record<string, number> = {};
  readonly #roundsMax: number | null;
  readonly #progress: ProgressDefinition | undefined;
  /** The kinds that this class reads, so that it can quickly skip all other observations. */
  readonly #kinds: ReadonlySet<string | undefined>;
  readonly #artifact: ArtifactDefinition | undefined;
  readonly #statistics: StatisticsDefinition | undefined;
  readonly #result: ResultWatch | undefined;
  readonly #orders: readonly OrderedWorkWatch[];
  readonly #expectsFailure: boolean;
  readonly #exposure: readonly string[];
  /** The measure that an entry of `wrap` defines. */
  readonly #attack: (Pick<AttackedResult, 'options' | 'sections'> & { readonly measure: AdversaryMeasure }) | undefined;
  /** By node, the number of observations of the artifact's kind. */
  readonly #artifactCountByNode = new Map<string, number>();
  readonly #scored: { readonly scorer: Scorer; readonly kept: Observation[] }[] = [];
  readonly #warnings = new Set<string>();
  readonly #withheld: Withheld;
  readonly #wroteKind: string | undefined;
  #files: readonly WrittenFile[] = [];
  #openedRound: number | null = null;
  #finishedRound: number | null = null;
  #modelHash: string | null = null;
  /** The node that has reported `#modelHash`. */
  #reporter: NodeId = '';
  /** The latest version of each further model, by name. */
  readonly #furtherModels = new Map<string, { readonly round: number; readonly model: string }>();
  #stopped: Fact | undefined;
  #isStopRequested = false;

  constructor(scenario: ResolvedScenario, registry: Registry, prepared: Readonly<Record<string, ValueMap>>) {
    const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
    this.#protocol = [...vocabulary.protocols.values()].find(({ outcome }) => outcome !== undefined);
    const key = this.#protocol?.section?.key;
    const ownSection = key === undefined ? {} : (prepared[key] ?? {});
    // The noise of a simulation follows from its seed, which its model files must say.
    this.#section = isLiveWorld(scenario.world) ? ownSection : { ...ownSection, isSimulated: true };
    this.#definitions = vocabulary.measures;
    this.#withheld = findWithheld(vocabulary, prepared);
    this.#exposure = describeExposure({ scenario, registry }, prepared);
    for (const measure of measuresUnder(vocabulary, scenario.faults)) {
      this.#measures.set(measure.kind, [...(this.#measures.get(measure.kind) ?? []), measure]);
      const scorer = measure.scorer ?? measure.fallbackScorer;
      if (scorer !== undefined && !this.#scored.some((entry) => entry.scorer === scorer)) {
        this.#scored.push({ scorer, kept: [] });
      }
    }
    this.#roundsMax = vocabulary.recordBounds.get(vocabulary.progress?.opened ?? '')?.(scenario.sections)?.max ?? null;
    this.#progress = vocabulary.progress;
    this.#quality = registry.systems.find(({ progress }) => progress?.quality !== undefined)?.progress?.quality ?? '';
    if (this.#protocol !== undefined) this.#finishedRound = 0;
    const outcome = this.#protocol?.outcome;
    this.#artifact = outcome?.artifact?.isWanted(this.#section) === true ? outcome.artifact : undefined;
    this.#statistics = outcome?.statistics?.isWanted(this.#section) === true ? outcome.statistics : undefined;
    this.#result = outcome?.result?.watch(this.#section);
    const measured = scenario.wrap.find((wrap) => wrap.measure !== undefined);
    const attackMeasure = measured && findAdversary(vocabulary, measured.role, measured.as)?.measure;
    this.#attack = attackMeasure && { measure: attackMeasure, options: measured.options, sections: prepared };
    const works = outcome ? [] : [...vocabulary.protocols.values()].flatMap(({ orderedWork }) => orderedWork ?? []);
    this.#orders = works.flatMap((work) => work.watch(prepared) ?? []);
    this.#expectsFailure = scenario.expect.some(
      (line) =>
        isAboutFailure(line, vocabulary, outcome) || works.some((work) => isAboutFailedOrder(line, vocabulary, work)),
    );
    const projectKinds = registry.own.size === 0 ? registry.systems.flatMap((system) => system.projectKind ?? []) : [];
    this.#wroteKind = projectKinds.find(({ section }) => section in scenario.sections)?.wrote;
    this.#kinds = new Set([
      this.#wroteKind,
      ...this.#measures.keys(),
      this.#progress?.opened,
      outcome?.kind,
      outcome?.namedKind,
      outcome?.delivery?.kind,
      outcome?.warned,
      outcome?.stopped?.kind,
      this.#artifact?.kind,
    ]);
  }

  observe(observation: Observation): void {
    const { kind, data, honest, node } = observation;
    for (const { scorer, kept } of this.#scored) {
      if (scorer.watches.includes(kind) && kept.length < limits.scoredObservationsMax) kept.push(observation);
    }
    this.#result?.observe(observation);
    for (const watch of this.#orders) watch.observe(observation);
    if (!honest || !this.#kinds.has(kind)) return;
    const { files } = data;
    if (kind === this.#wroteKind && Array.isArray(files)) this.#files = files;
    if (kind === this.#artifact?.kind) {
      this.#artifactCountByNode.set(node, (this.#artifactCountByNode.get(node) ?? 0) + 1);
    }
    for (const measure of this.#measures.get(kind) ?? []) this.#noteMeasure(measure, data);
    if (kind === this.#progress?.opened) {
      const round = data[this.#progress.field];
      if (typeof round === 'number') this.#openedRound = Math.max(this.#openedRound ?? 0, round);
    }
    const outcome = this.#protocol?.outcome;
    if (outcome?.stopped?.kind === kind && this.#stopped === undefined) {
      this.#stopped = factOf(observation, outcome.stopped.words(data));
      this.#isStopRequested = outcome.stopped.isRequested?.(data) === true;
    }
    if (outcome?.warned === kind && this.#warnings.size < warningsMax) {
      this.#warnings.add(`warning: ${String(data['warning'])}.`);
    }
    if (outcome !== undefined) this.#noteModel(outcome, observation);
  }

  #noteMeasure(measure: Measure, data: Observation['data']): void {
    const { name, field, summary, roundField } = measure;
    const round = roundField === undefined ? undefined : data[roundField];
    const noteLatest = (measured: string, latest: number): void => {
      this.#latestValues[measured] = latest;
      if (typeof round === 'number') this.#measuredRounds[measured] = round;
    };

    for (const [named, value] of namedValuesIn(measure, data)) noteLatest(named.name, value);
    const value = toNearestNumber(data[field]);
    if (typeof value !== 'number') return;
    if (summary === 'largest') this.#latestValues[name] = Math.max(this.#latestValues[name] ?? value, value);
    else noteLatest(name, value);
  }

  #noteModel(outcome: RunOutcome, { kind, data, node }: Observation): void {
    const round = data[outcome.roundField];
    const model = data[outcome.modelField];
    if (typeof round !== 'number' || typeof model !== 'string') return;
    if (kind === outcome.namedKind) {
      const name = String(data['name']);
      if (round >= (this.#furtherModels.get(name)?.round ?? 0)) this.#furtherModels.set(name, { round, model });
    }

    const isDelivered = outcome.delivery?.isOutcome === true && outcome.delivery.kind === kind;
    if ((outcome.kind !== kind && !isDelivered) || round < this.#finishedRound!) return;
    const isTie = round === this.#finishedRound && this.#modelHash !== null;
    if (isTie && outcome.prefersFirstNode === true && compareNodeIds(node, this.#reporter) > 0) return;
    this.#finishedRound = round;
    this.#modelHash = model;
    this.#reporter = node;
  }

  /** A run without a main model, such as a clustered training, counts the rounds of its further models. */
  #countRounds(): number | null {
    if (this.#modelHash !== null || this.#furtherModels.size === 0) return this.#finishedRound;
    return [...this.#furtherModels.values()].reduce((highest, { round }) => Math.max(highest, round), 0);
  }

  /** The SHA-256 of each further model, and of the parts that the result makes further models from. */
  get namedModels(): readonly string[] {
    return [...Array.from(this.#furtherModels.values(), ({ model }) => model), ...(this.#result?.neededBlobs ?? [])];
  }

  /** The SHA-256 of the latest model; null until there is a model. */
  get model(): string | null {
    return this.#modelHash ?? this.#orders.findLast(({ model }) => model !== null)?.model ?? null;
  }

  /** The event that stopped the training before its last round, if any. */
  get stopped(): Fact | undefined {
    return this.#stopped;
  }

  /** Whether a user asked for that stop. */
  get isStopRequested(): boolean {
    return this.#isStopRequested;
  }

  /** Begins to follow the run for checkpoints, where its protocol has them. */
  watchCheckpoints(blobs: BlobStore): CheckpointWatch | undefined {
    if (this.#statistics !== undefined) return undefined;
    return this.#protocol?.outcome?.checkpoints?.watch(this.#section, (name) => blobs.named(name));
  }

  progress(): Pick<RunProgress, 'round' | 'rounds' | 'measures' | 'measuredRounds'> {
    return {
      round: this.#openedRound,
      rounds: this.#roundsMax,
      measures: withoutFinal(this.#omitWithheld(this.#latestValues), this.#definitions),
      measuredRounds: this.#measuredRounds,
    };
  }

  /** Whether the figures of this kind of observation must not be shown. */
  withholds(kind: string): boolean {
    return Object.hasOwn(this.#withheld, kind);
  }

  #omitWithheld(measures: Outcome['measures']): Outcome['measures'] {
    const isShown = (name: string): boolean => !this.withholds(findMeasure(this.#definitions, name)?.kind ?? '');
    return Object.fromEntries(Object.entries(measures).filter(([name]) => isShown(name)));
  }

  #score(): void {
    for (const { scorer, kept } of this.#scored) {
      const figures = figuresOf(scorer, kept);
      for (const { name, field, scorer: measureScorer, fallbackScorer } of this.#definitions.values()) {
        if (figures[field] === undefined) continue;
        if (measureScorer === scorer) this.#latestValues[name] = figures[field];
        else if (fallbackScorer === scorer) this.#latestValues[name] ??= figures[field];
      }
    }
  }

  end(blobs: Pick<BlobStore, 'named'>): Outcome {
    this.#score();
    const bytes = this.#modelHash === null ? undefined : blobs.named(this.#modelHash);
    const write = this.#statistics === undefined ? this.#protocol?.outcome?.modelFile : undefined;
    const statistics = bytes && this.#statistics?.make(this.#section, bytes);
    const artifact = this.#artifact;
    const section = this.#section;
    const counted = {
      round: this.#finishedRound ?? 0,
      mostOfOneNode: Math.max(0, ...this.#artifactCountByNode.values()),
    };
    const files = this.#files.flatMap(({ path, content }) => {
      const kept = blobs.named(content.blob);
      return kept === undefined ? [] : { path, bytes: kept };
    });
    const namedFiles = [...this.#furtherModels].flatMap(([name, { model }]) => {
      const weights = blobs.named(model);
      return weights === undefined || write === undefined ? [] : [[name, write(section, weights)] as const];
    });
    const read = (name: string): Uint8Array | undefined => blobs.named(name);
    const delivered: DeliveredResult = this.#result?.end(this.#modelHash, this.#latestValues, read) ?? {
      measures: this.#latestValues,
    };
    for (const watch of this.#orders) {
      Object.assign(delivered, watch.end(delivered.measures, read));
    }
    const scored = this.#attack?.measure.addScore(delivered, { ...this.#attack, weights: bytes, read }) ?? delivered;
    const { measures: allMeasures, stated, whyFruitless, modelFile = null, ...aboutMeasures } = scored;
    const measures = this.#omitWithheld(allMeasures);
    const isExcused = this.#isStopRequested || this.#expectsFailure;
    return {
      ...(stated && { result: stated }),
      ...(Object.keys(this.#withheld).length > 0 && { withheld: this.#withheld }),
      ...(this.#exposure.length > 0 && { exposure: this.#exposure }),
      ...(whyFruitless !== undefined && !isExcused && { whyFruitless }),
      ...(this.#wroteKind !== undefined && { files }),
      ...(artifact && { artifact: (run) => artifact.make(section, { ...run, ...counted }) }),
      ...(statistics && { statistics }),
      ...(namedFiles.length > 0 && { namedModelFiles: new Map(namedFiles) }),
      ...(this.#warnings.size > 0 && { warnings: [...this.#warnings] }),
      rounds: this.#countRounds(),
      quality: measures[this.#quality] ?? null,
      measures,
      ...aboutMeasures,
      modelHash: this.#modelHash,
      modelFile: modelFile ?? (bytes === undefined || write === undefined ? null : write(this.#section, bytes)),
    };
  }
}

/** Tracks each job of a run separately. The run's own rounds and model come from the job that began last. */
export class JobOutcomeWatch implements Pick<OutcomeWatch, keyof OutcomeWatch> {
  readonly #jobs: JobWatch;
  readonly #registry: Registry;
  readonly #blobs: BlobStore | undefined;
  /** Gets the observations that belong to no job. */
  readonly #watchOutsideJobs: OutcomeWatch;
  /** The jobs that have begun, by id. The world forgets the model of an ended job, so its bytes are kept here. */
  readonly #begunJobs = new Map<string, { readonly watch: OutcomeWatch; model?: Uint8Array | undefined }>();
  /** The bytes of the further models of all jobs, by SHA-256. They are kept for the same reason. */
  readonly #furtherModelBytes = new Map<string, Uint8Array | undefined>();
  #latestWatch: OutcomeWatch;

  constructor(watchOutsideJobs: OutcomeWatch, jobs: JobWatch, registry: Registry, blobs: BlobStore | undefined) {
    this.#jobs = jobs;
    this.#registry = registry;
    this.#blobs = blobs;
    this.#watchOutsideJobs = this.#latestWatch = watchOutsideJobs;
  }

  observe(observation: Observation): void {
    const job = this.#jobs.observe(observation);
    if (job === undefined) return this.#watchOutsideJobs.observe(observation);

    if (!this.#begunJobs.has(job.id)) {
      this.#latestWatch = new OutcomeWatch(job.scenario, this.#registry, job.sections);
      this.#begunJobs.set(job.id, { watch: this.#latestWatch });
    }
    const begun = this.#begunJobs.get(job.id)!;
    const before = begun.watch.model;
    begun.watch.observe(observation);
    if (begun.watch.model !== before) begun.model = undefined;
    if (begun.watch.model !== null) begun.model ??= this.#blobs?.named(begun.watch.model);
    for (const name of begun.watch.namedModels) {
      if (!this.#furtherModelBytes.has(name)) this.#furtherModelBytes.set(name, this.#blobs?.named(name));
    }
  }

  get model(): string | null {
    return this.#latestWatch.model;
  }

  get namedModels(): readonly string[] {
    return this.#latestWatch.namedModels;
  }

  get stopped(): Fact | undefined {
    return this.#latestWatch.stopped;
  }

  get isStopRequested(): boolean {
    return this.#latestWatch.isStopRequested;
  }

  withholds(kind: string): boolean {
    return this.#latestWatch.withholds(kind);
  }

  /** Such a run has no checkpoints, because a checkpoint of rounds holds neither the roster nor the queue. */
  watchCheckpoints(): undefined {}

  progress(): ReturnType<OutcomeWatch['progress']> {
    return this.#latestWatch.progress();
  }

  end(blobs: BlobStore): Outcome {
    const outcomeOutsideJobs = this.#watchOutsideJobs.end(blobs);
    const outcomes = new Map(
      [...this.#begunJobs].map(([id, { watch, model }]) => [
        id,
        watch.end({
          named: (name) => (name === watch.model ? model : (this.#furtherModelBytes.get(name) ?? blobs.named(name))),
        }),
      ]),
    );
    const latest = [...outcomes.values()].at(-1) ?? outcomeOutsideJobs;
    const jobs = this.#jobs
      .list()
      .map(({ id, ...job }) => (outcomes.has(id) ? { ...job, outcome: outcomes.get(id)! } : job));
    const warnings = [...new Set([...outcomes.values()].flatMap((outcome) => outcome.warnings ?? []))];
    // A queue continues after a job that stopped before its first round, as when budgets are spent. Such a job counts
    // as fruitless only if all jobs are.
    const fruitless = [...outcomes.values()].filter((outcome) => outcome.whyFruitless !== undefined);
    const { whyFruitless } = fruitless.find(({ rounds }) => rounds !== 0 || fruitless.length === outcomes.size) ?? {};
    // The files of nodes are written with the other files of their job.
    const { filesOfNodes: _, ...latestOutcome } = latest;
    return {
      ...latestOutcome,
      measures: { ...outcomeOutsideJobs.measures, ...latest.measures },
      warnings,
      jobs,
      whyFruitless,
    };
  }
}
