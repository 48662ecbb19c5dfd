/** What a site does beside training: it evaluates each committed model on its own data, and keeps the last one. */
import { act, record, type Effects, type IssuedCommand } from '../../../authoring/actors/define.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { deviceFailed } from '../../../kernel/node/tasks.ts';
import type { BlobRef } from '../../../kernel/storage/blobs.ts';
import {
  judgeEvaluation,
  observeEvaluation,
  siteEvaluationCommand,
} from '../../../protocols/learning/learner/site-evaluation.ts';
import { requestSpending } from '../../../protocols/learning/learner/site-limit.ts';
import { joinSpending, replaceSpending } from '../../../protocols/learning/private-training/spending.ts';
import { modelReceived } from '../../../protocols/learning/training/site-delivery.ts';
import type { SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import type { SiteRequest } from '../../../protocols/learning/training/site-messages.ts';
import { siteOf, type SiteEvaluation, type WorkerArguments, type WorkerContext, type WorkerEvent } from './context.ts';
import { sendOut } from './site-gate.ts';

const keyOf = (round: number): string => `site-${round}`;

const reportTo = (
  context: WorkerContext,
  member: NodeId,
  { round, purpose }: SiteRequest,
  report: SiteReport = {},
): IssuedCommand[] => sendOut(context, member, { kind: 'SiteReported', round, purpose, report });

const figuresTo = (member: NodeId, context: WorkerContext, { round, report }: SiteEvaluation): IssuedCommand[] =>
  reportTo(context, member, { round, purpose: 'evaluate' }, report);

function conclude(
  context: WorkerContext,
  begun: SiteEvaluation,
  found: SiteReport,
  ...said: IssuedCommand[]
): Effects<WorkerContext> {
  const evaluation: SiteEvaluation = { ...begun, phase: 'done', report: { ...begun.report, ...found } };
  const { round, report, asker } = evaluation;
  const own = observeEvaluation(round, report);
  return { context: { evaluation }, commands: [...said, own, ...figuresTo(asker, context, evaluation)] };
}

function begin(context: WorkerContext, asker: NodeId, round: number, weights: BlobRef): Effects<WorkerContext> {
  const { options, trained, evaluation: earlier } = context;
  const { sites, resumed } = options;
  const isRetry = earlier?.round === round && earlier.phase === 'interrupted';
  if (sites === undefined || (round <= (earlier?.round ?? resumed?.round ?? 0) && !isRetry)) return {};
  const training = trained?.round === round ? trained.measured : undefined;
  const report = isRetry ? earlier.report : { ...(training && { training }) };
  const evaluation: SiteEvaluation = { round, asker, phase: 'computing', report };
  const command = siteEvaluationCommand(siteOf(context), keyOf(round), { round, weights, kept: context.kept?.trainer });
  return command === undefined ? conclude(context, evaluation, {}) : { context: { evaluation }, commands: [command] };
}

/** The model that opens a round is the result of the round before. It is evaluated first, as Flower does. */
const beginComputing = act<WorkerContext, WorkerEvent>(({ context }) => {
  const { aggregator, round, weights, options } = context;
  const begun = aggregator === null || weights === null ? {} : begin(context, aggregator, round - 1, weights);
  if (options.computingMaxUs === undefined) return begun;
  return { context: { ...begun.context, isTraining: true }, commands: begun.commands ?? [] };
});

const endComputing = act<WorkerContext, WorkerEvent>(({ context }) =>
  context.isTraining === true ? { context: { isTraining: false } } : {},
);

/** What goes with a heartbeat, so that the round waits for a slow worker. */
export function signOfWork(context: WorkerContext): IssuedCommand[] {
  const { options, aggregator, isTraining, round, evaluation } = context;
  if (options.computingMaxUs === undefined || aggregator === null) return [];
  const signFor = (model: number): IssuedCommand[] =>
    sendOut(context, aggregator, { kind: 'WorkContinued', round: model });
  if (evaluation?.phase === 'computing') return signFor(evaluation.round);
  return isTraining === true ? signFor(round - 1) : [];
}

const hearAnnouncement = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'ModelAnnounced' || context.options.sites === undefined) return {};
  const { from, message, mono } = event;
  const { round, purpose } = message;
  const { evaluation, wanted, weights } = context;
  if (purpose === 'keep' && context.keptRound === round) return { commands: reportTo(context, from, message) };
  if (purpose === 'evaluate') {
    if (evaluation !== undefined && evaluation.round > round) return {};
    const known = evaluation?.round === round ? evaluation : undefined;
    if (known?.phase === 'done') return { commands: figuresTo(from, context, known) };
    if (known?.phase === 'computing') return { context: { evaluation: { ...known, asker: from } } };
    if (context.round === round + 1 && weights !== null) return begin(context, from, round, weights);
  }
  // Announcements that waited behind a large frame arrive together.
  const isRepeated = wanted?.round === round && wanted.purpose === purpose && mono < wanted.untilUs;
  if (isRepeated) return {};
  const untilUs = mono + context.options.resendAfter + (context.pace?.smoothedUs ?? 0);
  return {
    context: { wanted: { round, purpose, untilUs } },
    commands: sendOut(context, from, { kind: 'ModelWanted', round, purpose }),
  };
});

