/**
 * What a role promises as a *carrier*: an overlay, such as a mixnet, over which the frames of other nodes on its
 * machine, its *passengers*, may travel (`carry` in a scenario).
 *
 * A carrier moves *pieces* between its nodes, and may lose, repeat or reorder them: host/carriage repairs that. It
 * answers two operations, and at most one call of each is under way:
 *
 * - `carry.send { to, content }`: `to` is another node of the carrier. The answer, null, comes when there is room for
 *   the next piece, and should wait while there is no route at all. A decline loses the piece.
 * - `carry.receive {}`: the answer, `{ contents }`, comes when at least one piece has arrived.
 *
 * If the role has a vault, `content` is a private field, and `contents` may be private references.
 */
import type { ValueMap } from '../../kernel/codec.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Micros } from '../../kernel/time.ts';

export interface CarrierDefinition {
  /**
   * The carrier's name under `over` in a scenario. Roles with the same name carry to each other, and have equal
   * `figures`.
   */
  readonly name: string;
  /** Estimates the carrier's performance. `sections` are the scenario's sections, by key. */
  readonly figures: (sections: Readonly<Record<string, ValueMap>>, network: CarrierNetwork) => CarrierFigures;
  /**
   * The role that lets an invited machine reach the registrar, which shares its machine. Without such a role, the
   * carrier's nodes cannot be invited.
   *
   * @internal A site can start only a built-in carrier.
   */
  readonly entrance?: string;
  /** The roles that never relay for other machines. A node of any other role may keep its deployed machine running. */
  readonly leaves?: readonly string[];
  /** Why the carrier cannot work in a scenario with these numbers of nodes, and what to do about it. */
  readonly whyUnfit?: (
    sections: Readonly<Record<string, ValueMap>>,
    counts: CarrierNetwork['counts'],
  ) => string | undefined;
  /**
   * Why `orrery deploy` refuses this node of the carrier as the passenger of another carrier.
   *
   * @internal Only a built-in carrier opens sockets of its own.
   */
  readonly whyNotDeployedAsPassenger?: (
    sections: Readonly<Record<string, ValueMap>>,
    node: NodeId,
  ) => string | undefined;
  /**
   * Returns a function that says why no piece can ever pass between two of the carrier's nodes, and what to do about
   * it.
   */
  readonly checkReach?: (
    sections: Readonly<Record<string, ValueMap>>,
    layout: CarrierLayout,
  ) => (from: NodeId, to: NodeId) => string | undefined;
}

/** Where the nodes of a scenario are. */
export interface CarrierLayout {
  /** In id order. */
  readonly nodesOf: (role: string) => readonly NodeId[];
  /** For each of the carrier's nodes, the nodes within radio range; undefined without a radio, or if devices walk. */
  readonly inRange: ReadonlyMap<NodeId, readonly NodeId[]> | undefined;
}

/** What a scenario says about the links below a carrier. */
export interface CarrierNetwork {
  readonly bandwidthBitsPerSecond: number;
  /** The time from one scan for links to the next, where the scenario has a radio. */
  readonly scanEveryUs?: Micros | undefined;
  /** The number of nodes of each role. */
  readonly counts: Readonly<Record<string, number>>;
}

/** A carrier's estimates of its own performance, from which its passengers derive sizes and time-outs. */
export interface CarrierFigures {
  /** The most bytes of one `content`; at least 256. */
  readonly pieceBytesMax: number;
  /** How fast one node can send at best, in the long run. */
  readonly bytesPerSecond: number;
  /** The usual time until the acknowledgement of a piece arrives. No piece is repeated within twice this time. */
  readonly roundTripUs: Micros;
  /** How long passengers wait for a silent peer until they get `linkDown`. */
  readonly patienceUs: Micros;
  /** How long the carrier's nodes may need after their start to find each other; 0 if left out. */
  readonly startUs?: Micros;
  /**
   * Set for a carrier that queues pieces. Each link then limits its sending so that pieces wait about this long in the
   * queues.
   */
  readonly queueUsMax?: Micros;
  /** How many lines of the network a piece usually crosses; 1 if left out. Time-outs allow for their latency. */
  readonly hops?: number;
}

export const carrySend = 'carry.send';
export const carryReceive = 'carry.receive';

/** Whether a scenario's `carry` uses the carrier of a node with this configuration. */
export const isCarrying = (config: ValueMap): boolean => config['carrying'] === true;
