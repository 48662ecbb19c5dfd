/** How a seed is named: `HOST:PORT#KEY`, with the Ed25519 key that it proves in Kademlia. It is no secret. */

/** A seed, with its key in hexadecimal. */
export type Seed = { readonly host: string; readonly port: number; readonly key: string };

/** The text that `peer start --seed` prints. */
export const seedText = ({ host, port, key }: Seed): string => `${host}:${port}#${key}`;

/** Parses `HOST:PORT#KEY`, where the host is a name or an IPv4 address. Returns undefined for anything else. */
export function parseSeed(text: unknown): Seed | undefined {
  if (typeof text !== 'string') return undefined;
  const [, host, digits, key] = /^([\w.-]{1,253}):(\d{1,5})#([\da-f]{64})$/u.exec(text) ?? [];
  const port = Number(digits);
  return port >= 1 && port <= 65_535 ? { host: host!, port, key: key! } : undefined;
}

/** All that is known of where the seed with one key listens. Never empty. */
export type SeedPlaces = readonly Seed[];

/**
 * The named seeds, and then the entries of their lists in turn, so that no list displaces another. A key keeps the
 * host of each list, since any may be false. No list adds a host to a named seed.
 */
export function mergeSeeds(named: readonly Seed[], lists: readonly (readonly Seed[])[]): SeedPlaces[] {
  const length = Math.max(0, ...lists.map((list) => list.length));
  const inTurn = Array.from({ length }, (_, at) => lists.flatMap((list) => list[at] ?? [])).flat();
  const learned = inTurn.filter(({ key }) => !named.some((seed) => seed.key === key));
  const distinct = new Map([...named, ...learned].map((seed) => [seedText(seed), seed]));
  return [...Map.groupBy(distinct.values(), ({ key }) => key).values()];
}
