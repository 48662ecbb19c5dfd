/**
 * How a leader waits for the sites. It commits their evaluation of each model before it closes another round. It waits
 * until they have the last model before it tells the clients that the training is over.
 */
import { stampOf } from '../../../authoring/actors/define.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { countTakingPart } from '../../../protocols/learning/round-commit/ledger.ts';
import { keepEarlier } from '../../../protocols/learning/training/earlier-figures.ts';
import { progressOf } from '../../../protocols/learning/training/early-stopping.ts';
import {
  countReporters,
  evaluationOf,
  joinPools,
  shownEvaluation,
} from '../../../protocols/learning/training/site-figures.ts';
import { hasQuorum } from '../../../protocols/learning/work-sharing/rules.ts';
import { rowCountOf } from '../roster-tree.ts';
import { leads, type AggregatorArguments, type AggregatorContext } from './context.ts';
import { firstMergeIsEmpty } from './contributions.ts';
import { proposeCommand } from './raft-member.ts';
import type { OfferedPool } from './site-context.ts';
import { siteRequestOf, isSameSiteRequest } from './site-requests.ts';
import type { AggregatorStep, EventOf } from './step.ts';
import { findWorker } from './worker-table.ts';

/**
 * Stores the metrics that a member has pooled from its sites. A member may learn of a commit before the leader does, so
 * `currentPools` checks only later which request they answer.
 */
function receivePooledMetrics(step: AggregatorStep, { from, message }: EventOf<'PoolOffered'>): void {
  const { agreement, pools, options } = step.state;
  if (options.sites === undefined || !agreement.members.includes(from)) return;
  step.set({ pools: { ...pools, [from]: message } });
}

/** The members' pooled metrics that answer the current request, for the current list of serving members. */
function currentPools(context: AggregatorContext): OfferedPool[] {
  const { term, bulletin } = context.agreement;
  return bulletin.serving
    .flatMap((member) => context.pools?.[member] ?? [])
    .filter((offer) => offer.term === term && offer.version === bulletin.version)
    .filter((offer) => isSameSiteRequest(offer, siteRequestOf(context)));
}

const allHaveReported = (context: AggregatorContext): boolean =>
  currentPools(context).filter(({ complete }) => complete).length === context.agreement.bulletin.serving.length;

/** Proposes the sites' evaluation of the newest model, with the progress of early stopping. */
function proposeEvaluation(step: AggregatorStep): void {
  const { ledger, options } = step.state;
  const { earlyStopping } = options;
  const joined = joinPools(currentPools(step.state).map(({ pool }) => pool));
  const pooled = evaluationOf(ledger.round, joined);
  const evaluation = { ...pooled, ...keepEarlier(options, ledger.evaluation?.earlier, pooled) };
  const metricName = (earlyStopping?.metric ?? 'loss').replace(/^metrics\./u, '');
  const reporters = countReporters(joined, metricName);
  // Early stopping compares rounds, and a metric of a few sites cannot be compared with one of all sites.
  const isComparable = hasQuorum(reporters, countTakingPart(ledger), options.quorum);
  const score = isComparable ? evaluation.means.find(({ name }) => name === metricName)?.mean : undefined;
  if (earlyStopping !== undefined && score === undefined) {
    const warning = `training.earlyStopping skips a round: ${counted(reporters, 'site')} reported ${metricName}, no quorum`;
    step.observe('metric-missing', { round: ledger.round, warning });
  }
  const progress =
    earlyStopping && score !== undefined && progressOf(earlyStopping, ledger.carried?.best, ledger.round, score);
  proposeCommand(step, { kind: 'roundEvaluated', evaluation, ...progress });
}

/**
 * Reports the sites' newest evaluation. A new leader repeats the report, because its predecessor may have died before
 * sending it.
 */
function reportSiteEvaluation(step: AggregatorStep): void {
  const { ledger, evaluated, subscribers } = step.state;
  const { evaluation } = ledger;
  if (evaluation === undefined || evaluation.round <= evaluated) return;
  const shown = shownEvaluation(evaluation);
  const { round, accuracy = 0 } = shown;
  step.set({ evaluated: round });
  if (evaluation.sites > 0 || evaluation.failed === 0) step.observe('round-evaluated', shown);
  for (const client of subscribers) {
    step.send(client, { kind: 'RoundReported', round, accuracy, evaluation });
  }
}

