/** Makes the three forms of a native file call from one function: synchronous, with a callback, and with a promise. */
import { FileError } from '../../machine/files/paths.ts';
import { errorNumber, requestClass } from '../../runtime/binding.ts';
import { realBinding } from '../../runtime/internals.ts';
import { asyncFrames } from '../../runtime/isolate.ts';
import type { Runtime } from '../../runtime/runtime.ts';

/** A system call whose arguments have been read. Its error names the `syscall` and the paths. */
export interface FileCall<Result = unknown> {
  readonly syscall: string;
  readonly path?: string;
  readonly dest?: string;
  /** Whether it needs no disk, and so no time. */
  readonly isInstant?: boolean;
  run(): Result;
}

export type CallMaker = (...given: never[]) => FileCall;
export type PathLike = string | Uint8Array;
export type Encoding = BufferEncoding | 'buffer' | null | undefined;
type Done<Result> = (error: Error | null, result?: Result) => void;

export const textOf = (path: PathLike): string =>
  typeof path === 'string' ? path.toWellFormed() : Buffer.from(path).toString();

export function encoded(name: string, encoding: Encoding): string | Buffer {
  if (encoding === undefined || encoding === null || encoding === 'utf8') return name;
  const bytes = Buffer.from(new TextEncoder().encode(name).buffer);
  return encoding === 'buffer' ? bytes : bytes.toString(encoding);
}

/** A call of one path. */
export function atPath<Result>(syscall: string, given: PathLike, run: (path: string) => Result): FileCall<Result> {
  const path = textOf(given);
  return { syscall, path, run: () => run(path) };
}

export class FileCalls {
  readonly runtime: Runtime;
  readonly Request = requestClass();
  readonly usePromises = Symbol('fs_use_promises_symbol');
  /** A program may have replaced the global. */
  readonly #Promise: PromiseConstructor;

  constructor(runtime: Runtime) {
    this.runtime = runtime;
    this.#Promise = runtime.library.primordials['Promise'] as PromiseConstructor;
  }

  /** The error that libuv and Node make of a failed call. */
  errorOf({ code, syscall: inner }: FileError, call: Omit<FileCall, 'run'>): Error {
    // `read` takes a descriptor, so its error names no file, even within a call that has opened one.
    const { path, dest } = inner === 'read' ? { path: undefined, dest: undefined } : call;
    const errno = errorNumber(code);
    const syscall = inner ?? call.syscall;
    const words = realBinding<{ getErrorMessage(errno: number): string }>('uv').getErrorMessage(errno);
    const named = { ...(path !== undefined && { path }), ...(dest !== undefined && { dest }) };
    const paths = Object.values(named)
      .map((one) => ` '${one}'`)
      .join(' ->');
    const error = new this.runtime.realm.global.Error(`${code}: ${words}, ${syscall}${paths}`);
    return Object.assign(error, { errno, code, syscall, ...named });
  }

  /** Node checks a descriptor in native code. */
  descriptor(given: unknown): number {
    if (typeof given === 'number' && given >= 0 && (given | 0) === given) return given;
    type Validators = { validateInt32(value: unknown, name: string, least: number): never };
    return this.runtime.library.require<Validators>('internal/validators').validateInt32(given, 'fd', 0);
  }

  /** The mode of `access` or `copyFile`, which Node checks in native code too. */
  mode(given: unknown): number {
    const { TypeError, RangeError } = this.runtime.realm.global;
    if (given === undefined || given === null) return 0;
    if (typeof given !== 'number') {
      throw Object.assign(new TypeError('mode must be int32 or null/undefined'), { code: 'ERR_INVALID_ARG_TYPE' });
    }
    if (given > -1 && given < 8) return given | 0;
    throw Object.assign(new RangeError('mode is out of range: >= 0 && <= 7'), { code: 'ERR_OUT_OF_RANGE' });
  }

  now<Result>(call: FileCall<Result>): Result {
    const { machine, realm, hasEnded } = this.runtime;
    if (hasEnded) throw new realm.global.Error('the process has ended');
    const result = machine.drive.call(call.run);
    if (result instanceof FileError) throw this.errorOf(result, call);
    return realm.adopt(result);
  }

  later<Result>(call: FileCall<Result>, done: Done<Result>): void {
    const { machine, realm, loop, hasEnded } = this.runtime;
    if (hasEnded) return;
    const frame = asyncFrames.current();
    const finish = (result: Result | FileError): void => {
      loop.active.delete(call);
      if (result instanceof FileError) loop.post(() => done(this.errorOf(result, call)), frame);
      else if (result === undefined) loop.post(() => done(null), frame);
      else loop.post(() => done(null, realm.adopt(result)), frame);
    };
    loop.active.add(call);
    if (call.isInstant === true) finish(machine.drive.call(call.run));
    else machine.drive.request(call.run, finish);
  }

  promised(call: FileCall): object {
    return new this.#Promise((resolve, reject) => {
      this.later(call, (error, result) => (error === null ? resolve(result) : reject(error)));
    });
  }

  /** The arguments say which form is meant. */
  native(make: CallMaker): (...given: unknown[]) => unknown {
    return (...given) => {
      const call = make(...(given as never[]));
      if (given.includes(this.usePromises)) return this.promised(call);
      const request = given.find((one) => one instanceof this.Request) as { oncomplete: Done<unknown> } | undefined;
      return request === undefined ? this.now(call) : this.later(call, (...end) => request.oncomplete(...end));
    };
  }

  /** A synchronous write leaves its error in its last argument, from which Node's library makes one. */
  withContext(write: (...given: unknown[]) => unknown): (...given: unknown[]) => unknown {
    return (...given) => {
      try {
        return write(...given);
      } catch (error) {
        const { errno, syscall } = error as NodeJS.ErrnoException;
        if (errno === undefined) throw error;
        return void Object.assign(given.at(-1)!, { errno, syscall });
      }
    };
  }

  natives(makers: Readonly<Record<string, CallMaker>>): Record<string, (...given: unknown[]) => unknown> {
    return Object.fromEntries(Object.entries(makers).map(([name, make]) => [name, this.native(make)]));
  }
}
