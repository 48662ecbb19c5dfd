/** Programs of other makers that tests hold Orrery against; .ci/install installs them. */
import { spawn, spawnSync, type SpawnSyncOptions } from 'node:child_process';
import { existsSync } from 'node:fs';
import { connect } from 'node:net';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { onTestFinished, type TestContext } from 'vitest';

/** The path of a program; skips the test where there is none. */
export function programOrSkip({ skip }: Pick<TestContext, 'skip'>, name: string): string {
  const path = (process.env['PATH'] ?? '')
    .split(delimiter)
    .map((folder) => join(folder, name))
    .find((one) => existsSync(one));
  return path ?? skip(`${name} is not on the path`);
}

/** What a program prints; throws with its complaint where it fails. */
export function outputOf(program: string, words: readonly string[], options: SpawnSyncOptions = {}): string {
  const { status, stdout, stderr } = spawnSync(program, words, {
    maxBuffer: 64 * 1_024 * 1_024,
    ...options,
    encoding: 'utf8',
  });
  if (status !== 0) throw new Error(`${program} ${words.join(' ')} ended with code ${status}: ${stderr}`);
  return stdout;
}

/**
 * Runs a server with an empty environment until the end of the test. Resolves when it is ready, with a function that
 * gives its log.
 */
export async function startServer(
  program: string,
  words: string[],
  isReady: () => Promise<boolean> | boolean,
): Promise<() => string> {
  const child = spawn(program, words, { env: {}, stdio: ['ignore', 'pipe', 'pipe'] });
  const ended = new Promise((resolve) => child.once('close', resolve));
  let log = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => (log += text));
  }
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await ended;
  });
  while (!(await isReady())) {
    if (child.exitCode !== null) throw new Error(`${program} ended with code ${child.exitCode}: ${log.slice(-2_000)}`);
    await sleep(250);
  }
  return () => log;
}

export const isOpen = (port: number): Promise<boolean> =>
  new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1')
      .once('error', () => resolve(false))
      .once('connect', () => {
        socket.destroy();
        resolve(true);
      });
  });

/**
 * Makes NAME.crt and NAME.key in a folder with OpenSSL: signed by the certificate `signer` of that folder, or else by
 * itself.
 */
export function makeCertificate(
  folder: string,
  name: string,
  about: { subject: string; names?: string; signer?: string },
): void {
  const { subject, names, signer } = about;
  outputOf(
    'openssl',
    [
      'req',
      '-x509',
      '-newkey',
      'ec',
      '-pkeyopt',
      'ec_paramgen_curve:P-256',
      '-nodes',
      '-days',
      '2',
      '-subj',
      `/CN=${subject}`,
      '-keyout',
      `${name}.key`,
      '-out',
      `${name}.crt`,
      ...(names === undefined ? [] : ['-addext', `subjectAltName=${names}`]),
      ...(signer === undefined
        ? []
        : ['-CA', `${signer}.crt`, '-CAkey', `${signer}.key`, '-addext', 'basicConstraints=CA:FALSE']),
    ],
    { cwd: folder },
  );
}
