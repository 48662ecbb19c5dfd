/** Numbers of SQLite's C interface, as sqlite3.h has them, and its errors as values. */

/** Result codes. The lowest byte of an extended code is its primary code. */
export const codes = {
  ok: 0,
  error: 1,
  busy: 5,
  locked: 6,
  notFound: 12,
  full: 13,
  cannotOpen: 14,
  constraint: 19,
  misuse: 21,
  abort: 4,
  row: 100,
  done: 101,
  ioRead: 0x10a,
  ioShortRead: 0x20a,
  ioSync: 0x40a,
  ioTruncate: 0x60a,
  ioDelete: 0xa0a,
  ioSharedMemorySize: 0x130a,
  ioDeleteMissing: 0x170a,
} as const;

/** Flags of `sqlite3_open_v2` and `xOpen`. */
export const openModes = {
  readOnly: 0x1,
  readWrite: 0x2,
  create: 0x4,
  deleteOnClose: 0x8,
  exclusive: 0x10,
  uri: 0x40,
  fullMutex: 0x10000,
  sharedCache: 0x20000,
  privateCache: 0x40000,
  mainDatabase: 0x100,
  /** A rollback journal, a super-journal or a write-ahead log. */
  anyJournal: 0x800 | 0x4000 | 0x80000,
} as const;

/** Switches of `sqlite3_db_config`. */
export const switches = { foreignKeys: 1002, defensive: 1010, quotedInQueries: 1013, quotedInSchema: 1014 } as const;

/** An error of SQLite, with its extended result code. Each module turns it into an error of its own kind. */
export class SqliteFailure extends Error {
  readonly code: number;

  constructor(code: number, message: string) {
    super(message);
    this.code = code;
  }
}
