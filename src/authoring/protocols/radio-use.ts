/** How a protocol tells the simulator that its nodes talk over a short-range radio. */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';

/** How a protocol uses a short-range radio. */
export interface RadioUse {
  /** The path, with dots, of the scenario's key that fixes the links. */
  readonly fixedBy: string;
  /** The nodes that a node of this configuration is linked to; undefined where links follow from positions. */
  readonly neighboursOf: (config: ValueMap, self: NodeId) => readonly NodeId[] | undefined;
}
