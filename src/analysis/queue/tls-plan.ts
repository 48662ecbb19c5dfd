/**
 * The meaning that libpq gives to `sslmode` and its relatives (PostgreSQL's documentation, "SSL Support" and "Parameter
 * Key Words").
 *
 * The driver has another: without a mode it never encrypts, and with one it never falls back. So these parameters are
 * taken out of the address here, and the driver gets the options for each attempt.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { isIP } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { checkServerIdentity, type ConnectionOptions, type PeerCertificate } from 'node:tls';
import { decodePercents } from '../../kernel/text/text-encoding.ts';
import { QueueRefused, type PostgresAddress } from './address.ts';

export interface TlsPlan {
  /** The address without the parameters that were read here. */
  readonly connectionString: string;
  /** In the order in which to try them; false is a connection without TLS. */
  readonly attempts: readonly (ConnectionOptions | false)[];
  /** Set if TLS is demanded, but any certificate passes. */
  readonly warning?: string;
}

type Environment = Readonly<Record<string, string | undefined>>;

/** The value of a parameter in the address, or else of its variable; undefined where it is empty. */
type Setting = (name: string) => string | undefined;

const modes = ['disable', 'allow', 'prefer', 'require', 'verify-ca', 'verify-full'] as const;
type Mode = (typeof modes)[number];

const readHere = new Set(['ssl', 'sslmode', 'sslrootcert', 'sslcrl', 'sslcert', 'sslkey', 'sslpassword']);

/** Left to the driver, or without effect on what is trusted. */
const passedOn = new Set(['sslnegotiation', 'sslsni', 'sslcompression']);

/** `ssl=true` is libpq's; the others are the driver's, and addresses for earlier releases have them. */
const modeOfSsl = new Map([
  ['true', 'require'],
  ['1', 'require'],
  ['no-verify', 'require'],
  ['0', 'disable'],
]);

/** Reads the files that the settings name. Throws `QueueRefused`. */
export function tlsPlanOf(address: PostgresAddress, environment: Environment): TlsPlan {
  const url = new URL(address.connectionString);
  const pairs = url.search
    .slice(1)
    .split('&')
    .map((text) => {
      const [name = '', ...value] = text.split('=').map(decodePercents);
      return { text, name, value: value.join('=') };
    });
  const unknown = pairs.find(({ name }) => name.startsWith('ssl') && !readHere.has(name) && !passedOn.has(name));
  if (unknown !== undefined) {
    throw new QueueRefused(`the queue's address has ${unknown.name}, which is not supported: leave it out`);
  }
  const given = new Map(pairs.map(({ name, value }) => [name, value]));
  if (given.has('ssl') && !given.has('sslmode')) {
    given.set('sslmode', modeOfSsl.get(given.get('ssl')!) ?? given.get('ssl')!);
  }
  const setting: Setting = (name) =>
    (given.get(name) ?? environment[`PG${name.replace('_', '').toUpperCase()}`]) || undefined;
  const mode = modeOf(setting);
  url.search = pairs
    .filter(({ name }) => !readHere.has(name))
    .map(({ text }) => text)
    .join('&');
  const connectionString = url.href;
  const isSocket = (given.get('host') || decodePercents(url.hostname) || environment['PGHOST'] || '').startsWith('/');
  if (mode === 'disable' || isSocket) return { connectionString, attempts: [false] };
  const folder = join(environment['HOME'] || homedir(), '.postgresql');
  const tls = { ...trustOf(mode, setting, folder), ...identityOf(setting, folder) };
  const isDeliberate = [given.get('ssl'), setting('sslmode')].includes('no-verify');
  if (mode === 'require' && tls.rejectUnauthorized === false && !isDeliberate) {
    const warning =
      `The server ${address.shown} is not verified: sslmode=require and ssl=true accept any certificate. ` +
      'Write sslmode=verify-full to verify it.';
    return { connectionString, attempts: [tls], warning };
  }
  return { connectionString, attempts: mode === 'allow' ? [false, tls] : mode === 'prefer' ? [tls, false] : [tls] };
}

function modeOf(setting: Setting): Mode {
  const isSystem = setting('sslrootcert') === 'system';
  const named = setting('sslmode')?.replace(/^no-verify$/u, 'require') ?? (isSystem ? 'verify-full' : 'prefer');
  const mode = modes.find((known) => known === named);
  if (mode === undefined) throw new QueueRefused(`sslmode (or PGSSLMODE) must be one of ${modes.join(', ')}`);
  if (isSystem && mode !== 'verify-full') {
    throw new QueueRefused(
      `sslrootcert=system needs sslmode=verify-full: with ${mode}, every publicly signed certificate would pass`,
    );
  }
  if (setting('sslnegotiation') === 'direct' && modes.indexOf(mode) < modes.indexOf('require')) {
    throw new QueueRefused('sslnegotiation=direct needs sslmode=require, verify-ca or verify-full');
  }
  // The driver cannot insist on channel binding, so the certificate has to prove the server instead.
  return setting('channel_binding') === 'require' && mode !== 'verify-ca' ? 'verify-full' : mode;
}

/** Which servers are accepted. Where there is a file of root certificates, every mode verifies the chain. */
function trustOf(mode: Mode, setting: Setting, folder: string): ConnectionOptions {
  const named = setting('sslrootcert');
  const path = named ?? join(folder, 'root.crt');
  const identity = {
    rejectUnauthorized: true,
    checkServerIdentity: mode === 'verify-full' ? wrongHost : () => undefined,
  };
  if (named === 'system') return identity;
  if (existsSync(path)) {
    const revoked = setting('sslcrl') ?? join(folder, 'root.crl');
    return { ...identity, ca: read(path), ...(existsSync(revoked) ? { crl: read(revoked) } : {}) };
  }
  if (!mode.startsWith('verify')) return { rejectUnauthorized: false };
  // libpq wants `sslrootcert=system` for this; earlier releases did not.
  if (mode === 'verify-full' && named === undefined) return identity;
  throw new QueueRefused(
    `sslmode=${mode} needs root certificates, and ${path} does not exist: name their file in sslrootcert`,
  );
}

/**
 * Unlike Node, libpq also finds an IP address among the DNS names, and in the common name of a certificate that lists
 * no address.
 */
function wrongHost(host: string, certificate: PeerCertificate): Error | undefined {
  const names = certificate.subjectaltname?.split(', ') ?? [];
  const isCommonName = certificate.subject?.CN === host && !names.some((name) => name.startsWith('IP Address:'));
  return isIP(host) !== 0 && (isCommonName || names.includes(`DNS:${host}`))
    ? undefined
    : checkServerIdentity(host, certificate);
}

/** The client's own certificate, if it has one. */
function identityOf(setting: Setting, folder: string): ConnectionOptions {
  const certificate = setting('sslcert') ?? join(folder, 'postgresql.crt');
  if (!existsSync(certificate)) return {};
  const path = setting('sslkey') ?? join(folder, 'postgresql.key');
  const key = read(path);
  const { mode, uid } = statSync(path);
  // A key of root may be read by its group.
  if (process.platform !== 'win32' && (mode & (uid === 0 ? 0o037 : 0o077)) !== 0) {
    throw new QueueRefused(`other users have access to the key ${path}: run chmod 600 on it`);
  }
  const passphrase = setting('sslpassword');
  return { cert: read(certificate), key, ...(passphrase === undefined ? {} : { passphrase }) };
}

function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new QueueRefused(
      `${path}, which TLS to the queue needs, cannot be read (${(error as NodeJS.ErrnoException).code})`,
    );
  }
}
