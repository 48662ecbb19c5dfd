/** The virtual tables of better-sqlite3, whose rows come from a generator (sqlite.org/vtab.html). */
import { codes } from '../codes.ts';
import { readValues, writeValue, type SqlValue } from '../values.ts';
import { pointerBytes, type Pointer, type Signature, type Wasm } from '../wasm.ts';
import { toResult, type DatabaseState } from './state.ts';

type Generate = (...parameters: unknown[]) => Iterator<unknown[], undefined>;

/** The package's function that describes a table. Its parameters are its first, hidden columns. */
export type TableFactory = (
  ...given: (string | null)[]
) => [schema: string, generate: Generate, parameters: string[], safeIntegers: number, isDirectOnly: boolean];

interface Table {
  readonly generate: Generate;
  readonly parameters: readonly string[];
  readonly toArgument: (value: SqlValue) => unknown;
}

interface Cursor {
  readonly table: Table;
  rows?: ReturnType<Generate> | undefined;
  /** Undefined at the end. */
  row?: unknown[] | undefined;
  rowId: bigint;
}

/** Offsets and sizes in bytes: of `sqlite3_index_info`, of the items of its two arrays, and of `sqlite3_vtab`. */
const planLayout = { count: 0, constraints: 4, usages: 16, number: 20, cost: 40, rows: 48 } as const;
const constraintLayout = { operator: 4, isUsable: 5, size: 12 } as const;
const usageBytes = 8;
const tableLayout = { message: 8, size: 12 } as const;

const operators = { equal: 2, limit: 73, offset: 74 } as const;
/** SQLITE_VTAB_DIRECTONLY */
const directOnly = 3;
/** The real addon's estimate, which keeps the planner from scanning a table in a loop. */
const scanCost = 1e9;

/** One call of `db.table`. */
export class TableModule {
  readonly #state: DatabaseState;
  readonly #wasm: Wasm;
  readonly #name: string;
  readonly #factory: TableFactory;
  readonly #tables = new Map<Pointer, Table>();
  readonly #cursors = new Map<Pointer, Cursor>();

  constructor(state: DatabaseState, name: string, factory: TableFactory) {
    this.#state = state;
    this.#wasm = state.connection.wasm;
    this.#name = name;
    this.#factory = factory;
  }

