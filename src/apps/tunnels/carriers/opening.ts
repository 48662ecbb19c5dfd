/**
 * How a pipe opens: where the ticket travels, and the greeting by which a client tells its server from anything else
 * that answers.
 */
import { createHash, randomBytes } from 'node:crypto';
import { ticketHeader } from '../../../protocols/tunnels/htx/ticket-text.ts';
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import { authorityOf, CarrierFailure, portalAdvice, type DialOptions } from './carrier.ts';

const proofBytes = 16;
export const sessionBytes = 16;
export const greetingBytes = proofBytes + sessionBytes;

export const ticketField = 'bn1';
export const ticketHeaderName = 'bn-ticket';
export const ticketCookie = '__Host-auth';
export const sessionCookie = '__Host-sid';

const proofOf = (ticket: Uint8Array): Buffer =>
  createHash('sha256').update('orrery carrier 1').update(ticket).digest().subarray(0, proofBytes);

/** The server's first bytes: a hash of the ticket and a random session id. */
export function makeGreeting(ticket: Uint8Array): { greeting: Buffer; session: Buffer } {
  const session = randomBytes(sessionBytes);
  return { greeting: Buffer.concat([proofOf(ticket), session]), session };
}

/** The session id, if the bytes begin with the greeting for this ticket. */
export function readGreeting(bytes: Buffer, ticket: Uint8Array): Buffer | undefined {
  const isGreeting = bytes.length >= greetingBytes && proofOf(ticket).equals(bytes.subarray(0, proofBytes));
  return isGreeting ? bytes.subarray(proofBytes, greetingBytes) : undefined;
}

export interface HttpRequest {
  readonly method: 'GET' | 'POST';
  readonly target: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Buffer;
}

/** The HTTP request that opens a pipe, with the ticket where `ticketPlace` says. */
export function openingRequest({ path }: CarrierAddress, { ticket, ticketPlace = 'cookie' }: DialOptions): HttpRequest {
  const text = Buffer.from(ticket).toString('base64url');
  if (ticketPlace === 'cookie') return { method: 'GET', target: path, headers: { cookie: `${ticketCookie}=${text}` } };
  if (ticketPlace === 'header') {
    return { method: 'GET', target: path, headers: { [ticketHeaderName]: ticketHeader(ticket) } };
  }
  if (ticketPlace === 'query') return { method: 'GET', target: `${path}?${ticketField}=${text}`, headers: {} };
  const headers = { 'content-type': 'application/x-www-form-urlencoded' };
  return { method: 'POST', target: path, headers, body: Buffer.from(`${ticketField}=${text}`) };
}

/** Names an HTTP answer that is no greeting. */
export function failureOfAnswer(address: CarrierAddress, status: number): CarrierFailure {
  const answer = `${authorityOf(address)} answered with status ${status} and opened no carrier.`;
  // The root of a decoy site is a page; its other paths are missing.
  if ((status >= 400 && status < 500) || (status === 200 && address.path === '/')) {
    return new CarrierFailure('refused', `${answer} The ticket or the path is wrong, or the server is full.`);
  }
  if (status >= 500 && status !== 511) {
    return new CarrierFailure('unreachable', `${answer} The server behind it may be down.`);
  }
  return new CarrierFailure('captive-portal', `${answer} ${portalAdvice}`);
}
