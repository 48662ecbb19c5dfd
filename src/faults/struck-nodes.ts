/**
 * Enforces a trigger's `atOnce`: a fault is skipped if it would affect (*strike*) too many nodes of one role at the
 * same time (`AtOnce` in faults.ts).
 *
 * Such a fault waits for an observation, and may select nodes by their state. Neither its time nor its nodes are known
 * before the run, so they are counted during it.
 */
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { AtOnce } from './faults.ts';

export type StruckNode = { readonly node: NodeId; readonly untilUs: Micros };

const roleOf = (node: NodeId): string | undefined => parseNodeId(node)?.role;

export class StruckNodes {
  #struck: readonly StruckNode[] = [];

  /**
   * Counts nodes as struck from now on. Returns false instead if too many nodes of a role would be struck at one time.
   */
  take(nodes: readonly NodeId[], { nodes: nodesMax, forUs }: AtOnce, now: Micros): boolean {
    const stillStruck = this.#struck.filter(({ untilUs }) => untilUs > now);
    const together = [...new Set([...nodes, ...stillStruck.map(({ node }) => node)])];
    const countOf = (role: string | undefined): number => together.filter((node) => roleOf(node) === role).length;
    if (nodes.some((node) => countOf(roleOf(node)) > nodesMax)) return false;
    this.#struck = [...stillStruck, ...nodes.map((node) => ({ node, untilUs: now + forUs }))];
    return true;
  }

  save(): readonly StruckNode[] {
    return this.#struck;
  }

  load(struck: readonly StruckNode[]): void {
    this.#struck = struck;
  }
}
