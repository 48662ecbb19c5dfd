/** The native calls that open, read, write and close files. */
import { openFlags } from '../../machine/files/descriptors.ts';
import { attempt, fail, FileError } from '../../machine/files/paths.ts';
import type { Machine } from '../../machine/machine.ts';
import { atPath, textOf, type CallMaker, type FileCall, type FileCalls, type PathLike } from './calls.ts';

type Position = number | bigint | null | undefined;

const newFileMode = 0o666;

/** Anything but a whole number stands for the file's own position. Only `read` takes a bigint. */
const positionOf = (given: Position): number => (Number.isSafeInteger(given) ? Number(given) : -1);

const bytesIn = ({ buffer, byteOffset, byteLength }: ArrayBufferView): Buffer =>
  Buffer.from(buffer, byteOffset, byteLength);

/** Gives the errors of `work` the name of a system call. */
function runAsSyscall<Result>(syscall: string, work: () => Result): Result {
  const result = attempt(work);
  return result instanceof FileError ? fail(result.code, syscall) : result;
}

function withOpen<Result>(
  { descriptors }: Machine,
  [path, flags, mode = newFileMode]: [path: string, flags: number, mode?: number],
  use: (descriptor: number) => Result,
): Result {
  const descriptor = descriptors.open(path, flags, mode);
  try {
    return use(descriptor);
  } finally {
    descriptors.close(descriptor);
  }
}

export function descriptorCalls(calls: FileCalls): Record<string, CallMaker> {
  const { descriptors } = calls.runtime.machine;
  const callOnDescriptor = (syscall: string, given: number, run: (descriptor: number) => unknown): FileCall => {
    const descriptor = calls.descriptor(given);
    return { syscall, isInstant: descriptors.isPipe(descriptor), run: () => run(descriptor) };
  };
  const readInto = (descriptor: number, views: readonly Uint8Array[], position: Position): number => {
    const room = views.reduce((sum, { length }) => sum + length, 0);
    const bytes = descriptors.read(descriptor, room, positionOf(position));
    let done = 0;
    for (const view of views) {
      view.set(bytes.subarray(done, done + view.length));
      done += view.length;
    }
    return bytes.length;
  };
  const write = (given: number, bytes: () => Uint8Array, position: Position): FileCall =>
    callOnDescriptor('write', given, (descriptor) => descriptors.write(descriptor, bytes(), positionOf(position)));
  return {
    open: (given: PathLike, flags: number, mode: number) =>
      atPath('open', given, (path) => descriptors.open(path, flags, mode)),
    close: (given: number) => callOnDescriptor('close', given, (descriptor) => descriptors.close(descriptor)),
    fsync: (given: number) => callOnDescriptor('fsync', given, (descriptor) => descriptors.sync(descriptor)),
    fdatasync: (given: number) => callOnDescriptor('fdatasync', given, (descriptor) => descriptors.sync(descriptor)),
    ftruncate: (given: number, size: number) =>
      callOnDescriptor('ftruncate', given, (descriptor) => descriptors.truncate(descriptor, size)),
    read: (given: number, view: ArrayBufferView, offset: number, count: number, position: Position) =>
      callOnDescriptor('read', given, (from) =>
        readInto(from, [bytesIn(view).subarray(offset, offset + count)], Number(position ?? -1)),
      ),
    readBuffers: (given: number, views: ArrayBufferView[], position: Position) =>
      callOnDescriptor('read', given, (from) => readInto(from, Array.from(views, bytesIn), position)),
    writeBuffer: (given: number, view: ArrayBufferView, offset: number | null, count: number, position: Position) =>
      write(
        given,
        () =>
          bytesIn(view)
            .subarray(offset ?? 0)
            .subarray(0, count),
        position,
      ),
    writeBuffers: (given: number, views: ArrayBufferView[], position: Position) =>
      write(given, () => Buffer.concat(Array.from(views, bytesIn)), position),
    writeString: (given: number, text: string, position: Position, encoding: string) =>
      write(given, () => Buffer.from(text, Buffer.isEncoding(encoding) ? encoding : 'utf8'), position),
  };
}

