/**
 * The functions, hooks and memory of a backend. Unlike a query, they work in any state of a transaction, and change
 * neither its snapshot nor the clock.
 *
 * Offsets and addresses are those of the one version of PGlite that package.json names.
 */
import { assert } from '../../kernel/assert.ts';
import { otherVersion, type CFunction, type Instance } from './emscripten.ts';

/** A call of a built-in function. */
export interface Arguments {
  int32(index: number): number;
  int64(index: number): bigint;
  float64(index: number): number;
  text(index: number): string | null;
  callOriginal(): number;
  /** What `callOriginal` has returned, as text. Null also ends a set of rows. */
  readResult(result: number): string | null;
  returnNull(): number;
}

/** A lock on a table. Modes go from 1, ACCESS SHARE, to 8, ACCESS EXCLUSIVE. */
export interface TableLock {
  readonly oid: number;
  readonly mode: number;
}

/** The sizes of `FmgrInfo`, `NullableDatum` and `HASHCTL`. */
const functionInfoBytes = 32;
const argumentBytes = 8;
const hashOptionsBytes = 48;
/** Fields of `FunctionCallInfoBaseData`, `PlannedStmt`, `List`, `RangeTblEntry`, `PGPROC`, `SeqTableData` and `HASHCTL`. */
const offsets = {
  call: { isNull: 16, args: 20 },
  statement: { location: 92, length: 96 },
  list: { length: 4, elements: 12 },
  table: { oid: 16, mode: 24 },
  process: { waitStatus: 16 },
  hash: { keySize: 16, entrySize: 20 },
};
/** Static variables, which PGlite does not export. To find one, give it a known value and search the memory. */
const variables = {
  /** `prepared_queries` */
  statements: { address: 2_778_192, bytes: 4 },
  /** `last_used_seq` and `seqhashtab` */
  sequences: { address: 2_778_200, bytes: 8 },
  /** `PortalHashTable` */
  portals: { address: 2_880_908, bytes: 4 },
  /** `prng_state` and `prng_seed_set` */
  random: { address: 2_865_712, bytes: 17 },
  /** `myTempNamespace` */
  temporarySchema: { address: 2_777_896, bytes: 4 },
  /** The negation of `baseSearchPathValid`, and `searchPathCacheValid` */
  searchPathFlags: { address: 2_777_916, bytes: 2 },
};
/** The name of a static variable of PostgreSQL. */
export type Variable = keyof typeof variables;
/** Where the exported `MyProc` lies in the build that has these addresses. */
const knownProcessAddress = 2_804_284;
const errorLevel = 21;
const nowOid = 1_299;
const firstUserOid = 16_384;
/** PostgreSQL counts time from the year 2000. */
const epochUs = 946_684_800_000_000;

/** Access to one started backend below its protocol. */
export class Internals {
  readonly #instance: Instance;
  readonly #table: WebAssembly.Table;
  #now: CFunction | undefined;