/** Stops waiting for the sites to receive the final model, and warns if one still lacks it. */
function endDelivery(step: AggregatorStep): void {
  step.set({ isDelivered: true });
  if (allHaveReported(step.state)) return;
  const warning = 'a site has yet to receive the finished model: keep the aggregators running until it has';
  step.observe('delivery-overdue', { round: step.state.ledger.round, warning });
}

function warnOfAbsentSites(step: AggregatorStep): void {
  const context = step.state;
  const absent = context.declaredWorkers - rowCountOf(context.applicants);
  if (context.options.sites === undefined || absent <= 0) return;
  const plan = 'Rounds begin with a quorum, and others join later; training.joinTimeout: off waits for all';
  step.observe('sites-absent', { absent, warning: `${counted(absent, 'site')} did not come yet. ${plan}` });
}

/** A worker says that it is still computing. Its member forwards the message, and the leader records the time. */
function recordOngoingWork(step: AggregatorStep, { from, message }: EventOf<'WorkContinued'>): void {
  const context = step.state;
  const nowUs = step.mono;
  const { agreement, ledger, workers, computing, options } = context;
  if (options.computingMaxUs === undefined) return;
  if (message.round !== ledger.round) return;
  const isOwn = findWorker(workers, from) !== undefined;
  if (leads(context) && (isOwn || agreement.members.includes(from))) {
    const firstUs = computing?.round === ledger.round ? computing.firstUs : nowUs;
    step.set({ computing: { round: ledger.round, firstUs, latestUs: nowUs } });
  } else if (isOwn && agreement.leader !== null) step.send(agreement.leader, message);
}

/**
 * Whether a worker has reported computing within the last time-out. `computingMaxUs` limits how long a worker that lies
 * about this can hold up a round.
 */
function workersStillCompute({ context, event }: AggregatorArguments): boolean {
  const { computing, ledger, stopReason, options } = context;
  if (computing?.round !== ledger.round || stopReason !== null) return false;
  const nowUs = stampOf(event).mono;
  return (
    nowUs - computing.latestUs < (options.roundTimeout ?? 0) && nowUs - computing.firstUs < options.computingMaxUs!
  );
}

/**
 * Whether a stop waits for an evaluation that has no time-out. The leader then gives up that wait, because a site that
 * never evaluates would prevent the stop.
 */
const isStopHeldUp = (context: AggregatorContext): boolean =>
  context.stopReason !== null &&
  context.options.roundTimeout === null &&
  siteRequestOf(context)?.purpose === 'evaluate';

export const siteGuards = {
  sitesMustEvaluate: ({ context }: AggregatorArguments): boolean => siteRequestOf(context)?.purpose === 'evaluate',
  evaluationIsCommitted: ({ context }: AggregatorArguments): boolean => siteRequestOf(context)?.purpose !== 'evaluate',
  deliveryIsDue: ({ context }: AggregatorArguments): boolean =>
    siteRequestOf(context)?.purpose === 'keep' && context.isDelivered !== true,
  sitesHaveReported: ({ context }: AggregatorArguments): boolean => allHaveReported(context) || isStopHeldUp(context),
  workersStillCompute,
  sitesStillCompare: (given: AggregatorArguments): boolean =>
    given.context.options.trainAlone !== undefined && workersStillCompute(given),
  firstMergeIsEmpty,
};

/** The transitions for messages about sites, which the root of the aggregator's chart handles in any state. */
export const siteTransitions = {
  ModelWanted: { actions: 'sendModelToSite' },
  SiteReported: { actions: 'receiveSiteReport' },
  PoolRequested: { actions: 'answerPoolRequest' },
  PoolOffered: { actions: 'receivePooledMetrics' },
  WorkContinued: { actions: 'recordOngoingWork' },
} as const;

export const siteLeaderHandlers = {
  receivePooledMetrics,
  proposeEvaluation,
  reportSiteEvaluation,
  endDelivery,
  warnOfAbsentSites,
  recordOngoingWork,
};
