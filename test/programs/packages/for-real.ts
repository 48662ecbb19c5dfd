/**
 * Runs the programs of a bug as real processes on loopback, without Orrery. A relay between them makes the fault.
 *
 * node test/programs/packages/for-real.ts BUG [twin]
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';

export interface Bug {
  /** The folder of its programs, in bugs/. */
  readonly folder: string;
  readonly fault: 'reboot' | 'reset' | 'none';
  /** A part of the error with which a program ends. */
  readonly error: string;
  readonly env?: Readonly<Record<string, string>>;
  /** A third program, which reaches the server without the relay. */
  readonly bystander?: string;
  /** How long the relay holds what the server sends. */
  readonly delayMs?: number;
  /** The role that the twin changes. */
  readonly mended: 'server' | 'client';
}

const gossipsub = { folder: 'gossipsub', fault: 'reboot', error: 'none of its messages', mended: 'server' } as const;

/** By the names of their scenarios. */
export const bugs: Readonly<Record<string, Bug>> = {
  'gossipsub-reboot': { ...gossipsub, env: { BUG: 'reboot' } },
  'gossipsub-closed-stream': { ...gossipsub, env: { BUG: 'closed-stream' } },
  'socket-io-lost-ack': { folder: 'socket-io', fault: 'reset', error: 'neither answered nor', mended: 'client' },
  'undici-paused-parser': { folder: 'undici', fault: 'none', error: '(!this.paused)', mended: 'client' },
  'y-websocket-presence': { folder: 'y-websocket', fault: 'reset', error: 'shown as absent', mended: 'client' },
  'aedes-twice': {
    folder: 'aedes',
    fault: 'reset',
    error: 'delivered twice',
    mended: 'server',
    bystander: 'publisher',
    delayMs: 150,
  },
};

const loopback = '127.0.0.1';

/** Emits the observations of its programs by their kinds, and `failed` with the errors of one that ends so. */
class Programs extends EventEmitter {
  readonly #started: ChildProcess[] = [];

  start(file: string, env: Readonly<Record<string, string>>): ChildProcess {
    const child = spawn(process.execPath, [join(import.meta.dirname, 'bugs', file)], { env });
    this.#started.push(child);
    createInterface(child.stdout).on('line', (line) => {
      const observation = JSON.parse(line) as { kind: string };
      this.emit(observation.kind, observation);
    });
    const errors = text(child.stderr);
    child.on('close', async (code) => code !== 0 && !child.killed && this.emit('failed', await errors));
    return child;
  }

  end(): void {
    for (const child of this.#started) child.kill('SIGKILL');
  }
}

interface Relayed {
  readonly toClient: Socket;
  readonly toServer: Socket;
}

function relayed(toClient: Socket, port: number, delayMs: number | undefined): Relayed {
  const toServer = connect(port, loopback);
  for (const socket of [toClient, toServer]) socket.on('error', () => socket.destroy());
  toClient.pipe(toServer);
  if (delayMs === undefined) toServer.pipe(toClient);
  else toServer.on('data', (bytes) => setTimeout(() => toClient.write(bytes), delayMs));
  return { toClient, toServer };
}

/** The server is not told. Its connection is reset when it is next used after the client's first ping. */
async function reboot({ toServer, toClient }: Relayed, programs: Programs, restart: () => void): Promise<void> {
  toClient.unpipe();
  toServer.unpipe().resume();
  restart();
  await once(programs, 'pinged');
  toServer.once('data', () => toServer.resetAndDestroy());
}

/** Gives `recovered`, or what a failed program has printed. */
export async function runForReal(
  { folder, fault, env, mended, bystander, delayMs }: Bug,
  isTwin: boolean,
  signal?: AbortSignal,
): Promise<string> {
  const programs = new Programs();
  const connections: Relayed[] = [];
  const relay = createServer().listen(0, loopback);
  const start = (role: string, words: Record<string, string>): ChildProcess =>
    programs.start(`${folder}/${role}.mjs`, { ...env, ...words, ...(isTwin && role === mended && { TWIN: 'yes' }) });
  const startClient = (): ChildProcess =>
    start('client', { SERVER: loopback, PORT: String((relay.address() as AddressInfo).port) });

  let hasStruck = fault === 'none';

  function strike(client: ChildProcess): void {
    hasStruck = true;
    const connection = connections.at(-1)!;
    if (fault === 'reset') for (const socket of Object.values(connection) as Socket[]) socket.resetAndDestroy();
    if (fault === 'reboot') void reboot(connection, programs, () => client.kill('SIGKILL') && startClient());
  }

  programs.once('listening', ({ port }: { port: number }) => {
    relay.on('connection', (socket) => connections.push(relayed(socket, port, delayMs)));
    if (bystander !== undefined) start(bystander, { SERVER: loopback, PORT: String(port) });
    const client = startClient();
    programs.once('ready', () => strike(client));
  });
  start('server', { ADDRESS: loopback, PORT: '0' });
  const outcome = await new Promise<string>((resolve) => {
    signal?.addEventListener('abort', () => resolve('aborted'), { once: true });
    programs.once('failed', (errors: string) => resolve(hasStruck ? errors : 'a program failed before the fault'));
    programs.once('recovered', () => resolve('recovered'));
  });
  programs.end();
  relay.close();
  for (const { toClient, toServer } of connections) for (const socket of [toClient, toServer]) socket.destroy();
  return outcome;
}

if (import.meta.main) {
  const [name = '', twin] = process.argv.slice(2);
  const bug = bugs[name];
  const usage = `expected one of ${Object.keys(bugs).join(', ')}`;
  const outcome = bug === undefined ? usage : await runForReal(bug, twin === 'twin');
  process.stdout.write(`${outcome}\n`);
  process.exitCode = outcome === 'recovered' ? 0 : 1;
}
