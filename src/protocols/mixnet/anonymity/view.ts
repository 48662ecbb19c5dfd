/** All that the adversary knows. The attacks are functions of this alone. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';

/** A packet on a link. All have one size. */
export interface Crossing {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly sentAt: Micros;
  readonly arrivedAt: Micros;
}

export interface View {
  /** The public parameters. */
  readonly clients: readonly NodeId[];
  readonly mixes: readonly NodeId[];
  readonly layers: number;
  readonly meanDelay: Micros;
  readonly mixLoopEvery: Micros | null;
  /** In the order of arrival. */
  readonly crossings: readonly Crossing[];
  /**
   * What corrupt mixes disclose: by the index of each crossing that they forwarded, the index of the one that brought
   * the packet.
   */
  readonly disclosed: ReadonlyMap<number, number>;
  readonly corrupt: ReadonlySet<NodeId>;
}
