/**
 * Provenance: the settings that made a stored result. It is stored with the result, because a scenario can be edited.
 *
 * A protocol decides what it records and which changes it allows. A deployed node keeps it among its records.
 */
import type { Value, ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { BlobStore } from '../../../kernel/storage/blobs.ts';

export interface NodeAtStart {
  readonly role: string;
  /** The prepared section, and the blobs that it names. */
  readonly section: ValueMap;
  readonly shared: BlobStore;
  /** The node's records, and the blobs that they name. */
  readonly records: ValueMap;
  readonly blobs: BlobStore;
  /** The last result of `NodeProvenance.stored`; undefined in a new folder, and in a folder of an earlier Orrery. */
  readonly stored: Value | undefined;
}

export interface NodeProvenance {
  /** The section with which the node runs, adapted to the node's records if necessary. */
  readonly section: ValueMap;
  readonly warnings: readonly string[];
  /** Whether a peer has stated other privacy settings since the node began. */
  readonly hasOtherSettings?: boolean;
  stored(): Value;
  /** What the node tells its peers. */
  statement(): Value;
  /** Takes a peer's statement, before any of that peer's messages. It is undefined if the peer has made none. */
  hear(peer: NodeId, statement: Value | undefined): Hearing;
  /** Notes that the node has reported the model of a round, by the name of its blob. */
  advance(round: number, model: string): void;
  /** The model file for these weights; undefined if they belong to another model. */
  modelFile(model: string, weights: Uint8Array): Uint8Array | undefined;
  /** Whether a model file in the node's folder belongs to the training that the node continues. */
  continues(file: Uint8Array): boolean;
}

export interface Hearing {
  readonly isAccepted: boolean;
  readonly warnings: readonly string[];
  /** Whether the other peers must hear this node's statement again. */
  readonly isNews?: boolean;
}

/** Returns the node's provenance, or the reason why the node must not start on these records. */
export type OpenProvenance = (node: NodeAtStart) => NodeProvenance | string;
