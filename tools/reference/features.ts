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
  /** What `run` does with a file that `deploy` refuses. Files that an earlier release ran are never refused. */
  readonly run: 'refuses' | 'warns';
}

export const pairRefusals: readonly PairRefusal[] = [
  {
    of: { system: offChain, joining: ['open network'] },
    label: ['a system without the chain', '`ledger.open`'],
    reason: 'no node of this scenario has a role that reads this section',
    remedy: 'list the nodes, or invite them',
    run: 'refuses',
  },
  ...carriers.map((name): PairRefusal => ({
    of: { system: [name], carrier: [name] },
    label: [`a node of ${name}`, `\`over: ${name}\``],
    reason: 'so it cannot carry them',
    remedy: 'take another carrier',
    run: 'refuses',
  })),
  {
    of: { carrier: carriers, joining: ['open network'] },
    label: ['`carry`', '`ledger.open`'],
    reason: 'a carrier knows only the nodes of the scenario',
    remedy: 'list the nodes',
    run: 'warns',
  },
];

/** The refusals that apply to these values. */
export function pairRefusalsOf(values: Partial<Combination>): PairRefusal[] {
  return pairRefusals.filter(({ of }) =>
    featureNames.every((name) => of[name]?.some((value) => value === values[name]) ?? true),
  );
}
