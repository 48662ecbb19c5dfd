/** Joins TCP connections to flows of the actor. Each direction waits for its receiver, and ends by itself. */
import type { Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Value, ValueMap } from '../../kernel/codec.ts';
import { limits } from '../../kernel/limits.ts';
import { writeBytesMax, type FlowRead, type tunnelInputs } from '../../protocols/tunnels/tunnel/operations.ts';

/** The actor has declined an operation. The message is its reason. */
export class Declined extends Error {
  override readonly name = 'Declined';
}

/** Rejects with `Declined`. */
export type Operate = <Result extends Value = null>(
  name: keyof typeof tunnelInputs,
  input?: ValueMap,
) => Promise<Result>;

/** A connection may have a read, a write and a reset under way. The rest is for accepting, status and battery. */
const connectionsMax = Math.floor((limits.operationsPerNodeMax - 64) / 3);

/** How long an end that stops waits for the other to acknowledge its last records. */
const farewellMs = 1_000;

/** The TCP connections of one end. */
export class Connections {
  readonly #operate: Operate;
  readonly #refused: (reason: string) => void;
  readonly #open = new Map<Socket, Promise<void>>();
  #isClosed = false;

  constructor(operate: Operate, refused: (reason: string) => void) {
    this.#operate = operate;
    this.#refused = refused;
  }

  /** Opens a flow for a connection. Only a client calls this. */
  open(socket: Socket): void {
    if (!this.#hasRoom()) return abort(socket.on('error', () => {}));
    const refuse = ({ message }: Error): void => {
      this.#refused(message);
      abort(socket);
    };
    this.#keep(
      socket,
      this.#operate<{ flow: string }>('tunnel-open').then(({ flow }) => forward(socket, flow, this.#operate), refuse),
    );
  }

  /** Makes a connection for a flow. Only a server calls this. */
  accept(flow: string, connect: () => Socket): void {
    if (!this.#hasRoom()) return void reset(flow, this.#operate);
    const socket = connect();
    this.#keep(socket, forward(socket, flow, this.#operate));
  }

  #hasRoom(): boolean {
    if (this.#open.size >= connectionsMax) this.#refused('tooManyConnections');
    return this.#open.size < connectionsMax && !this.#isClosed;
  }

  #keep(socket: Socket, done: Promise<void>): void {
    socket.on('error', () => {}); // `forward` sees the close that follows.
    this.#open.set(
      socket,
      done.finally(() => this.#open.delete(socket)),
    );
  }

  /** Resets every connection at both ends. */
  async close(unacknowledgedBytes: () => Promise<number>): Promise<void> {
    this.#isClosed = true;
    for (const socket of this.#open.keys()) abort(socket);
    await Promise.all(this.#open.values());
    const until = performance.now() + farewellMs;
    while (performance.now() < until && (await unacknowledgedBytes().catch(() => 0)) > 0) await sleep(10);
  }
}

/** The flow may be gone already. */
const reset = (flow: string, operate: Operate): Promise<null> => operate('tunnel-reset', { flow }).catch(() => null);

/** Closes with a TCP reset, so that the other end cannot take what it has received for the whole. */
function abort(socket: Socket): void {
  // libuv refuses a reset during a shutdown.
  if (socket.destroyed || socket.connecting || (socket.writableEnded && !socket.writableFinished)) socket.destroy();
  else socket.resetAndDestroy();
}

/**
 * Resolves when both directions have ended, or when a failure on one side has reset the other. The socket must allow
 * half-close.
 */
async function forward(socket: Socket, flow: string, operate: Operate): Promise<void> {
  const broken = new Promise<never>((_, reject) => {
    const check = (): void =>
      void ((socket.readableEnded && socket.writableFinished) || reject(new Declined('flowReset')));
    if (socket.destroyed) check();
    else socket.once('close', check);
  });
  try {
    await Promise.race([broken, Promise.all([toFlow(socket, flow, operate), toSocket(socket, flow, operate)])]);
  } catch {
    abort(socket);
    await reset(flow, operate);
  }
}

async function toFlow(socket: Socket, flow: string, operate: Operate): Promise<void> {
  for await (const chunk of socket.iterator({ destroyOnReturn: false }) as AsyncIterable<Uint8Array>) {
    for (let at = 0; at < chunk.length; at += writeBytesMax) {
      const content = chunk.subarray(at, at + writeBytesMax);
      await operate('tunnel-write', { flow, content, bytes: content.length });
    }
  }
  await operate('tunnel-end', { flow });
}

async function toSocket(socket: Socket, flow: string, operate: Operate): Promise<void> {
  for (;;) {
    const { contents, ended } = await operate<FlowRead>('tunnel-read', { flow });
    if (contents.length > 0) await new Promise((written) => socket.write(Buffer.concat(contents), written));
    if (ended) return new Promise((finished) => void socket.end(finished));
  }
}
