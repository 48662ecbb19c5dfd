/** The native handle under node:net, over the machine's TCP. */
import type { Connection, ConnectionOwner, Endpoint } from '../machine/tcp.ts';
import { errorNumber, ignore, requestClass } from '../runtime/binding.ts';
import { asyncFrames } from '../runtime/isolate.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

interface Request {
  oncomplete(status: number, ...more: unknown[]): void;
}

interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kBytesWritten: number;
}

class TcpHandle implements ConnectionOwner {
  bytesRead = 0;
  bytesWritten = 0;
  writeQueueSize = 0;
  fd = -1;
  declare onread: (bytes: ArrayBuffer | undefined) => void;
  declare onconnection: (status: number, accepted: TcpHandle) => void;
  readonly #runtime: Runtime;
  readonly #stream: StreamBinding;
  readonly #frame = asyncFrames.current();
  readonly #inbox: (Uint8Array | string)[] = [];
  #local: Endpoint | undefined;
  #connection: Connection | undefined;
  #connecting: Request | undefined;
  #isListening = false;
  #isReading = false;
  #isReferenced = true;

  constructor(runtime: Runtime) {
    this.#runtime = runtime;
    this.#stream = runtime.library.binding<StreamBinding>('stream_wrap');
  }

  #settle(): void {
    const isActive = this.#connecting !== undefined || (this.#isReferenced && (this.#isListening || this.#isReading));
    if (isActive) this.#runtime.loop.active.add(this);
    else this.#runtime.loop.active.delete(this);
  }

  ref(): void {
    this.#isReferenced = true;
    this.#settle();
  }

  unref(): void {
    this.#isReferenced = false;
    this.#settle();
  }

  getAsyncId = (): number => 0;
  setNoDelay = (): number => 0;
  setKeepAlive = (): number => 0;
  bind6 = (): number => errorNumber('EAFNOSUPPORT');
  connect6 = (): number => errorNumber('ENETUNREACH');

  bind(address: string, port: number): number {
    this.#local = { address, port: port || this.#runtime.machine.tcp.freePort() };
    return 0;
  }

  getsockname(out: object): number {
    const local = this.#connection?.local ?? this.#local;
    Object.assign(out, { address: local?.address, family: 'IPv4', port: local?.port });
    return 0;
  }

  getpeername(out: object): number {
    if (this.#connection === undefined) return errorNumber('ENOTCONN');
    Object.assign(out, { ...this.#connection.remote, family: 'IPv4' });
    return 0;
  }

  listen(): number {
    const { machine, loop } = this.#runtime;
    const error = machine.tcp.listen(this.#local!.port, (connection) => {
      const accepted = Reflect.construct(this.constructor, []) as TcpHandle;
      accepted.#connection = connection;
      connection.owner = accepted;
      loop.post(() => this.onconnection(0, accepted), this.#frame);
    });
    this.#isListening = error === undefined;
    this.#settle();
    return errorNumber(error);
  }

  connect(request: Request, address: string, port: number): number {
    const connection = this.#runtime.machine.tcp.connect({ address, port }, this);
    if (typeof connection === 'string') return errorNumber(connection);
    this.#connection = connection;
    this.#connecting = request;
    this.#settle();
    return 0;
  }

  connected(error?: string): void {
    const request = this.#connecting!;
    this.#connecting = undefined;
    this.#settle();
    this.#runtime.loop.post(() => request.oncomplete(errorNumber(error), this, request, true, true), this.#frame);
  }

  received(item: Uint8Array | string): void {
    this.#inbox.push(item);
    this.#runtime.loop.post(() => this.#read(), this.#frame);
  }

  #read(): void {
    while (this.#isReading && this.#inbox.length > 0) {
      const item = this.#inbox.shift()!;
      const isBytes = typeof item !== 'string';
      if (isBytes) this.bytesRead += item.length;
      else this.readStop();
      this.#stream.streamBaseState[this.#stream.kReadBytesOrError] = isBytes ? item.length : errorNumber(item);
      this.onread(isBytes ? this.#runtime.realm.bytesOf(item).buffer : undefined);
    }
  }

  readStart(): number {
    this.#isReading = true;
    this.#settle();
    if (this.#inbox.length > 0) this.#runtime.loop.post(() => this.#read(), this.#frame);
    return 0;
  }

  readStop(): number {
    this.#isReading = false;
    this.#settle();
    return 0;
  }

  writeBuffer(_: Request, bytes: Uint8Array): number {
    const error = this.#runtime.machine.tcp.write(this.#connection!, new Uint8Array(bytes));
    this.bytesWritten += bytes.length;
    this.#stream.streamBaseState[this.#stream.kBytesWritten] = bytes.length;
    return errorNumber(error);
  }

  writeUtf8String = (request: Request, text: string): number => this.writeBuffer(request, Buffer.from(text));
  writeLatin1String = (request: Request, text: string): number =>
    this.writeBuffer(request, Buffer.from(text, 'latin1'));
  writeAsciiString = this.writeLatin1String;
  writeUcs2String = (request: Request, text: string): number => this.writeBuffer(request, Buffer.from(text, 'ucs2'));

  /** Unless all chunks are bytes, each is followed by its encoding. */
  writev(request: Request, chunks: readonly (string | Uint8Array)[], areBytes: boolean): number {
    const parts: Uint8Array[] = [];
    for (let index = 0; index < chunks.length; index += areBytes ? 1 : 2) {
      const chunk = chunks[index]!;
      parts.push(typeof chunk === 'string' ? Buffer.from(chunk, chunks[index + 1] as BufferEncoding) : chunk);
    }
    return this.writeBuffer(request, Buffer.concat(parts));
  }

  shutdown(request: Request): number {
    this.#runtime.machine.tcp.end(this.#connection!);
    this.#runtime.loop.post(() => request.oncomplete(0));
    return 0;
  }

  reset(done: () => void): number {
    this.#runtime.machine.tcp.reset(this.#connection!);
    this.close(done);
    return 0;
  }

  close(done: () => void = ignore): void {
    const { machine, loop } = this.#runtime;
    if (this.#isListening) machine.tcp.stopListening(this.#local!.port);
    if (this.#connection !== undefined) machine.tcp.close(this.#connection);
    if (this.#connecting !== undefined) this.connected('ECANCELED');
    this.#isListening = false;
    this.readStop();
    loop.postClose(done);
  }
}

export const tcpBindings: Makers = {
  stream_wrap: () => ({ WriteWrap: requestClass(), ShutdownWrap: requestClass() }),
  // Node's library adds to the prototype, so each process has a class of its own.
  tcp_wrap: (runtime) => ({
    TCP: class TCP extends TcpHandle {
      constructor() {
        super(runtime);
      }
    },
    TCPConnectWrap: requestClass(),
  }),
};
