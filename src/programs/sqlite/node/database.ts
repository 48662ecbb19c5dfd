/** `DatabaseSync` of node:sqlite. */
import { codes, openModes } from '../codes.ts';
import { Connection } from '../connection.ts';
import type { Build } from '../defaults.ts';
import { engineOf } from '../engine.ts';
import type { Facade } from '../facade.ts';
import { defineAggregate, defineFunction, type Definition, type UserFunction } from '../functions.ts';
import { missingOfNode, refuseExtension } from '../missing.ts';
import type { Pointer } from '../wasm.ts';
import {
  nodeError,
  readArgument,
  readOptions,
  readPath,
  requireState,
  wrongType,
  type OptionReader,
} from './arguments.ts';
import { makeLimits, readLimits } from './limits.ts';
import { applyChangeset, Session } from './session.ts';
import { StatementSync, type Lifetime } from './statement.ts';
import { TagStore } from './tag-store.ts';
import { fromSqlValue, toResult, type StatementOptions } from './values.ts';

const build: Build = { cacheKibibytes: 2_000, walSynchronous: 'FULL', missing: missingOfNode };

const databaseDefaults = {
  open: true,
  readOnly: false,
  enableForeignKeyConstraints: true,
  enableDoubleQuotedStringLiterals: false,
  allowExtension: false,
  defensive: true,
};
const statementDefaults: StatementOptions = {
  readBigInts: false,
  returnArrays: false,
  allowBareNamedParameters: true,
  allowUnknownNamedParameters: false,
};
const tagStoreCapacity = 1_000;
const authorizations = { ok: 0, deny: 1, ignore: 2 } as const;

function readSwitches<Switches extends object>(option: OptionReader, defaults: Switches): Switches {
  const entries = Object.entries(defaults).map(([name, value]) => [name, option(name, 'a boolean') ?? value]);
  return Object.fromEntries(entries) as Switches;
}

function readAuthorization(answer: unknown): number {
  if (!Number.isInteger(answer)) throw new TypeError('Authorizer callback must return an integer authorization code');
  if (Object.values<unknown>(authorizations).includes(answer)) return answer as number;
  throw new RangeError('Authorizer callback returned a invalid authorization code');
}

export class DatabaseSync {
  readonly constants = { [Symbol.for('sqlite-type')]: 'node:sqlite' };
  readonly #facade: Facade;
  readonly #location: string;
  readonly #options: typeof databaseDefaults;
  readonly #statementOptions: StatementOptions;
  readonly #timeoutMs: number;
  readonly #firstLimits: readonly number[];
  #connection: Connection | undefined;
  #lifetime: Lifetime = { hasEnded: false };
  #limits: object | undefined;
  #mayLoadExtensions: boolean;

