/** How a section tells what other nodes see of the updates of nodes that train on data of their own. */
import type { ValueMap } from '../../../kernel/codec.ts';

/** The nodes that train. */
export interface TrainingNodes {
  readonly count: number;
  /** Whether a run makes some of them attackers. */
  readonly hasAttackers: boolean;
}

export interface Exposure {
  /** The role whose nodes train. */
  readonly role: string;
  /** One sentence for a run's summary and for each owner; undefined if the nodes have no data of their own. */
  readonly describe: (section: ValueMap, prepared: ValueMap, nodes: TrainingNodes) => string | undefined;
}
