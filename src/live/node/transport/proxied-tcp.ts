/** libp2p's TCP transport with every outgoing connection made by a proxy. */
import type { Socket } from 'node:net';
import type { Transport } from '@libp2p/interface';
import { tcp, type TCPComponents, type TCPDialOptions } from '@libp2p/tcp';
import type { Multiaddr } from '@multiformats/multiaddr';
import { assert } from '../../../kernel/assert.ts';
import { isTcpAddress } from '../address-form.ts';
import type { ProxyDialer } from '../proxy/proxy-dialer.ts';
import type { Endpoint } from '../proxy/proxy.ts';

/** The one method in which libp2p's TCP opens a socket. It has no public option for that. */
interface Connecting {
  _connect?: (address: Multiaddr, options: TCPDialOptions) => Promise<Socket>;
}

function endpointOf(address: Multiaddr): Endpoint {
  const [host, port] = address.getComponents();
  return { host: host!.value!, port: Number(port!.value) };
}

export function proxiedTcp(dialer: ProxyDialer): (components: TCPComponents) => Transport {
  return (components) => {
    const inner: Transport & Connecting = tcp()(components);
    assert(inner['_connect'] !== undefined, 'this version of @libp2p/tcp would connect without the proxy');
    const dial = inner.dial.bind(inner);
    const dialFilter = inner.dialFilter.bind(inner);
    inner['_connect'] = (address, { signal }) => dialer.connect(endpointOf(address), signal);
    inner.dialFilter = (addresses) => dialFilter(addresses).filter((address) => isTcpAddress(address.toString()));
    inner.dial = (address, options) =>
      dial(address, options).catch((error: Error) => {
        if (error.name === 'EncryptionFailedError' && !options.signal.aborted) dialer.misled(endpointOf(address));
        throw error;
      });
    return inner;
  };
}
