/**
 * The contract between a steward and the supervisor of its machine. The simulator and live nodes both implement it.
 *
 * Each node of a network with invitations has a *steward* beside it, a second actor that manages the node's membership.
 * One steward, the *registrar*, signs the roster, and the others are *followers*. The steward decides. The supervisor
 * does what an actor cannot, such as starting a node or admitting a key. A steward gives it an *order* by the command
 * `compute`, and gets `computed` when the order is carried out.
 */
import type { NodeId } from '../../../kernel/ids.ts';
import type { CarrierRoute } from './route.ts';
import type { SignedRoster } from './signed-roster.ts';

/** A steward's configuration, under the key `steward`. */
export type StewardConfig = {
  /** The node that this steward manages. */
  readonly node: NodeId;
  readonly registrar: NodeId;
  /** The node that this steward follows: the registrar, or for a carrier, a passenger on its machine. */
  readonly upstream: NodeId;
  /**
   * The build of Orrery, if all nodes need the same build. It is null in a network that sends its sites no scenario.
   */
  readonly build: string | null;
  /** The `route` of the invitations that this steward writes. */
  readonly route?: CarrierRoute;
};

/** The operation that the supervisor calls after each start of a steward, before any other operation. */
export const openOperation = { name: 'steward.open', privateFields: ['secret'] } as const;

export type OpenInput = {
  /** The seed of the node's key. */
  readonly secret: Uint8Array;
  /**
   * The registrar's key in the site's invitation, which a steward trusts until it has a roster.
   */
  readonly networkKey: string;
  /**
   * The roster that the node was deployed with; null for a site that has yet to join. A newer saved roster overrides
   * it.
   */
  readonly roster: SignedRoster | null;
  /** Whether the node has never run before. */
  readonly isNew: boolean;
};

/** The record that holds the newest roster. */
export const rosterRecord = 'roster';

export interface RosterOrders {
  /** Lets the node talk only to this roster's members, which include the node, and sends its actor `rosterChanged`. */
  'roster/admit'(input: { readonly roster: SignedRoster }): null;
  /** Stops the node permanently, because it was removed. */
  'roster/leave'(input: null): null;
}

export type RosterOrderInput<Order> = Order extends (input: infer Input) => unknown ? Input : never;
export type RosterOrderResult<Order> = Order extends (input: never) => infer Result ? Result : never;
