/**
 * Derives the privacy guarantee that a model's artifact may claim from the settings in the metadata of the model's
 * file.
 */
import * as Schema from 'effect/Schema';
import { parseJson } from '../../../../kernel/values/plain-values.ts';
import { readSafetensors, SafetensorsRefused } from '../../../../ml/models/safetensors-reader.ts';
import type { Metadata } from '../../../../ml/models/safetensors.ts';
import { findSteps, hasSeveralSettings } from '../../../../protocols/learning/private-training/artifact-steps.ts';
import type { Artifact } from '../../../../protocols/learning/private-training/artifact.ts';
import { roundsWithinBudget } from '../../../../protocols/learning/private-training/round-costs.ts';
import {
  isNoised,
  noiseDifference,
  RecordedTerms,
  weakestOf,
  withoutNoise,
  type PrivateTerms,
} from '../../../../protocols/learning/private-training/terms.ts';
import {
  provenanceMetadataKeys,
  whySimulatedIsNotPrivate,
} from '../../../../protocols/learning/training/provenance.ts';
import { CommandRefused } from '../../../../terminal/command-refused.ts';

export interface Claim {
  readonly terms: PrivateTerms;
  /** Why the model is not private, although it has these terms. */
  readonly doubts: readonly string[];
  readonly notes: readonly string[];
}

const unrecorded = 'an earlier Orrery took part, which did not record the settings of its rounds';

const unnoised = (lead: string): CommandRefused =>
  new CommandRefused(`${lead} without noise, so it has no ε: begin a new training with training.privacy at every node`);

/** `planned` are the scenario's terms. Undefined if neither it nor the file has any. Throws `CommandRefused`. */
export function recordedClaim(
  file: string,
  metadata: Metadata,
  round: number,
  planned: PrivateTerms | undefined,
): Claim | undefined {
  if (metadata[provenanceMetadataKeys.privacy] === withoutNoise) throw unnoised(`${file} was trained`);
  const recorded = parseJson(metadata[provenanceMetadataKeys.privacy] ?? '[]');
  if (!Schema.is(Schema.Array(RecordedTerms))(recorded)) {
    throw new CommandRefused(`the settings in ${file} are damaged: write it again with \`orrery privacy model\``);
  }
  const known = recorded.filter((terms) => terms !== null);
  const noised = known.filter(isNoised);
  if (noised.length < known.length) throw unnoised(`${file} was trained in part`);
  if (noised.length === 0) return planned && { terms: planned, doubts: [unrecorded], notes: [] };
  const alike = noised.filter(({ privacy }) => privacy.mechanism === noised[0]!.privacy.mechanism);
  const terms = weakestOf(alike);
  // Under dp-fedavg a worker charges for its own noise, but relies on that of the others too.
  const isOverdrawn =
    alike.length > 1 &&
    terms.privacy.mechanism === 'dp-fedavg' &&
    Number.isInteger(round) &&
    round > 0 &&
    roundsWithinBudget(terms.privacy, 2, round) < round;
  const difference = noiseDifference(terms.privacy, planned?.privacy ?? null);
  const doubts = [
    known.length < recorded.length && unrecorded,
    alike.length < noised.length && 'its rounds had different mechanisms, which are not accounted for together',
    provenanceMetadataKeys.notPrivate in metadata && whySimulatedIsNotPrivate,
    isOverdrawn && 'its rounds had different settings, and the weakest exceed the budget',
  ];
  const notes = [
    alike.length > 1 &&
      'The settings differed between rounds or nodes. The artifact counts the weakest for all rounds.',
    difference !== undefined && `The artifact follows the model's record, not the scenario: ${difference}.`,
  ];
  return { terms, doubts: doubts.filter((doubt) => doubt !== false), notes: notes.filter((note) => note !== false) };
}

/** Warnings about an artifact that says `private`. Throws `CommandRefused` if its model's record contradicts it. */
export function compareWithRecord(artifact: Artifact, file: string, metadata: Metadata): string[] {
  const claim = recordedClaim(file, metadata, artifact.rounds, undefined);
  if (claim === undefined) {
    const advice = 'compare its ε with `orrery privacy spent` at every worker';
    return [`Warning: ${file} does not record its settings, so nothing shows that noise was added: ${advice}.`];
  }
  const { mechanism, delta, clip, noiseMultiplier, samplingRate } = artifact;
  const { privacy } = claim.terms;
  const statedSteps = findSteps(artifact);
  const steps = statedSteps && !hasSeveralSettings(artifact) ? statedSteps / artifact.rounds : privacy.steps;
  const stated = { ...privacy, mechanism, delta, clip, noiseMultiplier, samplingRate, steps };
  const difference = noiseDifference(privacy, stated);
  const why = difference ?? claim.doubts[0];
  if (why === undefined) return [];
  throw new CommandRefused(`the record in ${file} contradicts its artifact (${why}): write the artifact again`);
}

/** Refuses a model that records a training without noise. No change of the scenario could mend that. */
export function refuseUnnoised(file: string, model: Uint8Array): void {
  try {
    if (readSafetensors(model).metadata[provenanceMetadataKeys.privacy] === withoutNoise) {
      throw unnoised(`${file} was trained`);
    }
  } catch (error) {
    if (!(error instanceof SafetensorsRefused)) throw error; // The comparison with the scenario's model reports it.
  }
}
