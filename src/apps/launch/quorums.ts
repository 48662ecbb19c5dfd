/**
 * The checks of `orrery ready` that a network keeps its quorums when as many nodes or machines fail as its operator
 * claims to tolerate.
 */
import { parseNodeId, type NodeId } from '../../kernel/ids.ts';
import { toBigInt } from '../../kernel/numbers/integers.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { isLoopback } from '../../live/node/control/loopback.ts';
import { ledgerOptionsOf } from '../../protocols/chain/ledger/options.ts';
import { planOf } from '../../protocols/chain/ledger/plan.ts';
import type { Deployment } from './deployment.ts';
import { passed, unchecked, unless, type Outcome } from './outcome.ts';

interface Group {
  readonly role: string;
  readonly members: readonly { readonly node: NodeId; readonly weight: bigint }[];
  /** The group works while it has lost less than this part of its weight: a third, a half, or all. */
  readonly part: bigint;
}

/** Raft needs a majority, and the network one node of each of the other roles. */
const parts: Readonly<Record<string, bigint>> = {
  aggregator: 2n,
  bootstrap: 1n,
  'parameter-server': 1n,
  'mix-directory': 1n,
};

function groupsOf({
  peers,
  loaded: {
    scenario: { sections },
  },
}: Deployment): Group[] {
  const cast = Object.groupBy(
    peers.map(({ id }) => id),
    (id) => parseNodeId(id)!.role,
  );
  const groups = Object.entries(parts).map(([role, part]): Group => ({
    role,
    part,
    members: (cast[role] ?? []).map((node) => ({ node, weight: 1n })),
  }));
  const validators = cast['validator'] === undefined ? [] : planOf(ledgerOptionsOf(sections), cast).validators;
  groups.push({
    role: 'validator',
    part: 3n,
    members: validators.map(({ node, stake }) => ({ node, weight: toBigInt(stake) })),
  });
  return groups.filter(({ members }) => members.length > 0);
}

const sum = (weights: readonly bigint[]): bigint => weights.reduce((all, one) => all + one, 0n);

/** How many units may fail in the worst case, which takes the heaviest first. */
function countToleratedLosses({ members, part }: Group, unitOf: (node: NodeId) => string): number {
  const weights = Array.from(Map.groupBy(members, ({ node }) => unitOf(node)).values(), (unit) =>
    sum(unit.map(({ weight }) => weight)),
  ).sort((a, b) => Number(b - a));
  return weights.findIndex((_, index) => sum(weights.slice(0, index + 1)) * part >= sum(weights));
}

function judged(
  deployment: Deployment,
  faults: number,
  unit: string,
  unitOf: (node: NodeId) => string,
  remedy: string,
): Outcome {
  const groups = groupsOf(deployment).map((group) => ({ ...group, most: countToleratedLosses(group, unitOf) }));
  if (groups.length === 0) {
    return unchecked('no role here has a known quorum', 'test faults in a scenario, and waive this check');
  }
  const words = ({ role, members, most }: (typeof groups)[number]): string =>
    `with ${counted(members.length, role)}, ${counted(most, unit)} may fail`;
  const weak = groups
    .filter(({ most }) => most < faults)
    .map((group) => `${words(group)}, and --faults claims ${faults}`);
  return unless(weak, remedy, passed(groups.map(words).join('; ')));
}

export const checkQuorum = (deployment: Deployment, faults: number): Outcome =>
  judged(
    deployment,
    faults,
    'node',
    (node) => node,
    'for f faults, deploy 2f + 1 aggregators, f + 1 bootstraps, or 3f + 1 validators of equal stake; or claim fewer with --faults',
  );

export function checkMachines(deployment: Deployment, faults: number): Outcome {
  const { nodes, peers } = deployment;
  if (nodes.some(({ runsIn }) => runsIn === 'kubernetes')) {
    return unchecked(
      'the cluster decides where pods run',
      'see with kubectl get pods -o wide that they are spread, and waive this check',
    );
  }
  const isCompose = nodes.some(({ runsIn }) => runsIn === 'compose');
  const machines = new Map(
    peers.map(({ id, addresses }) => {
      const [address = ''] = [
        ...addresses,
        ...(nodes.find(({ configuration }) => configuration.id === id)?.configuration.announce ?? []),
      ];
      const host = address.split('/')[2] ?? '';
      // Nodes without a known address may all share one machine.
      return [id, isCompose || isLoopback(host) ? '' : host];
    }),
  );
  return judged(
    deployment,
    faults,
    'machine',
    (node) => machines.get(node)!,
    'spread the nodes with --host of `orrery deploy`',
  );
}
