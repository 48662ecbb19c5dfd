/**
 * The one way by which a worker sends a message. At a site it applies the owner's policy to all that derives from rows,
 * and observes it as `site-released`, of which a live node keeps a log.
 *
 * Announcements to bootstraps and reports of the device, which never touch the rows, are not the worker's own.
 */
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/plain-words.ts';
import { allows } from '../../../ml/data/sites/site-policy.ts';
import type { SecureSumMessage } from '../../../protocols/learning/secure-sum/messages.ts';
import type { TrainingMessage } from '../../../protocols/learning/training/messages.ts';
import type { TrainingOptions } from '../../../protocols/learning/training/options.ts';
import { byName, type Figures, type SiteReport } from '../../../protocols/learning/training/site-figures.ts';
import { sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { faultOfCount, policyOf, siteDataOf } from '../../../protocols/learning/training/site-options.ts';
import { record, send, type IssuedCommand } from '../../define.ts';
import type { WorkerContext } from './context.ts';

/** These kinds carry nothing that derives from rows. `SumAnswered` has keys and shares of masks. */
type Control = 'JoinRequested' | 'JoinConfirmed' | 'ReachConfirmed' | 'ModelWanted' | 'WorkContinued' | 'SumAnswered';
type Screened = 'UpdateSubmitted' | 'UpdateClaimed' | 'SiteReported' | 'HeartbeatSent' | 'WorkerLeft' | 'SumDeclined';

type Outgoing<Kind = Control | Screened> = Extract<TrainingMessage | SecureSumMessage, { readonly kind: Kind }>;

/** What may be sent of a message, and its line in the owner's log if it derives from rows. */
interface Release {
  readonly message: Outgoing;
  readonly logged?: ValueMap;
}

export function sendOut(context: WorkerContext, to: NodeId, message: Outgoing): IssuedCommand[] {
  const { sites, policy } = context.options;
  if (sites === undefined) return [send(to, message)];
  const release = screen(context, message);
  // A simulated site without a policy.yaml has no owner to tell.
  if (release.logged === undefined || policy === undefined) return [send(to, release.message)];
  return [record('site-released', { ...release.logged, to }), send(to, release.message)];
}

/** The trainers of tests often return a token count. A simulated site without a policy.yaml only warns of it. */
function samplesMinOf(options: TrainingOptions): number {
  const isRehearsed = options.policy === undefined && options.sites?.format === null;
  return isRehearsed ? 1 : policyOf(options).personsMin;
}

/** A warning for the owner if a trainer that reads the data itself has counted too few samples. */
export function warnOfSmallCount({ options, presence: { self } }: WorkerContext, samples: number): IssuedCommand[] {
  const { personsMin } = policyOf(options);
  if (options.sites?.format !== null || samples >= personsMin) return [];
  const effect =
    options.policy === undefined ? 'a deployed site would release nothing of them' : 'their figures stay here';
  const warning = `the trainer of ${self} counts ${counted(samples, 'sample')}, and personsMin is ${personsMin}: ${effect}`;
  return [record('site-too-small', { samples, warning })];
}

/** Why a site sends no update; undefined if it may. `samples` is the count of a training that it has made. */
export function whyNoUpdate(options: TrainingOptions, samples?: number): string | undefined {
  const { site, sites } = options;
  if (site !== undefined && 'refused' in site) return site.refused;
  if (sites === undefined || samples === undefined) return undefined;
  const isTooFew = samples < samplesMinOf(options);
  return faultOfCount(samples, sites) ?? (isTooFew ? 'it has fewer samples than its policy requires' : undefined);
}

function screen(context: WorkerContext, message: Outgoing): Release {
  switch (message.kind) {
    case 'UpdateSubmitted':
      return screenUpdate(context, message);
    case 'UpdateClaimed':
      return { message, logged: { what: 'digest of an update', round: message.round, samples: message.samples } };
    case 'SiteReported':
      return screenReport(context, message);
    case 'HeartbeatSent':
      return withReason(message, message.failure);
    case 'WorkerLeft':
    case 'SumDeclined':
      return withReason(message, message.reason);
    default:
      return { message: message satisfies Outgoing<Control> };
  }
}

const withReason = (message: Outgoing<Screened>, reason: string | undefined): Release =>
  reason === undefined ? { message } : { message, logged: { what: 'refusal', round: message.round, reason } };

function screenUpdate({ options }: WorkerContext, submitted: Outgoing<'UpdateSubmitted'>): Release {
  assert(whyNoUpdate(options) === undefined, 'a site that has refused a training sends no update');
  const { metrics, ...bare } = submitted;
  const hasMetrics = metrics !== undefined && allows(policyOf(options).metrics, 'train.loss');
  const { round, update, samples } = submitted;
  const { model } = options;
  const isMasked = options.secureAggregation !== undefined;
  const logged = {
    what: `${isMasked ? 'masked ' : ''}${model.name === 'statistics' ? `statistics of ${model.of}` : 'update'}`,
    round,
    sha256: update.blob,
    bytes: update.bytes,
    noise: options.privacy?.mock === true ? 'none' : (options.privacy?.mechanism ?? 'none'),
    ...(!isMasked && { samples }),
    ...(hasMetrics && { figures: { 'train.lossRms': metrics.lossRms } }),
  };
  return { message: hasMetrics ? submitted : bare, logged };
}

function screenReport({ options }: WorkerContext, reported: Outgoing<'SiteReported'>): Release {
  const report = releasableReport(options, reported.report);
  const message = { ...reported, report };
  const { test, training, hasFailed } = report;
  if ((test ?? training ?? hasFailed) === undefined) return { message };
  const logged = {
    what: 'metrics',
    round: reported.round,
    figures: byName(report),
    ...(test && { testSamples: test.samples }),
    ...(training && { samples: training.samples }),
    ...(hasFailed && { hasFailed }),
  };
  return { message, logged };
}

function releasableReport(options: TrainingOptions, report: SiteReport): SiteReport {
  if (!sharesMetrics(options) || whyNoUpdate(options) !== undefined) return {};
  const mayTest = siteDataOf(options).keepsTestFigures !== true;
  const test = mayTest ? releasableFigures(options, report.test, '') : undefined;
  const training = releasableFigures(options, report.training, 'train.');
  // A loss that overflows fails the evaluation, so that is a figure too.
  const hasFailed = mayTest && allows(policyOf(options).metrics, 'loss') && report.hasFailed;
  return { ...(training && { training }), ...(test && { test }), ...(hasFailed === true && { hasFailed }) };
}

/** The policy names the figures of a training with `prefix`. A count leaves only beside a figure. */
function releasableFigures(
  options: TrainingOptions,
  figures: Figures | undefined,
  prefix: string,
): Figures | undefined {
  const { metrics: allowed } = policyOf(options);
  if (figures === undefined || figures.samples < samplesMinOf(options)) return undefined;
  if (allowed === undefined) return figures;

  const { samples, metrics = {}, ...common } = figures;
  const allowedOf = (all: Readonly<Record<string, number>>): Record<string, number> =>
    Object.fromEntries(Object.entries(all).filter(([name]) => allowed.includes(prefix + name)));
  const [kept, own] = [allowedOf(common), allowedOf(metrics)];
  return Object.keys({ ...kept, ...own }).length === 0 ? undefined : { samples, ...kept, metrics: own };
}
