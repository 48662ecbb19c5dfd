/** Standard input, output and error of a program. They behave as pipes do. */
import type Stream from 'node:stream';
import type { Printer } from '../machine/printer.ts';
import { ignore, owned } from './binding.ts';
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

/** Nothing ever comes, not even its end. While it is read, it keeps the process alive. */
export function inputStream(runtime: Runtime): object {
  const { library, loop, realm } = runtime;
  const stream = new (library.require<typeof Stream>('stream').Readable)({ read: realm.own(ignore) });
  let isReferenced = true;
  const update = realm.own(() => {
    const isRead = isReferenced && stream.readableFlowing === true && !stream.destroyed;
    if (isRead) loop.active.add(stream);
    else loop.active.delete(stream);
    return stream;
  });
  for (const event of ['resume', 'pause', 'close']) stream.on(event, update);
  const referring = (is: boolean) => (): object => {
    isReferenced = is;
    return update();
  };
  return Object.assign(stream, { fd: 0 }, owned(runtime, { ref: referring(true), unref: referring(false) }));
}
