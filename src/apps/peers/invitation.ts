/**
 * An invitation is the address of a peer with its public key: `ws://192.0.2.7:4100/ws#KEY`. That much is no secret.
 *
 * The invitation of a waiting chat also has a secret: `ws://192.0.2.7:4100/SECRET/../ws#KEY`. Every reader of URLs
 * removes a segment before `..` (RFC 3986 §5.2.4), so a program that knows of no secret neither sends nor stores it.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { networkInterfaces } from 'node:os';
import { parseNodeId } from '../../kernel/ids.ts';
import { proofDigits } from '../../protocols/peers/sessions/contacts.ts';
import { OperationRefused } from './refused.ts';

export type Invitation = { readonly address: string; readonly key: string; readonly secret?: string };

const secretSegment = /\/([\da-f]{32})\/\.\./iu;

export const invitationText = ({ address, key }: Invitation): string => `${address}#${key}`;

export const newSecret = (): string => randomBytes(16).toString('hex');

/** Puts a secret behind the host of an invitation, or behind the id of its node. */
export const withSecret = (invitation: string, secret: string): string =>
  invitation.replace(/^(?:ws:\/\/)?[^/#]+/u, `$&/${secret}/..`);

/** What a caller shows instead of the secret. It holds only for the caller's key, so it is of no use to anybody else. */
export const proofOf = (secret: string, callerKey: string): string =>
  createHmac('sha256', secret).update(`orrery invitation v1 ${callerKey}`).digest('hex').slice(0, proofDigits);

export function knowsSecret(
  { key, proof }: { readonly key: string; readonly proof?: string },
  secret: string,
): boolean {
  return proof !== undefined && timingSafeEqual(Buffer.from(proof), Buffer.from(proofOf(secret, key)));
}

/** Accepts the label that `peer start` prints, and the quotes, brackets and line breaks that mail programs add. */
export function parseInvitation(text: string): Invitation {
  const [written = '', ...rest] = text
    .replaceAll(/\s/gu, '')
    .replaceAll(/^(?:invitation[=:])?['"`<“‘]*|['"`>”’.,]{1,4}$/gu, '')
    .split('#');
  const secret = secretSegment.exec(written)?.[1]?.toLowerCase();
  const address = written.replace(secretSegment, '');
  const key = rest.join('#').toLowerCase();
  const url = URL.parse(address);
  const isSocket = url?.protocol === 'ws:' && url.username + url.password === '';
  // The address of a deployed peer is the id of its node.
  if (!isSocket && parseNodeId(address)?.role !== 'peer') {
    throw new OperationRefused('invalid', 'an invitation has the form ws://HOST:PORT/ws#KEY');
  }
  if (/^[\da-f]{64}$/u.test(key)) return { address: url?.href ?? address, key, ...(secret && { secret }) };
  throw new OperationRefused('invalid', 'an invitation ends with # and a key of 64 hexadecimal digits: copy all of it');
}

/** The host under which others reach a listener. For all interfaces, that is the first IPv4 address beyond loopback. */
export function reachableHost(host: string, interfaces: typeof networkInterfaces = networkInterfaces): string {
  if (host !== '0.0.0.0' && host !== '::') return host.includes(':') ? `[${host}]` : host;
  return (
    Object.values(interfaces())
      .flat()
      .find((one) => one?.family === 'IPv4' && !one.internal)?.address ?? '127.0.0.1'
  );
}
