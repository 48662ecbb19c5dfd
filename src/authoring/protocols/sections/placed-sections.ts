/** How a section adapts its options when a scenario puts nodes on shared machines, or behind a carrier. */
import type { ValueMap } from '../../../kernel/codec.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import type { Micros } from '../../../kernel/time.ts';

/** The figures of a carrier that time-outs depend on (authoring/actors/carrier.ts). */
export interface CarrierPace {
  readonly bytesPerSecond: number;
  readonly roundTripUs: Micros;
  readonly patienceUs: Micros;
}

/** What a section may consult in a scenario with `machines` or `carry`. */
export interface PlacedInput {
  readonly nodesOf: (role: string) => readonly NodeId[];
  /** Undefined unless frames between the two are carried. */
  readonly paceBetween: (from: NodeId, to: NodeId) => CarrierPace | undefined;
  /** The key of the scenario that gives the node's machine a battery, if one does. */
  readonly batteryKeyOf: (node: NodeId) => string | undefined;
}

/** Fills in the keys whose defaults follow from where nodes run. It may throw `SectionRefused`. */
export type PlaceSection = (section: ValueMap, input: PlacedInput) => ValueMap;

/**
 * Nodes that only a simulation has. They stand in for what lies outside Orrery, such as a path through the internet.
 */
export interface StandIns {
  readonly nodes: readonly NodeId[];
  /** The section with these nodes. `CastStandIns` adds no further node when it is given this section. */
  readonly inRun: ValueMap;
  /** The section without them. */
  readonly deployed: ValueMap;
  /** Tells the user of a run what the added nodes play. */
  readonly notes: readonly string[];
}

/** Adds stand-ins to a section. `nodes` has each role's indices, as the file names them. May throw `SectionRefused`. */
export type CastStandIns = (
  section: ValueMap,
  nodes: Readonly<Record<string, readonly number[]>>,
) => StandIns | undefined;
