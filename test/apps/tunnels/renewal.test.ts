/** Replacing the certificate files of running listeners and dialers. The tests poll, so no timer is involved. */
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { connect } from 'node:tls';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Certificate } from '../../../src/apps/tunnels/carriers/carrier.ts';
import { makeCertificate } from '../../../src/apps/tunnels/carriers/certificate.ts';
import { usualTicketPlaces } from '../../../src/apps/tunnels/configuration.ts';
import { Dialer } from '../../../src/apps/tunnels/dialer.ts';
import { readCertificate } from '../../../src/apps/tunnels/key-files.ts';
import { followCertificate, followTrust, readTrust } from '../../../src/apps/tunnels/renewal.ts';
import { skipWithout } from '../../support/platform.ts';
import { temporaryFolder } from '../../support/temporary-folder.ts';
import { carries, certificate as former, otherCertificate as next, serve, validTicket } from './carriers/served.ts';

const fingerprintOf = ({ cert }: Certificate) => new X509Certificate(cert).fingerprint256;

function writePair(folder: string, { cert, key }: Certificate) {
  writeFileSync(join(folder, 'tls.crt'), cert);
  writeFileSync(join(folder, 'tls.key'), key, { mode: 0o600 });
}

/** A change counts when two readings agree. */
async function settle(follower: { poll(): Promise<void> }) {
  await follower.poll();
  await follower.poll();
}

async function followed(carrier: Parameters<typeof serve>[0], folder = temporaryFolder()) {
  const served = await serve(carrier);
  const lines: string[] = [];
  const read = () => readCertificate({ folder, certificateFile: 'tls.crt', certificateKeyFile: 'tls.key' });
  const source = { file: join(folder, 'tls.crt'), initial: { ...former, key: former.key.trim() }, read };
  return { served, folder, lines, follower: followCertificate(source, [served], (line) => lines.push(line)) };
}

/** The certificate that Node's own TLS client is shown, after it has verified it. */
async function shownAt(port: number) {
  const socket = connect({ host: '127.0.0.1', port, ca: [former.cert, next.cert] });
  await once(socket, 'secureConnect');
  const { fingerprint256 } = socket.getPeerCertificate();
  socket.destroy();
  return fingerprint256;
}

test.each(['http1', 'h2', 'sse', 'websocket', 'h3'] as const)(
  'new connections of %s get the new certificate, and open ones go on',
  async (carrier) => {
    const { served, folder, follower, lines } = await followed(carrier);
    const open = await served.pair({ trust: former.cert + next.cert });
    expect(await carries(open)).toBe(true);
    writePair(folder, next);
    await settle(follower);
    expect(await carries(open)).toBe(true);
    expect(await carries(await served.pair({ trust: next.cert }))).toBe(true);
    expect(await carries(await served.pair({ trust: former.cert + next.cert }))).toBe(true);
    await expect(served.dial({ trust: former.cert })).rejects.toMatchObject({ reason: 'wrong-certificate' });
    expect(lines).toEqual([expect.stringMatching(`${fingerprintOf(next)}.*A client that pins`)]);
  },
);

const [foreign, expired] = [await makeCertificate(['elsewhere.test']), await makeCertificate(['127.0.0.1'], -0.5)];
const damaged = former.cert.replace(/\n.{64}\n/u, '\n');

test.each<[string, Certificate]>([
  ['tls.key: does not hold the private key', { ...next, key: former.key }],
  ['tls.key: does not hold the private key', { ...former, key: next.key }],
  ['tls.key: does not hold the private key', { ...next, key: next.key.slice(0, 120) }],
  ['tls.key: does not hold the private key', { ...next, key: '' }],
  ['tls.crt: holds no certificate', { ...next, cert: '' }],
  ['tls.crt: holds no certificate', { ...next, cert: next.cert.slice(0, 200) }],
  ['tls.crt: holds no certificate', { cert: next.key, key: next.cert }],
  ['tls.crt: is cut off', { ...next, cert: next.cert + former.cert.slice(0, 200) }],
  ['tls.crt: is cut off', { ...next, cert: next.cert + former.cert.slice(0, 12) }],
  ['tls.crt: its certificate number 2 is damaged', { ...next, cert: next.cert + damaged }],
  ['tls.crt: expired on', expired],
  ['tls.crt: is not valid for 127.0.0.1', foreign],
])('says once that %s (%#), and serves the former pair until a sound one comes', async (words, pair) => {
  const { served, folder, follower, lines } = await followed('h2');
  writePair(folder, pair);
  await settle(follower);
  await settle(follower);
  expect(lines).toEqual([expect.stringContaining(words)]);
  expect(follower.problem).toContain(words);
  expect(await shownAt(served.port)).toBe(fingerprintOf(former));

  writePair(folder, next);
  await settle(follower);
  expect([follower.problem, await shownAt(served.port)]).toEqual([null, fingerprintOf(next)]);
  for (const { key } of [former, next, foreign, expired]) expect(lines.join()).not.toContain(key.split('\n')[1]);
});

