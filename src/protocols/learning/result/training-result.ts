/**
 * The result of a training (metrics.json): the metrics (*figures*) of the delivered model, and the sites that it has
 * learned from. It serves every *way* of training: federated rounds, swarms, FedBuff and gossip
 * (training/site-options.ts).
 */
import * as Schema from 'effect/Schema';
import { exp } from '../../../kernel/arithmetic.ts';
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { inIdOrder, makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { parseEncoding } from '../../../ml/data/encoding.ts';
import { hasFunction } from '../../../ml/strategies/algorithm.ts';
import { addUp, HeldOutSums } from '../../../ml/training/held-out-sums.ts';
import { estimateScores, NoisedPool, type EstimatedScores } from '../learner/noised-scores.ts';
import type { Learners } from '../learner/options.ts';
import { noteNeededPersons, warnOfFewPersons, type PreparedPrivateTraining } from '../private-training/defaults.ts';
import { defined } from '../round-commit/carried.ts';
import { findContribution, LineageSchema, sumWeights } from '../training/contributions.ts';
import { asTrainedSection } from '../training/provenance.ts';
import { hasOtherSplit, warnOfOtherSplit } from '../training/resumed-split.ts';
import { EarlierFigures, siteMeanNames } from '../training/site-figures.ts';
import { hasAllFigures, noisesMetrics, sharesMetrics } from '../training/site-metrics.ts';
import type { StrategyOptions } from '../training/strategy.ts';
import { warnOfConvergence } from './convergence.ts';
import { addMarginToMetrics, readScoreGroups, ResultCurves } from './curves.ts';
import type { WeighUpdates } from './observed-rounds.ts';
import { noteOnChosenRound, warnOfOverfitting, type LossHistory } from './overfitting.ts';
import { computePrecision, computeTrivialLoss, hasRareOutcome, measureRareClass, RareClass } from './rare-outcome.ts';
import { listWarnings } from './warnings.ts';

const { optionalKey: optional, Finite, Int } = Schema;

/** The metrics of a model. Each metric states its `samples`, because a policy may keep some metrics at a site. */
export type ResultFigures = typeof ResultFigures.Type;
const ResultFigures = Schema.Struct({
  round: Int,
  /** The number of sites that have scored the model; 0 if the rows belong to the node that ordered the training. */
  sites: Int,
  samples: Finite,
  /** What `samples` counts, if not rows. */
  unit: optional(Schema.Literal('person')),
  /** For a language model at sites: the tokens over which the loss and the accuracy are means. */
  scoredTokens: optional(Int),
  loss: optional(Finite),
  /** R² for a regression. */
  accuracy: optional(Finite),
  /** For a noised score: the noise stays within this margin in 19 of 20 trainings. */
  accuracyMargin: optional(Finite),
  isRegression: optional(Schema.Boolean),
  /** Set for a model of text: whether it learns a label for each text, or each next token, as a language model does. */
  ofText: optional(Schema.Literals(['labels', 'tokens'])),
  /** The metrics that a scenario names `metrics.NAME`. A trainer's own metrics are means over the sites. */
  metrics: optional(Schema.Record(Schema.String, Finite)),
  /** The score of always predicting the most common `class`, or the mean. */
  trivial: optional(
    Schema.Struct({
      accuracy: Finite,
      samples: Finite,
      class: optional(Schema.String),
      /** As `accuracyMargin`, but larger, because the counts of classes get more noise. */
      margin: optional(Finite),
      /** For a rare outcome: the cross-entropy of always predicting the shares of the classes. */
      loss: optional(Finite),
    }),
  ),
  classes: optional(
    Schema.Array(Schema.Struct({ class: Schema.String, samples: Finite, recall: Finite, precision: optional(Finite) })),
  ),
  /** The remaining fields describe a model with two classes. The AUC covers the `samples` of the curves. */
  auc: optional(Finite),
  /** Left out if the groups of scores place the AUC within 0.005. */
  aucMargin: optional(Finite),
  curves: optional(ResultCurves),
  rareClass: optional(RareClass),
});

/** Masks and robust rules leave `share` unknown. `isEvaluated` says whether the figures include the site's rows. */
export type SiteResult = typeof SiteResult.Type;
const SiteResult = Schema.Struct({
  site: Schema.String,
  rounds: Int,
  share: optional(Finite),
  isEvaluated: optional(Schema.Boolean),
  reason: optional(Schema.String),
});

/**
 * A personal model is scored on the `samples` rows that its learner holds out, and any other model on the test rows.
 */
const NamedModel = Schema.Struct({
  name: Schema.String,
  round: Int,
  isPersonal: optional(Schema.Boolean),
  samples: optional(Int),
  accuracy: optional(Finite),
  loss: optional(Finite),
});

/**
 * The key `backdoor` of a run's metrics.json: the attackers' backdoor, and its `success` on the `samples` test rows of
 * other classes. No node reports it, so it is not part of `TrainingResult`, which the APIs of nodes have.
 */
export type BackdoorResult = typeof BackdoorResult.Type;
export const BackdoorResult = Schema.Struct({
  success: optional(Finite),
  /** The name of the target class, and its place among the model's outputs. */
  target: Schema.String,
  output: Int,
  samples: Int,
  /** The trigger in words, and for a user's table as its cells. */
  trigger: Schema.String,
  columns: optional(Schema.Record(Schema.String, Schema.Union([Finite, Schema.String]))),
  /** The trigger as the model sees it, after scaling. `input` is a place in the flattened row. */
  inputs: Schema.Array(Schema.Struct({ input: Int, value: Finite, pixel: optional(Int) })),
});

/** The content of metrics.json. */
export type TrainingResult = typeof TrainingResult.Type;
export const TrainingResult = Schema.Struct({
  format: Schema.Literal(1),
  round: Int,
  /** The rounds of an earlier run, which `sites` does not count. */
  resumedRounds: optional(Int),
  bestRound: optional(Int),
  stopped: optional(Schema.String),
  evaluation: optional(ResultFigures),
  note: optional(Schema.String),
  /** The ε of a simulated lease, as a sentence. */
  privacy: optional(Schema.String),
  /** Whether the weights differ from the first weights. */
  hasMoved: optional(Schema.Boolean),
  sites: optional(Schema.Array(SiteResult)),
  /** The further models that a user's own roles have delivered. */
  models: optional(Schema.Array(NamedModel)),
  warnings: optional(Schema.Array(Schema.String)),
});

/** The data of the observation `model-received`. */
export type Received = typeof Received.Type;
const Received = Schema.Struct({
  round: Int,
  bestRound: optional(Int),
  stopped: optional(Schema.String),
  evaluation: optional(ResultFigures),
  sums: optional(HeldOutSums),
  evaluators: optional(Schema.Array(Schema.String)),
  noised: optional(NoisedPool),
  earlier: optional(EarlierFigures),
  lineage: optional(Schema.Struct({ ...LineageSchema.fields, hasMoved: optional(Schema.Boolean) })),
});

/** Checks the data of such an observation. */
export function readReceived(data: unknown): Received {
  assert(Schema.is(Received)(data), 'a node observes a received model in the form of its result');
  return data;
}

/** What the result must know of a way of training. */
export interface ResultWay {
  /** The key of the way's section in a scenario, such as `training`. */
  readonly key: string;
  /** Whether the sites end with different models. */
  readonly hasOwnModels?: (section: ValueMap) => boolean;
  /** Whether only the result can report a stop, because a node that has stopped may continue later. */
  readonly warnsOfStop?: boolean;
  /** Whether the roles are a user's own, which may have a site evaluate several models in one round. */
  readonly hasOwnRoles?: boolean;
  /** How the updates from a dealt data set are weighed, if not by their rows. */
  readonly weighUpdates?: (section: ValueMap) => WeighUpdates;
}

/**
 * Makes the result of a received model. `section` is the prepared section. `observed` holds the losses that only a run
 * knows, because it sees every round.
 */
export function makeResult(
  received: Received,
  section: ValueMap,
  way: ResultWay,
  observed: Partial<LossHistory> = {},
): TrainingResult {
  const { round, bestRound, stopped, lineage } = received;
  const figures = makeFigures(received, section, way);
  const isUnscored = figures !== undefined && figures.samples > 0 && hasOtherSplit(section);
  const evaluation = figures === undefined || isUnscored ? undefined : addTextFigures(figures, section);
  const sites = listSites(received, section, evaluation);
  const resumedRounds = sites && (section['resumed'] as { readonly round: number } | undefined)?.round;
  const note = isUnscored ? undefined : writeNote(received, section, way, evaluation);
  // A strategy with its own predictor may learn without moving the weights.
  const hasMoved = hasFunction((section as StrategyOptions).strategy, 'predict') ? undefined : lineage?.hasMoved;
  const details = defined({ resumedRounds, bestRound, stopped, evaluation, note, hasMoved, sites });
  const result = { format: 1, round, ...details } as const;

  const generalWarnings = listWarnings(result, {
    lostTensors: asTrainedSection(section).modelProvenance?.lostTensors ?? [],
    key: way.key,
    warnsOfStop: way.warnsOfStop === true,
    selectsSites: selectsSites(section),
    isDealt: section['sites'] === undefined,
    isMasked: section['secureAggregation'] !== undefined,
    totalWeight: sumWeights(lineage?.sites ?? []),
  });
  const noiseWarnings = warnOfFewPersons(section as ValueMap & PreparedPrivateTraining, received.noised, way.key);
  const history = { ...readHistory(received), ...observed };
  const overfittingWarnings = warnOfOverfitting(result, history, section, way.key);
  const convergenceWarnings = warnOfConvergence(result, received.earlier, section, way.key);
  const splitWarnings = isUnscored ? [warnOfOtherSplit(asTrainedSection(section))] : [];
  const warnings = [
    ...splitWarnings,
    ...noiseWarnings,
    ...generalWarnings,
    ...overfittingWarnings,
    ...convergenceWarnings,
  ];
  return warnings.length === 0 ? result : { ...result, warnings };
}

/**
 * Reads the lowest earlier loss and the training loss. Stored figures may lack the lowest loss. That of their one
 * earlier round then counts as the lowest.
 */
function readHistory({ earlier, evaluation }: Received): LossHistory {
  return { lowest: earlier?.lowest ?? earlier, trainingLoss: evaluation?.metrics?.['train.loss'] };
}

/** Whether rounds use only some of the sites. A masked training always has a selection, which may include all sites. */
function selectsSites({ selection, privacy }: ValueMap): boolean {
  const { mechanism, samplingRate } = (privacy ?? {}) as ValueMap;
  const selectsAll = selection === undefined || (selection as ValueMap)['fraction'] === 1;
  return !selectsAll || (mechanism === 'dp-fedavg' && Number(samplingRate) < 1);
}

/**
 * The figures that must be renamed (`siteMeanNames`) in a stored evaluation that has neither sums nor the names of its
 * sites. They are means of the sites' R² or of their own models' scores, and so not the score of one model on all rows.
 */
function listMisnamed(received: Received, section: ValueMap, way: ResultWay): (keyof typeof siteMeanNames)[] {
  if (section['sites'] === undefined || (received.sums ?? received.evaluators) !== undefined) return [];
  if (way.hasOwnModels?.(section) === true) return ['accuracy', 'loss'];
  return parseEncoding(asTrainedSection(section).modelProvenance?.encoding)?.predicts === 'numbers' ? ['accuracy'] : [];
}

function listOutputs(section: ValueMap): readonly string[] {
  const { encoding, classNames = [] } = asTrainedSection(section).modelProvenance ?? {};
  return parseEncoding(encoding)?.outputs ?? classNames;
}

/**
 * Estimates the model's scores from the noised scores. Undefined if no site has sent a score, or if the noise hides it.
 */
const estimateNoised = ({ noised }: Received, section: ValueMap): EstimatedScores | undefined =>
  noised?.scores && estimateScores([noised.scores], listOutputs(section));

function makeFigures(received: Received, section: ValueMap, way: ResultWay): ResultFigures | undefined {
  const { round, evaluation, sums } = received;
  // A training that stops may have evaluated only an earlier model.
  if (evaluation?.round !== round) return undefined;
  if (noisesMetrics(section)) {
    const estimate = estimateNoised(received, section);
    return estimate && { ...estimate.scores, round, sites: evaluation.sites };
  }

  const figures = { ...evaluation };
  for (const name of listMisnamed(received, section, way)) {
    const mean = figures[name];
    if (mean !== undefined) figures.metrics = { ...figures.metrics, [siteMeanNames[name]]: mean };
    delete figures[name];
  }
  if (sums === undefined) return figures;

  const model = section['model'] as ScoredModel;
  const figuresFromSums = readSums(sums, { model, names: listOutputs(section), samples: figures.samples });
  return addMarginToMetrics({ ...figures, ...figuresFromSums });
}

/** Whether the sites' losses could only be weighted by their texts, which does not give the loss on all tokens. */
const lacksTokenCounts = ({ sites, scoredTokens }: ResultFigures): boolean => sites > 1 && scoredTokens === undefined;

/**
 * Adds the metrics of a text model. The perplexity is computed from the loss on all tokens. At several sites it replaces
 * a trainer's own, because a mean of the sites' perplexities would be too high.
 */
function addTextFigures(figures: ResultFigures, section: ValueMap): ResultFigures {
  const { kind, predicts } = parseEncoding(asTrainedSection(section).modelProvenance?.encoding) ?? {};
  if (kind !== 'text') return figures;
  if (predicts !== 'text') return { ...figures, ofText: 'labels' };

  const { perplexity: stated, ...others } = figures.metrics ?? {};
  const pooled = figures.loss === undefined || lacksTokenCounts(figures) ? Infinity : exp(figures.loss);
  const perplexity = figures.sites > 1 ? pooled : (stated ?? pooled);
  const metrics = { ...(Number.isFinite(perplexity) && { perplexity }), ...others };
  return { ...figures, ofText: 'tokens', metrics };
}

type ScoredModel = { readonly name: string; readonly loss?: unknown };

/** What sums describe: a model, the `names` of its classes, and the number of rows behind its accuracy and loss. */
type SumsSubject = { readonly model: ScoredModel; readonly names: readonly string[]; readonly samples: number };

/** Whether the model's loss is known to be the cross-entropy. The loss of a user's own code may be any function. */
const hasCrossEntropy = ({ name, loss }: ScoredModel): boolean =>
  name === 'layers' ? loss === 'cross-entropy' : ['softmax', 'mlp', 'cnn'].includes(name);

/** The figures that follow from sums, such as the trivial score, the recall by class and the AUC. */
export function readSums(sums: HeldOutSums, { model, names, samples: allRows }: SumsSubject): Partial<ResultFigures> {
  const { isRegression, classRows, recall, targets, scoreGroups } = sums;
  if (isRegression) return { isRegression, ...(targets && { trivial: { accuracy: 0, samples: targets.rows } }) };

  const nameOf = (label: number): string => names[label] ?? String(label);
  const trivial = classRows && scoreMostCommon(classRows, nameOf);
  const isRare = hasRareOutcome(defined({ trivial }));
  const classes = recall?.rows.flatMap((samples, label) => {
    if (samples === 0) return [];
    const precision = isRare ? computePrecision(recall, label) : undefined;
    return [{ class: nameOf(label), samples, recall: recall.correct[label]! / samples, ...defined({ precision }) }];
  });
  const isLossComparable = isRare && trivial?.samples === allRows && hasCrossEntropy(model);
  return {
    ...(trivial && { trivial: isLossComparable ? { ...trivial, loss: computeTrivialLoss(classRows) } : trivial }),
    ...defined({ classes }),
    ...(scoreGroups && readScoreGroups(scoreGroups, nameOf(1))),
    ...defined({ rareClass: scoreGroups && measureRareClass(scoreGroups, nameOf) }),
  };
}

function scoreMostCommon(classRows: readonly number[], nameOf: (label: number) => string) {
  const largestClassRows = Math.max(...classRows);
  const samples = addUp(classRows);
  return { accuracy: largestClassRows / samples, samples, class: nameOf(classRows.indexOf(largestClassRows)) };
}

/** The nodes that train, where the section names them. */
export function listExpectedSites(section: ValueMap): NodeId[] {
  const { role = '', count = 0, indices } = (section['learners'] ?? {}) as Partial<Learners>;
  return Array.from({ length: count }, (_, place) => makeNodeId(role, indices?.[place] ?? place));
}

function hasShares({ aggregate, preAggregate, secureAggregation }: ValueMap): boolean {
  const rule = typeof aggregate === 'string' ? aggregate : (aggregate as ValueMap)['name'];
  return rule === 'mean' && [preAggregate ?? []].flat().length === 0 && secureAggregation === undefined;
}

function listSites(
  received: Received,
  section: ValueMap,
  figures: ResultFigures | undefined,
): SiteResult[] | undefined {
  const contributions = received.lineage?.sites ?? undefined;
  if (contributions === undefined) return undefined;

  const total = hasShares(section) ? sumWeights(contributions) : 0;
  const names = new Set([...listExpectedSites(section), ...contributions.map(({ site }) => site)]);
  return inIdOrder([...names]).map((site) => {
    const { rounds, weight, reason } = findContribution(contributions, site);
    const isEvaluated = figures && received.evaluators?.includes(site);
    return { site, rounds, ...defined({ share: total > 0 ? weight / total : undefined, isEvaluated, reason }) };
  });
}

function writeNote(
  received: Received,
  section: ValueMap,
  way: ResultWay,
  figures: ResultFigures | undefined,
): string | undefined {
  const choiceNote = noteOnChosenRound(received.bestRound, section);
  if (section['sites'] === undefined) return choiceNote;
  const figuresNote = noisesMetrics(section) ? noteOnNoise(received, section) : noteOnFigures(section, way, figures);
  // The warning on too few persons counts the sites that have reported, and both must name the same size.
  const sites = received.noised?.sites ?? listExpectedSites(section).length;
  const isUncounted = received.noised?.trainedPersons === undefined && sites > 0;
  const personsNote = isUncounted ? noteNeededPersons(section as ValueMap & PreparedPrivateTraining, sites) : undefined;
  const notes = [
    choiceNote ?? [],
    figuresNote ?? [],
    personsNote ?? [],
    noteOnCurves(section, way, figures) ?? [],
    noteOnMasks(section) ?? [],
  ].flat();
  return notes.length === 0 ? undefined : notes.join(' ');
}

function noteOnNoise(received: Received, section: ValueMap): string {
  const logNote = "Each site's exact figures are in its log, in the lines site-evaluated.";
  const estimate = estimateNoised(received, section);
  if (estimate !== undefined) {
    const marginClause = `The model's score has noise of ±${estimate.margin.toFixed(3)}`;
    const noiseNote = `${marginClause}, and each margin holds in 19 of 20 trainings. The training's ε covers the score.`;
    const clippingNote = ' Persons with extreme targets or errors weigh less in the score than in an exact R².';
    return `${noiseNote}${estimate.scores.isRegression === true ? clippingNote : ''} ${logNote}`;
  }
  if (received.noised?.scores !== undefined) return `Noise hides the score on so few held-out persons. ${logNote}`;
  if (received.round < Number(section['rounds'])) {
    return `Sites score only the model of the last round, which this training did not reach. ${logNote}`;
  }
  const trainerRequirement = section['trainer'] === undefined ? '' : 'a trainer that gives its outputs (predict), ';
  const requirements = `${trainerRequirement}held-out persons, and a policy that allows accuracy (for R², also trivial)`;
  return `No site has scored the model. That needs ${requirements}. ${logNote}`;
}

/** Says why the AUC and the calibration of two classes lack some of the evaluated rows. */
function noteOnCurves(section: ValueMap, way: ResultWay, figures: ResultFigures | undefined): string | undefined {
  if (figures === undefined || figures.sites === 0 || figures.isRegression === true) return undefined;
  if (!hasAllFigures(section) || listOutputs(section).length !== 2) return undefined;
  if (!sharesMetrics(section)) return 'The ε does not cover AUC and calibration, so they stay at the sites.';
  const coveredRows = figures.curves?.samples ?? 0;
  if (coveredRows === figures.samples) return undefined;

  if (figures.round < Number(section['rounds']) && section['earlyStopping'] === undefined) {
    return 'There is no AUC of all rows, because sites send their scores only in the last planned round.';
  }
  const trainerRequirement = section['trainer'] === undefined ? '' : 'a trainer that gives its outputs (predict), and ';
  const policyRequirement =
    "each site's policy to allow both (auc and calibration under metrics, and groupMin in each class)";
  const note = `AUC and calibration cover ${coveredRows} of ${figures.samples} rows. They need ${trainerRequirement}${policyRequirement}.`;
  return way.hasOwnRoles === true
    ? `${note} A site gives them only for the first model or predictor that it evaluates in the last round.`
    : note;
}

function noteOnMasks(section: ValueMap): string | undefined {
  if ((section['privacy'] as ValueMap | undefined)?.['mechanism'] === 'dp-fedavg') {
    const doubt = 'Under dp-fedavg, nodes cannot tell whether any site contributed';
    const why = "a training that fails on a site's rows counts as an update of zero, and noise alone moves the weights";
    return `${doubt}: ${why}. Each owner finds such rounds in the site's log, in the lines failure-hidden.`;
  }
  const masks = section['secureAggregation'] as ValueMap | undefined;
  // A run's summary and each site's log describe the default masks (training/masks.ts).
  if (masks === undefined || masks['followsPresent'] === true) return undefined;
  const sharesNote =
    "Masks hide each site's share. Where a site hides a failed training, that round counts for it too.";
  if (!noisesMetrics(section)) return sharesNote;
  const scoresNote = "A site's score tells aggregators how many persons it holds out, and so about how large it is";
  return `${sharesNote} ${scoresNote}: siteMetrics: local keeps that at the site.`;
}

function noteOnFigures(section: ValueMap, way: ResultWay, figures: ResultFigures | undefined): string | undefined {
  const { key } = way;
  if (!sharesMetrics(section)) {
    const why =
      section['privacy'] === undefined ? `${key}.siteMetrics is local` : `${key}.privacy adds no noise to them`;
    return `No figures leave a site, because ${why}. Each site's own are in its log, in the lines site-evaluated.`;
  }
  if (figures === undefined || figures.sites === 0) return undefined;

  const meanNote = `${siteMeanNames.accuracy} is a mean of the sites' own scores, not this model's score on all rows.`;
  if (figures.ofText === 'tokens') {
    const remedy = 'let evaluate return the number of its tokens as "scored_tokens"';
    return lacksTokenCounts(figures)
      ? `The sites weigh by their texts, so there is no perplexity: ${remedy}.`
      : undefined;
  }
  if ((section['sites'] as ValueMap)['format'] === null && figures.isRegression !== true) {
    const mean = "The accuracy is the mean of the sites' own, by their rows. For an R², that is not the R² of all rows";
    return figures.accuracy === undefined ? undefined : `${mean}: let evaluate return score_regression(y, predicted).`;
  }

  const trainerRequirement = section['trainer'] === undefined ? '' : 'a trainer that gives its outputs (predict), and ';
  const requirements = `${trainerRequirement}each site's policy to allow`;
  if (figures.isRegression === true) {
    return siteMeanNames.accuracy in (figures.metrics ?? {}) && figures.accuracy === undefined
      ? `${meanNote} That needs ${requirements} trivial.`
      : undefined;
  }
  const coveredRows = addUp((figures.classes ?? []).map(({ samples }) => samples));
  if (coveredRows === figures.samples) return undefined;
  const remedy = `It needs ${requirements} it (metrics, and groupMin in each class).`;
  return `Recall covers ${coveredRows} of ${figures.samples} rows. ${remedy}`;
}
