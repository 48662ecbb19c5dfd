/** A stream of libuv over a connection of the machine: a TCP or a Unix socket. */
import type { Connection, Socket } from '../machine/connection.ts';
import { errorNumber, ignore } from '../runtime/binding.ts';
import { asyncFrames } from '../runtime/isolate.ts';
import { later, StreamHandle, type Request } from './stream.ts';

/** A write for which the kernel has no room yet, or the shutdown behind it. */
interface Waiting {
  readonly request: Request;
  readonly frame: unknown;
  rest: Uint8Array | undefined;
}

export abstract class SocketHandle extends StreamHandle implements Socket {
  declare onconnection: (status: number, accepted: SocketHandle) => void;
  protected connection: Connection | undefined;
  protected isListening = false;
  readonly #frame = asyncFrames.current();
  readonly #waiting: Waiting[] = [];
  #connecting: Omit<Waiting, 'rest'> | undefined;
  #isReading = false;
  #isReadPosted = false;
  #isReferenced = true;
  #isClosed = false;

  protected abstract stopListening(): void;

  /** A request keeps the process alive even if its handle does not. */
  protected settle(): void {
    const hasRequests = this.#connecting !== undefined || this.#waiting.length > 0;
    const isActive = hasRequests || (this.#isReferenced && (this.isListening || this.#isReading));
    if (isActive) this.runtime.loop.active.add(this);
    else this.runtime.loop.active.delete(this);
  }

  ref(): void {
    this.#isReferenced = true;
    this.settle();
  }

  unref(): void {
    this.#isReferenced = false;
    this.settle();
  }

  hasRef(): boolean {
    return this.#isReferenced;
  }

  open(): never {
    return this.runtime.refuse('sockets that are opened by their file descriptor');
  }

  /** Gives a connection to a new handle of this class, and that to the program. */
  protected accept(connection: Connection, prepare: (accepted: this) => void = ignore): void {
    this.runtime.loop.post(() => {
      if (!this.isListening) return connection.reset();
      const accepted = Reflect.construct(this.constructor, []) as this;
      accepted.connection = connection;
      connection.socket = accepted;
      prepare(accepted);
      this.onconnection(0, accepted);
    }, this.#frame);
  }

  protected awaitConnection(request: Request, connection: Connection | undefined): void {
    this.connection = connection;
    if (connection !== undefined) connection.socket = this;
    this.#connecting = { request, frame: asyncFrames.current() };
    this.settle();
  }

  connected(error?: string): void {
    const { request, frame } = this.#connecting!;
    this.#connecting = undefined;
    this.settle();
    const isOpen = error === undefined;
    // Node takes the callback away when it gives up on one of several addresses.
    this.runtime.loop.post(() => request.oncomplete?.(errorNumber(error), this, request, isOpen, isOpen), frame);
  }

  changed(): void {
    if (this.#waiting.length > 0) this.#writeWaiting(this.connection!);
    this.#postRead();
  }

  #postRead(): void {
    if (this.#isReadPosted || !this.#isReading || this.connection?.isReadable !== true) return;
    this.#isReadPosted = true;
    this.runtime.loop.post(() => this.#read(this.connection!), this.#frame);
  }

  #read(connection: Connection): void {
    this.#isReadPosted = false;
    if (!this.#isReading || !connection.isReadable) return;
    const item = connection.read(this.readBytesMax);
    if (typeof item === 'string') this.readStop();
    this.#postRead();
    this.emit(item);
  }

  readStart(): number {
    if (this.connection === undefined || this.#isClosed) return errorNumber('ENOTCONN');
    this.#isReading = true;
    this.settle();
    this.#postRead();
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    this.settle();
    return 0;
  }

  get writeQueueSize(): number {
    return this.#waiting.reduce((sum, { rest }) => sum + (rest?.length ?? 0), 0);
  }

  send(request: Request, bytes: Uint8Array): string | undefined {
    const { connection } = this;
    if (connection === undefined || this.#isClosed) return 'EBADF';
    if (this.#waiting.length === 0 && bytes.length <= connection.roomBytes) return connection.write(bytes);
    this.#wait(connection, request, bytes);
    return later;
  }

  shutdown(request: Request): number {
    if (this.connection === undefined || this.#isClosed) return errorNumber('ENOTCONN');
    this.#wait(this.connection, request, undefined);
    return 0;
  }

  #wait(connection: Connection, request: Request, rest: Uint8Array | undefined): void {
    this.#waiting.push({ request, frame: asyncFrames.current(), rest });
    this.#writeWaiting(connection);
  }

  #writeWaiting(connection: Connection): void {
    for (let first = this.#waiting[0]; first !== undefined; first = this.#waiting[0]) {
      const { rest } = first;
      const { roomBytes } = connection;
      let error: string | undefined;
      if (rest === undefined) connection.end();
      else {
        error = connection.write(rest.subarray(0, roomBytes));
        first.rest = rest.subarray(roomBytes);
        if (error === undefined && first.rest.length > 0) break;
      }
      this.#complete(this.#waiting.shift()!, error);
    }
    this.settle();
  }

  #complete({ request, frame }: Waiting, error: string | undefined): void {
    this.runtime.loop.post(() => request.oncomplete(errorNumber(error)), frame);
  }

  /** What the kernel has not taken is lost. */
  close(done: () => void = ignore): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    if (this.isListening) this.stopListening();
    this.isListening = false;
    this.connection?.close();
    if (this.#connecting !== undefined) this.connected('ECANCELED');
    const cancelled = this.#waiting.splice(0);
    this.readStop();
    for (const { request } of cancelled) {
      this.runtime.loop.postClose(() => request.oncomplete(errorNumber('ECANCELED')));
    }
    this.runtime.loop.postClose(done);
  }
}
