/** How a seed is named: `HOST:PORT#KEY`, with the Ed25519 key that it proves in Kademlia. It is no secret. */

/** A seed, with its key in hexadecimal. */
export type Seed = { readonly host: string; readonly port: number; readonly key: string };

/** The text that `peer start --seed` prints. */
export const seedText = ({ host, port, key }: Seed): string => `${host}:${port}#${key}`;

/** Undefined unless it is such a text, with a host name or an IPv4 address. */
export function parseSeed(text: unknown): Seed | undefined {
  if (typeof text !== 'string') return undefined;
  const [, host, digits, key] = /^([\w.-]{1,253}):(\d{1,5})#([\da-f]{64})$/u.exec(text) ?? [];
  const port = Number(digits);
  return port >= 1 && port <= 65_535 ? { host: host!, port, key: key! } : undefined;
}
