/**
 * What the deployed nodes of a private training tell each other for their artifacts: the weakest unit that any site
 * protects, and the most rounds that one has paid for. No actor decides by it. A simulated run sees all nodes instead.
 *
 * `orrery privacy reset` makes a site count from 0. Its peers remember its earlier count, and add the new one.
 */
import * as Schema from 'effect/Schema';
import type { ValueMap } from '../../../kernel/codec.ts';
import { parseNodeId, type NodeId } from '../../../kernel/ids.ts';
import { between } from '../../define.ts';
import { findWayOfRole, type SiteOptions } from '../training/site-options.ts';

const roundsMax = 100_000_000;
const Rounds = between(0, roundsMax);

/** A node's own rounds. `countId` changes whenever it begins to count from 0. */
const ownCount = { countId: Schema.String.check(Schema.isMaxLength(64)), paid: Rounds };

const Statement = Schema.Struct({
  ...ownCount,
  mostPaid: Rounds,
  /** Null until the node knows of a site. */
  unit: Schema.NullOr(Schema.Literals(['row', 'person'])),
});

/** What a node stores: its own statement, and each peer's count with the sum of its earlier ones. */
export const Spending = Schema.Struct({
  stated: Statement,
  peers: Schema.Record(Schema.String, Schema.Struct({ ...ownCount, earlier: Rounds })),
});

export type Spending = typeof Spending.Type;
type Unit = Spending['stated']['unit'];

const weakerOf = (a: Unit, b: Unit): Unit => (a === 'row' ? a : (b ?? a));

/** The weakest unit of the sites whose options a prepared section has. Refused ones release nothing. */
export function findUnit({ ofNodes = {} }: ValueMap): Unit {
  const sites = Object.values(ofNodes as Readonly<Record<NodeId, SiteOptions>>);
  const training = sites.filter(({ site }) => site === undefined || !('refused' in site));
  return training.map(({ policy }): Unit => (policy?.person === undefined ? 'row' : 'person')).reduce(weakerOf, null);
}

/** That of a node which has paid nothing, and heard nothing. */
export const startSpending = (countId: string): Spending => ({
  stated: { countId, paid: 0, mostPaid: 0, unit: null },
  peers: {},
});

/** Adds the knowledge that some site protects this unit. */
export const addUnit = ({ stated, peers }: Spending, unit: Unit): Spending => ({
  stated: { ...stated, unit: weakerOf(stated.unit, unit) },
  peers,
});

/** Adds a round that the node itself has paid for. */
export function addCharge({ stated, peers }: Spending): Spending {
  const paid = stated.paid + 1;
  return { stated: { ...stated, paid, mostPaid: Math.max(stated.mostPaid, paid) }, peers };
}

/** Adds a peer's statement. One of an earlier Orrery makes none, and its models protect only rows. */
export function addStatement(spending: Spending, peer: NodeId, heard: unknown): Spending {
  if (!Schema.is(Statement)(heard)) {
    const role = parseNodeId(peer)?.role;
    const makesModels = role === 'aggregator' || role === 'parameter-server' || findWayOfRole(role) !== undefined;
    return makesModels ? addUnit(spending, 'row') : spending;
  }

  const { countId, paid } = heard;
  const { stated, peers } = addUnit(spending, heard.unit);
  const known = peers[peer] ?? { countId, paid, earlier: 0 };
  const count =
    known.countId === countId
      ? { ...known, paid: Math.max(known.paid, paid) }
      : { countId, paid, earlier: Math.min(roundsMax, known.earlier + known.paid) };
  const mostPaid = Math.max(stated.mostPaid, heard.mostPaid, Math.min(roundsMax, count.earlier + count.paid));
  return { stated: { ...stated, mostPaid }, peers: { ...peers, [peer]: count } };
}
