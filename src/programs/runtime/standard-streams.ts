/** Standard input, output and error of a program. They behave as pipes do. */
import type Stream from 'node:stream';
import type { Printer } from '../machine/printer.ts';
import type { Runtime } from './runtime.ts';

export function outputStream(runtime: Runtime, printer: Printer, fd: number): object {
  const { Writable } = runtime.library.require<typeof Stream>('stream');
  const write = (chunk: string | Uint8Array, encoding: BufferEncoding, done: () => void): void => {
    const isEncoded = typeof chunk === 'string' && encoding !== 'utf8';
    if (!runtime.hasEnded) printer.write(isEncoded ? Buffer.from(chunk, encoding) : chunk);
    done();
  };
  const stream = new Writable({ decodeStrings: false, write: runtime.realm.own(write) });
  return Object.assign(stream, { fd, _isStdio: true });
}

/** Creates a program's standard input, which never has data and never ends. Reading it keeps the process alive. */
export function inputStream(runtime: Runtime): object {
  const { library, loop, realm } = runtime;
  const state = { isRead: false, isReferenced: true };
  const setting = (change: Partial<typeof state>): (() => object) =>
    realm.own(() => {
      Object.assign(state, change);
      if (state.isRead && state.isReferenced && !stream.destroyed) loop.active.add(stream);
      else loop.active.delete(stream);
      return stream;
    });
  const start = setting({ isRead: true });
  const stop = setting({ isRead: false });
  const { Readable } = library.require<typeof Stream>('stream');
  const stream: Stream.Readable = new Readable({ read: start });
  // A stream reads once after `resume`, also if it was paused again meanwhile.
  const follow = realm.own(() => runtime.process.nextTick(stream.isPaused() ? stop : start));
  stream.on('resume', follow).on('pause', follow).on('close', stop);
  return Object.assign(stream, {
    fd: 0,
    ref: setting({ isReferenced: true }),
    unref: setting({ isReferenced: false }),
  });
}
