/** Makes a server's own certificate, which clients pin with `trust`. */
import { createPublicKey, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import type { Certificate } from './carrier.ts';

const dayMs = 86_400_000;

/**
 * A self-signed P-256 certificate for these host names and IP addresses, valid from yesterday for `days`. Without a `key`
 * in PEM, it gets a new one.
 */
export async function makeCertificate(hosts: readonly string[], days = 825, key?: string): Promise<Certificate> {
  const { generate } = await import('selfsigned');
  const keyPair = key && {
    privateKey: key,
    publicKey: String(createPublicKey(key).export({ type: 'spki', format: 'pem' })),
  };
  // Each subject is unique, because a client trusts two certificates during a renewal. If those had the same subject,
  // OpenSSL would try only the first.
  const subject = [
    { name: 'commonName', value: hosts[0] ?? 'localhost' },
    { shortName: 'OU', value: randomBytes(8).toString('hex') },
  ];
  const made = await generate(subject, {
    ...(keyPair && { keyPair }),
    keyType: 'ec',
    algorithm: 'sha256',
    notBeforeDate: new Date(Date.now() - dayMs),
    notAfterDate: new Date(Date.now() + days * dayMs),
    extensions: [
      { name: 'basicConstraints', cA: false },
      { name: 'extKeyUsage', serverAuth: true },
      {
        name: 'subjectAltName',
        altNames: hosts.map((host) => (isIP(host) === 0 ? { type: 2, value: host } : { type: 7, ip: host })),
      },
    ],
  });
  return { cert: `${made.cert}\n`, key: made.private };
}
