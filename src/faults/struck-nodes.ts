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
