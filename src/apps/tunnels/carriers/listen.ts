/** Opens the server of any carrier. */
import type { CarrierAddress } from '../../../protocols/tunnels/tunnel/addresses.ts';
import {
  CarrierFailure,
  defaultCarrierLimits,
  formatAddress,
  parseAddress,
  type Listener,
  type ListenOptions,
} from './carrier.ts';
import { loadDecoy } from './decoy.ts';
import { listenOverDns } from './dns-server.ts';
import { Gate, type Bound } from './gate.ts';
import { listenOverQuic } from './h3.ts';
import { HttpSite } from './http-site.ts';
import { listenOverTls } from './tls-server.ts';

async function bind(address: CarrierAddress, gate: Gate): Promise<Bound> {
  if (address.carrier === 'dns') return listenOverDns(address, gate);
  const { certificate, decoyFolder } = gate.options;
  if (certificate === undefined) {
    throw new CarrierFailure('bad-options', `The carrier ${address.carrier} needs a certificate and its key.`);
  }
  const site = new HttpSite(address, gate, await loadDecoy(decoyFolder));
  return (address.carrier === 'h3' ? listenOverQuic : listenOverTls)(address, certificate, gate, site);
}

/** Port 0 takes any free port. Rejects with a `CarrierFailure`. */
export async function listen(address: string, options: ListenOptions): Promise<Listener> {
  const parsed = parseAddress(address);
  const gate = new Gate({ ...options, limits: { ...defaultCarrierLimits, ...options.limits } });
  const bound = await bind(parsed, gate).catch((error: Error) => {
    if (error instanceof CarrierFailure) throw error;
    throw new CarrierFailure(
      'bad-options',
      `Cannot listen at ${address}: ${error.message}. Check the host, the port and the certificate.`,
    );
  });
  let closing: Promise<void> | undefined;
  return {
    address: formatAddress({ ...parsed, port: bound.port }),
    renew: (certificate) => bound.renew?.(certificate),
    close: () => {
      gate.close();
      return (closing ??= bound.close());
    },
  };
}
