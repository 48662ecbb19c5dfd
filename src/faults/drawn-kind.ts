/** How chaos generates faults of one kind. */
import { isEnabled, type Edition } from '../kernel/editions.ts';
import type { NodeId } from '../kernel/ids.ts';
import type { MachineRoutes } from '../kernel/network/machines.ts';
import type { Micros } from '../kernel/time.ts';
import type { FieldsOf } from './define.ts';
import type { Selection } from './faults.ts';

/** One word under `chaos.kinds`. */
export interface DrawnKind<Effect> {
  readonly name: string;
  /**
   * Its number among all drawn kinds. Seeds choose by it, so that a new kind takes the next number and no other ever
   * changes.
   */
  readonly number: number;
  /** Drawn only where a scenario names it. */
  readonly byNameOnly?: true;
  /**
   * When it begins: at a drawn time, or at an observation too, or with chaos itself, for as long as that lasts. What
   * would multiply when its moment is unknown begins by time alone.
   */
  readonly begins: 'by time' | 'by observation too' | 'with chaos';
  /**
   * Set if the fault strikes links and no single node. It then does not count towards the nodes that are struck at one
   * time.
   */
  readonly strikesLinks?: true;
  /** Set if the fault's damage is permanent. A seed then always targets the same few nodes. */
  readonly sameNodes?: true;
  /** Whether an effect of this fault is one of these; all of the fault's others are of its first drawn kind. */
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
  /** Nodes of the roles that are struck, in id order. */
  readonly struck: readonly NodeId[];
  /** All nodes, in id order. */
  readonly all: readonly NodeId[];
  readonly transports: ReadonlySet<'stream' | 'datagram'>;
  /** The scenario's edition; 1 by default. */
  readonly version?: Edition;
  /** The nodes of each role, also of those that chaos spares. */
  readonly nodesByRole?: readonly (readonly NodeId[])[];
  /** Which nodes share a machine; absent where none do. */
  readonly ways?: MachineRoutes | undefined;
}

/** The nodes, and all that share a machine with one of them. */
export function withMates(nodes: readonly NodeId[], { ways }: Pick<ChaosField, 'ways'>): readonly NodeId[] {
  return ways?.withMates(nodes) ?? nodes;
}

/** Draws are keyed by name, so adding or removing one changes no other. */
export interface StrikeDraws {
  /** In [0, 1). */
  uniform(name: string): number;
  /** A whole number from `min` to `max`, both included. */
  between(name: string, min: number, max: number): number;
  chance(name: string, probability: number): boolean;
  pick<Item>(name: string, items: readonly Item[]): Item;
}

/** The greatest harm that is drawn, as `chaos.strength` says. */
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

/**
 * The nodes from which a strike separates its victims. Later editions draw them: all, the struck roles, or any one role.
 */
export function farSideOf({ name, who }: Pick<DrawnStrike, 'name' | 'who'>, field: ChaosField): readonly NodeId[] {
  const { draws, all, struck, nodesByRole = [], version: edition } = field;
  if (!isEnabled('chaosReachesOtherRoles', edition)) return othersThan(who, field);
  const victims = new Set(who.kind === 'nodes' ? withMates(who.nodes, field) : []);
  const withoutVictims = (groups: readonly (readonly NodeId[])[]): NodeId[][] =>
    groups.map((nodes) => nodes.filter((node) => !victims.has(node))).filter((nodes) => nodes.length > 0);
  const roles = withoutVictims(nodesByRole);
  if (roles.length === 0) return [];
  return draws.pick(`${name} far side`, withoutVictims([all, struck, draws.pick(`${name} far role`, roles)]));
}

/** The nodes of the struck roles except the victims; all nodes except the victims where there are none. */
export function othersThan(who: Selection, field: ChaosField): readonly NodeId[] {
  const { struck, all } = field;
  if (who.kind === 'state') return struck;
  const victims = withMates(who.nodes, field);
  const others = struck.filter((node) => !victims.includes(node));
  return others.length > 0 ? others : all.filter((node) => !victims.includes(node));
}
