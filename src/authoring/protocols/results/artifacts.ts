/**
 * How a protocol makes and describes an *artifact*: a JSON document that states what holds for a run's final model,
 * such as its differential privacy.
 */
import type { ValueMap } from '../../../kernel/codec.ts';

/** The differential-privacy budget that the sites behind an update or a model have spent on it. */
export type PrivacySpending = {
  /** The highest count of noisy training steps at any site. Left out where the round's number bounds that count. */
  readonly stepsCharged?: number;
  /** Set if all steps of all these sites protect whole persons. */
  readonly isByPerson?: true;
};

/** A run that has ended with a model. */
export interface RunWithModel {
  readonly job: string;
  /** The SHA-256 of the model's file. */
  readonly modelDigest: string;
  readonly orrery?: string; // Its version. Left out where the artifact is hashed into a trace or a block.
  /** The last round that was finished. */
  readonly round: number;
  /** The most observations of the artifact's `kind` that one node made. */
  readonly mostOfOneNode: number;
  readonly spent?: PrivacySpending | undefined;
  readonly isSimulated: boolean;
  /** Whether a peer has stated other settings than those of the section. */
  readonly hasOtherSettings?: boolean;
  /** Whether an earlier training of the network made a model without an artifact. */
  readonly followsUnprotected?: boolean;
  /** The end of the run, from 1970; the virtual time of a simulated one. */
  readonly atUs: number;
}

/** A JSON document about a run's final model, and lines for the run's summary. */
export interface RunArtifact {
  readonly document: object;
  readonly lines: readonly string[];
}

/** `section` is the protocol's prepared section. */
export interface ArtifactDefinition {
  /** An observation kind that is counted for each node. */
  readonly kind: string;
  readonly isWanted: (section: ValueMap) => boolean;
  readonly make: (section: ValueMap, run: RunWithModel) => RunArtifact;
  /** Undefined for a stored document that is not an intact artifact of this kind. */
  readonly describe: (document: unknown) => ArtifactSummary | undefined;
}

/** An artifact as a section of a run's report. */
export interface ArtifactSummary {
  readonly title: string;
  readonly lines: readonly string[];
  readonly assumptions: readonly string[];
}
