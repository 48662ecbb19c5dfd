/**
 * The SQLite of one process. It is made for the first connection, and all of its modules share it.
 *
 * A program's call passes facade.ts, the classes of its module in node/, better/ or queued/, connection.ts or
 * statement.ts, and wasm.ts. SQLite then calls vfs.ts and file.ts, which reach the simulated disk.
 */
import type { Runtime } from '../runtime/runtime.ts';
import { SqliteFailure } from './codes.ts';
import { Vfs } from './vfs.ts';
import { Wasm } from './wasm.ts';

/** SQLITE_CONFIG_URI */
const uriOption = 17;

const engines = new WeakMap<Runtime, Engine>();

export class Engine {
  readonly wasm: Wasm;
  readonly vfs: Vfs;
  /** The open connections. */
  readonly connections = new Set<{ readonly location: string; close(): void }>();
  /** Counts the statements that may have attached a database or changed a journal mode. */
  modeChanges = 0;
  #codeNames: Map<number, string> | undefined;

  constructor(runtime: Runtime) {
    this.wasm = new Wasm(runtime);
    // Each connection says whether it takes URIs.
    this.wasm.call('sqlite3__wasm_config_i', uriOption, false);
    this.wasm.call('sqlite3_initialize');
    this.vfs = new Vfs(runtime, this.wasm);
  }

  /** The failure with SQLite's general message for a result code. */
  failureOf(code: number): SqliteFailure {
    return new SqliteFailure(code, this.wasm.callForText('sqlite3_errstr', code)!);
  }

  /** A name such as `SQLITE_BUSY`. */
  nameOf(code: number): string {
    if (this.#codeNames === undefined) {
      const json = this.wasm.callForText('sqlite3__wasm_enum_json')!;
      const { resultCodes } = JSON.parse(json) as { resultCodes: Record<string, number> };
      this.#codeNames = new Map(Object.entries(resultCodes).map(([name, number]) => [number, name]));
    }
    return this.#codeNames.get(code) ?? `UNKNOWN_SQLITE_ERROR_${code}`;
  }
}

/** The engine of a process, which is made at the first call. */
export function engineOf(runtime: Runtime): Engine {
  if (!engines.has(runtime)) engines.set(runtime, new Engine(runtime));
  return engines.get(runtime)!;
}

/** Closes what a program left open. Node does so when its loop has ended, but not at `process.exit`. */
export function closeDatabases(runtime: Runtime): void {
  for (const connection of engines.get(runtime)?.connections ?? []) connection.close();
}
