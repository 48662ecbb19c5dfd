/**
 * A PostgreSQL of a test's own: made in a temporary folder, on a free port of this machine, without
 * fsync, and gone when the test is over.
 *
 * Programs are looked for in ORRERY_TEST_POSTGRES, where Debian puts them, and on the path. PostgreSQL refuses to
 * run as root, so that root runs it as the user postgres or nobody.
 */
import { execFileSync, spawn, spawnSync, type ChildProcess } from 'node:child_process';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Client } from 'pg';
import { freePort } from './ports.ts';

/** Where Debian and its kin put each version's programs. */
const debianFolder = '/usr/lib/postgresql';

/** The newest folder that has both programs; undefined where PostgreSQL is not installed. */
function programsFolder(): string | undefined {
  const versions = existsSync(debianFolder) ? readdirSync(debianFolder).sort((a, b) => Number(b) - Number(a)) : [];
  const folders = [
    ...(process.env['ORRERY_TEST_POSTGRES']?.split(delimiter) ?? []),
    ...versions.map((version) => join(debianFolder, version, 'bin')),
    ...(process.env['PATH'] ?? '').split(delimiter),
  ];
  return folders.find((folder) => existsSync(join(folder, 'initdb')) && existsSync(join(folder, 'postgres')));
}

interface SystemUser {
  readonly uid: number;
  readonly gid: number;
}

/** The user that runs it where this process is root; undefined where this process may run it itself. */
function serverUser(): SystemUser | undefined | 'none' {
  if (process.getuid?.() !== 0) return undefined;
  for (const name of ['postgres', 'nobody']) {
    const [uid, gid] = ['-u', '-g'].map((flag) => spawnSync('id', [flag, name], { encoding: 'utf8' }).stdout.trim());
    if (/^\d+$/u.test(uid ?? '') && /^\d+$/u.test(gid ?? '')) return { uid: Number(uid), gid: Number(gid) };
  }
  return 'none';
}

const programs = programsFolder();
const user = serverUser();

/** Why tests with PostgreSQL are skipped here; undefined where they can run. */
export const postgresMissing: string | undefined =
  programs === undefined
    ? 'PostgreSQL is not installed (no initdb and postgres on the path)'
    : user === 'none'
      ? 'PostgreSQL refuses root, and there is no user postgres or nobody'
      : undefined;

/** Whether tests can start the major version that Orrery simulates. */
export const hasPostgres18 = (): boolean =>
  postgresMissing === undefined && runPostgresProgram('postgres', ['--version']).includes(') 18.');

/** The output of one of PostgreSQL's programs, such as pg_dump. */
export const runPostgresProgram = (name: string, args: readonly string[]): string =>
  execFileSync(join(programs!, name), args, { encoding: 'utf8' });

/** The password of the one user; tests look for it where it must not be. */
export const postgresPassword = 'open-sesame-4711';

export class PostgresServer {
  readonly #folder: string;
  readonly #port: number;
  #process: ChildProcess | undefined;

  private constructor(folder: string, port: number) {
    this.#folder = folder;
    this.#port = port;
  }

  /** Makes a server and waits until it answers. Who starts one stops it. */
  static async start(): Promise<PostgresServer> {
    const folder = mkdtempSync(join(realpathSync(tmpdir()), 'orrery-postgres-'));
    const server = new PostgresServer(folder, await freePort());
    const data = join(folder, 'data');
    mkdirSync(data);
    for (const owned of [folder, data]) if (typeof user === 'object') chownSync(owned, user.uid, user.gid);
    const flags = ['-D', data, '-U', 'orrery', '-A', 'trust', '-E', 'UTF8', '--locale=C', '--no-sync'];
    const made = spawnSync(join(programs!, 'initdb'), flags, { ...server.#spawnOptions(), encoding: 'utf8' });
    if (made.status !== 0) throw new Error(`initdb ended with code ${made.status}: ${made.stderr}`);
    await server.resume();
    return server;
  }

  /** `postgres://orrery:PASSWORD@127.0.0.1:PORT/DATABASE`; the server trusts any password. */
  url(database = 'postgres'): string {
    return `postgres://orrery:${postgresPassword}@127.0.0.1:${this.#port}/${database}`;
  }

  get shown(): string {
    return `127.0.0.1:${this.#port}/postgres`;
  }

  /** The folder of its Unix socket. */
  get socketFolder(): string {
    return this.#folder;
  }

  /** Starts it again with other files in its data folder, such as pg_hba.conf. They must let `url()` in. */
  async restartWith(files: Readonly<Record<string, string>>): Promise<void> {
    await this.halt();
    for (const [name, text] of Object.entries(files)) {
      const path = join(this.#folder, 'data', name);
      writeFileSync(path, text, { mode: 0o600 });
      if (typeof user === 'object') chownSync(path, user.uid, user.gid);
    }
    await this.resume();
  }

  /** Starts it again after `halt`. */
  async resume(): Promise<void> {
    const settings = [
      'fsync=off',
      'full_page_writes=off',
      'shared_buffers=16MB',
      `unix_socket_directories=${this.#folder}`,
    ];
    const place = ['-D', join(this.#folder, 'data'), '-h', '127.0.0.1', '-p', String(this.#port)];
    const flags = [...place, ...settings.flatMap((one) => ['-c', one])];
    this.#process = spawn(join(programs!, 'postgres'), flags, { ...this.#spawnOptions(), stdio: 'ignore' });
    await this.#answering();
  }

  /** Stops it, and every connection with it: `SIGINT` is its "fast" shutdown. */
  async halt(): Promise<void> {
    const child = this.#process;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return;
    const ended = new Promise((settle) => child.once('exit', settle));
    child.kill('SIGINT');
    await ended;
  }

  /** Stops it and takes its folder away. */
  async stop(): Promise<void> {
    await this.halt();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  #spawnOptions(): { readonly cwd: string; readonly uid?: number; readonly gid?: number } {
    return { cwd: this.#folder, ...(typeof user === 'object' ? user : {}) };
  }

  /** Its port opens before it serves, so only a login shows that it is ready. */
  async #answering(): Promise<void> {
    for (let tries = 0; tries < 6_000; tries += 1) {
      if (await serves(this.url())) return;
      await sleep(50);
    }
    throw new Error('PostgreSQL did not answer within five minutes');
  }
}

async function serves(url: string): Promise<boolean> {
  const client = new Client(url);
  try {
    await client.connect();
    return true;
  } catch {
    return false;
  } finally {
    await client.end();
  }
}
