/** The result of a job of the market. Its rounds are the leases whose steps are in the model. */
import { present } from '../../../kernel/assert.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Dataset } from '../../../ml/data/dataset.ts';
import { parametersOfFile } from '../../../ml/models/model-file.ts';
import { addUp } from '../../../ml/training/held-out-sums.ts';
import {
  makeFileResult,
  parseModelDescription,
  scoreWeights,
  type ModelFigures,
} from '../../learning/result/file-result.ts';
import type { TrainingResult } from '../../learning/result/training-result.ts';
import { encodingIn, readMetadata, provenanceMetadataKeys } from '../../learning/training/provenance.ts';

/** One provider's lease. `steps` is 0 if it failed or was undone. */
export type LeaseShare = { readonly provider: NodeId; readonly steps: number };

/** What is known of an ended job. `done` counts the steps in its model. */
export type JobFacts = {
  readonly status: string;
  readonly done: number;
  readonly hasMoved: boolean;
  readonly leases: readonly LeaseShare[];
  readonly advice?: string;
};

/** Scores the file of a job of layers. */
export function scoreJobFile(file: Uint8Array, test: Dataset): ModelFigures | undefined {
  const marks = readMetadata(file)!;
  const model = present(parseModelDescription(marks[provenanceMetadataKeys.model]!, test), 'the layers of a job');
  return scoreWeights(model, parametersOfFile(model, file), test, encodingIn(marks)?.outputs);
}

/** Makes the result of an ended job. */
export function makeJobResult(
  { status, done, leases, ...facts }: JobFacts,
  scores: ModelFigures | undefined,
): TrainingResult {
  const contributions = [...Map.groupBy(leases, ({ provider }) => provider)].map(([site, own]) => {
    const counted = own.map(({ steps }) => steps).filter((steps) => steps > 0);
    const reason = counted.length === 0 && { reason: 'its leases failed or were undone' };
    return { site, rounds: counted.length, weight: addUp(counted), ...reason };
  });

  const unseen = done - addUp(leases.map(({ steps }) => steps));
  const unseenNote = unseen > 0 ? ` The requester cannot tell who trained ${unseen} of them.` : '';
  return makeFileResult({
    ...facts,
    scores,
    contributions,
    round: addUp(contributions.map(({ rounds }) => rounds)),
    totalWeight: done,
    takesTurns: true,
    stopped: status === 'settled' ? undefined : `the job is ${status}`,
    note: `A round is a provider's lease, and a share is its part of the ${done} steps.${unseenNote}`,
  });
}
