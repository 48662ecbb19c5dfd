/** Reads the observations of one run, and checks every law (catalogue.ts) at each job that is relevant to the law. */
import type { LawSetting } from '../../../../authoring/protocols/laws.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import { observing, type Observation } from '../../../../kernel/properties.ts';
import { longTimerKind, sentKind, type SentNote } from '../../../../kernel/verdicts/notes.ts';
import { Lineage, type Job, type JobValue, type Term } from '../lineage.ts';
import { shortNameOf, type JobDone } from '../observations.ts';
import { isModel } from '../value-choice.ts';
import { declaredLawIds, type Declarations, type LawCheck, type LawId } from './catalogue.ts';
import { Combinations, nothing, type KnownVector } from './combinations.ts';
import { HistoryLaws } from './history-laws.ts';
import {
  isJobNote,
  isWiringNote,
  jobNoteKind,
  savedNoteKind,
  wiringNoteKind,
  type JobNote,
  type WiringNote,
} from './notes.ts';
import {
  deriveMix,
  deriveSum,
  findInputs,
  isUsedAsModel,
  recordFirstWeights,
  recordVector,
  type Derivation,
} from './recording.ts';
import { StepLaws } from './step-laws.ts';
import { SumLaws, type Contribution, type JudgedSum } from './sum-laws.ts';
import { TurnLaws } from './turn-laws.ts';
import { WiringWatch, type Wiring } from './wiring.ts';

/** What the laws know of a protocol. */
export interface LawfulProtocol extends Declarations {
  /** The role whose nodes have the rows. */
  readonly learners: string;
}

const { isKind } = observing<{ 'job-done': JobDone }>();

const isSentNote = (one: Observation): one is Observation<string, SentNote> => one.kind === sentKind;

const faultKinds = ['world-fault-hit', 'world-killed', 'world-left', 'world-restored'];

/** The kinds of observation that the judge reads. */
export const judgedKinds: readonly string[] = [
  'job-done',
  jobNoteKind,
  wiringNoteKind,
  savedNoteKind,
  sentKind,
  longTimerKind,
  ...faultKinds,
  'world-run-ended',
];

/** The laws remember this many jobs, inputs and results together. That is 250 rounds of 200 learners. */
const lineageSizeMax = 250_000;

/** Why the factors of a delivered model are not known. Each follows the word "because". */
const obstacles = {
  forgotten: 'a model descends from a value that is older than the laws remember',
  ownJob: 'Orrery cannot follow the arithmetic of your own jobs',
  unknown: 'a model descends from a value that no job has made, such as the result of a task of your own',
} as const;

/** The judge of one run. */
export class LawJudge {
  readonly combinations = new Combinations();
  /**
   * Whether a node has used a robust rule, whether one without rows has delivered a model, whether a model was unknown,
   * and whether an own job has computed with older or with the newest updates of a model.
   */
  readonly hasSeen = { robustRule: false, modelOfServer: false, unknownModel: false, ownJob: false, ownMix: false };
  /** The job of the last `job-done`, with its note. */
  latest: { readonly job: Job; readonly note: JobNote | undefined; readonly model?: KnownVector } | undefined;
  readonly #protocol: LawfulProtocol;
  readonly #lineage = new Lineage(lineageSizeMax);
  readonly #wiring: WiringWatch;
  readonly #sums: SumLaws;
  readonly #histories = new HistoryLaws(this.combinations);
  readonly #steps: StepLaws;
  readonly #turns: TurnLaws;
  readonly #incarnations = new Map<NodeId, number>();
  /** By node, the notes of the job whose `job-done` comes next. */
  readonly #notes = new Map<NodeId, { wiring: WiringNote; job?: JobNote }>();
  /** By node, the last model that it has delivered for all. */
  readonly #latestModels = new Map<NodeId, KnownVector>();
  /** The checks of own jobs. They wait for the end of the run, because only then is it known which jobs count. */
  readonly #waitingChecks = new WeakMap<Job, readonly LawCheck[]>();
  #firstWeights: JobValue | undefined;
  #hasTrained = false;
  readonly #isLive: boolean;
  #hasCrashed = false;

