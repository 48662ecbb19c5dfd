/**
 * Which nodes count as struck, for faults that begin only where not too many nodes of a role would
 * be struck (faults/faults, AtOnce).
 *
 * Such a fault waits for an observation and may strike the nodes that are in a state, so that neither its moment nor
 * its victims are known before the run.
 */
import { parseNodeId, type NodeId } from '../kernel/ids.ts';
import type { Micros } from '../kernel/time.ts';
import type { AtOnce } from './faults.ts';

export type StruckNode = { readonly node: NodeId; readonly untilUs: Micros };

const roleOf = (node: NodeId): string | undefined => parseNodeId(node)?.role;

export class StruckNodes {
  #struck: readonly StruckNode[] = [];

  /** Counts nodes as struck from now on, unless that would be too many of a role at one time. */
  take(nodes: readonly NodeId[], { nodes: most, forUs }: AtOnce, now: Micros): boolean {
    const others = this.#struck.filter(({ untilUs }) => untilUs > now);
    const together = [...new Set([...nodes, ...others.map(({ node }) => node)])];
    const countOf = (role: string | undefined): number => together.filter((node) => roleOf(node) === role).length;
    if (nodes.some((node) => countOf(roleOf(node)) > most)) return false;
    this.#struck = [...others, ...nodes.map((node) => ({ node, untilUs: now + forUs }))];
    return true;
  }

  save(): readonly StruckNode[] {
    return this.#struck;
  }

  load(struck: readonly StruckNode[]): void {
    this.#struck = struck;
  }
}
