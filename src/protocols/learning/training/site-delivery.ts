/** The observations about sites that evaluate, compare and receive a model, and the properties of a delivered model. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import {
  observing,
  factOf,
  irrelevant,
  satisfied,
  unmet,
  violated,
  type Observation,
  type Property,
} from '../../../kernel/properties.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { Table, TableCell } from '../../../kernel/text/table.ts';
import type { Comparison } from '../learner/comparison-task.ts';
import { spendingOf } from '../private-training/spending.ts';
import { defined } from '../round-commit/carried.ts';
import { shownEvaluation } from './site-figures.ts';
import type { FinishedModel } from './site-messages.ts';
import { isTrainingRole } from './site-options.ts';

export const siteRecords = {
  'site-evaluated': "a site's own figures of a round: of the committed model on held-out data, and of its training",
  'site-compared': "a site's own figures of the finished model and of one from its rows alone, or why it has none",
  'site-released': 'a site with a policy sends something that derives from its rows: what, and to whom',
  'failure-hidden':
    "under dp-fedavg or required masks, a worker's training has failed, and counts as an update of zero",
  'site-too-small': "a site's trainer has counted fewer samples than the policy's personsMin",
  'figures-refused': "a site's figures of a round are absurd or missing, and do not count",
  'evaluation-committed': "a member learned the pooled figures of a round's model",
  'metric-missing': 'too few sites reported the metric of early stopping in a round',
  'model-received': 'a site or client has the model of a finished or stopped training',
  'site-refused': 'a node leaves out a site whose data, count or budget do not fit the scenario, and why',
  'site-missed': 'a round or its evaluation ended without a site that seems alive',
  'sites-absent': 'the first round has waited in vain for some sites',
  'delivery-overdue': 'the leader ends the training, although a site that seems alive lacks the model',
} as const;

/** The files of the results that belong to one site. No node sends them to another. */
export const siteFileNames = { personalModel: 'personal-model.safetensors', comparison: 'comparison.json' } as const;

export type SiteEvaluated = {
  readonly round: number;
  readonly samples: number;
  readonly figures?: Readonly<Record<string, number>>;
  /** In gossip: the other site whose last model it is. */
  readonly owner?: string;
};

export const { isKind } = observing<{
  'site-evaluated': SiteEvaluated;
  'site-compared': Comparison;
  'evaluation-committed': { readonly round: number; readonly carried: ValueMap };
}>();

/** A figure of a site as a table or a sentence shows it. */
export const roundFigure = (figure: number): number => Number(figure.toPrecision(4));

const figuresMax = 8;

/** A row for each model of each site that has figures. The verdict stands beside the model that it judges. */
export function tabulateComparisons(comparisons: readonly (readonly [string, Comparison])[]): Table {
  const compared = comparisons.flatMap(([site, one]) => ('whyNot' in one ? [] : [{ site, ...one }]));
  const all = new Set(compared.flatMap(({ figures }) => Object.keys(figures.federated)));
  const names = ['loss', ...[...all].filter((name) => name !== 'loss').sort()].slice(0, figuresMax);
  const isRegression = compared.some((one) => one.isRegression);

  const rows = compared.flatMap(({ site, samples, figures: { federated, personal, alone }, joining }) =>
    Object.entries({ federated, ...(personal && { personal }), alone }).map(([model, figures]): TableCell[] => [
      site,
      samples,
      model,
      ...names.map((name) => (figures[name] === undefined ? null : roundFigure(figures[name]))),
      model === (personal ? 'personal' : 'federated') ? joining : '',
    ]),
  );
  const headings = names.map((name) => (name === 'accuracy' && isRegression ? 'R²' : printable(name)));
  return { columns: ['site', 'rows', 'model', ...headings, 'joining'], rows };
}

/** The observation that a site's metrics of a round do not count. */
export function figuresRefused(round: number, worker: string, reason: string): RecordCommand {
  const warning = `the figures of ${worker} do not count: ${reason}`;
  return { type: 'record', kind: 'figures-refused', data: { round, worker, warning } };
}

