/** Checks addresses at which a live node can listen or be reached: multiaddrs over TCP. */
import { multiaddr } from '@multiformats/multiaddr';
import { isOnion } from './proxy/proxy.ts';

const hosts = new Set(['ip4', 'ip6', 'dns', 'dns4', 'dns6']);

/** The form of such an address, for messages. */
export const tcpAddressForm = 'an address over TCP such as /ip4/192.0.2.1/tcp/4001 or /dns4/node.example.org/tcp/4001';

/** Whether a text is a multiaddr that begins with a host and a TCP port; a peer id or a relay may follow. */
export function isTcpAddress(text: string): boolean {
  if (/\s/u.test(text)) return false;
  try {
    const [host, port] = multiaddr(text).getComponents();
    return host !== undefined && hosts.has(host.name) && port?.name === 'tcp';
  } catch {
    return false; // The library throws for a text that is not a multiaddr.
  }
}

/** Whether a multiaddr begins with the name of an onion service: `/dns4/NAME.onion/tcp/4001`. */
export const isOnionAddress = (text: string): boolean => isOnion(text.split('/')[2] ?? '');
