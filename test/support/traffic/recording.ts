/** Records sessions of ordinary applications and of carriers, each with a server and a tap of its own. */
import { X509Certificate, createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from 'playwright-core';
import { makeCertificate } from '../../../src/apps/tunnels/carriers/certificate.ts';
import type { SeenSession } from '../../../src/apps/tunnels/disguise/features.ts';
import { chromiumPath } from '../../report/chromium.ts';
import { writeSite, type Application, type MessageLog, type Surroundings } from './applications.ts';
import { randomInt } from './random.ts';
import { host, serve, tap, type Path } from './tap.ts';

const certificate = await makeCertificate([host]);

/**
 * Runs `work` with a certificate, and a Chromium that trusts it, finds no host but loopback and speaks HTTPS only
 * `over` one protocol.
 */
export async function withSurroundings<T>(
  over: 'tcp' | 'quic',
  work: (surroundings: Surroundings) => Promise<T>,
): Promise<T> {
  if (chromiumPath === undefined) {
    throw new Error('recording needs Chromium: install it, or name it in ORRERY_CHROMIUM');
  }
  const publicKey = new X509Certificate(certificate.cert).publicKey.export({ type: 'spki', format: 'der' });
  const args = [
    '--no-sandbox',
    '--disable-gpu',
    '--disable-background-networking',
    '--disable-component-update',
    '--disable-sync',
    over === 'quic' ? '--origin-to-force-quic-on=*' : '--disable-quic',
    `--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE ${host}`,
    `--ignore-certificate-errors-spki-list=${createHash('sha256').update(publicKey).digest('base64')}`,
  ];
  const browser = await chromium.launch({ executablePath: chromiumPath, args, timeout: 0 });
  const origin = await serve(
    createServer((_, response) => response.setHeader('content-type', 'text/html').end('<!doctype html>')),
  );
  const site = mkdtempSync(join(tmpdir(), 'orrery-site-'));
  try {
    writeSite(site);
    const page = await (await browser.newContext()).newPage();
    await page.goto(`http://${host}:${origin.port}/`, { timeout: 0 });
    return await work({ certificate, page, site });
  } finally {
    origin.close();
    rmSync(site, { recursive: true });
    await browser.close();
  }
}

const noLog: MessageLog = { opened: () => undefined, message: () => undefined };

/** Rejects if the client fails before the observer has seen enough. */
export async function recordSession(
  surroundings: Surroundings,
  application: Application,
  path: Path,
  log = noLog,
): Promise<SeenSession> {
  const server = await application.serve(surroundings, log);
  const relay = await tap(application.protocol, server.port, path);
  const stop = new AbortController();
  try {
    return await Promise.race([
      relay.seen,
      application.use(surroundings, relay.port, stop.signal).then(() => relay.seen),
    ]);
  } finally {
    stop.abort();
    relay.close();
    // The server reads the packets that are still on their way.
    await sleep(500);
    server.close();
  }
}

/**
 * Starts the jobs in random order, one every `everyMs`, so that the load of the machine says nothing about a session's
 * class.
 */
export async function interleave(jobs: readonly (() => Promise<unknown>)[], everyMs: number): Promise<void> {
  const shuffled = jobs.map((job) => ({ job, rank: randomInt(2 ** 40) })).toSorted((a, b) => a.rank - b.rank);
  await Promise.all(shuffled.map(({ job }, index) => sleep(index * everyMs).then(job)));
}
