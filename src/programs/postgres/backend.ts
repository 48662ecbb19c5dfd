/** The one backend of PGlite: PostgreSQL in single-user mode, which answers one message at a time. */
import { dataFolder, instantiate, type CFunction, type Instance, type Surroundings } from './emscripten.ts';
import {
  applyChange,
  mountImage,
  readTree,
  watchFiles,
  type FileChange,
  type FileWatcher,
  type Image,
} from './memory-files.ts';
import { encodeMessage, protocolVersion, readRow, reply, request, splitMessages, typeOf } from './wire.ts';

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

/** The arguments of a call of a built-in function. */
export interface Arguments {
  int32(index: number): number;
  int64(index: number): bigint;
  float64(index: number): number;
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
const [readyStatus, errorStatus] = [99, 100];
/** PGC_BACKEND and PGC_S_OVERRIDE. */
const [backendContext, overrideSource] = [4, 10];
/** The sizes of `FmgrInfo` and `NullableDatum`, and the offset of `args` in `FunctionCallInfoBaseData`. */
const [functionInfoBytes, argumentBytes, argumentsOffset] = [32, 8, 20];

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
  readonly #instance: Instance;
  #input: Uint8Array = new Uint8Array(0);
  #output: Uint8Array[] = [];

  /** Starts PostgreSQL on an image and its changes. It recovers from its write-ahead log if it has to. */
  constructor(world: Surroundings, image: Image, changes: readonly FileChange[] = [], storage?: Storage) {
    const sync = (): number => {
      storage?.requestSync();
      return 0;
    };
    const instance = instantiatePostgres(world, { fd_sync: sync, __syscall_fdatasync: sync });
    this.#instance = instance;
    mountImage(instance, image);
    for (const change of changes) applyChange(instance, change);
    if (storage !== undefined) watchFiles(instance, storage);

    const read = instance.addFunction((pointer, count) => this.#read(pointer, count), 'ipi');
    const write = instance.addFunction((pointer, count) => this.#write(pointer, count), 'ipi');
    this.#call('pgl_set_rw_cbs', read, write);
    const login = encodeMessage('', protocolVersion, 'user', 'postgres', '');
    this.parameters = this.#exchange(login, () => this.#start()).filter((one) => typeOf(one) === reply.parameter);
  }

  #start(): void {
    this.#call('pgl_setPGliteActive', 1);
    const status = this.#instance.callMain(['--single', ...settings.flatMap((one) => ['-c', one]), 'postgres']);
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
      this.#call('PostgresMainLoopOnce');
    } catch (error) {
      if ((error as { status?: number }).status !== errorStatus) throw error;
      this.#instance.stackRestore(stack);
      this.#call('PostgresMainLongJmp');
    }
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
    const pointer = this.#instance.stringToNewUTF8(name);
    const value = this.#instance.UTF8ToString(this.#call('GetConfigOption', pointer, 1, 0));
    this.#call('free', pointer);
    return value;
  }

  /** Replaces the built-in function with this OID. It must return void, a boolean or an integer. */
  replaceFunction(oid: number, replacement: (args: Arguments) => number | boolean): void {
    const instance = this.#instance;
    const call = (callInfo: number): number => {
      const memory = new DataView(instance.HEAPU8.buffer);
      const int32 = (index: number): number =>
        memory.getInt32(callInfo + argumentsOffset + index * argumentBytes, true);
      const int64 = (index: number): bigint => memory.getBigInt64(int32(index), true);
      const float64 = (index: number): number => memory.getFloat64(int32(index), true);
      return Number(replacement({ int32, int64, float64 }));
    };

    const info = this.#call('malloc', functionInfoBytes);
    this.#call('fmgr_info', oid, info);
    const table = instance.exports['__indirect_function_table'] as WebAssembly.Table;
    table.set(instance.getValue(info, 'i32'), table.get(instance.addFunction(call, 'ii')));
  }

  /** Ends the running statement with the error `query_canceled`. Only a replaced function may call this. */
  cancelStatement(): never {
    const flag = this.#instance.exports['QueryCancelPending'] as WebAssembly.Global;
    this.#instance.setValue(flag.value as number, 1, 'i32');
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
