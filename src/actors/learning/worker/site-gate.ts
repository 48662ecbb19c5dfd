/**
 * The one way by which a worker sends a message. At a site it applies the owner's policy to all that derives from rows,
 * and observes it as `site-released`, of which a live node keeps a log.
 *
 * Announcements to bootstraps and reports of the device, which never touch the rows, are not the worker's own.
 */
import { send, type IssuedCommand } from '../../../authoring/actors/define.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { allows } from '../../../ml/data/sites/site-policy.ts';
import {
  logRelease,
  releasableReport,
  reportEntry,
  updateEntry,
} from '../../../protocols/learning/learner/releases.ts';
import type { SecureSumMessage } from '../../../protocols/learning/secure-sum/messages.ts';
import type { TrainingMessage } from '../../../protocols/learning/training/messages.ts';
import { policyOf } from '../../../protocols/learning/training/site-options.ts';
import type { WorkerContext } from './context.ts';

/** These kinds carry nothing that derives from rows. `SumAnswered` has keys and shares of masks. */
type Control = 'JoinRequested' | 'JoinConfirmed' | 'ReachConfirmed' | 'ModelWanted' | 'WorkContinued' | 'SumAnswered';
type Screened = 'UpdateSubmitted' | 'UpdateClaimed' | 'SiteReported' | 'HeartbeatSent' | 'WorkerLeft' | 'SumDeclined';

type Outgoing<Kind = Control | Screened> = Extract<TrainingMessage | SecureSumMessage, { readonly kind: Kind }>;

/** What may be sent of a message, and its line in the owner's log if it derives from rows. */
interface Release {
  readonly message: Outgoing;
  readonly logged?: ValueMap | undefined;
}

export function sendOut(context: WorkerContext, to: NodeId, message: Outgoing): IssuedCommand[] {
  if (context.options.sites === undefined) return [send(to, message)];
  const release = screen(context, message);
  return [...logRelease(context.options, to, release.logged), send(to, release.message)];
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
  const { metrics, ...bare } = submitted;
  const logged = updateEntry(options, submitted);
  if (metrics === undefined || !allows(policyOf(options).metrics, 'train.loss')) return { message: bare, logged };
  return { message: submitted, logged: { ...logged, figures: { 'train.lossRms': metrics.lossRms } } };
}

function screenReport({ options }: WorkerContext, reported: Outgoing<'SiteReported'>): Release {
  const report = releasableReport(options, reported.report);
  return { message: { ...reported, report }, logged: reportEntry(reported.round, report) };
}