test('says nothing of the moment between the two files, or of files that are written again unchanged', async () => {
  const { folder, follower, lines } = await followed('h2');
  writePair(folder, former);
  await settle(follower);
  rmSync(join(folder, 'tls.key'));
  await follower.poll();
  writePair(folder, { ...next, key: former.key });
  await follower.poll();
  expect(lines).toEqual([]);
});

test('takes a certificate when its time has come', async () => {
  const { folder, follower } = await followed('h2');
  const clock = vi.spyOn(Date, 'now').mockReturnValue(Date.parse(new X509Certificate(next.cert).validFrom) - 1);
  onTestFinished(() => clock.mockRestore());
  writePair(folder, next);
  await settle(follower);
  expect(follower.problem).toContain('is not valid before');
  clock.mockRestore();
  await settle(follower);
  expect(follower.present.cert).toBe(next.cert);
});

test('names a host that the new certificate has lost', async () => {
  const { folder, follower, lines } = await followed('h2');
  for (const hosts of [['127.0.0.1', 'a.test', 'b.example.test'], ['*.example.test']]) {
    writePair(folder, await makeCertificate(hosts));
    await settle(follower);
  }
  expect(lines[1]).toMatch(/^New connections .* It is not valid for 127.0.0.1 or a.test, as/u);
});

test('follows a secret of Kubernetes, which turns the link of a folder', async () => {
  skipWithout('shell');
  const folder = temporaryFolder();
  const publish = (version: string, pair: Certificate) => {
    mkdirSync(join(folder, version));
    writePair(join(folder, version), pair);
    symlinkSync(version, join(folder, '..data_tmp'));
    renameSync(join(folder, '..data_tmp'), join(folder, '..data'));
  };
  publish('..1', former);
  for (const name of ['tls.crt', 'tls.key']) symlinkSync(join('..data', name), join(folder, name));
  const { served, follower } = await followed('websocket', folder);
  publish('..2', next);
  await settle(follower);
  expect(await shownAt(served.port)).toBe(fingerprintOf(next));
});

test('a client trusts a certificate that is appended to its file, and ignores half of one', async () => {
  const [before, after] = [await serve('h2'), await serve('h2', { certificate: next })];
  const routes = [before, after].map(({ address }) => ({ name: address, address, shaping: 'none', looksLike: 'node' }));
  const file = join(temporaryFolder(), 'certificate.pem');
  // As an earlier release wrote it, without a final line break.
  const written = former.cert.trim();
  writeFileSync(file, written);
  const lines: string[] = [];
  const source = await readTrust(file);
  const settings = { routes, profile: '1.1', ticketPlaces: usualTicketPlaces, whenRefused: '' };
  const dialer = new Dialer(settings, source.initial, () => {});
  const follower = followTrust(source, dialer, (line) => lines.push(line));
  const opens = async ({ address }: { address: string }) => {
    const pipe = await dialer.dial(address, validTicket(), new AbortController().signal);
    return typeof pipe === 'object' && pipe.destroy().destroyed;
  };

  writeFileSync(file, written + next.cert.slice(0, 200));
  await settle(follower);
  expect([await opens(before), await opens(after)]).toEqual([true, false]);
  writeFileSync(file, written + next.cert);
  await settle(follower);
  expect([await opens(before), await opens(after)]).toEqual([true, true]);
  expect(lines).toEqual([expect.stringContaining('is cut off'), expect.stringContaining('New links trust')]);
});

test('a route that looks like a browser goes on with the former certificates, and says so', async () => {
  const { address } = await serve('h2');
  const routes = [{ name: 'web', address, shaping: 'none', looksLike: 'chrome' }];
  const lines: string[] = [];
  const settings = { routes, profile: '1.1', ticketPlaces: usualTicketPlaces, whenRefused: '' };
  const dialer = new Dialer(settings, former.cert, (line) => lines.push(line));
  dialer.changeTrust(next.cert);
  const pipe = await dialer.dial(address, validTicket(), new AbortController().signal);
  expect(lines).toEqual([expect.stringContaining('until the client restarts')]);
  expect(typeof pipe === 'object' && pipe.destroy().destroyed).toBe(true);
});
