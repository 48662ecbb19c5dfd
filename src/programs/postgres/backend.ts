/** The one backend of PGlite: PostgreSQL in single-user mode, which answers one message at a time. */
import { isUtf8 } from 'node:buffer';
import { dataFolder, instantiate, type CFunction, type Instance, type Surroundings } from './emscripten.ts';
import { Internals } from './internals.ts';
import {
  applyChange,
  mountImage,
  readTree,
  watchFiles,
  type FileChange,
  type FileWatcher,
  type Image,
} from './memory-files.ts';
import { quoteText } from './sql.ts';
import {
  encodeMessage,
  isError,
  readErrorField,
  protocolVersion,
  readRow,
  reply,
  request,
  splitMessages,
  typeOf,
} from './wire.ts';

/** Where the changes of a backend's files go. */
export interface Storage extends FileWatcher {
  /** PostgreSQL has called `fsync`. */
  requestSync(): void;
}

/** Thrown when PostgreSQL has ended, as after a PANIC. */
export class BackendExit extends Error {
  /** What it sent last. */
  readonly replies: readonly Buffer[];

  constructor(message: string, replies: readonly Buffer[] = []) {
    super(message);
    this.replies = replies;
  }
}

const settings = [
  'exit_on_error=off',
  'io_method=sync',
  'max_worker_processes=0',
  'max_parallel_workers_per_gather=0',
  'max_parallel_maintenance_workers=0',
  'shared_buffers=4MB',
  // PostgreSQL must notice deep recursion before V8 does.
  'max_stack_depth=200kB',
  'wal_sync_method=fdatasync',
  'wal_init_zero=off',
  'wal_recycle=off',
  // Changes reach the disk in whole records, so no page is ever torn.
  'full_page_writes=off',
  'log_checkpoints=off',
  'log_line_prefix=',
  'log_min_messages=fatal',
];

/** The exit codes by which PGlite leaves `main` when it is ready, and its loop after an ERROR. */
const readyStatus = 99;
const errorStatus = 100;
/** PGC_BACKEND and PGC_S_OVERRIDE. */
const backendContext = 4;
const overrideSource = 10;
/** A start has to name the database. So once that is renamed, this file of the data folder has its name. */
const nameFile = 'database-name';

/** An instance of `postgres` that can run no other program. Its only pipe gives the output of `locale -a`. */
export function instantiatePostgres(world: Surroundings, calls?: Record<string, CFunction>): Instance {
  const instance = instantiate('pglite', world, calls);
  for (const name of ['initdb', 'postgres']) instance.FS.chmod(`/pglite/bin/${name}`, 0o555);

  const system = (): number => 1;
  const pclose = (pipe: number): number => instance['_fclose']!(pipe);
  const popen = (command: number, mode: number): number => {
    if (instance.UTF8ToString(command) !== 'locale -a') return 0;
    return instance['_fopen']!(instance.stringToNewUTF8('/pglite/locale-a'), mode);
  };
  instance['_pgl_set_system_fn']!(instance.addFunction(system, 'pi'));
  instance['_pgl_set_popen_fn']!(instance.addFunction(popen, 'ppp'));
  instance['_pgl_set_pclose_fn']!(instance.addFunction(pclose, 'pi'));
  return instance;
}

export class Backend {
  /** The ParameterStatus messages that a new connection gets. */
  readonly parameters: readonly Buffer[];
  readonly internals: Internals;
  /** Is called when a statement begins to wait in PostgreSQL's own lock manager. It has to end that statement. */
  onLockWait: (() => void) | undefined;
  databaseName = 'postgres';
  readonly #instance: Instance;
  #frozenUs: number | undefined;
  #input: Uint8Array = new Uint8Array(0);
  #output: Uint8Array[] = [];

  /** Starts PostgreSQL on an image and its changes. It recovers from its write-ahead log if it has to. */
  constructor(
    world: Surroundings,
    image: Image,
    changes: readonly FileChange[] = [],
    storage?: Storage,
    moreSettings: readonly string[] = [],
  ) {
    const sync = (): number => {
      storage?.requestSync();
      return 0;
    };
    const instance: Instance = instantiatePostgres(
      { ...world, wallUs: () => this.#readClock(world) },
      {
        fd_sync: sync,
        __syscall_fdatasync: sync,
        // The conversion to LATIN1 needs this function, which PGlite does not export.
        pg_utf8_islegal: (start, count) => Number(isUtf8(instance.HEAPU8.subarray(start, start + count))),
      },
    );
    this.#instance = instance;
    this.internals = new Internals(instance);
    mountImage(instance, image);
    for (const change of changes) applyChange(instance, change);
    if (storage !== undefined) watchFiles(instance, storage);

    const read = instance.addFunction((pointer, count) => this.#read(pointer, count), 'ipi');
    const write = instance.addFunction((pointer, count) => this.#write(pointer, count), 'ipi');
    this.#call('pgl_set_rw_cbs', read, write);
    const login = encodeMessage('', protocolVersion, 'user', 'postgres', '');
    this.parameters = this.#exchange(login, () => this.#start(moreSettings)).filter(
      (one) => typeOf(one) === reply.parameter,
    );
  }

  /** PostgreSQL reads the clock before it waits for a lock, to set the timer for deadlocks. */
  #readClock(world: Surroundings): number {
    const { onLockWait } = this;
    if (onLockWait !== undefined && this.internals.isWaitingForLock) {
      this.onLockWait = undefined;
      onLockWait();
    }
    return this.#frozenUs ?? world.wallUs();
  }

  #start(moreSettings: readonly string[]): void {
    const { FS } = this.#instance;
    if (FS.readdir(dataFolder).includes(nameFile)) {
      this.databaseName = Buffer.from(FS.readFile(`${dataFolder}/${nameFile}`)).toString();
    }
    this.#call('pgl_setPGliteActive', 1);
    const flags = [...settings, ...moreSettings].flatMap((one) => ['-c', one]);
    if (this.databaseName.startsWith('-')) flags.push('--');
    const status = this.#instance.callMain(['--single', ...flags, this.databaseName]);
    if (status !== readyStatus) throw new BackendExit(`its start ended with the code ${status}`);

    this.#call('pgl_startPGlite');

    // Single-user mode leaves this setting empty, so that RESET would not return to the superuser.
    const [name, user] = ['session_authorization', 'postgres'].map((text) => this.#instance.stringToNewUTF8(text));
    this.#call('StartTransactionCommand');
    this.#call('SetConfigOption', name!, user!, backendContext, overrideSource);
    this.#call('CommitTransactionCommand');

    this.#call('ProcessStartupPacket', this.#call('pgl_getMyProcPort'), 1, 1);
    this.#call('pgl_sendConnData');
  }

  #call(name: string, ...args: number[]): number {
    return this.#instance[`_${name}`]!(...args);
  }

