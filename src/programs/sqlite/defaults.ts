/**
 * Gives a connection the defaults with which its real module is compiled. One of them decides whether commits last:
 * better-sqlite3 lowers `synchronous` to NORMAL for a database in WAL mode, unless the program has set it.
 */
import { codes } from './codes.ts';
import type { Engine } from './engine.ts';
import type { MissingFeature } from './missing.ts';
import type { Pointer } from './wasm.ts';

/** How the SQLite of a real module is compiled. */
export interface Build {
  readonly cacheKibibytes: number;
  readonly walSynchronous: 'NORMAL' | 'FULL';
  readonly missing: readonly MissingFeature[];
}

/** The parts of a PRAGMA, in lower case. */
export interface Pragma {
  readonly schema: string;
  readonly name: string;
  readonly value: string | undefined;
}

// With the flag `u`, these patterns would overflow V8's stack in a text of some megabytes.
const comments = /--.*|\/\*[^]*?(?:\*\/|$)/g;
const pragmaPattern = /^[\s;]*pragma(?:([^.=(]+)\.)?\s*(\w+)\s*(?:[=(]\s*([\w-]*))?/;

/** Whether a text has only comments, spaces and semicolons. */
export const isBlank = (sql: string): boolean => /^[\s;]*$/.test(sql.replaceAll(comments, ''));

/** Parses a PRAGMA statement into its schema, name and value. Returns undefined for any other statement. */
export function parsePragma(sql: string): Pragma | undefined {
  if (!/pragma/i.test(sql)) return undefined;
  const plain = sql.replaceAll(comments, ' ').replaceAll(/["'`[\]]/gu, '');
  const [, schema = 'main', name, value] = pragmaPattern.exec(plain.toLowerCase()) ?? [];
  return name === undefined ? undefined : { schema: schema.trim(), name, value };
}

/** Sets the defaults of one connection by PRAGMAs, just before they can matter. */
export class Defaults {
  /** Whether the statement that runs is not the program's. */
  isApplying = false;
  readonly #engine: Engine;
  readonly #handle: Pointer;
  readonly #build: Build;
  /** The schemas whose pages and cache have their sizes, and those whose `synchronous` the program has set. */
  readonly #sizedSchemas = new Set<string>();
  readonly #schemasWithOwnSync = new Set<string>();
  #seenModeChanges = -1;

  constructor(engine: Engine, handle: Pointer, build: Build) {
    this.#engine = engine;
    this.#handle = handle;
    this.#build = build;
  }

  notePragma({ schema, name, value }: Pragma): void {
    if (name === 'synchronous' && value !== undefined) this.#schemasWithOwnSync.add(schema);
  }

  /** Sets the defaults if a mode may have changed. A locked or damaged database is tried again at the next call. */
  apply(): void {
    const { wasm, vfs, modeChanges } = this.#engine;
    if (this.#seenModeChanges === modeChanges || wasm.call('sqlite3_get_autocommit', this.#handle) === 0) return;

    const schemas = this.#listSchemas();
    for (const known of [this.#sizedSchemas, this.#schemasWithOwnSync]) {
      for (const schema of known) if (!schemas.includes(schema)) known.delete(schema);
    }

    this.isApplying = true;
    vfs.maySleep = false;
    if (schemas.every((schema) => this.#applyTo(schema))) this.#seenModeChanges = modeChanges;
    vfs.maySleep = true;
    this.isApplying = false;
  }

  #listSchemas(): string[] {
    const schemas: string[] = [];
    for (let index = 0; ; index += 1) {
      const name = this.#engine.wasm.callForText('sqlite3_db_name', this.#handle, index);
      if (name === null) return schemas;
      if (name !== 'temp') schemas.push(name.toLowerCase());
    }
  }

  #applyTo(schema: string): boolean {
    const { cacheKibibytes, walSynchronous } = this.#build;
    if (!this.#sizedSchemas.has(schema)) {
      this.#runPragma(schema, 'page_size = 4096');
      // Without this, a VACUUM would give that size to an existing database too.
      this.#runPragma(schema, 'page_size = 0');
      if (this.#runPragma(schema, `cache_size = -${cacheKibibytes}`) === undefined) return false;
      this.#sizedSchemas.add(schema);
    }
    if (walSynchronous === 'FULL' || this.#schemasWithOwnSync.has(schema)) return true;

    // A read notices that another connection has changed the journal mode.
    if (this.#runPragma(schema, 'schema_version') === undefined) return false;
    const level = this.#runPragma(schema, 'journal_mode') === 'wal' ? walSynchronous : 'FULL';
    return this.#runPragma(schema, `synchronous = ${level}`) !== undefined;
  }

  /** Gives the first value, null if there is none, and undefined after an error. */
  #runPragma(schema: string, text: string): string | null | undefined {
    const { wasm } = this.#engine;
    const sql = `PRAGMA "${schema.replaceAll('"', '""')}".${text}`;
    const [code, statement] = wasm.withOutputs((output) =>
      wasm.call('sqlite3_prepare_v2', this.#handle, sql, -1, output, 0),
    );
    if (code !== codes.ok) return undefined;

    const hasRow = wasm.call('sqlite3_step', statement) === codes.row;
    const value = hasRow ? wasm.callForText('sqlite3_column_text', statement, 0) : null;
    return wasm.call('sqlite3_finalize', statement) === codes.ok ? value : undefined;
  }
}
