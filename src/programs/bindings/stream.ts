/** What the native handles of TCP, Unix sockets and TLS have in common: how Node's library reads and writes them. */
import { errorNumber, ignore, requestClass } from '../runtime/binding.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

export interface Request {
  oncomplete(status: number, ...more: unknown[]): void;
}

/** Sockets give no request for a write, and expect one back if the write is not done at once. */
type GivenRequest = Request | null;

interface StreamBinding {
  readonly streamBaseState: Int32Array;
  readonly kReadBytesOrError: number;
  readonly kBytesWritten: number;
  readonly kLastWriteWasAsync?: number;
}

/** A write that is neither done nor refused. Its request is completed later. */
export const later = 'later';

export abstract class StreamHandle {
  bytesRead = 0;
  bytesWritten = 0;
  readonly fd = -1;
  readonly isStreamBase = true;
  /** The server of node:http would hand a handle without this mark to native code. */
  readonly _consumed = true;
  declare onread: (bytes: ArrayBuffer | undefined) => Uint8Array | undefined;
  protected readonly runtime: Runtime;
  readonly #shared: StreamBinding;
  /** The option `onread` of a socket. */
  #userBuffer: Uint8Array | undefined;

  constructor(runtime: Runtime) {
    this.runtime = runtime;
    this.#shared = runtime.library.binding<StreamBinding>('stream_wrap');
  }

  /** Gives undefined if it is done, else `later` or the name of an error. It keeps `bytes`. */
  abstract send(request: Request, bytes: Uint8Array): string | undefined;
  abstract shutdown(request: Request): number;
  abstract readStart(): number;
  abstract readStop(): number;

  /** A handle that wraps this one takes all that is read, and says how much it can take. */
  reader: { readonly readBytesMax: number | undefined; take(item: Uint8Array | string): void } | undefined;

  get readBytesMax(): number | undefined {
    return this.reader === undefined ? this.#userBuffer?.length : this.reader.readBytesMax;
  }

  /** Hands bytes, `EOF` or the name of an error to the reader. */
  protected emit(item: Uint8Array | string): void {
    const isBytes = typeof item !== 'string';
    if (isBytes) this.bytesRead += item.length;
    if (this.reader !== undefined) return this.reader.take(item);
    this.#shared.streamBaseState[this.#shared.kReadBytesOrError] = isBytes ? item.length : errorNumber(item);
    if (isBytes) this.#userBuffer?.set(item);
    const bytes = isBytes && this.#userBuffer === undefined ? this.runtime.realm.bytesOf(item).buffer : undefined;
    this.#userBuffer = this.onread(bytes) ?? this.#userBuffer;
  }

  useUserBuffer(buffer: Uint8Array): void {
    this.#userBuffer = buffer;
  }

  getAsyncId(): number {
    return 0;
  }

  #write(given: GivenRequest, bytes: Uint8Array): number | Request {
    const request = given ?? this.runtime.realm.adopt({ oncomplete: ignore, writeStatus: null });
    const outcome = this.runtime.hasEnded ? undefined : this.send(request, bytes);
    const { streamBaseState, kBytesWritten, kLastWriteWasAsync } = this.#shared;
    this.bytesWritten += bytes.length;
    streamBaseState[kBytesWritten] = bytes.length;
    if (kLastWriteWasAsync !== undefined) streamBaseState[kLastWriteWasAsync] = outcome === later ? 1 : 0;
    if (outcome !== later) return errorNumber(outcome);
    return given === null ? request : 0;
  }

  writeBuffer(request: GivenRequest, bytes: Uint8Array): number | Request {
    return this.#write(request, new Uint8Array(bytes));
  }

  writeUtf8String(request: GivenRequest, text: string): number | Request {
    return this.#write(request, Buffer.from(text));
  }

  writeLatin1String(request: GivenRequest, text: string): number | Request {
    return this.#write(request, Buffer.from(text, 'latin1'));
  }

  writeAsciiString(request: GivenRequest, text: string): number | Request {
    return this.writeLatin1String(request, text);
  }

  writeUcs2String(request: GivenRequest, text: string): number | Request {
    return this.#write(request, Buffer.from(text, 'ucs2'));
  }

  /** Unless all chunks are bytes, each is followed by its encoding. */
  writev(request: GivenRequest, chunks: readonly (string | Uint8Array)[], areBytes: boolean): number | Request {
    const parts: Uint8Array[] = [];
    for (let index = 0; index < chunks.length; index += areBytes ? 1 : 2) {
      const chunk = chunks[index]!;
      parts.push(typeof chunk === 'string' ? Buffer.from(chunk, chunks[index + 1] as BufferEncoding) : chunk);
    }
    return this.#write(request, Buffer.concat(parts));
  }
}

export const streamBindings: Makers = {
  js_stream: (runtime) => ({
    JSStream: runtime.realm.own(() =>
      runtime.refuse('TLS over a stream that is no socket', 'pass a net.Socket, or turn TLS off under test'),
    ),
  }),
  stream_wrap: () => ({ WriteWrap: requestClass(), ShutdownWrap: requestClass() }),
};
