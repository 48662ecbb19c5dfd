/** The bytes of `Blob` and `File`. */
import type Files from 'node:fs';
import type { Makers, Runtime } from '../runtime/runtime.ts';

const pulled = { end: 0, more: 1 } as const;

class BlobHandle {
  readonly parts: readonly Uint8Array[];
  readonly #runtime: Runtime;

  constructor(runtime: Runtime, sources: Iterable<Uint8Array | BlobHandle>) {
    this.#runtime = runtime;
    this.parts = Array.from(sources).flatMap((source) => (source instanceof BlobHandle ? source.parts : [source]));
  }

  slice(start: number, end: number): BlobHandle {
    let offset = 0;
    const parts = this.parts.map((part) => {
      const before = offset;
      offset += part.length;
      return part.subarray(Math.max(0, start - before), Math.max(0, end - before));
    });
    return new BlobHandle(this.#runtime, parts);
  }

  getReader(): object {
    const parts = this.parts.filter(({ length }) => length > 0).values();
    return {
      setWakeup: () => undefined,
      pull: (take: (status: number, bytes?: ArrayBuffer) => void): void => {
        const { value: part } = parts.next();
        if (part === undefined) take(pulled.end);
        else take(pulled.more, this.#runtime.realm.bytesOf(part).buffer);
      },
    };
  }
}

function blob(runtime: Runtime): object {
  const { realm, library } = runtime;
  const stored = new Map<string, unknown[]>();
  return {
    createBlob: (sources: Iterable<Uint8Array | BlobHandle>) => new BlobHandle(runtime, sources),
    createBlobFromFilePath(path: string): unknown[] {
      const bytes = library.require<typeof Files>('fs').readFileSync(path);
      return [new BlobHandle(runtime, [bytes]), bytes.length];
    },
    concat: (parts: ArrayBuffer[]) => realm.bytesOf(Buffer.concat(parts.map((part) => new Uint8Array(part)))).buffer,
    storeDataObject: (id: string, ...data: unknown[]) => void stored.set(id, data),
    getDataObject: (id: string) => stored.get(id),
    revokeObjectURL: (url: string) => void stored.delete(url.slice('blob:nodedata:'.length)),
  };
}

export const blobBindings: Makers = { blob };
