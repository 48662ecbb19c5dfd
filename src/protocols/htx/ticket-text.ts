/** The two values of the HTTP field `BN-Ticket`: a server's policy in 1.1 (§5.2), and a client's token in 1.2 (§6.4). */
import { ticketPadding } from './tickets.ts';
import type { Padding } from './tickets.ts';

const places = ['cookie', 'query', 'body'] as const;

export interface TicketPolicy {
  /** The share of tickets that travel in each place. */
  readonly places: Readonly<Record<(typeof places)[number], number>>;
  readonly padding: Padding;
}

export function policyText({ places: shares, padding }: TicketPolicy): string {
  const total = shares.cookie + shares.query + shares.body;
  const used = places.filter((place) => shares[place] > 0).map((place) => `${place}:${Number((shares[place] / total).toFixed(4))}`);
  return `v1; carriers=${used.join(',')}; len=${padding.min}..${padding.max}`;
}

/** Undefined unless the shares add up to 1 and the padding lies in the published range. */
export function parsePolicy(text: string): TicketPolicy | undefined {
  const [, list, min, max] = /^v1; ?carriers=([a-z\d:.,]{1,64}); ?len=(\d{1,3})\.\.(\d{1,3})$/u.exec(text) ?? [];
  if (list === undefined) return undefined;
  const shares = { cookie: 0, query: 0, body: 0 };
  for (const item of list.split(',')) {
    const [, name, share] = /^([a-z]+):(\d(?:\.\d+)?)$/u.exec(item) ?? [];
    const place = places.find((known) => known === name);
    if (place === undefined || shares[place] > 0) return undefined;
    shares[place] = Number(share);
  }
  const padding = { min: Number(min), max: Number(max) };
  const isInRange = ticketPadding['1.1'].min <= padding.min && padding.min <= padding.max && padding.max <= ticketPadding['1.1'].max;
  return isInRange && Math.abs(shares.cookie + shares.query + shares.body - 1) < 0.001 ? { places: shares, padding } : undefined;
}

/** For a ticket of the profile 1.2, whose 120 bytes are 160 characters of base64url. */
export const ticketHeader = (ticket: Uint8Array): string =>
  `v=v1; tok=${btoa(String.fromCodePoint(...ticket)).replaceAll('+', '-').replaceAll('/', '_')}`;

/** The label `ctx` is allowed and ignored. */
export function parseTicketHeader(value: string): Uint8Array | undefined {
  const token = /^v=v1[;,] ?tok=([\w-]{160})(?:[;,] ?ctx="[\w-]{0,32}")?$/u.exec(value)?.[1];
  if (token === undefined) return undefined;
  return Uint8Array.from(atob(token.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.codePointAt(0)!);
}
