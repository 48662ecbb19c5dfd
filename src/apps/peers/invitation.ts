/** An invitation is the address of a peer with its public key: `ws://192.0.2.7:4100/ws#KEY`. It is no secret. */
import { networkInterfaces } from 'node:os';
import { parseNodeId } from '../../kernel/ids.ts';
import { OperationRefused } from './refused.ts';

export type Invitation = { readonly address: string; readonly key: string };

export const invitationText = ({ address, key }: Invitation): string => `${address}#${key}`;

/** Accepts the label that `peer start` prints, and the quotes, brackets and line breaks that mail programs add. */
export function parseInvitation(text: string): Invitation {
  const [address = '', ...rest] = text
    .replaceAll(/\s/gu, '')
    .replaceAll(/^(?:invitation[=:])?['"`<“‘]*|['"`>”’.,]{1,4}$/gu, '')
    .split('#');
  const key = rest.join('#').toLowerCase();
  const url = URL.parse(address);
  const isSocket = url?.protocol === 'ws:' && url.username + url.password === '';
  // The address of a deployed peer is the id of its node.
  if (!isSocket && parseNodeId(address)?.role !== 'peer') {
    throw new OperationRefused('invalid', 'an invitation has the form ws://HOST:PORT/ws#KEY');
  }
  if (/^[\da-f]{64}$/u.test(key)) return { address: url?.href ?? address, key };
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
