/**
 * Decides what a site may send. Every message of `WorkerStep.send` passes this gate, which applies the owner's policy
 * to all that derives from the site's rows. The step observes such a release as `site-released`, and a live node logs
 * it.
 *
 * Only the announcements to bootstraps (../presence.ts) bypass the gate. They say nothing but that the node exists.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import { allows } from '../../../ml/data/sites/site-policy.ts';
import { releasableReport, reportEntry, updateEntry } from '../../../protocols/learning/learner/releases.ts';
import type { MembershipMessage } from '../../../protocols/learning/membership/messages.ts';
import type { SecureSumMessage } from '../../../protocols/learning/secure-sum/messages.ts';
import type { TrainingMessage } from '../../../protocols/learning/training/messages.ts';
import type { TrainingConfig } from '../../../protocols/learning/training/options.ts';
import { policyOf } from '../../../protocols/learning/training/site-options.ts';

/** These kinds carry nothing that derives from rows. That includes `SumAnswered`, with its keys and secret shares. */
type Control =
  | 'PeersRequested'
  | 'DeviceReported'
  | 'JoinRequested'
  | 'JoinConfirmed'
  | 'ReachConfirmed'
  | 'ModelWanted'
  | 'WorkContinued'
  | 'SumAnswered';

/** These kinds may carry something that derives from rows, so `screenMessage` has a case for each. */
type Screened = 'UpdateSubmitted' | 'UpdateClaimed' | 'SiteReported' | 'HeartbeatSent' | 'WorkerLeft' | 'SumDeclined';

/** The messages that a worker may send. */
export type SentByWorker<Kind = Control | Screened> = Extract<
  MembershipMessage | TrainingMessage | SecureSumMessage,
  { readonly kind: Kind }
>;

/** What may be sent of a message, and its line in the owner's log if it derives from rows. */
interface Release {
  readonly message: SentByWorker;
  readonly logged?: ValueMap | undefined;
}

/** Removes from a site's message what its owner's policy does not let out. */
export function screenMessage(options: TrainingConfig, message: SentByWorker): Release {
  switch (message.kind) {
    case 'UpdateSubmitted':
      return screenUpdate(options, message);
    case 'UpdateClaimed':
      return { message, logged: { what: 'digest of an update', round: message.round, samples: message.samples } };
    case 'SiteReported':
      return screenReport(options, message);
    case 'HeartbeatSent':
      return releaseOfReason(message, message.failure);
    case 'WorkerLeft':
    case 'SumDeclined':
      return releaseOfReason(message, message.reason);
    default:
      return { message: message satisfies SentByWorker<Control> };
  }
}

const releaseOfReason = (message: SentByWorker<Screened>, reason: string | undefined): Release =>
  reason === undefined ? { message } : { message, logged: { what: 'refusal', round: message.round, reason } };

function screenUpdate(options: TrainingConfig, submitted: SentByWorker<'UpdateSubmitted'>): Release {
  const { metrics, ...bare } = submitted;
  const logged = updateEntry(options, submitted);
  if (metrics === undefined || !allows(policyOf(options).metrics, 'train.loss')) return { message: bare, logged };
  return { message: submitted, logged: { ...logged, figures: { 'train.lossRms': metrics.lossRms } } };
}

function screenReport(options: TrainingConfig, reported: SentByWorker<'SiteReported'>): Release {
  const report = releasableReport(options, reported.report);
  return { message: { ...reported, report }, logged: reportEntry(reported.round, report) };
}
