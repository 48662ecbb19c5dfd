/** Sessions of node:sqlite, which record changes, and the application of their changesets. */
import { codes } from '../codes.ts';
import type { Connection } from '../connection.ts';
import type { Pointer } from '../wasm.ts';
import { nodeError, requireState, type OptionReader } from './arguments.ts';

/** SQLITE_CHANGESET_ABORT */
const abortChangeset = 2;

export class Session {
  readonly #connection: Connection;
  readonly #handle: Pointer;
  readonly #dependent = {
    close: (): void => {
      const { dependents, wasm } = this.#connection;
      if (dependents.delete(this.#dependent)) wasm.call('sqlite3session_delete', this.#handle);
    },
  };

  constructor(connection: Connection, option: OptionReader) {
    const table = option('table', 'a string');
    const schema = option('db', 'a string') ?? 'main';
    const [code, handle] = connection.wasm.withOutputs((output) =>
      connection.call('sqlite3session_create', schema, output),
    );
    connection.check(code);

    this.#connection = connection;
    this.#handle = handle;
    connection.dependents.add(this.#dependent);
    connection.check(connection.wasm.call('sqlite3session_attach', handle, table || 0));
  }

  #requireOpen(): void {
    requireState(this.#connection.isOpen, 'database is not open');
    requireState(this.#connection.dependents.has(this.#dependent), 'session is not open');
  }

  #export(name: string): Uint8Array {
    this.#requireOpen();
    const { wasm } = this.#connection;
    const [code, sizeBytes, start] = wasm.withOutputs((size, output) => wasm.call(name, this.#handle, size, output));
    this.#connection.check(code);

    const bytes = wasm.copyOut(start, sizeBytes);
    wasm.free(start);
    return bytes;
  }

  changeset(): Uint8Array {
    return this.#export('sqlite3session_changeset');
  }

  patchset(): Uint8Array {
    return this.#export('sqlite3session_patchset');
  }

  close(): void {
    this.#requireOpen();
    this.#dependent.close();
  }

  [Symbol.dispose](): void {
    this.#dependent.close();
  }
}

/** Returns false if a conflict has made SQLite undo all changes. */
export function applyChangeset(connection: Connection, changeset: Uint8Array, option: OptionReader): boolean {
  const { wasm } = connection;
  const onConflict = option('onConflict', 'a function') ?? (() => abortChangeset);
  const filter = option('filter', 'a function') ?? (() => true);
  const takesTable = wasm.addFunction('ii:i', (_: Pointer, table: Pointer) =>
    connection.guard(0, () => (filter(wasm.readText(table)) ? 1 : 0)),
  );
  const resolveConflict = wasm.addFunction('iii:i', (_: Pointer, conflict: number) =>
    connection.guard(abortChangeset, () => {
      const choice = onConflict(conflict);
      return Number.isInteger(choice) ? (choice as number) : -1;
    }),
  );

  const code = connection.call('sqlite3changeset_apply', changeset.length, changeset, takesTable, resolveConflict, 0);
  // Throws what a callback threw.
  connection.check(codes.ok);
  if (code === codes.ok || code === codes.abort) return code === codes.ok;
  throw Object.assign(nodeError('ERR_SQLITE_ERROR', connection.engine.failureOf(code).message), { errcode: code });
}