const evaluateSent = act<WorkerContext, WorkerEvent>(({ context, event }) =>
  event.type === 'EvaluationRequested' ? begin(context, event.from, event.message.round, event.message.weights) : {},
);

export const isSiteEvaluation = ({ context: { evaluation }, event }: WorkerArguments): boolean =>
  (event.type === 'computed' || event.type === 'computeFailed') &&
  evaluation?.phase === 'computing' &&
  event.key === keyOf(evaluation.round);

const takeFigures = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'computed') return {};
  const evaluation = context.evaluation!;
  const { report, warnings } = judgeEvaluation(siteOf(context), evaluation.round, event.result);
  return conclude(context, evaluation, report, ...warnings);
});

/** The reason stays at the site, since a trainer's error may quote data. A failed device is tried again. */
const noteFailedEvaluation = act<WorkerContext, WorkerEvent>(({ context, event }): Effects<WorkerContext> => {
  if (event.type !== 'computeFailed') return {};
  const evaluation = context.evaluation!;
  const failed = record('task-failed', { task: event.task, round: evaluation.round, reason: event.reason });
  if (event.reason !== deviceFailed) return conclude(context, evaluation, { hasFailed: true }, failed);
  return { context: { evaluation: { ...evaluation, phase: 'interrupted' } }, commands: [failed] };
});

/** A live node writes the model's files at this observation. After a restart it is given the model again. */
const keepModel = act<WorkerContext, WorkerEvent>(({ context, event }) => {
  if (event.type !== 'ModelDelivered' || context.options.sites === undefined) return {};
  const { result } = event.message;
  const receipt = reportTo(context, event.from, { round: result.round, purpose: 'keep' });
  if (context.keptRound === result.round) return { commands: receipt };

  const received = modelReceived(replaceSpending(result, joinSpending([result, context.spending])));
  const finishing = requestSpending(siteOf(context), true);
  return { context: { keptRound: result.round }, commands: [...finishing, received, ...receipt] };
});

export const errandActions = {
  beginComputing,
  endComputing,
  hearAnnouncement,
  evaluateSent,
  takeFigures,
  noteFailedEvaluation,
  keepModel,
};

/** For the root of the worker's chart. */
export const errandTransitions = {
  ModelAnnounced: { guard: 'isFromCommittee', actions: 'hearAnnouncement' },
  EvaluationRequested: { guard: 'isFromCommittee', actions: 'evaluateSent' },
  ModelDelivered: { guard: 'isFromCommittee', actions: 'keepModel' },
  computed: { guard: 'isSiteEvaluation', actions: 'takeFigures' },
  computeFailed: { guard: 'isSiteEvaluation', actions: 'noteFailedEvaluation' },
} as const;
