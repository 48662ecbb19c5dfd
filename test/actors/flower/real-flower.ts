/** Flower's own SuperLink and SuperNodes on loopback, each with its SuperExec. They install and report nothing. */
import { execFileSync, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished, vi } from 'vitest';
import { patiently } from '../../support/patience.ts';
import { skipWithout } from '../../support/platform.ts';
import { freePort } from '../../support/ports.ts';
import { python } from '../../support/python.ts';

export interface Federation {
  /** How many SuperNodes are online at first. It is also their `num-partitions`. */
  readonly nodes: number;
  /** Costly modules, to be imported once instead of for each message. */
  readonly imports?: readonly string[];
  /** SuperNodes authenticate over TLS, and so keep their ids when they restart. Needs openssl and ssh-keygen. */
  readonly hasKeys?: boolean;
}

type Config = Readonly<Record<string, string | number | boolean>>;

export type Signal = 'SIGKILL' | 'SIGTERM' | 'SIGSTOP' | 'SIGCONT';

const host = '127.0.0.1';

interface Launcher {
  readonly child: ChildProcessWithoutNullStreams;
  /** It holds the folders of all federations. */
  readonly home: string;
  /** Every program holds the launcher's output, which therefore closes only when none is left. */
  readonly closed: Promise<unknown>;
}

/** The federations of a file follow each other, and share the Python that has imported Flower. */
let launcher: Launcher | undefined;

function startLauncher(): Launcher {
  const home = mkdtempSync(join(tmpdir(), 'orrery-flower-'));
  const env = {
    PATH: process.env['PATH'],
    PYTHONPATH: process.env['PYTHONPATH'],
    HOME: home,
    OMP_NUM_THREADS: '1',
    FLWR_TELEMETRY_ENABLED: '0',
    FLWR_DISABLE_UPDATE_CHECK: '1',
    FLWR_DISABLE_RUNTIME_DEPENDENCY_INSTALLATION: '1',
  };
  // Detached, so that it outlives a killed test for long enough to end its programs. It also outlives the
  // working folder of the first test, and PyTorch cannot be imported in a folder that is gone.
  const child = spawn(python, ['-u', join(import.meta.dirname, 'launcher.py')], { cwd: home, env, detached: true });
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').resume();
  return { child, home, closed: once(child, 'close') };
}

/** For the `afterAll` of each file that starts a federation or real scripts. */
export async function stopRealFlower(): Promise<void> {
  if (launcher === undefined) return;
  const { child, home, closed } = launcher;
  launcher = undefined;
  child.stdin.end();
  await closed;
  rmSync(home, { recursive: true });
}

/** Programs that the launcher starts. They end with the test. */
export class LaunchedPrograms {
  /** What all programs have printed. */
  log = '';
  readonly #folder: string;
  readonly #launcher: ChildProcessWithoutNullStreams;

  /** See `Federation` for `imports`. */
  constructor(imports: readonly string[]) {
    skipWithout('linux');
    const { child, home } = (launcher ??= startLauncher());
    this.#folder = mkdtempSync(join(home, 'federation-'));
    this.#launcher = child;
    const note = (text: string): void => void (this.log += text);
    for (const stream of [child.stdout, child.stderr]) stream.on('data', note);
    this.#order({ imports });

    onTestFinished(async ({ task }) => {
      if (task.result?.state === 'fail') process.stderr.write(this.log);
      const from = this.log.length;
      this.#order({ end: true });
      // Both streams say so, and then neither has output left for the log of the next federation.
      const hasEnded = (): boolean => this.log.slice(from).split('All programs have ended.').length > 2;
      await vi.waitUntil(() => hasEnded() || child.exitCode !== null, patiently);
      for (const stream of [child.stdout, child.stderr]) stream.off('data', note);
    });
  }

  /** Waits until the log matches, from the character `from` on. */
  printed(pattern: RegExp, from = 0): Promise<RegExpExecArray> {
    return vi.waitUntil(() => {
      const hasEnded = this.#launcher.exitCode !== null || /flower-super(link|exec) exited/u.test(this.log);
      if (hasEnded) throw new Error(`Flower ended before it printed ${pattern}`);
      return pattern.exec(this.log.slice(from));
    }, patiently);
  }

  /** Starts one of Flower's programs, or a script, in the folder of this name. */
  protected launch(name: string, command: readonly string[]): void {
    this.#order({ command, folder: this.folderOf(name) });
  }

  /** Signals all programs in the folder of this name. */
  protected signal(name: string, signal: Signal): void {
    this.#order({ signal, folder: this.folderOf(name) });
  }

  protected folderOf(name: string): string {
    const folder = join(this.#folder, name);
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  #order(order: object): void {
    this.#launcher.stdin.write(`${JSON.stringify(order)}\n`);
  }
}

export class RealFlower extends LaunchedPrograms {
  readonly #certificate: string;
  readonly #federation: Federation;
  readonly #port: number;

