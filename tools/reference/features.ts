/**
 * The features of a network, and the pairs of them that are refused, for test/scenario/pairs and
 * docs/reference/combinations.md.
 */

const inRounds = ['rounds', 'rounds with masks', 'rounds with a committee'] as const;
const ofPeers = ["peers' training", 'chat'] as const;
const carriers = ['tunnels', 'mixnet', 'mesh'] as const;
export const onChain = [
  'payments',
  'training on the chain',
  'jobs of the market',
  'data leases',
  'paid inference',
] as const;
const offChain = [
  ...inRounds,
  'asynchronous',
  'swarm',
  'gossip averaging',
  'private asynchronous',
  'private swarm',
  'private gossip averaging',
  ...ofPeers,
  'rumours',
  'inference',
  ...carriers,
] as const;

/** The first value of each feature, but for the system, is that of the plain run. */
export const features = {
  system: [...offChain, ...onChain],
  machines: ['apart', 'some shared'],
  carrier: ['none', ...carriers],
  joining: ['fixed roster', 'invitations', 'open network'],
  world: ['sim', 'memory', 'tcp', 'deployed'],
} as const;

export type Feature = keyof typeof features;
export type Combination = { readonly [Name in Feature]: (typeof features)[Name][number] };
export type SystemName = Combination['system'];

export const featureNames = Object.keys(features) as Feature[];

export interface PairRefusal {
  /** The values of two features. */
  readonly of: { readonly [Name in Feature]?: readonly Combination[Name][] };
  readonly label: readonly [one: string, other: string];
  /** Words of the message. */
  readonly reason: string;
  readonly remedy: string;
  /** What each verb does, where the pair concerns it. */
  readonly run?: 'refuses' | 'warns';
  readonly deploy?: 'refuses' | 'warns';
}

const clientOf = { tunnels: 'tunnel-client', mixnet: 'mix-client', mesh: 'phone' };
const byBoth = { run: 'refuses', deploy: 'refuses' } as const;

export const pairRefusals: readonly PairRefusal[] = [
  {
    of: { system: offChain, joining: ['open network'] },
    label: ['a system without the chain', '`ledger.open`'],
    reason: 'no node of this scenario has a role that reads this section',
    remedy: 'list the nodes, or invite them',
    ...byBoth,
  },
  ...carriers.map((name): PairRefusal => ({
    of: { system: [name], carrier: [name] },
    label: [`a node of ${name}`, `\`over: ${name}\``],
    reason: `${name} needs the messages of ${clientOf[name]} to work`,
    remedy: 'take another carrier',
    ...byBoth,
  })),
  {
    of: { carrier: carriers, joining: ['open network'] },
    label: ['`carry`', '`ledger.open`'],
    reason: 'a carrier knows only the nodes of the scenario',
    remedy: 'list the nodes',
    run: 'warns',
    deploy: 'refuses',
  },
  {
    of: { carrier: ['mixnet', 'mesh'], joining: ['invitations'] },
    label: ['`over: mixnet` or `mesh`', '`invite`'],
    reason: 'carries only for the nodes that it started with',
    remedy: 'carry over tunnels',
    ...byBoth,
  },
  {
    of: { system: ['mesh'], joining: ['invitations'] },
    label: ['phones', '`invite`'],
    reason: 'a node with only a radio would not learn of its changes',
    remedy: 'list the nodes',
    ...byBoth,
  },
  {
    of: { system: ['rumours', ...ofPeers], joining: ['invitations'] },
    label: ['rumours or the workloads of peers', '`invite`'],
    reason: 'a node of your own must sign the roster',
    remedy: 'deploy one node first, and then all with `--invite`',
    ...byBoth,
  },
  {
    of: { system: onChain, joining: ['invitations'] },
    label: ['a node with tokens in the genesis', '`invite`'],
    reason: 'an invited node makes its key when it joins',
    remedy: '`ledger.open`',
    ...byBoth,
  },
  {
    of: { joining: ['invitations'], world: ['memory', 'tcp'] },
    label: ['`invite`', 'the worlds `memory` and `tcp`'],
    reason: 'a live run gives every node its key, and starts no registrar',
    remedy: 'simulate it, or deploy it',
    run: 'refuses',
  },
  {
    of: { system: ofPeers, world: ['deployed'] },
    label: ['the workloads of peers', 'a deployment'],
    reason: 'these peers derive their keys from their ids',
    remedy: '`identity: own`, and `orrery peer`',
    deploy: 'refuses',
  },
  {
    of: { system: ['tunnels'], world: ['deployed'] },
    label: ['the workload of tunnels', 'a deployment'],
    reason: 'the workload has only keys for tests',
    remedy: '`carry`, or `orrery tunnel`',
    deploy: 'refuses',
  },
  {
    of: { system: ['data leases'], world: ['deployed'] },
    label: ['data leases under `operate`', 'a deployment'],
    reason: 'only its own clients call a deployed node',
    remedy: '`orrery market`',
    deploy: 'warns',
  },
];

/** The refusals that apply to these values. */
export function pairRefusalsOf(values: Partial<Combination>): PairRefusal[] {
  return pairRefusals.filter(({ of }) =>
    featureNames.every((name) => of[name]?.some((value) => value === values[name]) ?? true),
  );
}
