/**
 * A private Tor network on loopback: one directory authority, relays, and a client that also hosts an onion service.
 *
 * It knows no public authority or fallback directory and has no exit, so nothing leaves the machine. A single authority
 * needs no timely votes from others, which a busy machine could not promise.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { onTestFinished } from 'vitest';
import { freePort } from '../ports.ts';
import { temporaryFolder } from '../temporary-folder.ts';

export const hasTor = (): boolean =>
  ['tor', 'tor-gencert'].every((program) => spawnSync(program, ['--version']).error === undefined);

const relays = 4;

const common = [
  'TestingTorNetwork 1',
  'UseDefaultFallbackDirs 0',
  'ClientUseIPv6 0',
  'Log notice stdout',
  'NumCPUs 1',
  'AvoidDiskWrites 1',
  'PathsNeededToBuildCircuits 0.67',
  'VanguardsLiteEnabled 0',
  'UseEntryGuards 0',
  'LearnCircuitBuildTimeout 0',
  `__OwningControllerProcess ${process.pid}`,
];
const relay = [
  'SocksPort 0',
  'Address 127.0.0.1',
  'AddressDisableIPv6 1',
  'AssumeReachable 1',
  'ExitRelay 0',
  'ServerDNSDetectHijacking 0',
  'ContactInfo none',
];
const authority = [
  'AuthoritativeDirectory 1',
  'V3AuthoritativeDirectory 1',
  'TestingDirAuthVoteGuard *',
  'TestingDirAuthVoteHSDir *',
  'TestingV3AuthInitialVotingInterval 10',
  'TestingV3AuthInitialVoteDelay 2',
  'TestingV3AuthInitialDistDelay 2',
  'V3AuthVotingInterval 20',
  'V3AuthVoteDelay 4',
  'V3AuthDistDelay 4',
];

export class PrivateTor {
  readonly #folder = temporaryFolder();
  readonly #processes: ChildProcess[] = [];
  readonly log: string[] = [];
  url = '';
  onion = '';

  /**
   * `ports` maps the ports of the onion service to ports of loopback. The service is reachable some time after the
   * start.
   */
  async start(ports: Readonly<Record<number, number>>, signal: AbortSignal): Promise<void> {
    onTestFinished(() => this.stop());
    const trusted = await this.#startAuthority(signal);
    await Promise.all(
      Array.from({ length: relays }, (_, index) =>
        this.#run(`relay${index}`, [trusted, ...relay, 'ORPort 127.0.0.1:auto'], /Bootstrapped 100/u, signal),
      ),
    );
    const service = join(this.#folder, 'service');
    const served = Object.entries(ports).map(([outer, inner]) => `HiddenServicePort ${outer} 127.0.0.1:${inner}`);
    await this.#run(
      'client',
      [trusted, 'SocksPort 127.0.0.1:auto', `HiddenServiceDir ${service}`, ...served],
      /Bootstrapped 100/u,
      signal,
    );
    this.url = `socks5://127.0.0.1:${/Socks listener listening on port (\d+)/u.exec(this.log.join())![1]}`;
    this.onion = readFileSync(join(service, 'hostname'), 'utf8').trim();
  }

  /** Returns the line by which the others trust it. */
  async #startAuthority(signal: AbortSignal): Promise<string> {
    const keys = join(this.#folder, 'authority', 'keys');
    mkdirSync(keys, { recursive: true, mode: 0o700 });
    execFileSync('tor-gencert', ['--create-identity-key', '--passphrase-fd', '0'], { cwd: keys, input: 'test\n' });
    const identity = /^fingerprint (\w+)/mu.exec(readFileSync(join(keys, 'authority_certificate'), 'utf8'))![1];
    const [onionPort, directoryPort] = await Promise.all([freePort(), freePort()]);
    const own = [...relay, `ORPort 127.0.0.1:${onionPort}`, `DirPort 127.0.0.1:${directoryPort}`];
    const place = `DirAuthority authority orport=${onionPort} no-v2 v3ident=${identity} 127.0.0.1:${directoryPort}`;
    execFileSync('tor', [
      ...this.#configure('authority', [`${place} ${'F'.repeat(40)}`, ...own]),
      '--list-fingerprint',
    ]);
    const trusted = `${place} ${
      readFileSync(join(keys, '..', 'fingerprint'), 'utf8')
        .trim()
        .split(' ')[1]
    }`;
    await this.#run('authority', [trusted, ...own, ...authority], /Bootstrapped 0/u, signal);
    return trusted;
  }

  /** Returns the arguments with which tor reads these lines and none of the system's. */
  #configure(name: string, lines: readonly string[]): string[] {
    const [defaults, file] = [join(this.#folder, `${name}.defaults`), join(this.#folder, `${name}.torrc`)];
    writeFileSync(defaults, '');
    writeFileSync(
      file,
      [`Nickname ${name}`, `DataDirectory ${join(this.#folder, name)}`, ...common, ...lines, ''].join('\n'),
    );
    return ['--defaults-torrc', defaults, '-f', file];
  }

  #run(name: string, lines: readonly string[], ready: RegExp, signal: AbortSignal): Promise<void> {
    const child = spawn('tor', this.#configure(name, lines), {
      stdio: ['ignore', 'pipe', 'ignore'],
      signal,
      killSignal: 'SIGKILL',
    });
    this.#processes.push(child);
    return new Promise((resolve, reject) => {
      child.on('error', reject).on('close', () => reject(new Error(`tor (${name}) has ended`)));
      createInterface(child.stdout).on('line', (line) => {
        this.log.push(`${name}: ${line}`);
        if (ready.test(line)) resolve();
      });
    });
  }

  async stop(): Promise<void> {
    await Promise.all(
      this.#processes
        .splice(0)
        .filter((child) => child.kill('SIGKILL'))
        .map((child) => once(child, 'exit')),
    );
  }
}
