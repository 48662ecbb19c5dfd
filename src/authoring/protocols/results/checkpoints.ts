/**
 * How a protocol makes checkpoints of a run from its observations. The run writes them into its folder
 * (docs/learning/ways-of-training.md).
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { Observation } from '../../../kernel/properties.ts';

/** The newest checkpoint in a run's folder, and the folder of the earlier checkpoints. */
export const checkpointFile = 'checkpoint';
export const checkpointsFolder = 'checkpoints';

/** In the folder of an earlier checkpoint: a copy of the run's resolved scenario, whose values a resumed run keeps. */
export const checkpointScenarioFile = 'settings.yaml';

/** The bytes of a blob by its name; undefined if the blob is gone. */
export type BlobsByName = (name: string) => Uint8Array | undefined;

/** A key of a section that protects somebody, with the value that switches it off, if there is one. @internal */
export interface Protection {
  readonly path: readonly string[];
  readonly off?: Value;
}

export interface CheckpointDefinition {
  /** The key of the protocol's section that names the folder to continue from. */
  readonly key: string;
  /**
   * The keys whose earlier value a resumed run may lose only if its scenario writes another. Both sections are as a
   * file writes them.
   *
   * @internal
   */
  readonly listProtections?: (earlier: ValueMap, now: ValueMap) => readonly Protection[];
  /** Starts observing a run. `section` is the protocol's prepared section. */
  readonly watch: (section: ValueMap, blobs: BlobsByName) => CheckpointWatch;
}

export interface CheckpointWatch {
  /**
   * Returns whether this observation completes a checkpoint that is to be kept in addition to the newest checkpoint.
   */
  observe(observation: Observation): boolean;
  /**
   * The checkpoint of the last finished round; undefined if no round has finished, or if some of its blobs are gone.
   */
  latest(): CheckpointFile | undefined;
}

export interface CheckpointFile {
  readonly round: number;
  /** The content of the file, in chunks. */
  readonly pieces: readonly Uint8Array[];
  /** The model of that round, as a file that other tools read. */
  readonly modelFile: Uint8Array;
  /** With early stopping, the model of the best round so far. */
  readonly bestModelFile?: Uint8Array;
}