  /** An eponymous table exists without CREATE VIRTUAL TABLE. */
  register(isEponymous: boolean): void {
    const wasm = this.#wasm;
    const { connection } = this.#state;
    const method = (signature: Signature, call: (...given: number[]) => number | void): Pointer =>
      wasm.addFunction(signature, (...given: number[]) => connection.guard(codes.error, () => call(...given)));
    const makeCursorMethod = (
      signature: Signature,
      call: (cursor: Cursor, ...given: number[]) => number | void,
    ): Pointer => method(signature, (cursor, ...given) => call(this.#cursors.get(cursor)!, ...given));
    const addConnect = (): Pointer =>
      method('iiiiii:i', (_db, _data, count, texts, output) => this.#connect(count, texts, output));
    const free = wasm.addFunction('i:i', (pointer: Pointer) => {
      this.#tables.delete(pointer);
      this.#cursors.delete(pointer);
      wasm.free(pointer);
    });

    const module = wasm.allocateStruct({
      iVersion: 0,
      xCreate: isEponymous ? 0 : addConnect(),
      xConnect: addConnect(),
      xBestIndex: method('ii:i', (table, plan) => this.#plan(table, plan)),
      xDisconnect: free,
      xDestroy: free,
      xOpen: method('ii:i', (table, output) => {
        const cursor = wasm.allocate(pointerBytes);
        this.#cursors.set(cursor, { table: this.#tables.get(table)!, rowId: 0n });
        wasm.writeInts(output, cursor);
      }),
      xClose: free,
      xFilter: makeCursorMethod('iiiii:i', (cursor, bits, _, count, values) =>
        beginScan(cursor, bits, readValues(wasm, count, values)),
      ),
      xNext: makeCursorMethod('i:i', advance),
      xEof: makeCursorMethod('i:i', ({ row }) => Number(row === undefined)),
      xColumn: makeCursorMethod('iii:i', ({ row }, context, column) => {
        writeValue(wasm, 'result', [context], toResult(row![column], `Virtual table module "${this.#name}" yielded`));
      }),
      xRowid: makeCursorMethod('ii:i', ({ rowId }, output) => void wasm.heap.writeBigInt64LE(rowId, output)),
      xUpdate: 0,
      xBegin: 0,
      xSync: 0,
      xCommit: 0,
      xRollback: 0,
      xFindFunction: 0,
      xRename: 0,
    });
    connection.check(connection.call('sqlite3_create_module', this.#name, module, 0));
  }

  #connect(count: number, texts: Pointer, output: Pointer): void {
    const wasm = this.#wasm;
    const { connection } = this.#state;
    const given = Array.from({ length: count }, (_, index) => wasm.readText(wasm.readInt(texts, index)));
    const [schema, generate, parameters, safeIntegers, isDirectOnly] = this.#factory(...given);
    connection.check(connection.call('sqlite3_declare_vtab', schema));
    if (isDirectOnly) connection.check(connection.call('sqlite3__wasm_vtab_config', directOnly, 0));

    const table = wasm.allocate(tableLayout.size);
    this.#tables.set(table, { generate, parameters, toArgument: this.#state.converterFor(safeIntegers) });
    wasm.writeInts(output, table);
  }

  /** Asks SQLite for the values of the parameters. The number of the plan has a bit for each one that is given. */
  #plan(table: Pointer, plan: Pointer): number {
    const wasm = this.#wasm;
    const { parameters } = this.#tables.get(table)!;
    const usages = new Map<number, Pointer>();
    for (let index = 0; index < wasm.readInt(plan + planLayout.count); index += 1) {
      const constraint = wasm.readInt(plan + planLayout.constraints) + index * constraintLayout.size;
      const column = wasm.readInt(constraint);
      const operator = wasm.heap[constraint + constraintLayout.operator];
      if (parameters[column] === undefined || operator === operators.limit || operator === operators.offset) continue;
      if (operator !== operators.equal) {
        const message = `virtual table parameter "${parameters[column]}" can only be constrained by the '=' operator`;
        wasm.writeInts(table + tableLayout.message, wasm.copyIn(message));
        return codes.error;
      }
      if (wasm.heap[constraint + constraintLayout.isUsable] === 0) return codes.constraint;
      if (!usages.has(column)) usages.set(column, wasm.readInt(plan + planLayout.usages) + index * usageBytes);
    }

    let givenBits = 0;
    for (const [position, [column, usage]] of [...usages].sort(([a], [b]) => a - b).entries()) {
      givenBits |= 1 << column;
      // The second field says that SQLite need not check the constraint.
      wasm.writeInts(usage, position + 1, 1);
    }
    const cost = Math.floor(scanCost / (usages.size + 1));
    wasm.writeInts(plan + planLayout.number, givenBits);
    wasm.heap.writeDoubleLE(cost, plan + planLayout.cost);
    wasm.heap.writeBigInt64LE(BigInt(cost), plan + planLayout.rows);
    return codes.ok;
  }
}

function beginScan(cursor: Cursor, givenBits: number, values: SqlValue[]): void {
  const { generate, parameters, toArgument } = cursor.table;
  const given = parameters.map((_, index) =>
    (givenBits & (1 << index)) === 0 ? undefined : toArgument(values.shift()!),
  );
  // Nothing equals NULL.
  cursor.rows = given.includes(null) ? undefined : generate(...given);
  cursor.rowId = 0n;
  advance(cursor);
}

function advance(cursor: Cursor): void {
  cursor.row = cursor.rows?.next().value;
  cursor.rowId += 1n;
}
