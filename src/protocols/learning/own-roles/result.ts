/** Finds the result of a training by a user's own roles in the observations of a run. */
import type { RunOutcome } from '../../../authoring/protocols/define.ts';
import type { DeliveredResult, BlobReader, ResultWatch } from '../../../authoring/protocols/results/result.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { compareText, type NodeId } from '../../../kernel/ids.ts';
import { observing, type Observation } from '../../../kernel/properties.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { learnerOutcome } from '../learner/observations.ts';
import { scoreDeliveredModel, type DealtOptions, type TestScores } from '../result/dealt-data.ts';
import { DealtLosses } from '../result/dealt-losses.ts';
import { addNamedMeasures, replaceScores } from '../result/dealt-watch.ts';
import { describeResult, isTrainingResult, listBriefLines } from '../result/description.ts';
import { makeResult, type TrainingResult } from '../result/training-result.ts';
import { findWrongFigures } from '../result/watch.ts';
import { defined } from '../round-commit/carried.ts';
import { listedSitesMax, type Contributions } from '../training/contributions.ts';
import { readRowList } from '../training/row-list.ts';
import { CompressionUse } from './compression-use.ts';
import { ModelShares } from './model-shares.ts';
import type { JobFailure, LearningData, ModelEvaluated } from './observations.ts';
import { ruleAppliedKind } from './rule-use.ts';
import type { PreparedTraining } from './section.ts';

type LearnerData = Pick<PreparedTraining, 'share' | 'samples'>;
type Section = ValueMap & PreparedTraining & { readonly ofNodes: Readonly<Record<NodeId, LearnerData>> };
type Delivery = TestScores & { readonly round: number };

const { isKind } = observing<LearningData>();

class OwnRolesWatch implements ResultWatch {
  readonly #section: Section;
  /** Undefined where the result lists no learners, because they are too many. */
  readonly #shares: ModelShares | undefined;
  /** The models of the highest round, by their SHA-256. Each node of a decentralised training may deliver its own. */
  readonly #deliveries = new Map<string, Delivery>();
  readonly #evaluationsByModelName = new Map<string, ModelEvaluated>();
  /** By the name of a job, its first failure that a role has handled, and how many there were. */
  readonly #failures = new Map<string, { readonly first: string; count: number }>();
  readonly #compressionUse = new CompressionUse();
  readonly #losses: DealtLosses;
  #round = 0;
  #isRuleApplied = false;
  /** Whether a job that may apply the aggregation rule has failed. The rule then does not count as unused. */
  #mayRuleHaveFailed = false;

  constructor(section: ValueMap) {
    this.#section = section as Section;
    const { ofNodes, labelsAt } = this.#section;
    // The shares of a vertical partition have no whole rows, on which the run could compute the training loss.
    const shards = labelsAt !== undefined ? [] : Object.values(ofNodes).map(({ share }) => share?.train ?? null);
    this.#losses = new DealtLosses(section as ValueMap & DealtOptions, shards);
    const { learners, firstWeights } = this.#section;
    this.#shares = learners.count <= listedSitesMax ? new ModelShares(firstWeights.blob) : undefined;
  }

  observe(observation: Observation): void {
    // An adversary's vectors are parts of the model too.
    if (isKind(observation, 'job-done')) this.#shares?.add(observation, observation.data);
    if (isKind(observation, 'job-done')) this.#compressionUse.add(observation.node, observation.data);
    this.#isRuleApplied ||= observation.kind === ruleAppliedKind;
    if (isKind(observation, 'job-failed') || isKind(observation, 'job-abandoned')) {
      const { job } = observation.data;
      this.#mayRuleHaveFailed ||= job === 'merge' || this.#section.ownJobs?.names.includes(job) === true;
    }
    if (!observation.honest) return;
    if (isKind(observation, 'job-failed')) this.#noteFailure(observation.node, observation.data);
    // A failure that no role handles needs no warning, because the verdict reports it.
    if (isKind(observation, 'job-abandoned')) this.#failures.delete(observation.data.job);
    if (isKind(observation, 'round-evaluated')) this.#noteDelivery(observation.data.weights, observation.data);
    if (isKind(observation, 'model-evaluated')) this.#noteNamedModel(observation.data);
  }