  constructor(protocol: LawfulProtocol, setting: LawSetting) {
    this.#protocol = protocol;
    this.#isLive = setting.isLive;
    this.#wiring = new WiringWatch(this.#lineage, lineageSizeMax);
    this.#sums = new SumLaws(this.combinations, protocol);
    this.#steps = new StepLaws(this.combinations, protocol, setting.honestNodes.get(protocol.learners)?.length ?? 0);
    this.#turns = new TurnLaws(setting, protocol.learners);
  }

  get #hasForgotten(): boolean {
    return this.#lineage.hasForgotten || this.combinations.hasForgotten;
  }

  /** The jobs that count so far. */
  readWiring(): Wiring {
    return this.#wiring.read();
  }

  /** Takes the next observation, also that of an adversary. Only the jobs of honest nodes are checked. */
  observe(observation: Observation): readonly LawCheck[] {
    const { kind, node, data, honest } = observation;
    if (isKind(observation, 'job-done')) {
      const checks = this.#judgeJob(observation, observation.data);
      return honest ? checks : [];
    }
    if (kind === 'world-run-ended') return data['complete'] === true ? this.#judgeEnd() : [];

    if (isWiringNote(observation)) {
      const wiring = observation.data;
      this.#notes.set(node, { wiring });
      recordFirstWeights(
        this.combinations,
        (this.#firstWeights ??= this.#lineage.addFirstWeights(wiring.firstWeights)),
      );
    }
    if (isJobNote(observation)) Object.assign(this.#notes.get(node) ?? {}, { job: observation.data });
    if (kind === savedNoteKind) {
      this.#histories.noteSaved(node, Number(data['round']));
      this.#wiring.noteSaved(node, Number(data['round']));
    }
    if (isSentNote(observation) && honest) this.#noteSent(observation, observation.data);
    if (kind === longTimerKind) this.#turns.noteTimer(observation);
    if (kind === 'world-restored') this.#incarnations.set(node, Number(data['incarnation']));
    if (faultKinds.includes(kind)) this.#turns.noteWorldEvent(observation);
    this.#hasCrashed ||= kind === 'world-killed';
    return [];
  }

  #noteSent({ node, role }: Observation, { kind, counts, blobs }: SentNote): void {
    const { round: roundField = 'round' } = this.#protocol.fields ?? {};
    const round = roundField === null ? undefined : counts[roundField];
    if (round === undefined) return;
    for (const [field, sha256] of blobs) {
      this.#wiring.noteLabel({ node, role, kind, field, round }, shortNameOf(sha256));
    }
  }

  #judgeEnd(): LawCheck[] {
    const ofOwnJobs = this.readWiring().jobs.flatMap((job) => this.#waitingChecks.get(job) ?? []);
    const unjudged = declaredLawIds.flatMap((law): LawCheck[] => {
      const obstacle = this.#protocol[law] === undefined ? undefined : this.findObstacle(law);
      const violation = `the declared law ${law} cannot be judged, because ${obstacle}`;
      const role = this.#protocol.learners;
      return obstacle === undefined ? [] : [{ law, role, supportsLaw: false, violation, isUnjudged: true }];
    });
    return [...this.#turns.judgeEnd(), ...ofOwnJobs, ...unjudged];
  }

  /** Why this run cannot judge a law; undefined if nothing keeps it from that. */
  findObstacle(law: LawId): string | undefined {
    if (law === 'turns' || law === 'everyone') return undefined;
    if (this.hasSeen.unknownModel) return this.#hasForgotten ? obstacles.forgotten : obstacles.unknown;
    const { staleness = 'none' } = this.#protocol;
    const needsFactors =
      law === 'staleness' ? staleness !== 'none' && staleness.discounted : ['weighs', 'missing'].includes(law);
    const isHidden = needsFactors
      ? this.hasSeen.ownMix
      : this.hasSeen.ownJob && ['whole', 'state', 'rate', 'steady'].includes(law);
    return isHidden ? obstacles.ownJob : undefined;
  }

  #judgeJob(observation: Observation, done: JobDone): LawCheck[] {
    const { wiring, job: note } = this.#notes.get(observation.node) ?? {};
    this.#notes.delete(observation.node);
    this.latest = undefined;
    if (done.job === 'evaluate') return [];
    // A node that goes on from its records of an earlier run begins with a model that no job of this run has made.
    if (note?.of === 'delivery' && !this.#hasTrained && this.#lineage.listValues(note.model).length === 0) {
      recordFirstWeights(this.combinations, this.#lineage.addFirstWeights(note.model));
    }

    const job = this.#lineage.add(observation, done, wiring);
    this.latest = { job, note };
    if (note?.of === 'training') return this.#judgeTraining(observation, job, note);
    if (note?.of === 'delivery') return this.#judgeDelivery(observation, job, note);
    if (job.kind === 'merge') return this.#judgeMerge(job, note?.of === 'robustMerge' ? note.rows : undefined);
    if (job.kind === 'sum') return this.#judgeSum(job);
    if (job.kind === 'draw') recordFirstWeights(this.combinations, job.results[0]!);
    else this.#recordOther(observation, job);
    return [];
  }

  /** Enters a result, unless the job is a repeat. */
  #record(value: JobValue, derive: () => Derivation | undefined): void {
    if (this.combinations.use(value) !== undefined) return;
    recordVector(this.combinations, value, this.#incarnations.get(value.job.node) ?? 0, derive());
  }

  /** A compressed or forged vector is a copy. Any other result counts as a mix of the job's inputs. */
  #recordOther(observation: Observation, job: Job): void {
    const { node, role, round } = job;
    const inputs = findInputs(this.combinations, job, this.#hasForgotten);
    let mix: Derivation | undefined;
    for (const value of job.results) {
      this.#record(value, () =>
        value.terms === undefined
          ? (mix ??= inputs && deriveMix(this.combinations, job, inputs))
          : deriveSum(this.combinations, value),
      );
    }
    if (job.note?.isOwn !== true) return;

    const isLearner = role === this.#protocol.learners;
    if (isLearner) this.#turns.noteTurn(observation, round, false);
    if (mix === undefined || inputs === undefined) return;
    const contributions = inputs
      .filter((vector) => vector.node !== node && !vector.isForged && !isUsedAsModel(vector))
      .map((vector) => ({ vector, factor: NaN, from: null }));
    const parent = this.combinations.find(mix.parent);
    const ownModel = parent?.node === node && isUsedAsModel(parent) ? parent : this.#latestModels.get(node);
    const target = ownModel ?? this.combinations.use(this.#firstWeights!);
    this.#waitingChecks.set(
      job,
      this.#sums.judgeAges({ node, role, round, isLearner, contributions, holders: [], target }),
    );
  }

  /** An own job on rows counts as a training of its inputs. */
  #judgeTraining(observation: Observation, job: Job, { rows, rate }: Extract<JobNote, { of: 'training' }>): LawCheck[] {
    const { node, role, round, results } = job;
    const isOwn = job.note?.isOwn === true;
    const bases = job.reads.filter(({ slot }) => isOwn || slot === 'weights').map(({ value }) => value);
    const training = { learner: node, round, rows, bases: bases.map(({ id }) => id), observation };
    const isTrained = isOwn ? rows > 0 && results.length > 0 : results[0]!.isTrained;
    let update: Derivation | undefined;
    const train = (): Derivation => (update ??= isTrained ? this.combinations.addTraining(training) : nothing);
    for (const value of results) {
      this.#record(value, () => {
        if (isOwn) return this.#deriveOwnTraining(job, train());
        const sum = value === results[0] ? train() : deriveSum(this.combinations, value);
        return sum && { ...sum, ...(value !== results[0] && { parent: bases[0]?.id }) };
      });
    }
    this.#hasTrained = true;
    this.#turns.noteTurn(observation, round, isTrained);

    const models = bases.flatMap((value) => this.combinations.use(value) ?? []);
    for (const model of models) model.isTrainedFrom = true;
    // The law `kept` judges with what an own job goes on.
    const [model] = isOwn ? [] : models;
    const historyChecks = model === undefined ? [] : this.#histories.judgeTraining({ node, role, round, model });
    return [...historyChecks, ...this.#steps.judgeRate(training, role, rate)];
  }

  #deriveOwnTraining(job: Job, update: Derivation): Derivation | undefined {
    const inputs = findInputs(this.combinations, job, this.#hasForgotten);
    if (inputs === undefined) return undefined;
    const mix = this.combinations.mix(inputs);
    const newest = inputs.reduce((round, input) => Math.max(round, input.round), 0);
    const models = inputs.filter(({ round }) => round === newest);
    const parent = (models.find(({ isDelivered }) => isDelivered) ?? models[0])?.id;
    const sum = this.combinations.combine([
      [mix, 1],
      [update, 1],
    ]);
    return { ...sum, hiddenRound: Math.max(0, sum.hiddenRound), parent };
  }

  /**
   * A merge makes its aggregate, whose terms name their senders, and then the sum of its weights and that aggregate. A
   * robust rule has no factors, so its parts get those of the `rows` that the role has stated for them.
   */
  #judgeMerge(job: Job, rows: readonly number[] | undefined): LawCheck[] {
    const [aggregate, weights] = job.results as [JobValue, JobValue];
    const baseValue = job.reads.find(({ slot }) => slot === 'weights')?.value;
    const base = baseValue && this.combinations.use(baseValue);
    const contributions = (aggregate.terms ?? []).flatMap(({ value, factor, from }) => {
      const vector = from === null ? undefined : this.combinations.use(value);
      const isOwnModel = vector !== undefined && isModel(vector) && (from === job.node || vector.node === job.node);
      if (vector === undefined || vector === base || isOwnModel) return [];
      return [{ vector, from, factor: rows === undefined ? factor : NaN }];
    });
    const checks = this.#judgeContributions(job, contributions, { holders: base ? [base] : [], target: base });
    this.hasSeen.robustRule ||= rows !== undefined;
    if (aggregate.terms === undefined || baseValue === undefined) return checks;

    // Orrery's other rules count every update once, whatever its rows.
    const counts = this.#protocol.weighs === 'equally' ? rows?.map(() => 1) : rows;
    const stated = counts === undefined ? aggregate.terms : weighByRows(aggregate.terms, counts);
    const terms = stated.map((term) => this.#replaceForged(term, baseValue));
    const isExact = terms.every((term, place) => term === aggregate.terms![place]);
    const derive = (value: JobValue, summed: readonly Term[]): Derivation | undefined => {
      const sum = deriveSum(this.combinations, value, summed, base);
      return sum && { ...sum, isExact: sum.isExact && isExact };
    };
    this.#record(aggregate, () => derive(aggregate, terms));
    this.#record(weights, () => derive(weights, [{ value: baseValue, factor: 1, from: null }, ...terms]));
    return checks;
  }

  /**
   * An adversary may send a model of any age. The weights of the merge stand in for it, so that the honest node is not
   * blamed for the trainings which that model lacks.
   */
  #replaceForged(term: Term, base: JobValue): Term {
    const isForged = term.from !== null && !term.value.job.isHonest;
    return isForged && isModel(term.value) ? { ...term, value: base, from: null } : term;
  }

  /** The job `sum` names no senders, so a term is a contribution if it is a training, or new work of another node. */
  #judgeSum(job: Job): LawCheck[] {
    const { node, role } = job;
    const [sum] = job.results as [JobValue];
    const isLearner = role === this.#protocol.learners;
    const contributions: Contribution[] = [];
    const holders: KnownVector[] = [];
    for (const { value, factor } of sum.terms ?? []) {
      const vector = this.combinations.use(value);
      if (vector === undefined) continue;
      const isTraining = (vector.job === 'train' || vector.job === 'fit') && !isModel(vector);
      const isOwn = vector.node === node && !(isTraining && isLearner);
      // A term whose newest training is subtracted takes an earlier contribution out again.
      const adds = factor * (vector.factors.findLast((one) => one !== 0) ?? 0) > 0;
      if (!isOwn && !isUsedAsModel(vector) && adds) contributions.push({ vector, factor, from: null });
      else if (factor > 0 && (isModel(vector) || !isLearner)) holders.push(vector);
    }

    // A learner that computes a change, such as its drift, keeps its own accounts, and advances no model.
    if (isLearner && !isModel(sum)) holders.length = 0;
    const isTarget = (vector: KnownVector): boolean =>
      vector.hiddenRound < 0 ? isModel(vector) : isUsedAsModel(vector);
    const target = holders.find(isTarget) ?? (isLearner ? holders.find(isModel) : this.#latestModels.get(node));
    const checks = this.#judgeContributions(job, contributions, { holders, target });
    this.#record(sum, () => deriveSum(this.combinations, sum));
    return checks;
  }

  #judgeContributions(
    { node, role, round }: Job,
    all: readonly Contribution[],
    receivers: Pick<JudgedSum, 'holders' | 'target'>,
  ): LawCheck[] {
    const contributions = all.filter(({ vector }) => !vector.isForged && vector.factors.length > 0);
    const sum = { node, role, round, isLearner: role === this.#protocol.learners, contributions, ...receivers };
    const isSentSum = ({ vector }: Contribution): boolean =>
      vector.job === 'sum' && vector.node !== node && vector.hiddenRound < 0;
    return [
      ...this.#sums.judge(sum),
      ...contributions.filter(isSentSum).flatMap(({ vector }) => this.#steps.judgeSentSum(vector)),
    ];
  }

  #judgeDelivery(observation: Observation, job: Job, note: Extract<JobNote, { of: 'delivery' }>): LawCheck[] {
    const { node, role, round, isHonest } = job;
    const { name, isPersonal } = note;
    if (!isHonest) return [];
    if (round > 0) this.#wiring.noteDelivery(job, name);
    const isServer = role !== this.#protocol.learners;
    const value =
      job.reads.find((read) => read.value.bytes === note.model)?.value ?? this.#lineage.listValues(note.model).at(-1);
    const model = value && this.combinations.use(value);
    if (model === undefined) {
      // A crash of a live node may lose the end of its journal, and with it the job that has made the model.
      this.hasSeen.unknownModel ||= !(this.#isLive && this.#hasCrashed) && !isPersonal;
      if (isServer) this.#turns.noteCounted(undefined);
      return [];
    }

    this.latest = { job, note, model };
    const incarnation = this.#incarnations.get(node) ?? 0;
    const delivery = { node, role, round, model, name, isPersonal, incarnation, observation };
    if (!isPersonal) {
      this.#latestModels.set(node, model);
      this.hasSeen.ownJob ||= model.hiddenRound >= 0;
      this.hasSeen.ownMix ||= model.hiddenRound >= (this.combinations.listTrainings(model).at(-1)?.round ?? Infinity);
    }
    if (this.#histories.noteRepeat(delivery)) return [];
    const before = this.#histories.findPredecessor(delivery);
    const stepChecks = before === undefined ? [] : this.#steps.judgeStep(delivery, before);
    if (isServer && model.role !== '') this.#turns.noteCounted(this.combinations.listTrainings(model, before));
    this.hasSeen.modelOfServer ||= isServer && model.role !== '';
    model.isDelivered = true;
    return [...this.#histories.judgeDelivery(delivery), ...stepChecks];
  }
}

/** The terms of a merge with the factors of a mean by rows. A term without a sender belongs to the part before it. */
function weighByRows(terms: readonly Term[], rows: readonly number[]): Term[] {
  const total = rows.reduce((sum, count) => sum + count, 0);
  let place = -1;
  return terms.map((term) => {
    place += Number(term.from !== null);
    return { ...term, factor: (Math.sign(term.factor) * rows[place]!) / total };
  });
}
