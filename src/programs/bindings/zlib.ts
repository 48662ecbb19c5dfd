/** Compression is lent. What Node does on its thread pool is done at once, and reported through the loop. */
import { ignore, lent, lentClass } from '../runtime/binding.ts';
import { realBinding } from '../runtime/internals.ts';
import type { Makers, Runtime } from '../runtime/runtime.ts';

type Failure = [message: string, number: number, code: string];

interface NativeStream {
  onerror(...failure: Failure): void;
  init(...given: unknown[]): unknown;
  writeSync(...given: unknown[]): void;
  params(...given: unknown[]): void;
  reset(): void;
  close(): void;
}

type NativeClass = new (mode?: number) => NativeStream;

const classNames = ['Zlib', 'BrotliEncoder', 'BrotliDecoder', 'ZstdCompress', 'ZstdDecompress'];

function streamClass({ loop }: Runtime, Native: NativeClass): new (mode?: number) => object {
  return class Compression {
    declare onerror: NativeStream['onerror'];
    readonly #native: NativeStream;
    /** The native stream writes into one of these, and does not keep it alive. */
    #settings: unknown[] = [];
    #failure: Failure | undefined;

    constructor(...mode: [number?]) {
      const onerror = (...failure: Failure): void => void (this.#failure = failure);
      this.#native = Object.assign(new Native(...mode), { onerror });
    }

    init(...given: unknown[]): unknown {
      this.#settings = given;
      return this.#native.init(...given.map((one) => (typeof one === 'function' ? ignore : one)));
    }

    write(...given: unknown[]): void {
      const written = this.#settings.find((one) => typeof one === 'function') as () => void;
      this.#native.writeSync(...given);
      loop.post(() => this.#reportFailure() || written.call(this));
    }

    writeSync(...given: unknown[]): void {
      this.#native.writeSync(...given);
      this.#reportFailure();
    }

    params(...given: unknown[]): void {
      this.#native.params(...given);
      this.#reportFailure();
    }

    reset(): void {
      this.#native.reset();
      this.#reportFailure();
    }

    close(): void {
      this.#native.close();
    }

    #reportFailure(): boolean {
      const failure = this.#failure;
      this.#failure = undefined;
      if (failure !== undefined) this.onerror(...failure);
      return failure !== undefined;
    }
  };
}

function zlib(runtime: Runtime): object {
  const real = realBinding<Record<string, NativeClass>>('zlib');
  const classes = classNames.map((name) => [name, lentClass(runtime, streamClass(runtime, real[name]!))] as const);
  return { ...lent(runtime, 'zlib', ['crc32', 'crc32c']), ...Object.fromEntries(classes) };
}

export const zlibBindings: Makers = { zlib };