  constructor(facade: Facade, path: unknown, options: unknown) {
    this.#facade = facade;
    this.#location = readPath(path, 'path');
    const option = readOptions(options);
    this.#options = readSwitches(option, databaseDefaults);
    this.#statementOptions = readSwitches(option, statementDefaults);
    this.#timeoutMs = option('timeout', 'an integer') ?? 0;
    this.#firstLimits = readLimits(option('limits', 'an object'));
    this.#mayLoadExtensions = this.#options.allowExtension;
    if (this.#options.open) this.open();
  }

  /** A field, since the program sees all methods. */
  readonly requireOpen = (): Connection => {
    requireState(this.isOpen, 'database is not open');
    return this.#connection!;
  };

  get isOpen(): boolean {
    return this.#connection?.isOpen === true;
  }

  get isTransaction(): boolean {
    return this.requireOpen().isInTransaction;
  }

  get limits(): object {
    return (this.#limits ??= makeLimits(this.#facade, this.requireOpen));
  }

  open(): void {
    requireState(!this.isOpen, 'database is already open');
    this.#refuseSharedCache();
    const options = this.#options;
    const access = options.readOnly ? openModes.readOnly : openModes.readWrite | openModes.create;

    const connection = new Connection(this.#facade.runtime, build, this.#location, access | openModes.uri);
    connection.configure('quotedInQueries', options.enableDoubleQuotedStringLiterals);
    connection.configure('quotedInSchema', options.enableDoubleQuotedStringLiterals);
    connection.configure('foreignKeys', options.enableForeignKeyConstraints);
    connection.configure('defensive', options.defensive);
    connection.call('sqlite3_busy_timeout', this.#timeoutMs);
    for (const [number, value] of this.#firstLimits.entries()) connection.call('sqlite3_limit', number, value);
    this.#connection = connection;
  }

  /** The build ignores `cache=shared`, which shows from the second connection on. */
  #refuseSharedCache(): void {
    const { runtime } = this.#facade;
    const sharedName = (location: string): string | undefined => /^(file:[^?]*)\?.*\bcache=shared/u.exec(location)?.[1];
    const name = sharedName(this.#location);
    if (name === undefined) return;
    if ([...engineOf(runtime).connections].some(({ location }) => sharedName(location) === name)) {
      runtime.refuse("SQLite's shared cache", 'open a file without it, or file:/NAME?vfs=memdb');
    }
  }

  #finalizeStatements(purpose: 'closed' | 'deserialized'): void {
    const connection = this.requireOpen();
    requireState(connection.callbackDepth === 0, `database cannot be ${purpose} while in a callback`);
    for (const statement of connection.statements) statement.release();
    this.#lifetime.hasEnded = true;
    this.#lifetime = { hasEnded: false };
  }

  close(): void {
    this.#finalizeStatements('closed');
    this.requireOpen().close();
  }

  [Symbol.dispose](): void {
    if (this.isOpen) this.close();
  }

  prepare(sql: unknown, options?: unknown): StatementSync {
    const connection = this.requireOpen();
    const text = readArgument(sql, 'sql', 'a string');
    const switches = readSwitches(readOptions(options), this.#statementOptions);
    const { statement } = connection.prepare(text);
    if (statement === undefined) throw nodeError('ERR_INVALID_ARG_VALUE', 'The SQL query contains no statements.');
    return new StatementSync(statement, this.#lifetime, switches);
  }

  exec(sql: unknown): void {
    this.requireOpen().exec(readArgument(sql, 'sql', 'a string'));
  }

  #definitionOf(name: unknown, option: OptionReader, argumentCount: number): Definition {
    const usesBigInts = option('useBigIntArguments', 'a boolean') ?? false;
    return {
      name: readArgument(name, 'name', 'a string'),
      argumentCount: option('varargs', 'a boolean') === true ? -1 : argumentCount,
      isDeterministic: option('deterministic', 'a boolean') ?? false,
      isDirectOnly: option('directOnly', 'a boolean') ?? false,
      toArgument: (value) => fromSqlValue(this.#facade.runtime, value, usesBigInts),
      toResult,
    };
  }

  function(name: unknown, ...rest: unknown[]): void {
    const connection = this.requireOpen();
    const [options, given] = rest.length < 2 ? [{}, ...rest] : rest;
    const compute = readArgument(given, 'function', 'a function');
    defineFunction(connection, this.#definitionOf(name, readOptions(options), compute.length), compute);
  }

  aggregate(name: unknown, options: unknown): void {
    const connection = this.requireOpen();
    const option = readOptions(options);
    const { start, step: givenStep, result: givenResult } = readArgument(options, 'options', 'an object');
    if (start === undefined) throw wrongType('options.start', 'a function or a primitive value');
    const step = readArgument(givenStep, 'options.step', 'a function');
    const inverse = option('inverse', 'a function');
    const result = typeof givenResult === 'function' ? (givenResult as UserFunction) : undefined;

    // The first parameter of a step is the total.
    const argumentCount = Math.max(step.length, inverse?.length ?? 0, 1) - 1;
    defineAggregate(connection, this.#definitionOf(name, option, argumentCount), { start, step, inverse, result });
  }

  createTagStore(capacity: unknown = tagStoreCapacity): TagStore {
    this.requireOpen();
    const size = readArgument(capacity, 'maxSize', 'an integer');
    if (size < 1) throw nodeError('ERR_OUT_OF_RANGE', 'The "maxSize" argument must be a positive integer.');
    return new TagStore(this, size);
  }

  location(schema: unknown = 'main'): string | null {
    const { wasm, handle } = this.requireOpen();
    return wasm.callForText('sqlite3_db_filename', handle, readArgument(schema, 'dbName', 'a string')) || null;
  }

  createSession(options?: unknown): Session {
    return new Session(this.requireOpen(), readOptions(options));
  }

  applyChangeset(changeset: unknown, options?: unknown): boolean {
    return applyChangeset(
      this.requireOpen(),
      readArgument(changeset, 'changeset', 'a Uint8Array'),
      readOptions(options),
    );
  }

  enableLoadExtension(allow: unknown): void {
    const isAllowed = readArgument(allow, 'allow', 'a boolean');
    const message = 'Cannot enable extension loading because it was disabled at database creation.';
    requireState(!isAllowed || this.#options.allowExtension, message);
    this.#mayLoadExtensions = isAllowed;
  }

  loadExtension(): never {
    const { runtime } = this.requireOpen();
    requireState(this.#mayLoadExtensions, 'extension loading is not allowed');
    return refuseExtension(runtime);
  }

  enableDefensive(active: unknown): void {
    this.requireOpen().configure('defensive', readArgument(active, 'active', 'a boolean'));
  }

  serialize(schema: unknown = 'main'): Uint8Array {
    const connection = this.requireOpen();
    const bytes = connection.serialize(readArgument(schema, 'dbName', 'a string'));
    if (bytes === undefined) throw connection.takeError();
    return bytes;
  }

  deserialize(buffer: unknown, options?: unknown): void {
    const connection = this.requireOpen();
    const bytes = readArgument(buffer, 'buffer', 'a Uint8Array');
    if (bytes.length === 0) throw nodeError('ERR_INVALID_ARG_VALUE', 'The "buffer" argument must not be empty.');
    const schema = readOptions(options)('dbName', 'a string') ?? 'main';
    this.#finalizeStatements('deserialized');
    connection.deserialize(schema, bytes);
  }

  setAuthorizer(callback: unknown): void {
    const connection = this.requireOpen();
    const { wasm, defaults } = connection;
    if (callback === null) return connection.check(connection.call('sqlite3_set_authorizer', 0, 0));
    if (typeof callback !== 'function') throw wrongType('callback', 'a function or null');

    const authorize = wasm.addFunction('iiiiii:i', (_: Pointer, action: number, ...details: Pointer[]) => {
      if (defaults.isApplying) return codes.ok;
      const texts = details.map((detail) => wasm.readText(detail));
      return connection.guard(authorizations.deny, () => readAuthorization(callback(action, ...texts)));
    });
    connection.check(connection.call('sqlite3_set_authorizer', authorize, 0));
  }
}
