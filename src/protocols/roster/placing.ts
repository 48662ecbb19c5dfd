/** What follows from a scenario's `machines` and `carry` in a network with invitations. All worlds decide it here. */
import { inIdOrder, type NodeId } from '../../kernel/ids.ts';
import type { Placing, Ways } from '../../kernel/machines.ts';
import { roleOf, type SignedRoster } from './signed-roster.ts';

/** The placing with the machines that invitations have added. Each is a passenger and its carrier. */
export function placingUnder({ nodes }: SignedRoster, { machines = [], carry = [] }: Placing): Placing {
  const placed = new Set(machines.flat());
  const added = nodes.flatMap(({ id, beside }) => (beside === undefined || placed.has(id) ? [] : [{ id, beside }]));
  const rules = carry.map((rule) => {
    const isFirstOfCarrier = carry.find(({ over }) => over === rule.over) === rule;
    const roles = new Set(rule.carriers.map((id) => roleOf({ id })));
    const mates = added.filter((mate) => roles.has(roleOf(mate)));
    return {
      over: rule.over,
      nodes: [...rule.nodes, ...(isFirstOfCarrier ? mates.map(({ beside }) => beside) : [])],
      carriers: [...rule.carriers, ...mates.map(({ id }) => id)],
    };
  });
  return { machines: [...machines, ...added.map(({ id, beside }) => inIdOrder([id, beside]))], carry: rules };
}

/** The node whose steward that of `node` follows. Beside a passenger, only the passenger asks the registrar. */
export function upstreamOf(node: NodeId, registrar: NodeId, ways: Ways): NodeId {
  const { kind } = ways.between(node, registrar);
  if (kind === 'local' || kind === 'carried') return registrar;
  return ways.machineOf(node).find((mate) => ways.between(mate, registrar).kind === 'carried') ?? registrar;
}
