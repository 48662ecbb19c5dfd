/** Chooses the connection that gives up its place when a listener is full. */

/** The IPv4 /24 or the IPv6 /48 of an `addressPrefixOf`. Any other name is its own network. */
export function subnetOf(address: string): string {
  return address.includes(':') ? address.split(':', 3).join(':') : address.replace(/\.\d+$/u, '');
}

/**
 * The oldest connection of the network that has the most; `all` are in order of age. Spared ones are chosen only if
 * there are no others. Refusing the newest instead would let the first caller that fills a listener lock out the rest.
 */
export function mostCrowded<Waiting>(
  all: readonly Waiting[],
  networkOfOne: (one: Waiting) => string,
  isSpared: (one: Waiting) => boolean = () => false,
): Waiting | undefined {
  const others = all.filter((one) => !isSpared(one));
  const waiting = others.length > 0 ? others : all;
  const counts = new Map<string, number>();
  const networks = waiting.map(networkOfOne);
  let most = 0;
  for (const network of networks) {
    const count = (counts.get(network) ?? 0) + 1;
    counts.set(network, count);
    most = Math.max(most, count);
  }
  return waiting[networks.findIndex((network) => counts.get(network) === most)];
}
