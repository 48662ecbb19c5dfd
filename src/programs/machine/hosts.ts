/** The names and addresses of a scenario's nodes. An address follows from the id, so shrinking moves none. */
import type { NodeId } from '../../kernel/ids.ts';
import { isIpv6, isLoopback, isWildcard, loopbackAddress, type Endpoint } from './addresses.ts';
import { adviseOnName } from './advice.ts';
import type { Machine } from './machine.ts';

/** The nodes of each role. */
export type KnownNodes = { readonly [role: string]: readonly NodeId[] };

/** A role has a /15 network of 10.0.0.0/8, which holds the most nodes that a scenario may have. */
const networks = 128;
const hostsPerSubnet = 250;

function networkOf(role: string, taken: ReadonlySet<number>): number {
  let network = [...role].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % networks, 0);
  while (taken.has(network) && taken.size < networks) network = (network + 1) % networks;
  return network;
}

function addressIn(network: number, node: NodeId): string {
  const index = Number(node.slice(node.lastIndexOf('-') + 1));
  const subnet = Math.floor(index / hostsPerSubnet);
  return `10.${2 * network + (subnet >> 8)}.${subnet & 255}.${(index % hostsPerSubnet) + 1}`;
}

export class Hosts {
  readonly self: NodeId;
  readonly #addresses = new Map<string, readonly string[]>([['localhost', [loopbackAddress]]]);
  readonly #nodes = new Map<string, NodeId>();
  /** The role or node behind each alias. */
  readonly #aliases = new Map<string, string>();
  readonly #log: Pick<Machine, 'note' | 'advise'>;

  constructor(self: NodeId, known: KnownNodes, log: Pick<Machine, 'note' | 'advise'>) {
    this.#log = log;
    this.self = self;
    const taken = new Set<number>();
    for (const role of Object.keys(known).sort()) {
      const network = networkOf(role, taken);
      taken.add(network);
      const addresses = known[role]!.map((node) => this.#add(node, addressIn(network, node)));
      this.#addresses.set(role, addresses);
    }
  }

  #add(node: NodeId, address: string): string {
    this.#addresses.set(node, [address]);
    this.#nodes.set(address, node);
    return address;
  }

  /** Takes the `hostAliases` of the machine's program. */
  addAliases(aliases: Readonly<Record<string, string>>): void {
    for (const [alias, target] of Object.entries(aliases)) this.#aliases.set(alias.toLowerCase(), target);
  }

  /** Where a TCP connection goes. An alias such as `localhost:5432` leads to the first node of its role. */
  forward(endpoint: Endpoint): Endpoint {
    const alias = `localhost:${endpoint.port}`;
    if (!isLoopback(endpoint.address) || !this.#aliases.has(alias)) return endpoint;
    return { ...endpoint, address: this.resolve(alias)[0] ?? endpoint.address };
  }

  /** A node's id has its address, and a role's name those of all its nodes. */
  lookUp(name: string): readonly string[] {
    const key = name.toLowerCase();
    return this.#addresses.get(this.#aliases.get(key) ?? key) ?? [];
  }

  addressOf(node: NodeId): string {
    return this.lookUp(node)[0]!;
  }

  get nodes(): readonly NodeId[] {
    return [...this.#nodes.values()];
  }

  /** Like `lookUp`, for a program: the log explains a name that does not exist. */
  resolve(name: string): readonly string[] {
    const key = name.replace(/\.$/u, '').toLowerCase();
    const addresses = this.lookUp(key);
    if (addresses.length > 0) return addresses;

    const target = this.#aliases.get(key);
    this.#noteOutside(`the name ${target ?? name}`);
    if (target === undefined) this.#log.advise(adviseOnName(name));
    return addresses;
  }

  nodeAt(address: string): NodeId | undefined {
    return isLoopback(address) ? this.self : this.#nodes.get(address);
  }

  /** Like `nodeAt`, for a program: the log explains an address that does not exist. */
  reach(endpoint: Endpoint): NodeId | undefined {
    const node = this.nodeAt(endpoint.address);
    if (node === undefined) this.#noteOutside(`the address ${endpoint.address}`);
    return node;
  }

  #noteOutside(what: string): void {
    this.#log.note(
      `${what} belongs to no node, and the outside world is not there: use a node's id, as in ${this.self}`,
    );
  }

  mayBind(address: string): boolean {
    return isWildcard(address) || this.nodeAt(address) === this.self;
  }

  /** The own address from which a destination is reached. */
  sourceFor(destination: string): string {
    if (isIpv6(destination)) return '::1';
    return isLoopback(destination) ? loopbackAddress : this.addressOf(this.self);
  }
}