/** The calls that do all of `readFile` or `writeFile`. */
export function wholeFileCalls(calls: FileCalls): object {
  const { machine } = calls.runtime;
  const { descriptors } = machine;
  const read = (from: number): Buffer => bytesIn(runAsSyscall('read', () => descriptors.read(from, Infinity, -1)));
  const write = (to: number, bytes: Uint8Array): void => runAsSyscall('write', () => descriptors.writeAll(to, bytes));
  const using = <Result>(file: PathLike | number, flags: number, mode: number, use: (open: number) => Result) => {
    if (typeof file === 'number') return calls.now({ syscall: '', run: () => use(file) });
    const descriptor = calls.now(atPath('open', file, (path) => descriptors.open(path, flags, mode)));
    try {
      return calls.now({ syscall: '', run: () => use(descriptor) });
    } finally {
      descriptors.close(descriptor);
    }
  };
  type Job = { ondone(error: Error | null, ...results: unknown[]): void };
  return {
    readFileUtf8: (file: PathLike | number, flags: number) =>
      using(file, flags, newFileMode, (from) => read(from).toString()),
    writeFileUtf8: (file: PathLike | number, text: string, flags: number, mode: number) =>
      using(file, flags, mode, (to) => write(to, Buffer.from(text))),
    ReadFileJob: function ReadFileJob(this: Job, given: PathLike, flags: number) {
      const call = atPath('open', given, (path) => withOpen(machine, [path, flags], read));
      return Object.assign(this, { run: () => calls.later(call, (error, bytes) => this.ondone(error, bytes, -1)) });
    },
    // The file is empty for a while, as it is on a real thread.
    WriteFileJob: function WriteFileJob(this: Job, given: PathLike, flags: number, mode: number, data: Uint8Array) {
      const fill = (to: number): void => {
        const result = attempt(() => write(to, bytesIn(data)));
        descriptors.close(to);
        if (result instanceof FileError) fail(result.code, 'write');
      };
      const opened = (error: Error | null, to?: number): void => {
        if (to === undefined) this.ondone(error);
        else calls.later({ syscall: 'write', run: () => fill(to) }, (last) => this.ondone(last));
      };
      const open = atPath('open', given, (path) => descriptors.open(path, flags, mode));
      return Object.assign(this, { run: () => calls.later(open, opened) });
    },
  };
}

/** The native part of a `FileHandle`. Nothing closes one that a program drops. */
export function handleCalls(calls: FileCalls): object {
  const { descriptors } = calls.runtime.machine;
  class FileHandle {
    fd: number;

    constructor(fd: number) {
      this.fd = fd;
    }

    #closing(): FileCall {
      const descriptor = this.releaseFD();
      return { syscall: 'close', run: () => descriptors.close(descriptor) };
    }

    releaseFD(): number {
      const { fd } = this;
      this.fd = -1;
      return fd;
    }

    getAsyncId = (): number => 0;
    close = (): object => calls.promised(this.#closing());
    closeSync = (): unknown => calls.now(this.#closing());
  }
  const open = (given: PathLike, flags: number, mode: number): FileCall =>
    atPath('open', textOf(given), (path) => new FileHandle(descriptors.open(path, flags, mode)));
  return { FileHandle, openFileHandle: calls.native(open) };
}

/** What libuv's `copyfile` does. */
export function copyFile(machine: Machine, from: string, to: string, isExclusive: boolean): void {
  const { O_RDONLY, O_WRONLY, O_CREAT, O_EXCL } = openFlags;
  const { descriptors, drive } = machine;
  withOpen(machine, [from, O_RDONLY], (source) => {
    const { mode } = descriptors.inodeOf(source).attributes;
    withOpen(machine, [to, O_WRONLY | O_CREAT | (isExclusive ? O_EXCL : 0), mode], (target) => {
      const copy = descriptors.inodeOf(target);
      if (copy === descriptors.inodeOf(source)) return;
      const error = attempt(() => {
        if (drive.volume.sizeOf(copy) > 0) descriptors.truncate(target, 0);
        drive.volume.set(copy, { mode: copy.kind | (mode & 0o7777) });
        descriptors.writeAll(target, descriptors.read(source, Infinity, -1));
      });
      if (!(error instanceof FileError)) return;
      machine.names.unlink(to);
      fail(error.code);
    });
  });
}
