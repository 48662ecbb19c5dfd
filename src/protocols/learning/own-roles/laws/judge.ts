/** Reads the observations of one run, and checks every law (catalogue.ts) at each job that is relevant to the law. */
import type { LawSetting } from '../../../../authoring/protocols/laws.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import { observing, type Observation } from '../../../../kernel/properties.ts';
import { longTimerKind } from '../../../../kernel/verdicts/notes.ts';
import type { JobDone, MadeVector, VectorTerm } from '../observations.ts';
import { lawsOfModels, type Declarations, type LawCheck } from './catalogue.ts';
import { Combinations, isModel, nothing, type KnownVector } from './combinations.ts';
import { HistoryLaws } from './history-laws.ts';
import { isJobNote, jobNoteKind, savedNoteKind, type JobNoteData } from './notes.ts';
import { deriveSum, isAmbiguous, recordFirstWeights, recordVector, type Maker } from './recording.ts';
import { StepLaws } from './step-laws.ts';
import { SumLaws, type Contribution, type JudgedSum } from './sum-laws.ts';
import { TurnLaws } from './turn-laws.ts';

/** What the laws know of a protocol. */
export interface LawfulProtocol extends Declarations {
  /** The role whose nodes have the rows. */
  readonly learners: string;
}

const { isKind } = observing<{ 'job-done': JobDone }>();

const faultKinds = ['world-fault-hit', 'world-killed', 'world-left', 'world-restored'];

/** The kinds of observation that the judge reads. */
export const judgedKinds: readonly string[] = [
  'job-done',
  jobNoteKind,
  savedNoteKind,
  longTimerKind,
  ...faultKinds,
  'world-run-ended',
];

/** The judge of one run. */
export class LawJudge {
  readonly combinations = new Combinations();
  /** The user's own jobs that have run. What they give is unknown. */
  readonly ownJobs = new Set<string>();
  /**
   * Whether a node has used an unknown vector or a robust rule, whether one without rows has delivered a model, and
   * whether first weights of zeros have given a model the bytes of a change.
   */
  readonly hasSeen = { unknownVector: false, robustRule: false, modelOfServer: false, ambiguousVector: false };
  readonly #learnersRole: string;
  readonly #sums: SumLaws;
  readonly #histories = new HistoryLaws(this.combinations);
  readonly #steps: StepLaws;
  readonly #turns: TurnLaws;
  readonly #incarnations = new Map<NodeId, number>();
  /** By node, the note of the job whose `job-done` comes next. */
  readonly #notes = new Map<NodeId, JobNoteData>();
  /** By node, the last model that it has delivered for all. */
  readonly #latestModels = new Map<NodeId, KnownVector>();

  constructor(protocol: LawfulProtocol, setting: LawSetting) {
    this.#learnersRole = protocol.learners;
    this.#sums = new SumLaws(this.combinations, protocol);
    this.#steps = new StepLaws(this.combinations, protocol, setting.honestNodes.get(protocol.learners)?.length ?? 0);
    this.#turns = new TurnLaws(setting, protocol.learners);
  }

  /** Takes the next observation, also that of an adversary. Only the jobs of honest nodes are checked. */
  observe(observation: Observation): readonly LawCheck[] {
    const { kind, node, data, honest } = observation;
    if (isKind(observation, 'job-done')) {
      const checks = this.#judgeJob(observation, observation.data);
      this.#notes.delete(node);
      if (!honest) return [];
      // The last vector of a job is its sum, or the weights that a merge or a training gives.
      const result = observation.data.made.at(-1);
      this.hasSeen.ambiguousVector ||= result !== undefined && isAmbiguous(this.combinations, result);
      return this.hasSeen.ambiguousVector ? checks.filter(({ law }) => !lawsOfModels.has(law)) : checks;
    }
    if (kind === 'world-run-ended') return data['complete'] === true ? this.#turns.judgeEnd() : [];

    if (isJobNote(observation)) {
      this.#notes.set(node, observation.data);
      recordFirstWeights(this.combinations, observation.data.firstWeights);
    }
    if (kind === savedNoteKind) this.#histories.noteSaved(node, Number(data['round']));
    if (kind === longTimerKind) this.#turns.noteTimer(observation);
    if (kind === 'world-restored') this.#incarnations.set(node, Number(data['incarnation']));
    if (faultKinds.includes(kind)) this.#turns.noteWorldEvent(observation);
    return [];
  }

