/**
 * The two values of the HTTP field `BN-Ticket`: a server's policy in 1.1 (§5.2), and a client's token in 1.2 (§6.4).
 */
import type { Padding } from './tickets.ts';

const places = ['cookie', 'query', 'body'] as const;

interface TicketPolicy {
  /** The share of tickets that travel in each place. */
  readonly places: Readonly<Record<(typeof places)[number], number>>;
  readonly padding: Padding;
}

export function policyText({ places: shares, padding }: TicketPolicy): string {
  const total = shares.cookie + shares.query + shares.body;
  const used = places
    .filter((place) => shares[place] > 0)
    .map((place) => `${place}:${Number((shares[place] / total).toFixed(4))}`);
  return `v1; carriers=${used.join(',')}; len=${padding.min}..${padding.max}`;
}

/** For a ticket of the profile 1.2, whose 120 bytes are 160 characters of base64url. */
export const ticketHeader = (ticket: Uint8Array): string =>
  `v=v1; tok=${btoa(String.fromCodePoint(...ticket))
    .replaceAll('+', '-')
    .replaceAll('/', '_')}`;

/** The label `ctx` is allowed and ignored. */
export function parseTicketHeader(value: string): Uint8Array | undefined {
  const token = /^v=v1[;,] ?tok=([\w-]{160})(?:[;,] ?ctx="[\w-]{0,32}")?$/u.exec(value)?.[1];
  if (token === undefined) return undefined;
  return Uint8Array.from(atob(token.replaceAll('-', '+').replaceAll('_', '/')), (character) =>
    character.codePointAt(0)!,
  );
}
