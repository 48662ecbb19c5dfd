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
import { namedValuesIn } from '../authoring/protocols/named-measures.ts';
import type { CheckpointWatch } from '../authoring/protocols/results/checkpoints.ts';
import type {
  DeliveredResult,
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
import type { JobWatch } from '../scenario/invitations/stewardship.ts';
import { propertyOfPhrase } from '../scenario/properties/expectations.ts';
import { findAdversary, measuresUnder, vocabularyOf, type Registry } from '../scenario/registry.ts';
import type { Expectation, ResolvedScenario } from '../scenario/resolved.ts';
import type { RunProgress } from './result.ts';

export interface Outcome extends Pick<
  DeliveredResult,
  'legacyMeasures' | 'whyOmitted' | 'filesOfNodes' | 'rowList' | 'unusedRule'
> {
  /** Rounds that were finished; null where the scenario has none. */
  readonly rounds: number | null;
  /** The last value of the measure that says how good the result is; null where there is none. */
  readonly quality: number | null;
  /** The last value of each measure. */
  readonly measures: Readonly<Record<string, number>>;
  /** SHA-256 of the final model; null where there is none. */
  readonly modelHash: string | null;
  /** The final model as a file; null when its bytes are gone or no role in the run can write it. */
  readonly modelFile: Uint8Array | null;
  /** Further models as files, by name. */
  readonly namedModelFiles?: ReadonlyMap<string, Uint8Array>;
  /** What the protocol states of that model. */
  readonly result?: DeliveredResult['stated'];
  /** Set if nothing was learned, and neither a user nor the scenario wanted the work to stop. */
  readonly whyFruitless?: string | undefined;
  /** Where the rounds have computed these in place of a model. */
  readonly statistics?: RunStatistics;
  /** What a user's project wrote. The paths are as the project gave them. */
  readonly files?: readonly { readonly path: string; readonly bytes: Uint8Array }[];
  /** What the model lacks although the run may have passed, a sentence each. */
  readonly warnings?: readonly string[];
  /** Makes the artifact of the final model; missing where the scenario asks for none. */
  readonly artifact?: (run: Omit<RunWithModel, 'round' | 'mostOfOneNode'>) => RunArtifact;
  /** In a network that runs one job after another: each of them, with its outcome if it has begun. */
  readonly jobs?: readonly { readonly name: string; readonly words: string; readonly outcome?: Outcome }[];
}

/** Leaves out the values of the measures that are declared with `isFinal`. */
export const withoutFinal = (values: Outcome['measures'], measures: Registry['measures']): Outcome['measures'] =>
  Object.fromEntries(Object.entries(values).filter(([name]) => measures.get(name)?.isFinal !== true));

/** A wrong scorer is a `crash` where the scenario bounds its measure. Elsewhere only its figures are missing. */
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
  readonly #latest: Record<string, number> = {};
  readonly #roundsMax: number | null;
  readonly #progress: ProgressDefinition | undefined;
  /** The kinds that are read here; most observations are of others. */
  readonly #kinds: ReadonlySet<string | undefined>;
  readonly #artifact: ArtifactDefinition | undefined;
  readonly #statistics: StatisticsDefinition | undefined;
  readonly #result: ResultWatch | undefined;
  readonly #orders: readonly OrderedWorkWatch[];
  readonly #expectsFailure: boolean;
  /** The measure that an entry of `wrap` defines. */
  readonly #attack: (Pick<AttackedResult, 'options' | 'sections'> & { readonly measure: AdversaryMeasure }) | undefined;
  /** By node, the observations of the artifact's kind. */
  readonly #counts = new Map<string, number>();
  readonly #scored: { readonly scorer: Scorer; readonly kept: Observation[] }[] = [];
  readonly #warnings = new Set<string>();
  readonly #wroteKind: string | undefined;
  #files: readonly WrittenFile[] = [];
  #opened: number | null = null;
  #finished: number | null = null;
  #model: string | null = null;
  /** The node that has reported `#model`. */
  #reporter: NodeId = '';
  /** By name, the last of each further model. */
  readonly #named = new Map<string, { readonly round: number; readonly model: string }>();
  #stopped: Fact | undefined;
  #isStopRequested = false;

  constructor(scenario: ResolvedScenario, registry: Registry, prepared: Readonly<Record<string, ValueMap>>) {
    const vocabulary = vocabularyOf(registry, Object.keys(scenario.nodes));
    this.#protocol = [...vocabulary.protocols.values()].find(({ outcome }) => outcome !== undefined);
    const key = this.#protocol?.section?.key;
    this.#section = key === undefined ? {} : (prepared[key] ?? {});
    this.#definitions = vocabulary.measures;
    for (const measure of measuresUnder(vocabulary, scenario.faults)) {
      this.#measures.set(measure.kind, [...(this.#measures.get(measure.kind) ?? []), measure]);
      const { scorer } = measure;
      if (scorer !== undefined && !this.#scored.some((one) => one.scorer === scorer)) {
        this.#scored.push({ scorer, kept: [] });
      }
    }
    this.#roundsMax = vocabulary.recordBounds.get(vocabulary.progress?.opened ?? '')?.(scenario.sections)?.max ?? null;
    this.#progress = vocabulary.progress;
    this.#quality = registry.systems.find(({ progress }) => progress?.quality !== undefined)?.progress?.quality ?? '';
    if (this.#protocol !== undefined) this.#finished = 0;
    const outcome = this.#protocol?.outcome;
    this.#artifact = outcome?.artifact?.isWanted(this.#section) === true ? outcome.artifact : undefined;
    this.#statistics = outcome?.statistics?.isWanted(this.#section) === true ? outcome.statistics : undefined;
    this.#result = outcome?.result?.watch(this.#section, scenario.draws ?? 1);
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
    if (kind === this.#artifact?.kind) this.#counts.set(node, (this.#counts.get(node) ?? 0) + 1);
    for (const measure of this.#measures.get(kind) ?? []) {
      for (const [named, value] of namedValuesIn(measure, data)) this.#latest[named.name] = value;
      const { name, field, summary } = measure;
      const value = toNearestNumber(data[field]);
      if (typeof value === 'number') {
        this.#latest[name] = summary === 'largest' ? Math.max(this.#latest[name] ?? value, value) : value;
      }
    }
    if (kind === this.#progress?.opened) {
      const round = data[this.#progress.field];
      if (typeof round === 'number') this.#opened = Math.max(this.#opened ?? 0, round);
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

  #noteModel(outcome: RunOutcome, { kind, data, node }: Observation): void {
    const round = data[outcome.roundField];
    const model = data[outcome.modelField];
    if (typeof round !== 'number' || typeof model !== 'string') return;
    if (kind === outcome.namedKind) {
      const name = String(data['name']);
      if (round >= (this.#named.get(name)?.round ?? 0)) this.#named.set(name, { round, model });
    }

    const isDelivered = outcome.delivery?.isOutcome === true && outcome.delivery.kind === kind;
    if ((outcome.kind !== kind && !isDelivered) || round < this.#finished!) return;
    const isTie = round === this.#finished && this.#model !== null;
    if (isTie && outcome.prefersFirstNode === true && compareNodeIds(node, this.#reporter) > 0) return;
    this.#finished = round;
    this.#model = model;
    this.#reporter = node;
  }

  /** A run without a model of its own, such as a clustered one, has the rounds of its further models. */
  #countRounds(): number | null {
    if (this.#model !== null || this.#named.size === 0) return this.#finished;
    return [...this.#named.values()].reduce((highest, { round }) => Math.max(highest, round), 0);
  }

  /** The SHA-256 of each further model, and of the parts that the result makes further models from. */
  get namedModels(): readonly string[] {
    return [...Array.from(this.#named.values(), ({ model }) => model), ...(this.#result?.neededBlobs ?? [])];
  }

  /** The latest model by its SHA-256; null where there is none yet. */
  get model(): string | null {
    return this.#model ?? this.#orders.findLast(({ model }) => model !== null)?.model ?? null;
  }

  /** What ended the rounds before the last one, where something did. */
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

  progress(): Pick<RunProgress, 'round' | 'rounds' | 'measures'> {
    return { round: this.#opened, rounds: this.#roundsMax, measures: withoutFinal(this.#latest, this.#definitions) };
  }

  #score(): void {
    for (const { scorer, kept } of this.#scored) {
      const figures = figuresOf(scorer, kept);
      for (const { name, field, scorer: own } of this.#definitions.values()) {
        if (own === scorer && figures[field] !== undefined) this.#latest[name] = figures[field];
      }
    }
  }

  end(blobs: Pick<BlobStore, 'named'>): Outcome {
    this.#score();
    const bytes = this.#model === null ? undefined : blobs.named(this.#model);
    const write = this.#statistics === undefined ? this.#protocol?.outcome?.modelFile : undefined;
    const statistics = bytes && this.#statistics?.make(this.#section, bytes);
    const artifact = this.#artifact;
    const section = this.#section;
    const counted = { round: this.#finished ?? 0, mostOfOneNode: Math.max(0, ...this.#counts.values()) };
    const files = this.#files.flatMap(({ path, content }) => {
      const kept = blobs.named(content.blob);
      return kept === undefined ? [] : { path, bytes: kept };
    });
    const namedFiles = [...this.#named].flatMap(([name, { model }]) => {
      const weights = blobs.named(model);
      return weights === undefined || write === undefined ? [] : [[name, write(section, weights)] as const];
    });
    const read = (name: string): Uint8Array | undefined => blobs.named(name);
    const delivered: DeliveredResult = this.#result?.end(this.#model, this.#latest, read) ?? { measures: this.#latest };
    for (const watch of this.#orders) {
      Object.assign(delivered, watch.end(delivered.measures, read));
    }
    const scored = this.#attack?.measure.addScore(delivered, { ...this.#attack, weights: bytes, read }) ?? delivered;
    const { measures, stated, whyFruitless, modelFile = null, ...aboutMeasures } = scored;
    const isExcused = this.#isStopRequested || this.#expectsFailure;
    return {
      ...(stated && { result: stated }),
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
      modelHash: this.#model,
      modelFile: bytes === undefined || write === undefined ? modelFile : write(this.#section, bytes),
    };
  }
}

/** Tracks each job of a run by itself. The run's own rounds and model are those of the job that began last. */
export class JobOutcomeWatch implements Pick<OutcomeWatch, keyof OutcomeWatch> {
  readonly #jobs: JobWatch;
  readonly #registry: Registry;
  readonly #blobs: BlobStore | undefined;
  /** Gets what belongs to no job. */
  readonly #others: OutcomeWatch;
  /** By id. The world forgets the model of an ended job, so its bytes are kept here. */
  readonly #begun = new Map<string, { readonly watch: OutcomeWatch; model?: Uint8Array | undefined }>();
  /** The bytes of the further models of all jobs, by SHA-256. They are kept for the same reason. */
  readonly #further = new Map<string, Uint8Array | undefined>();
  #latest: OutcomeWatch;

  constructor(others: OutcomeWatch, jobs: JobWatch, registry: Registry, blobs: BlobStore | undefined) {
    this.#jobs = jobs;
    this.#registry = registry;
    this.#blobs = blobs;
    this.#others = this.#latest = others;
  }

  observe(observation: Observation): void {
    const job = this.#jobs.observe(observation);
    if (job === undefined) return this.#others.observe(observation);

    if (!this.#begun.has(job.id)) {
      this.#latest = new OutcomeWatch(job.scenario, this.#registry, job.sections);
      this.#begun.set(job.id, { watch: this.#latest });
    }
    const begun = this.#begun.get(job.id)!;
    const before = begun.watch.model;
    begun.watch.observe(observation);
    if (begun.watch.model !== before) begun.model = undefined;
    if (begun.watch.model !== null) begun.model ??= this.#blobs?.named(begun.watch.model);
    for (const name of begun.watch.namedModels) {
      if (!this.#further.has(name)) this.#further.set(name, this.#blobs?.named(name));
    }
  }

  get model(): string | null {
    return this.#latest.model;
  }

  get namedModels(): readonly string[] {
    return this.#latest.namedModels;
  }

  get stopped(): Fact | undefined {
    return this.#latest.stopped;
  }

  get isStopRequested(): boolean {
    return this.#latest.isStopRequested;
  }

  /** A checkpoint of rounds has neither the roster nor the queue, so such a run has none. */
  watchCheckpoints(): undefined {}

  progress(): ReturnType<OutcomeWatch['progress']> {
    return this.#latest.progress();
  }

  end(blobs: BlobStore): Outcome {
    const others = this.#others.end(blobs);
    const outcomes = new Map(
      [...this.#begun].map(([id, { watch, model }]) => [
        id,
        watch.end({ named: (name) => (name === watch.model ? model : (this.#further.get(name) ?? blobs.named(name))) }),
      ]),
    );
    const latest = [...outcomes.values()].at(-1) ?? others;
    const jobs = this.#jobs
      .list()
      .map(({ id, ...job }) => (outcomes.has(id) ? { ...job, outcome: outcomes.get(id)! } : job));
    const warnings = [...new Set([...outcomes.values()].flatMap((outcome) => outcome.warnings ?? []))];
    // A queue goes on after a job that has stopped before its first round, as when budgets are spent.
    const fruitless = [...outcomes.values()].filter((outcome) => outcome.whyFruitless !== undefined);
    const { whyFruitless } = fruitless.find(({ rounds }) => rounds !== 0 || fruitless.length === outcomes.size) ?? {};
    // The files of nodes are written with those of their job.
    const { filesOfNodes: _, ...ofLatest } = latest;
    return { ...ofLatest, measures: { ...others.measures, ...latest.measures }, warnings, jobs, whyFruitless };
  }
}
