/** Chooses the connection to close when a listener is full. */

/** The IPv4 /24 or the IPv6 /48 of an `addressPrefixOf`. Any other name is its own network. */
export function subnetOf(address: string): string {
  return address.includes(':') ? address.split(':', 3).join(':') : address.replace(/\.\d+$/u, '');
}

/**
 * The oldest connection of the network that has the most connections. `all` must be in order of age. A spared
 * connection is chosen only if all are spared. Refusing the newest connection instead would let the first caller that
 * fills a listener lock out the rest.
 */
export function mostCrowded<Waiting>(
  all: readonly Waiting[],
  networkOf: (connection: Waiting) => string,
  isSpared: (connection: Waiting) => boolean = () => false,
): Waiting | undefined {
  const unspared = all.filter((connection) => !isSpared(connection));
  const candidates = unspared.length > 0 ? unspared : all;
  const counts = new Map<string, number>();
  const networks = candidates.map(networkOf);
  let highestCount = 0;
  for (const network of networks) {
    const count = (counts.get(network) ?? 0) + 1;
    counts.set(network, count);
    highestCount = Math.max(highestCount, count);
  }
  return candidates[networks.findIndex((network) => counts.get(network) === highestCount)];
}