  #read(pointer: number, countMax: number): number {
    const bytes = this.#input.subarray(0, countMax);
    this.#instance.HEAPU8.set(bytes, pointer);
    this.#input = this.#input.subarray(bytes.length);
    return bytes.length;
  }

  #write(pointer: number, count: number): number {
    this.#output.push(this.#instance.HEAPU8.slice(pointer, pointer + count));
    return count;
  }

  #exchange(input: Uint8Array, work: () => void): Buffer[] {
    const takeReplies = (): Buffer[] => splitMessages(Buffer.concat(this.#output.splice(0)));
    this.#input = input;
    try {
      work();
      this.#call('pgl_pq_flush');
    } catch (error) {
      const { name, message } = error as Error;
      if (!['ExitStatus', 'RuntimeError', 'RangeError'].includes(name)) throw error;
      throw new BackendExit(message, takeReplies());
    }
    return takeReplies();
  }

  /** Gives the replies to whole messages. */
  send(messages: Uint8Array): Buffer[] {
    return this.#exchange(messages, () => {
      while (this.#input.length > 0 || this.#call('pq_buffer_remaining_data') > 0) this.#takeMessage();
      this.#call('PostgresSendReadyForQueryIfNecessary');
    });
  }

  #takeMessage(): void {
    const stack = this.#instance.stackSave();
    try {
      this.#runLoopOnce(stack);
    } catch (error) {
      if ((error as { status?: number }).status !== errorStatus) throw error;
      this.#instance.stackRestore(stack);
      this.#call('PostgresMainLongJmp');
    }
  }

  /** Some recursions use so little of PostgreSQL's stack that V8's overflows first. */
  #runLoopOnce(stack: number): void {
    const { internals } = this;
    const handler = internals.readGlobal('PG_exception_stack');
    try {
      this.#call('PostgresMainLoopOnce');
    } catch (error) {
      if (!(error instanceof RangeError && error.message.includes('call stack'))) throw error;
      this.#instance.stackRestore(stack);
      internals.writeGlobal('PG_exception_stack', handler);
      internals.writeGlobal('error_context_stack', 0);
      internals.raise('54001', 'stack depth limit exceeded');
    }
  }

  /** Runs a simple query while the clock shows this time. */
  runAt(wallUs: number, sql: string): void {
    // The time passes through milliseconds, and is then rounded down.
    this.#frozenUs = wallUs + 0.5;
    this.run(sql);
    this.#frozenUs = undefined;
  }

  /** Renames the database, which ALTER DATABASE refuses from within. It replaces an empty one that has the name. */
  renameDatabase(name: string): void {
    const sql = `start transaction read write;
      set local session authorization postgres; set local synchronous_commit = on;
      delete from pg_catalog.pg_database where datname = ${quoteText(name)};
      update pg_catalog.pg_database set datname = ${quoteText(name)} where datname = pg_catalog.current_database();
      commit`;
    const error = this.run(sql).find(isError);
    if (error !== undefined) throw new BackendExit(readErrorField(error, 'M'));

    const { FS } = this.#instance;
    try {
      FS.writeFile(`${dataFolder}/${nameFile}`, name);
    } catch (failure) {
      throw failure instanceof FS.ErrnoError ? new BackendExit('No space left on device') : failure;
    }
    this.databaseName = name;
  }

  /** Gives the replies to a simple query. */
  run(sql: string): Buffer[] {
    return this.send(encodeMessage(request.query, sql));
  }

  /** Gives the rows of a simple query. */
  select(sql: string): string[][] {
    return this.run(sql).flatMap((message) => (typeOf(message) === reply.row ? [readRow(message)] : []));
  }

  /** The value of a setting in its base unit, or the empty text. This works in any state of a transaction. */
  readSetting(name: string): string {
    return this.#instance.UTF8ToString(this.internals.call('GetConfigOption', name, 1, 0));
  }

  /** Ends the running statement with the error `query_canceled`. Only a replaced function or hook may call this. */
  cancelStatement(): never {
    this.internals.writeGlobal('QueryCancelPending', 1);
    this.#call('ProcessInterrupts');
    throw new BackendExit('a statement could not be cancelled');
  }

  /** Shuts down with a checkpoint, so that the next start needs no recovery. */
  shutDown(): void {
    this.#call('pgl_setPGliteActive', 0);
    try {
      this.send(encodeMessage(request.terminate));
    } catch (error) {
      if (!(error instanceof BackendExit)) throw error;
    }
  }

  readDataFolder(): Image {
    return new Map(readTree(this.#instance, dataFolder));
  }
}
