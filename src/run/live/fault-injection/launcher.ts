/** Starts and ends live nodes: in this process, or as processes of their own. */
import type { NodeId } from '../../../kernel/ids.ts';
import type { NodeOrder, NodeReport, Standing } from '../../../live/node/host/orders.ts';

export interface Launcher {
  /** Starts an incarnation. Resolves when the node is listening; rejects with a readable message if it cannot start. */
  start(node: NodeId, standing: Standing): Promise<void>;
  order(node: NodeId, order: NodeOrder): void;
  /**
   * Kills a node at once: SIGKILL, or the closest equivalent. The machine closes the connections of a killed process,
   * so its peers learn of it; after `powerOff` they are told nothing.
   */
  kill(node: NodeId, how: 'kill' | 'powerOff'): Promise<void>;
  /** Stops a node gracefully. */
  stop(node: NodeId): Promise<void>;
  /** Keeps a node from doing anything until `resume`. */
  pause(node: NodeId): void;
  resume(node: NodeId): void;
  /** Ends everything that still runs, and leaves nothing behind. */
  close(): Promise<void>;
}

/** Receives a report from a node. */
export type HearReport = (node: NodeId, report: NodeReport) => void;
