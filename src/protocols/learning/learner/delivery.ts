/**
 * How FedBuff, gossip and swarms end a training that has sites, privacy noise or consents. Each node observes its
 * finished model, and gets that model as a file, with its metrics and its privacy artifact
 * (../private-training/artifact.ts).
 */
import type { RunOutcome } from '../../../authoring/protocols/define.ts';
import type { DeliveryDefinition } from '../../../authoring/protocols/results/delivery.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import { hasPrivacy, trainingArtifact } from '../private-training/artifact.ts';
import { joinCounts, replaceSpending } from '../private-training/spending.ts';
import { federatedModelFile } from '../private-training/terms.ts';
import { makeResult, readReceived, type ResultWay } from '../result/training-result.ts';
import { defineResult } from '../result/watch.ts';
import { modelReceived, siteRecords } from '../training/site-delivery.ts';
import type { FinishedModel } from '../training/site-messages.ts';
import { explainNoComparison, wantsComparison, whyNoComparison } from './comparison.ts';
import type { LocalStep } from './local-learner.ts';
import { learnerOutcome } from './observations.ts';
import { learnersOf, type LearnerOptions } from './options.ts';
import { requestSpending } from './site-limit.ts';
import { guardsRows } from './site.ts';

/** A protocol with `localLearnerOutcome` spreads these into its records. */
export const deliveryRecords = {
  'model-received': siteRecords['model-received'],
  'site-refused': siteRecords['site-refused'],
} as const;

/** The last model, with all privacy spending that the node knows of. */
export type FinalModel = Omit<FinishedModel, 'best'>;

type Receiver = Pick<LocalStep['state'], 'options' | 'local'>;

/** Tells a site's owner why the last model was not compared. A parameter server has no `local`, and is not a site. */
function explainIfUncompared({ options, local }: Receiver, model: FinalModel): RecordCommand[] {
  if (local === undefined || !wantsComparison(options) || local.compared === model.weights.blob) return [];
  const whyLate = model.round < options.rounds ? 'the training ended early' : 'it has not evaluated the last model';
  return [explainNoComparison(model, whyNoComparison(options) ?? whyLate)];
}

/**
 * The observation `model-received`; no commands without sites, noise or consents. The node must hold the weights. The
 * reported count of noisy steps is at least the node's own count. The vault also marks that count as finished, so that
 * it may restart after `orrery privacy reset` (step-count.ts), unless the training was stopped or `mayOthersGoOn`.
 */
export function observeFinalModel({ options, local }: Receiver, model: FinalModel, mayOthersGoOn: boolean = false) {
  if (!guardsRows(options)) return [];
  const received = modelReceived(replaceSpending(model, options.privacy ? joinCounts([model, local]) : {}));
  const isFinished = local !== undefined && model.stopped === undefined && !mayOthersGoOn;
  const spending = isFinished ? requestSpending({ options, host: local.host }, true) : [];
  return [...spending, ...explainIfUncompared({ options, ...(local && { local }) }, model), received];
}

const optionsOf = (section: ValueMap): LearnerOptions => section as ValueMap & LearnerOptions;

function deliveryOf(way: ResultWay): DeliveryDefinition {
  return {
    kind: 'model-received',
    bestField: 'best',
    isOutcome: true,
    isFor: (_, section) => guardsRows(optionsOf(section)),
    roundsBegun({ stepsCharged = 0 }, section) {
      if (!hasPrivacy(section)) return 0;
      // FedBuff ends while other sites still train, so one more round may have begun.
      const unheardRounds = way.key === 'asynchronous' && learnersOf(optionsOf(section)).length > 1 ? 1 : 0;
      return Math.ceil(Number(stepsCharged) / section.privacy.steps) + unheardRounds;
    },
    metrics: (data, section) => makeResult(readReceived(data), section, way),
  };
}

/** Replaces `learnerOutcome` for a protocol whose role trains through the local learner. */
export const localLearnerOutcome = (key: string, traits: Omit<ResultWay, 'key'> = {}): RunOutcome => ({
  ...learnerOutcome,
  modelFile: (section, weights) =>
    hasPrivacy(section) ? federatedModelFile(section, weights) : learnerOutcome.modelFile!(section, weights),
  delivery: deliveryOf({ key, ...traits }),
  result: defineResult({ key, ...traits }),
  artifact: trainingArtifact,
  warned: 'site-refused',
});