  /** Starts a federation, which ends with the test. */
  static async start(federation: Federation): Promise<RealFlower> {
    const flower = new RealFlower(federation, await freePort());
    await flower.#startLink();
    for (let index = 0; index < federation.nodes; index++) await flower.startNode(index);
    return flower;
  }

  private constructor(federation: Federation, port: number) {
    super(federation.imports ?? []);
    this.#federation = federation;
    this.#port = port;
    this.#certificate = join(this.folderOf('tls'), 'link.pem');
  }

  /** Starts or restarts the SuperNode with this `partition-id`, and tells whether the SuperLink has admitted it. */
  async startNode(index: number): Promise<boolean> {
    const name = `node-${index}`;
    const port = await freePort();
    const identity = this.#federation.hasKeys ? [`--auth-supernode-private-key=${await this.#register(name)}`] : [];
    const config = `--node-config=partition-id=${index} num-partitions=${this.#federation.nodes}`;
    const link = [`--superlink=${host}:${this.#port}`, this.#trust(), ...identity];

    this.launch(name, ['flower-supernode', ...listeningAt(port), ...link, config]);
    const [, id] = await this.printed(/SuperNode ID: (\d+)|flower-supernode exited/u, this.log.length);
    if (id === undefined) return false;

    this.launch(name, ['flower-superexec', `--runtime-api-address=${host}:${port}`, '--insecure']);
    return true;
  }

  /** Kills, shuts down, pauses or resumes a SuperNode with its ClientApp. */
  signalNode(index: number, signal: Signal): void {
    this.signal(`node-${index}`, signal);
  }

  /** Submits a project by `flwr run`. */
  async submit(project: string, config: Config): Promise<void> {
    const flags = Object.entries(config).map(([key, value]) => `--run-config=${key}=${JSON.stringify(value)}`);
    await this.#flwr('run', project, ...flags);
  }

  /** Submits a project, and gives the exit code of its ServerApp. */
  async run(project: string, config: Config = {}): Promise<number> {
    const from = this.log.length;
    await this.submit(project, config);
    return Number((await this.printed(/flwr-serverapp exited with (-?\d+)/u, from))[1]);
  }

  /** Reads a file that the ServerApp has written. */
  read(path: string): string {
    return readFileSync(join(this.folderOf('link'), path), 'utf8');
  }

  async #startLink(): Promise<void> {
    const { hasKeys } = this.#federation;
    const address = `${host}:${this.#port}`;
    const trust = hasKeys ? `root-certificates = "${this.#certificate}"` : 'insecure = true';
    const connection = `[superlink]\ndefault = "test"\n[superlink.test]\naddress = "${address}"\n${trust}\n`;
    writeFileSync(join(this.folderOf('user'), 'config.toml'), connection);

    const security = hasKeys ? ['--enable-supernode-auth', ...this.#makeCertificate()] : ['--insecure'];
    this.launch('link', ['flower-superlink', ...listeningAt(this.#port), ...security]);
    await this.printed(/Uvicorn running/u);
    this.launch('link', ['flower-superexec', `--runtime-api-address=${address}`, this.#trust()]);
  }

  /** Gives the SuperLink's flags for the certificate. */
  #makeCertificate(): string[] {
    const key = join(this.folderOf('tls'), 'link.key');
    const request = `req -x509 -nodes -newkey rsa:2048 -subj /CN=link -addext subjectAltName=IP:${host}`;
    execFileSync('openssl', [...request.split(' '), '-keyout', key, '-out', this.#certificate], { stdio: 'pipe' });
    return [`--ssl-keyfile=${key}`, `--ssl-certfile=${this.#certificate}`, `--ssl-ca-certfile=${this.#certificate}`];
  }

  /** Makes and registers a node's key at its first start, and gives the key's path. */
  async #register(name: string): Promise<string> {
    const key = join(this.folderOf(name), 'key');
    if (existsSync(key)) return key;

    execFileSync('ssh-keygen', ['-q', '-t', 'ecdsa', '-b', '384', '-N', '', '-f', key]);
    await this.#flwr('supernode', 'register', `${key}.pub`);
    return key;
  }

  async #flwr(...words: readonly string[]): Promise<void> {
    this.launch('user', ['flwr', ...words]);
    const [, code] = await this.printed(/flwr exited with (-?\d+)/u, this.log.length);
    if (code !== '0') throw new Error(`flwr ${words.join(' ')} failed`);
  }

  #trust(): string {
    return this.#federation.hasKeys ? `--root-certificates=${this.#certificate}` : '--insecure';
  }
}

function listeningAt(port: number): string[] {
  return [`--host=${host}`, `--port=${port}`, '--isolation=process'];
}
