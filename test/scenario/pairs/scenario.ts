/** Builds the scenario of a combination of features, and reads its result. */
import { makeNodeId, type NodeId } from '../../../src/kernel/ids.ts';
import type { Combination } from '../../../tools/reference/features.ts';
import { networks, type Network } from './networks.ts';

type Words = Record<string, unknown>;

const idsOf = (role: string, count: number): NodeId[] =>
  Array.from({ length: count }, (_, index) => makeNodeId(role, index));

/** The run whose result all other combinations of a system must give. */
export const plain = (system: Combination['system']): Combination => ({
  system,
  machines: 'apart',
  carrier: 'none',
  joining: 'fixed roster',
  world: 'sim',
});

/** The nodes of each machine. The sites come last. */
function groupNodes(
  { nodes, sites, table }: Network,
  { machines, joining, world }: Pick<Combination, 'machines' | 'joining' | 'world'>,
): NodeId[][] {
  const ofSites = idsOf(sites, nodes[sites]!);
  const others = Object.entries(nodes).flatMap(([role, count]) => (role === sites ? [] : idsOf(role, count)));
  const all = [...others, ...ofSites];

  // An invited site has a machine of its own, and so has a deployed one with its own data.
  const sharingMin = joining === 'invitations' || (world === 'deployed' && table !== undefined) ? 1 : 2;
  const shared = machines === 'apart' ? 1 : Math.max(sharingMin, others.length);
  return [all.slice(0, shared), ...all.slice(shared).map((node) => [node])];
}

/** What a carrier adds to a scenario of so many machines. `ends` has its node on each of them. */
function carrierParts(carrier: Combination['carrier'], count: number): { nodes: Words; ends: NodeId[]; words?: Words } {
  return {
    none: { nodes: {}, ends: [] },
    tunnels: {
      nodes: { 'tunnel-server': 1, 'tunnel-client': count - 1, gateway: 1 },
      ends: ['tunnel-server-00', ...idsOf('tunnel-client', count - 1)],
    },
    mixnet: { nodes: { 'mix-directory': 1, mix: 3, 'mix-client': count }, ends: idsOf('mix-client', count) },
    mesh: { nodes: { phone: count }, ends: idsOf('phone', count), words: { mesh: { neighbours: 'line' } } },
  }[carrier];
}

export function scenarioFor(
  { system, machines, carrier, joining, world }: Combination,
  network: Network = networks[system],
): Words {
  const groups = groupNodes(network, { machines, joining, world });
  const added = carrierParts(carrier === system ? 'none' : carrier, groups.length);
  const shared = groups.map((group, index) => group.concat(added.ends[index] ?? [])).filter(({ length }) => length > 1);
  // A founding peer is no passenger, because the gateway must reach its registrar.
  const hasFounder = joining === 'invitations' && /swarm|gossip averaging/u.test(system);
  const passengers = hasFounder ? { ids: groups.flat().slice(1) } : network.sites;
  return {
    name: 'pair',
    nodes: { ...network.nodes, ...added.nodes },
    ...network.words,
    ...added.words,
    ...(shared.length > 0 && { machines: shared }),
    ...(carrier !== 'none' && { carry: [{ nodes: passengers, over: carrier }] }),
    ...(joining === 'open network' && { ledger: { ...(network.words['ledger'] as Words), open: true } }),
    ...(joining === 'invitations' && { invite: [network.sites] }),
    limits: { virtualTime: '9m' },
    expect: [{ sometimes: network.result.kind }],
  };
}

/** Collects the result of a network from its observations. */
export class Result {
  readonly #wanted: Network['result'];
  readonly #lines = new Set<string>();

  constructor({ result }: Network) {
    this.#wanted = result;
  }

  /** Returns whether the result is complete. */
  readonly add = ({ kind, node, data }: { kind: string; node: string; data?: object | undefined }): boolean => {
    if (kind === this.#wanted.spoiledBy) this.#lines.add(kind);
    if (kind === this.#wanted.kind) {
      const values: Words = { ...data, node };
      const missing = this.#wanted.fields.find((field) => values[field] === undefined);
      if (missing !== undefined) throw new Error(`${kind} has no ${missing}: ${JSON.stringify(data)}`);
      this.#lines.add(JSON.stringify(this.#wanted.fields.map((field) => values[field])));
    }
    return this.#lines.size >= this.#wanted.count;
  };

  get lines(): string[] {
    return [...this.#lines].sort();
  }
}
