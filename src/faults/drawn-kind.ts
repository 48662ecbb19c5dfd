/** How chaos generates faults of one kind. */
import type { NodeId } from '../kernel/ids.ts';
import type { MachineRoutes } from '../kernel/network/machines.ts';
import type { Micros } from '../kernel/time.ts';
import type { FieldsOf } from './define.ts';
import type { Selection } from './faults.ts';

/** One word under `chaos.kinds`. */
export interface DrawnKind<Effect> {
  readonly name: string;
  /**
   * A stable id among all drawn kinds. Seeds choose kinds by this number, so a new kind takes the next free number, and
   * existing numbers never change.
   */
  readonly number: number;
  /** Set if chaos draws this kind only when the scenario names it. */
  readonly byNameOnly?: true;
  /**
   * What starts the fault: a drawn time; either a drawn time or an observation; or the start of chaos, in which case
   * the fault lasts as long as chaos does. Kinds whose effects would compound if they overlapped use `by time`.
   */
  readonly begins: 'by time' | 'by observation too' | 'with chaos';
  /**
   * Set if the fault strikes links and no single node. It then does not count towards the nodes that are struck at one
   * time.
   */
  readonly strikesLinks?: true;
  /** Set if the fault's damage is permanent. A seed then always targets the same few nodes. */
  readonly sameNodes?: true;
  /**
   * Whether an effect belongs to this drawn kind. An effect that matches no drawn kind belongs to the fault's first.
   */
  matches?(effect: Effect): boolean;
  /** Draws the effect, except its duration; undefined if it does not apply here. */
  draw(strike: DrawnStrike, field: ChaosField): FieldsOf<Effect> | undefined;
}

/** A fault that chaos has drawn, without its effect. */
export interface DrawnStrike {
  /** The name that keys its draws. */
  readonly name: string;
  readonly who: Selection;
  /** Triggered by an observation at an unknown time, so effects that would compound are omitted. */
  readonly atRecord: boolean;
}

/** The nodes available to chaos. */
export interface ChaosField {
  readonly draws: StrikeDraws;
  readonly strength: Strength;
  readonly roles: readonly { readonly role: string; readonly nodes: readonly NodeId[]; readonly atOnceMax: number }[];
  /** The nodes that chaos may target, in id order. */
  readonly struck: readonly NodeId[];
  /** All nodes, in id order. */
  readonly all: readonly NodeId[];
  readonly transports: ReadonlySet<'stream' | 'datagram'>;
  /** The nodes of each role, including the roles that chaos spares. */
  readonly nodesByRole: readonly (readonly NodeId[])[];
  /** Which nodes share a machine. It is absent if every node has its own machine. */
  readonly ways?: MachineRoutes | undefined;
}

/** Returns `nodes` and their *mates*, which are the other nodes on their machines. */
export function withMates(nodes: readonly NodeId[], { ways }: Pick<ChaosField, 'ways'>): readonly NodeId[] {
  return ways?.withMates(nodes) ?? nodes;
}

/** Random draws that are keyed by name, so that adding or removing a draw does not change the other draws. */
export interface StrikeDraws {
  /** In [0, 1). */
  uniform(name: string): number;
  /** A whole number from `min` to `max`, both included. */
  between(name: string, min: number, max: number): number;
  chance(name: string, probability: number): boolean;
  pick<Item>(name: string, items: readonly Item[]): Item;
}

/** The upper bounds of the drawn effects, from `chaos.strength`. */
export interface Strength {
  readonly loss: number;
  readonly delay: Micros;
  readonly break: number;
  readonly slow: number;
  readonly fail: number;
  readonly slowDisk: number;
  readonly drift: number;
  readonly jump: Micros;
}

/** The nodes from which a strike separates its victims: all others, those of the targeted roles, or those of one role. */
export function farSideOf({ name, who }: Pick<DrawnStrike, 'name' | 'who'>, field: ChaosField): readonly NodeId[] {
  const { draws, all, struck, nodesByRole } = field;
  const victims = new Set(who.kind === 'nodes' ? withMates(who.nodes, field) : []);
  const withoutVictims = (groups: readonly (readonly NodeId[])[]): NodeId[][] =>
    groups.map((nodes) => nodes.filter((node) => !victims.has(node))).filter((nodes) => nodes.length > 0);
  const roles = withoutVictims(nodesByRole);
  if (roles.length === 0) return [];
  return draws.pick(`${name} far side`, withoutVictims([all, struck, draws.pick(`${name} far role`, roles)]));
}