  constructor(instance: Instance) {
    this.#instance = instance;
    this.#table = instance.exports['__indirect_function_table'] as WebAssembly.Table;
    assert(this.#addressOf('MyProc') === knownProcessAddress, otherVersion);
  }

  /** Calls an exported function of C. A text lasts only for the call. */
  call(name: string, ...args: (number | string)[]): number {
    const values = args.map((one) => (typeof one === 'string' ? this.#instance.stringToNewUTF8(one) : one));
    const result = this.#instance[`_${name}`]!(...values);
    for (const [index, one] of args.entries()) if (typeof one === 'string') this.call('free', values[index]!);
    return result;
  }

  #addressOf(name: string): number {
    return (this.#instance.exports[name] as WebAssembly.Global).value as number;
  }

  #read(address: number): number {
    return this.#instance.getValue(address, 'i32');
  }

  get #memory(): DataView {
    return new DataView(this.#instance.HEAPU8.buffer);
  }

  readGlobal(name: string): number {
    return this.#read(this.#addressOf(name));
  }

  writeGlobal(name: string, value: number): void {
    this.#instance.setValue(this.#addressOf(name), value, 'i32');
  }

  /** Gives a static variable a value, by default that of a new backend. Returns its former value. */
  swap(name: Variable, value?: Uint8Array): Uint8Array {
    const { address, bytes } = variables[name];
    const former = this.#instance.HEAPU8.slice(address, address + bytes);
    const next = value ?? (name === 'portals' ? this.#makePortalTable() : new Uint8Array(bytes));
    this.#instance.HEAPU8.set(next, address);
    if (name === 'temporarySchema') this.swap('searchPathFlags', Uint8Array.of(1, 0));
    return former;
  }

  /** As in `EnablePortalManager`. */
  #makePortalTable(): Uint8Array {
    const nameBytes = 64;
    const entryBytes = 68;
    const firstEntries = 16;
    const textKeysFlags = 0x18;
    const options = this.call('malloc', hashOptionsBytes);
    this.#instance.setValue(options + offsets.hash.keySize, nameBytes, 'i32');
    this.#instance.setValue(options + offsets.hash.entrySize, entryBytes, 'i32');
    const table = this.call('hash_create', 'Portal hash', firstEntries, options, textKeysFlags);
    this.call('free', options);
    return new Uint8Array(Uint32Array.of(table).buffer);
  }

  get hasCursors(): boolean {
    const portals = this.call('hash_get_num_entries', this.#read(variables.portals.address));
    return portals > (this.call('SPI_cursor_find', '') === 0 ? 0 : 1);
  }

  get isWaitingForLock(): boolean {
    return this.#read(this.readGlobal('MyProc') + offsets.process.waitStatus) === 1;
  }

  /** This id grows when a transaction first writes, or locks a row. */
  get nextTransactionId(): number {
    return Number(this.call('ReadNextFullTransactionId'));
  }

  /** One more than the number of open savepoints. */
  get level(): number {
    return this.call('GetCurrentTransactionNestLevel');
  }

  /** `now()`, in microseconds since 1970. */
  get transactionStartUs(): number {
    this.#now ??= this.#table.get(this.#findFunction(nowOid)) as CFunction;
    const pointer = this.#now(0);
    return Number(this.#memory.getBigInt64(pointer, true)) + epochUs;
  }

  #findFunction(oid: number): number {
    const info = this.call('malloc', functionInfoBytes);
    this.call('fmgr_info', oid, info);
    return this.#read(info);
  }

  /** Replaces the built-in function with this OID. */
  replaceFunction(oid: number, replacement: (args: Arguments) => number | boolean): void {
    const instance = this.#instance;
    const place = this.#findFunction(oid);
    const original = this.#table.get(place) as CFunction;
    const readText = (pointer: number): string => instance.UTF8ToString(this.call('text_to_cstring', pointer));
    const argumentsOf = (info: number): Arguments => {
      const addressOf = (index: number): number => info + offsets.call.args + index * argumentBytes;
      const int32 = (index: number): number => this.#read(addressOf(index));
      const isNull = (index: number): boolean => instance.HEAPU8[addressOf(index) + 4] !== 0;
      return {
        int32,
        int64: (index) => this.#memory.getBigInt64(int32(index), true),
        float64: (index) => this.#memory.getFloat64(int32(index), true),
        text: (index) => (isNull(index) ? null : readText(int32(index))),
        readResult: (result) => (instance.HEAPU8[info + offsets.call.isNull] === 0 ? readText(result) : null),
        callOriginal: () => original(info),
        returnNull: () => (instance.HEAPU8[info + offsets.call.isNull] = 1),
      };
    };
    const added = instance.addFunction((info) => Number(replacement(argumentsOf(info))), 'ii');
    this.#table.set(place, this.#table.get(added));
  }

  /** Wraps each statement that has no plan, such as BEGIN, SET or CREATE, also inside functions. */
  wrapUtilities(wrap: (sql: string, isNested: boolean, run: () => void) => void): void {
    const hook = (...args: number[]): void => {
      const [statement, query, , context] = args as [number, number, number, number];
      const start = query + Math.max(0, this.#read(statement + offsets.statement.location));
      const sql = this.#instance.UTF8ToString(start, this.#read(statement + offsets.statement.length) || undefined);
      wrap(sql, context !== 0, () => this.call('standard_ProcessUtility', ...args));
    };
    this.writeGlobal('ProcessUtility_hook', this.#instance.addFunction(hook, 'viiiiiiii'));
  }

  /** Tells of each plan that starts, with the locks that it has on the user's tables. */
  watchPlans(listen: (locks: TableLock[]) => void): void {
    const hook = (list: number): number => {
      const length = list === 0 ? 0 : this.#read(list + offsets.list.length);
      const locks = Array.from({ length }, (_, index) => {
        const entry = this.#read(this.#read(list + offsets.list.elements) + 4 * index);
        return { oid: this.#read(entry + offsets.table.oid), mode: this.#read(entry + offsets.table.mode) };
      });
      listen(locks.filter(({ oid }) => oid >= firstUserOid));
      return 1;
    };
    this.writeGlobal('ExecutorCheckPerms_hook', this.#instance.addFunction(hook, 'iiii'));
  }

  /** Tells each `XactEvent` and `SubXactEvent`. */
  watchEnds(onTransactionEvent: (event: number) => void, onSavepointEvent: (event: number) => void): void {
    this.call('RegisterXactCallback', this.#instance.addFunction(onTransactionEvent, 'vii'), 0);
    this.call('RegisterSubXactCallback', this.#instance.addFunction(onSavepointEvent, 'viiii'), 0);
  }

  /** Ends the running statement with an error. `code` is its SQLSTATE. */
  raise(code: string, text: string): never {
    const packed = [...code].reduceRight((sum, letter) => sum * 64 + letter.charCodeAt(0) - 48, 0);
    this.call('errstart', errorLevel, 0);
    this.call('errcode', packed);
    this.call('errmsg', text.replaceAll('%', '%%'), 0);
    return this.call('errfinish', 0, 0, 0) as never;
  }
}
