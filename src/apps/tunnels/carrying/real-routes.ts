/** The routes of a scenario that lead to sockets, and the certificate that its tunnel-server shows on them. */
import { createECDH, createPrivateKey, hkdfSync, type X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import {
  socketKindOf,
  type Look,
  type Shaping,
  type CarrierAddress,
} from '../../../protocols/tunnels/tunnel/addresses.ts';
import { findRouteProblems, isRealRoute, type TunnelOptions } from '../../../protocols/tunnels/tunnel/options.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { parseAddress } from '../carriers/carrier.ts';

/** Beside the scenario, on every machine. */
export const certificateFile = 'tunnel.crt';

/** In the folder of the server, only for a certificate that `orrery deploy` did not make. */
export const certificateKeyFile = 'tunnel-key.pem';

export interface RealRoute extends CarrierAddress {
  readonly name: string;
  readonly address: string;
  readonly shaping: Shaping;
  readonly looksLike: Look;
  readonly protocol: 'TCP' | 'UDP';
}

/** Throws `SectionRefused` unless clients can dial all of them, and one server can listen on them. */
export function realRoutesOf({ sections }: ResolvedScenario): RealRoute[] {
  const { routes } = sections['tunnels'] as TunnelOptions;
  const [problem] = findRouteProblems(routes);
  if (problem !== undefined) {
    throw new SectionRefused(problem.message, ['tunnels', 'routes', String(problem.index), problem.key]);
  }

  return routes.filter(isRealRoute).map(({ name, address, shaping = 'none', looksLike = 'node' }) => {
    const parsed = parseAddress(address);
    return { ...parsed, name, address, shaping, looksLike, protocol: socketKindOf(parsed.carrier) };
  });
}

/** The hosts that the certificate must name; none if no route uses TLS. */
export const hostsOf = (routes: readonly RealRoute[]): string[] => [
  ...new Set(routes.filter(({ carrier }) => carrier !== 'dns').map(({ host }) => host)),
];

/** Why clients would not accept a certificate, as the end of a sentence about it. */
export function whyUnfit(certificate: X509Certificate, hosts: readonly string[]): string | undefined {
  const lacks = (host: string): boolean =>
    (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) === undefined;
  const lacking = hosts.find(lacks);
  if (lacking !== undefined) return `is not valid for ${lacking}`;
  return Date.parse(certificate.validTo) < Date.now() ? `expired on ${certificate.validTo}` : undefined;
}

/** The P-256 key of the certificate, in PEM. It follows from the server's own key, so no further secret is deployed. */
export function certificateKeyOf(nodeSecret: Uint8Array): string {
  // 384 bits, reduced modulo the order of the curve, have no bias that matters.
  const order = 0xffffffff_00000000_ffffffff_ffffffff_bce6faad_a7179e84_f3b9cac2_fc632551n;
  const wide = Buffer.from(hkdfSync('sha256', nodeSecret, '', 'orrery tunnel certificate v1', 48));
  const scalar = (BigInt(`0x${wide.toString('hex')}`) % (order - 1n)) + 1n;
  const secret = Buffer.from(scalar.toString(16).padStart(64, '0'), 'hex');
  const curve = createECDH('prime256v1');
  curve.setPrivateKey(secret);
  const point = curve.getPublicKey();
  const [d, x, y] = [secret, point.subarray(1, 33), point.subarray(33)].map((part) => part.toString('base64url'));
  const key = createPrivateKey({ format: 'jwk', key: { kty: 'EC', crv: 'P-256', d: d!, x: x!, y: y! } });
  return String(key.export({ type: 'pkcs8', format: 'pem' }));
}