/** A site has its loss and accuracy, but no figure that needs the model's outputs. The reason stays at the site. */
export function scoringFailed(round: number, worker: string, reason: string): RecordCommand {
  const warning = `${worker} cannot compute recall, R² or AUC: ${reason}`;
  return { type: 'record', kind: 'figures-refused', data: { round, worker, warning } };
}

/** The observation that a node has the model of an ended training, with its evaluation and its privacy spending. */
export function modelReceived(model: FinishedModel): RecordCommand {
  const { round, weights, best, evaluation, lineage, stopped } = model;
  const { sums, evaluators, noised, earlier } = evaluation ?? {};
  const data = {
    round,
    weights: weights.blob,
    ...(best && { best: best.weights.blob, bestRound: best.round }),
    ...(evaluation && { evaluation: shownEvaluation(evaluation) }),
    ...(stopped !== undefined && { stopped }),
    ...defined({ lineage, sums, evaluators, noised, earlier }),
    ...spendingOf(model),
  };
  return { type: 'record', kind: 'model-received', data };
}

type Newest = { round: number; weights: string; isDelivered: boolean };

export const onlyFinalModel: Property<Newest> = {
  name: 'sites receive only the final model',
  kind: 'always',
  watches: ['round-closed', 'model-received'],
  start: () => ({ round: 0, weights: '', isDelivered: false }),
  observe(state, observation) {
    const { kind, node, data } = observation;
    const round = Number(data['round']);
    const weights = String(data['weights']);
    const broken = (words: string) => violated(words, factOf(observation, words));
    if (kind === 'model-received') {
      state.isDelivered = true;
      if (round === state.round && weights === state.weights) return satisfied;
      return broken(`${node} received another model than that of round ${state.round}`);
    }
    if (round <= state.round) return irrelevant;
    Object.assign(state, { round, weights });
    return state.isDelivered ? broken(`round ${round} was closed after a model was delivered`) : irrelevant;
  },
};

/** A site that is `absent` was never admitted. A site that has `left` went by its own or the coordinator's wish. */
type DeliveryStatus = 'absent' | 'admitted' | 'refused' | 'left' | 'served';
type DeliveryStatuses = { sites: { [site: string]: DeliveryStatus } };

function nextStatus(before: DeliveryStatus, { kind, role, data }: Observation): DeliveryStatus {
  if (before === 'served' || kind === 'model-received') return 'served';
  // The committee removes a refused site as if it had left, and a restarted member observes its admission again.
  if (before === 'refused' || kind === 'site-refused' || kind === 'site-left') return 'refused';
  if (kind === 'worker-removed') return data['reason'] === 'left' ? 'left' : 'refused';
  if (kind === 'worker-admitted') return 'admitted';
  // Outside of federated rounds, a site takes part as soon as it runs.
  if (role !== 'worker' && kind === 'world-restored') return 'admitted';
  if (role !== 'worker' && kind === 'world-left') return 'left';
  return kind === 'world-left' && before === 'absent' ? 'left' : before;
}

/** Judged when the run ends, because a site may be admitted after the others have their model. */
export const everySiteServed: Property<DeliveryStatuses> = {
  name: 'every site has the model',
  kind: 'eventually',
  watches: [
    'worker-admitted',
    'worker-removed',
    'site-refused',
    'site-left',
    'model-received',
    'world-left',
    'world-run-ended',
    // These show a site that is never admitted.
    'peers-found',
    'world-restored',
    'world-killed',
    'world-fault-hit',
  ],
  start: () => ({ sites: {} }),
  observe({ sites }, observation) {
    const { kind, node, role, data } = observation;
    // Any node of a swarm may report that another one is refused.
    const site = kind !== 'site-refused' && isTrainingRole(role) ? node : data['worker'];
    if (typeof site === 'string') sites[site] = nextStatus(sites[site] ?? 'absent', observation);
    if (kind !== 'world-run-ended') return unmet;

    const lacking = Object.entries(sites)
      .filter(([, standing]) => standing !== 'served' && standing !== 'left')
      .map(([name, standing]) => (standing === 'admitted' ? name : `${name} (${standing})`));
    if (lacking.length > 0) return { ...unmet, because: `no model has reached ${lacking.sort().join(', ')}` };
    return Object.values(sites).includes('served') ? satisfied : { ...unmet, because: 'no site has received a model' };
  },
};