  #judgeJob(observation: Observation, { job, round, made }: JobDone): LawCheck[] {
    const { node, role, honest: isHonest } = observation;
    const maker = { job, round, node, role, isHonest, incarnation: this.#incarnations.get(node) ?? 0 };
    const note = this.#notes.get(node);
    if (note?.of === 'training') return this.#judgeTraining(observation, maker, made, note);
    if (note?.of === 'delivery') return this.#judgeDelivery(observation, round, note);
    switch (job) {
      case 'merge':
        return this.#judgeMerge(maker, made, note?.of === 'robustMerge');
      case 'sum':
        return this.#judgeSum(maker, made[0]!);
      case 'draw':
        recordFirstWeights(this.combinations, made[0]!.name);
        return [];
      case 'evaluate':
        return [];
      case 'compress':
      case 'expand':
      case 'forge':
        for (const copy of made) this.#recordSum(copy, maker);
        return [];
      default:
        this.ownJobs.add(job);
        if (role === this.#learnersRole) this.#turns.noteTurn(observation, round, false);
        return [];
    }
  }

  #recordSum(made: MadeVector, maker: Maker): void {
    recordVector(this.combinations, made, maker, () => deriveSum(this.combinations, made, maker));
  }

  #judgeTraining(
    observation: Observation,
    maker: Maker,
    [update, weights]: readonly MadeVector[],
    { base, rows, rate }: Extract<JobNoteData, { of: 'training' }>,
  ): LawCheck[] {
    const { node, role, round } = maker;
    const training = { learner: node, round, rows, base, observation };
    const { isTrained } = update!;
    recordVector(this.combinations, update!, maker, () =>
      isTrained ? this.combinations.addTraining(training) : nothing,
    );
    if (weights !== undefined) {
      recordVector(this.combinations, weights, maker, () => {
        const sum = deriveSum(this.combinations, weights, maker);
        return sum && { ...sum, parent: base };
      });
    }
    this.#turns.noteTurn(observation, round, isTrained);

    const model = this.combinations.use(base);
    if (model !== undefined) model.isTrainedFrom = true;
    const historyChecks = model === undefined ? [] : this.#histories.judgeTraining({ node, role, round, model });
    return [...historyChecks, ...this.#steps.judgeRate(training, role, rate)];
  }

  /** A merge observes its aggregate, whose terms name their senders, and then the sum of its weights and that aggregate. */
  #judgeMerge(maker: Maker, [aggregate, weights]: readonly MadeVector[], isRobust: boolean): LawCheck[] {
    const [baseName] = weights!.terms[0]!;
    const base = this.combinations.use(baseName);
    const contributions = aggregate!.terms.flatMap(([name, factor, from]) => {
      const vector = from === null ? undefined : this.combinations.use(name);
      const isOwnModel =
        vector !== undefined && isModel(vector) && (from === maker.node || vector.makers.has(maker.node));
      if (vector === undefined || vector === base || isOwnModel) return [];
      return [{ vector, from, factor: isRobust ? NaN : factor }];
    });
    const checks = this.#judgeContributions(maker, contributions, { holders: base ? [base] : [], target: base });

    const terms = aggregate!.terms.map((term): VectorTerm => this.#replaceForgedModel(term, baseName));
    const isExact = !isRobust && terms.every((term, place) => term === aggregate!.terms[place]);
    const derive = (summed: readonly VectorTerm[]): ReturnType<typeof deriveSum> => {
      const sum = deriveSum(this.combinations, { terms: summed }, maker, base);
      this.hasSeen.unknownVector ||= sum === undefined;
      return sum && { ...sum, isExact: sum.isExact && isExact };
    };
    recordVector(this.combinations, aggregate!, maker, () => derive(terms));
    recordVector(this.combinations, weights!, maker, () => derive([weights!.terms[0]!, ...terms]));
    this.hasSeen.robustRule ||= isRobust;
    return checks;
  }

  /**
   * An adversary may send a model of any age. The weights of the merge stand in for it, so that the honest node is not
   * blamed for the trainings which that model lacks.
   */
  #replaceForgedModel(term: VectorTerm, base: string): VectorTerm {
    const vector = term[2] === null ? undefined : this.combinations.find(term[0]);
    return vector?.isForged === true && isModel(vector) ? [base, term[1], null] : term;
  }

  /** The job `sum` names no senders, so a term is a contribution if it is a training, or new work of another node. */
  #judgeSum(maker: Maker, made: MadeVector): LawCheck[] {
    const { node, role } = maker;
    const isLearner = role === this.#learnersRole;
    const contributions: Contribution[] = [];
    const holders: KnownVector[] = [];
    let start = 0;
    for (const [name, factor] of made.terms) {
      const vector = this.combinations.use(name);
      this.hasSeen.unknownVector ||= vector === undefined;
      if (vector === undefined) continue;
      start += factor * vector.start;
      const isTraining = (vector.job === 'train' || vector.job === 'fit') && !isModel(vector);
      const isOwn = vector.makers.has(node) && !(isTraining && isLearner);
      const isBase = isModel(vector) && (vector.isTrainedFrom || vector.isDelivered || vector.role === '');
      // A term whose newest training is subtracted takes an earlier contribution out again.
      const adds = factor * (vector.factors.findLast((one) => one !== 0) ?? 0) > 0;
      if (!isOwn && !isBase && adds) contributions.push({ vector, factor, from: null });
      else if (factor > 0 && (isModel(vector) || !isLearner)) holders.push(vector);
    }

    // A learner that computes a change, such as its drift, keeps its own accounts, and advances no model.
    if (isLearner && !isModel({ start })) holders.length = 0;
    const target = holders.find(isModel) ?? (isLearner ? undefined : this.#latestModels.get(node));
    const checks = this.#judgeContributions(maker, contributions, { holders, target });
    this.#recordSum(made, maker);
    return checks;
  }

  #judgeContributions(
    { node, role, round }: Maker,
    all: readonly Contribution[],
    receivers: Pick<JudgedSum, 'holders' | 'target'>,
  ): LawCheck[] {
    const contributions = all.filter(({ vector }) => !vector.isForged && vector.factors.length > 0);
    const sum = { node, role, round, isLearner: role === this.#learnersRole, contributions, ...receivers };
    const sentSums = contributions.filter(({ vector }) => vector.job === 'sum' && !vector.makers.has(node));
    return [...this.#sums.judge(sum), ...sentSums.flatMap(({ vector }) => this.#steps.judgeSentSum(vector))];
  }

  #judgeDelivery(observation: Observation, round: number, note: Extract<JobNoteData, { of: 'delivery' }>): LawCheck[] {
    const { node, role, honest } = observation;
    const isServer = role !== this.#learnersRole;
    const model = this.combinations.use(note.model);
    if (!honest) return [];
    if (model === undefined) {
      this.hasSeen.unknownVector = true;
      if (isServer) this.#turns.noteCounted(undefined);
      return [];
    }

    const { name, isPersonal } = note;
    const incarnation = this.#incarnations.get(node) ?? 0;
    const delivery = { node, role, round, model, name, isPersonal, incarnation, observation };
    if (!isPersonal) this.#latestModels.set(node, model);
    if (this.#histories.noteRepeat(delivery)) return [];
    const before = this.#histories.findPredecessor(delivery);
    const stepChecks = before === undefined ? [] : this.#steps.judgeStep(delivery, before);
    if (isServer && model.role !== '') this.#turns.noteCounted(this.combinations.listTrainings(model, before));
    this.hasSeen.modelOfServer ||= isServer && model.role !== '';
    model.isDelivered = true;
    return [...this.#histories.judgeDelivery(delivery), ...stepChecks];
  }
}
