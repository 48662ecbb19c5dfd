/** How a protocol hands its finished model to nodes that did not make it. Live nodes write it into their folders. */
import type { ValueMap } from '../../../kernel/codec.ts';

export interface DeliveryDefinition {
  /** The observation kind with which a node reports the model. It has the outcome's `roundField` and `modelField`. */
  readonly kind: string;
  /** Whether a run takes its model from that observation too, because the outcome's own may never be made. */
  readonly isOutcome?: boolean;
  /** Holds the name of the best model's blob, where there is one. */
  readonly bestField: string;
  /** Whether the nodes of a role receive the model. `section` is the protocol's prepared section. */
  readonly isFor: (role: string, section: ValueMap) => boolean;
  /** How many rounds may have had updates of one node, from the data of that observation. */
  readonly roundsBegun: (data: ValueMap, section: ValueMap) => number;
  /** The content of metrics.json, from that observation's data. In a queued training, it is equal on all nodes. */
  readonly metrics: (data: ValueMap, section: ValueMap) => object;
}