  /**
   * Counts the failures of jobs that may run the user's code, for a warning. A role's failure handler is meant for
   * merges of too few updates, but also receives these failures, and would otherwise hide bugs.
   */
  #noteFailure(node: NodeId, { job, round, reason }: JobFailure): void {
    const names = this.#section.ownJobs?.names ?? [];
    // These two built-in jobs may score the model with a predictor from the user's file of jobs.
    const mayBePredictor = names.length > 0 && (job === 'deliver' || job === 'evaluate');
    if (!names.includes(job) && !mayBePredictor) return;
    const failures = this.#failures.get(job) ?? { first: `at ${node} in round ${round}: ${reason}`, count: 0 };
    failures.count += 1;
    this.#failures.set(job, failures);
  }

  #noteDelivery(model: string, delivery: Delivery): void {
    this.#losses.note(delivery);
    if (delivery.round > this.#round) this.#deliveries.clear();
    this.#round = Math.max(this.#round, delivery.round);
    if (delivery.round === this.#round) this.#deliveries.set(model, delivery);
  }

  #noteNamedModel(model: ModelEvaluated): void {
    if (model.round >= (this.#evaluationsByModelName.get(model.name)?.round ?? 0)) {
      this.#evaluationsByModelName.set(model.name, model);
    }
  }

  end(model: string | null, latestMeasures: DeliveredResult['measures'], read: BlobReader): DeliveredResult {
    const result = {
      ...this.#makeDeliveredResult(model, latestMeasures, read),
      ...readRowList(this.#section.modelProvenance, read),
      ...this.#findUnusedRule(),
    };
    const failureWarnings = Array.from(
      this.#failures,
      ([job, { first, count }]) =>
        `warning: the job ${job} failed ${counted(count, 'time')}, first ${first.replace(/\.$/u, '')}.`,
    );
    const warnings = [...failureWarnings, ...this.#compressionUse.listWarnings(this.#section.compression)];
    return warnings.length === 0 ? result : { ...result, warnings: [...warnings, ...(result.warnings ?? [])] };
  }

  #findUnusedRule(): Pick<DeliveredResult, 'unusedRule'> {
    const rule = this.#section.aggregate;
    if (rule.name === 'mean' || this.#isRuleApplied || this.#mayRuleHaveFailed) return {};
    return { unusedRule: rule.name === 'file' ? rule.file : rule.name };
  }

  #makeDeliveredResult(
    model: string | null,
    latestMeasures: DeliveredResult['measures'],
    read: BlobReader,
  ): DeliveredResult {
    const delivery = model === null ? undefined : this.#deliveries.get(model);
    const measuredResult =
      delivery === undefined ? { measures: latestMeasures } : replaceScores(latestMeasures, delivery);
    const modelResult = delivery && this.#describeModel(model!, delivery, read);
    const models = this.#listNamedModels();
    if (modelResult === undefined && models.length === 0) {
      const warnings = ['warning: the run has no model, because no honest node has delivered round 1 or a later one.'];
      return { ...measuredResult, ...(model === null && { warnings }) };
    }

    // The round of the main model, if there is one, overrides this.
    const round = models.reduce((highest, namedModel) => Math.max(highest, namedModel.round), 0);
    const result: TrainingResult = { format: 1, round, ...modelResult, ...(models.length > 0 && { models }) };
    return { ...addNamedMeasures(measuredResult, result), stated: { document: result, lines: listBriefLines(result) } };
  }

  /** Undefined for the quadratic model, which has no rows, and for a model that no node has kept. */
  #describeModel(model: string, delivery: Delivery, read: BlobReader): TrainingResult | undefined {
    const section = this.#section;
    const weights = read(model);
    if (weights === undefined || section.test === null) return undefined;

    const { round } = delivery;
    const scored = scoreDeliveredModel(section as ValueMap & DealtOptions, { round, weights, scores: delivery }, read);
    const lineage = { sites: this.#countLearners(model), hasMoved: model !== section.firstWeights.blob };
    const history = this.#losses.findHistory(scored.evaluation, weights, read);
    return makeResult({ round, ...scored, lineage }, section, { key: 'training' }, history);
  }

  #countLearners(model: string): Contributions | null {
    const contributions = this.#shares?.count(model) ?? null;
    const withoutRows = Object.entries(this.#section.ofNodes)
      .filter(([, { samples }]) => samples === 0)
      .map(([site]) => ({ site, rounds: 0, weight: 0, reason: 'it was dealt no rows' }));
    return contributions && [...contributions, ...withoutRows];
  }

  #listNamedModels(): NonNullable<TrainingResult['models']> {
    const models = [...this.#evaluationsByModelName.values()].sort((a, b) => compareText(a.name, b.name));
    return models.map(({ name, round, isPersonal, samples, accuracy, loss }) => {
      // The scores of a personal model, or of a model at a site, mean nothing if no rows were scored.
      const needsRows = isPersonal || this.#section.sites !== undefined;
      const hasScores = samples > 0 || !needsRows;
      return { name, round, ...(isPersonal && { isPersonal, samples }), ...(hasScores && defined({ accuracy, loss })) };
    });
  }
}

/** The model of a run is the one that was delivered in the highest round, by the first node in id order. */
export const learningOutcome: RunOutcome = {
  ...learnerOutcome,
  prefersFirstNode: true,
  namedKind: 'model-evaluated',
  result: {
    watch: (section) => new OwnRolesWatch(section),
    findWithheld: findWrongFigures,
    describe: (document) => (isTrainingResult(document) ? describeResult(document) : undefined),
  },
};
