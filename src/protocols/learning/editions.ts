/**
 * What each edition changes in trainings. A scenario's *edition* selects its defaults and behaviours, so that earlier
 * runs stay reproducible (kernel/editions.ts).
 */
import { defineBehaviours } from '../../kernel/editions.ts';

/** The behaviours of trainings. */
export const { behaviours, isEnabled } = defineBehaviours({
  siteDefaults: {
    since: 5,
    about:
      'Swarms, FedBuff and gossip averaging have ' +
      '[defaults for unequal sites](../learning/ways-of-training.md#defaults-at-sites).',
  },
  sitesPoolResults: {
    since: 5,
    about: 'A training at sites has `result: full`, and so states [one result](../learning/evaluation.md).',
  },
  failedTrainingsDoNotPass: {
    since: 5,
    about: "A run fails if every worker's training failed, even where the training visibly ends without a model.",
  },
  ownersFollowPolicy: {
    since: 5,
    about:
      'A simulated site [asks its owner](../learning/site-policy.md#approval-in-a-run) whenever its policy ' +
      'requires approval. In earlier editions it asks only if a line of `operate` answers.',
  },
  submissionsKeepEdition: {
    since: 5,
    about: 'A training that a simulation submits has the edition of its scenario, instead of the first.',
  },
  rateFollowsNoise: {
    since: 6,
    about:
      'A private training on the tables of sites has ' +
      '[defaults that follow its noise](../learning/privacy.md#defaults-for-tables).',
  },
  privateModelsAreScored: {
    since: 6,
    about:
      'A training at sites under `dp-sgd` has `siteMetrics: noised`, so its model gets ' +
      '[a pooled score](../learning/privacy.md#the-score-of-a-private-model) within the same ε.',
  },
  trainingsStateAllFigures: {
    since: 6,
    about:
      'A training has `figures: all`, and so states the ' +
      '[AUC and calibration](../learning/evaluation.md#auc-and-calibration) of two classes.',
  },
  tableDefaults: {
    since: 6,
    about:
      'Built-in models on the tables of sites have [defaults for real tables](../learning/tables.md). ' +
      'Federated rounds use SCAFFOLD there.',
  },
  sitesCompare: {
    since: 6,
    about:
      'A training at sites has `trainAlone: auto`, so each site ' +
      '[learns whether joining paid](../learning/site-results.md).',
  },
  manyWorkersShareByShuffle: {
    since: 6,
    about:
      'Federated rounds of more than 4,096 workers have `partition: shuffled`, ' +
      'because the time of `iid` grows with [rows times workers](../learning/large-trainings.md#many-workers).',
  },
  restingWorkersAreSilent: {
    since: 6,
    about:
      'A training with `selection` has `resting: silent`, so a worker ' +
      '[sends nothing while it is not selected](../systems/learning/rounds.md#resting-workers).',
  },
  drawnBasesAreSaved: {
    since: 7,
    about:
      'In a model of `defineTrainable` with a `base`, frozen tensors that are drawn at random ' +
      '[are saved with the model](topics/trainers.md#drawn-tensors).',
  },
  batchesFollowTags: {
    since: 7,
    about:
      'A training by your own roles has `batches: per-tag`, so the jobs of one round ' +
      '[take different batches](../learning/own-jobs.md#rows-and-batches) if their tags differ.',
  },
  lawsFailRuns: {
    since: 7,
    about: 'A run of your own roles fails if it breaks [a law of training](../learning/laws.md), and not only warns.',
  },
  dataSetsApplyConsent: {
    since: 7,
    about:
      'In a `csv:` or `parquet:` data set, a column that asks for consent is no feature, and ' +
      '[leaves out the persons without a yes](../learning/data.md#consent).',
  },
  penaltyFollowsNoise: {
    since: 7,
    about:
      'The `mlp` on the tables of sites has an [`adaptivePenalty`](../learning/tables.md#noisy-tables), ' +
      'so that it does not overfit a noisy table.',
  },
  sitesTrackLowestLoss: {
    since: 7,
    about:
      'A training at sites has `trackLowestLoss: true`, so deployed nodes ' +
      '[warn of overfitting](../learning/tables.md#warnings) as a run does.',
  },
});
