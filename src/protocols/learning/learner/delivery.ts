/**
 * How a training in local steps ends where it has sites, noise or consents: each node reports its finished model, and
 * gets it as a file with metrics and an artifact.
 */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { RecordCommand } from '../../../kernel/contract.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import type { RunOutcome } from '../../define.ts';
import type { DeliveryDefinition } from '../../delivery.ts';
import { hasPrivacy, trainingArtifact } from '../private-training/artifact.ts';
import { federatedModelFile } from '../private-training/terms.ts';
import { makeResult, readReceived, type ResultWay } from '../result/training-result.ts';
import { defineResult } from '../result/watch.ts';
import { modelReceived, siteRecords } from '../training/site-delivery.ts';
import type { FinishedModel } from '../training/site-messages.ts';
import type { LocalStep } from './local-learner.ts';
import { learnerOutcome, observation } from './observations.ts';
import type { LearnerOptions } from './options.ts';
import { guardsRows } from './site.ts';

/** A protocol with `localLearnerOutcome` spreads these into its records. */
export const deliveryRecords = {
  'model-received': siteRecords['model-received'],
  'site-refused': siteRecords['site-refused'],
} as const;

/** `stepsCharged` is the most noisy steps of one site that the node has heard of. */
export type FinalModel = Omit<FinishedModel, 'best'> & { readonly stepsCharged?: number | undefined };

type Receiver = Pick<LocalStep['state'], 'options' | 'local'>;

/**
 * The observation `model-received`; none without sites, noise or consents. The node must hold the weights. The count
 * of steps is at least the node's own.
 */
export function observeFinalModel({ options, local }: Receiver, model: FinalModel): RecordCommand[] {
  if (!guardsRows(options)) return [];
  const { kind, data } = modelReceived(model);
  const stepsCharged = Math.max(model.stepsCharged ?? 0, local?.stepsCharged ?? 0);
  return [observation(kind, { ...data, ...(options.privacy && { stepsCharged }) })];
}

/** A node has heard that a site trains no more. Its log and the summary of a run name the site. */
export const siteRefused = (worker: NodeId, reason: string): RecordCommand =>
  observation('site-refused', { worker, reason, warning: `${worker} is left out, because ${printable(reason)}` });

const optionsOf = (section: ValueMap): LearnerOptions => section as ValueMap & LearnerOptions;

function deliveryOf(way: ResultWay): DeliveryDefinition {
  return {
    kind: 'model-received',
    bestField: 'best',
    isOutcome: true,
    isFor: (_, section) => guardsRows(optionsOf(section)),
    roundsBegun: ({ stepsCharged = 0 }, section) =>
      hasPrivacy(section) ? Math.ceil(Number(stepsCharged) / section.privacy.steps) : 0,
    metrics: (data, section) => makeResult(readReceived(data), section, way),
  };
}

/** In place of `learnerOutcome`, for a protocol whose role trains through the local learner. */
export const localLearnerOutcome = (key: string, traits: Omit<ResultWay, 'key'> = {}): RunOutcome => ({
  ...learnerOutcome,
  modelFile: (section, weights) =>
    hasPrivacy(section) ? federatedModelFile(section, weights) : learnerOutcome.modelFile!(section, weights),
  delivery: deliveryOf({ key, ...traits }),
  result: defineResult({ key, ...traits }),
  artifact: trainingArtifact,
  warned: 'site-refused',
});
